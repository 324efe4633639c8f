#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# down.sh -- the end of a node that up.sh started, and of its containers,
# which outlive it. What it stored stays; up.sh starts it all again.
# usage: down.sh [DIR]		(default: $DATA, ./build/data)
set -u
cd "$(dirname "$0")/.." || exit 2
data=${1:-${DATA:-$PWD/build/data}}
[ -d "$data" ] || {
	echo "down.sh: $data: no such directory" >&2
	exit 2
}
data=$(cd "$data" && pwd)
# wait_for TENTHS CMD...
wait_for() {
	left=$1
	shift
	until "$@"; do
		[ "$left" -gt 0 ] || return 1
		left=$((left - 1))
		sleep 0.1
	done
}
pid=$(cat "$data/up.pid" 2> /dev/null || :)
is_node() {
	[ -n "$pid" ] && { tr '\0' ' ' < "/proc/$pid/cmdline" ||
	    ps -o args= -p "$pid"; } 2> /dev/null |
	    grep -qF "pintle up --data $data "
}
not_node() {
	! is_node
}
if is_node; then
	kill "$pid"
	wait_for 200 not_node || {
		echo "down.sh: process $pid does not end" >&2
		exit 1
	}
	echo "the node has stopped"
fi
rm -f "$data/up.pid"
# Further nodes (NODES=3) end with it, unless it was killed.
for pid in $(cat "$data/up.agents" 2> /dev/null); do
	! tr '\0' ' ' 2> /dev/null < "/proc/$pid/cmdline" |
	    grep -qF "pintle kubelet --data $data/node" || kill "$pid"
done
rm -f "$data/up.agents"

# Each container has a shim that reads signals from its FIFO `ctl` and leaves
# `exit` when the container has ended. (<> does not wait for a reader.)
say() { # SIGNAL: to each that runs; sets n
	n=0
	for ctl in "$data"/run/*/*/ctl "$data"/node?/run/*/*/ctl; do
		[ -p "$ctl" ] && [ ! -e "${ctl%/ctl}/exit" ] || continue
		n=$((n + 1))
		echo "$1" 1<> "$ctl"
	done
}
none() {
	for ctl in "$data"/run/*/*/ctl "$data"/node?/run/*/*/ctl; do
		[ -p "$ctl" ] && [ ! -e "${ctl%/ctl}/exit" ] && return 1
	done
	return 0
}
say 15
[ $n = 0 ] || wait_for 50 none || {
	say 9
	wait_for 50 none || echo "down.sh: $n containers without a shim" >&2
}
# What root's containers have on the node; the rest goes at the next start.
for dir in "$data"/pods/*/volumes/*/ "$data"/node?/pods/*/volumes/*/; do
	[ "$(id -u)" != 0 ] || ! mountpoint -q "$dir" || umount -l "$dir"
done 2> /dev/null
for node in "$data" "$data"/node?; do
	for shared in "$node"/pods/*/userns.ns "$node"/run/oci.pods/*/* \
	    "$node"/run/oci/*/mapped; do
		[ "$(id -u)" != 0 ] || umount -l "$shared" || :
	done
done 2> /dev/null
for dir in "$data"/run/*/*/ "$data"/node?/run/*/*/; do
	dir=${dir%/}
	[ "$(id -u)" = 0 ] && [ -e "$dir/spec" ] || continue
	[ ! -d "$dir/root" ] || umount -l "$dir/root" 2> /dev/null || :
	[ ! -d /sys/fs/cgroup ] || find /sys/fs/cgroup -maxdepth 5 -type d \
	    -path "*/pintle-*/${dir##*/}" 2> /dev/null |
	    while read -r group; do
		# Then the groups of its pod, class and node, if now empty.
		while [ "${group#*/pintle-}" != "$group" ] && rmdir "$group"; do
			group=${group%/*}
		done
	done 2> /dev/null
done
# Networks of pods (docs/network.md): all that has this node's number.
for dir in "$data"/network "$data"/node?/network; do
	[ "$(id -u)" = 0 ] && [ -s "$dir/.id" ] || continue
	id=$(cat "$dir/.id")
	for name in /run/netns/pintle-"$id"-*; do
		[ ! -e "$name" ] || ip netns del "${name##*/}"
	done
	ip route flush proto 80 metric $((1024 + 0x$id % 1048576))
	ip link del "pinbr$id"
	ip link del "pinvx$id"
	nft delete table inet "pintle-pods-$id"
	rm -rf "$dir"
done 2> /dev/null
# The rules of the proxy nftables. They also guard the loopback addresses while
# route_localnet is on, so that goes back to what up.sh found.
if [ "$(id -u)" = 0 ] && [ -s "$data/up.localnet" ]; then
	cat "$data/up.localnet" > /proc/sys/net/ipv4/conf/all/route_localnet
	[ ! -s "$data/proxy.table" ] ||
	    nft delete table inet "$(cat "$data/proxy.table")" 2> /dev/null
	rm -f "$data/up.localnet" "$data/proxy.table"
fi
[ ! -d "$data/node2" ] || [ "$(id -u)" != 0 ] ||
    sh scripts/nodes.sh down "$data"
echo "no container of $data runs"
