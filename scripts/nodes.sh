#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# nodes.sh -- machines that are network namespaces of this one, on a link of
# their own with it, for `make up NODES=3`. As root, on Linux.
# usage: nodes.sh up DIR N	machines 2 to N for the node of DIR
#	 nodes.sh place DIR I	the network namespace of machine I
#	 nodes.sh down DIR	none of it is left
# Names and addresses follow from DIR: two of them are not in each other's way.
set -eu
what=$1
dir=$(cd "$2" && pwd)
sum=$(printf %s "$dir" | cksum | cut -d ' ' -f 1)
id=$(printf %08x "$sum")
net=172.$((16 + sum % 16)).$((sum / 16 % 256))
link=lan$id

case $what in
place)
	echo "/run/netns/$id-node$3"
	;;
up)
	ip link show "$link" > /dev/null 2>&1 || {
		ip link add "$link" type bridge
		ip addr add "$net.1/24" dev "$link"
		ip link set "$link" up
	}
	nft -f - <<-N
	add table ip $link
	delete table ip $link
	table ip $link {
		chain out {
			type nat hook postrouting priority 100;
			ip saddr $net.0/24 ip daddr != $net.0/24 masquerade
		}
	}
	N
	i=1
	while [ $i -lt "$3" ]; do
		i=$((i + 1))
		name=$id-node$i
		[ ! -e "/run/netns/$name" ] || continue
		ip netns add "$name"
		ip link add "$link-$i" type veth peer name eth0 netns "$name"
		ip link set "$link-$i" master "$link" up
		# With br_netfilter, a packet for a node port whose endpoint is
		# on the sender's machine leaves by the port it came in by.
		ip link set "$link-$i" type bridge_slave hairpin on
		ip -n "$name" link set lo up
		ip -n "$name" addr add "$net.$i/24" dev eth0
		ip -n "$name" link set eth0 up
		ip -n "$name" route add default via "$net.1"
	done
	;;
down)
	for name in /run/netns/"$id"-node*; do
		[ ! -e "$name" ] || ip netns del "${name##*/}"
	done
	! ip link show "$link" > /dev/null 2>&1 || ip link del "$link"
	! nft list table ip "$link" > /dev/null 2>&1 ||
	    nft delete table ip "$link"
	;;
esac
