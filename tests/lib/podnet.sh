# SPDX-License-Identifier: BSD-2-Clause
# shellcheck shell=sh
#
# podnet.sh -- for end-to-end tests of pods that have a network of their own.
# Sourced after e2e.sh:
#
#	own_machine "$0"	first: the rest is in namespaces of its own
#	bridge_config RUNTIME	$W/bridge.conf, for up_start --config; with the
#				proxy POD_PROXY, else the usual one
#
# own_machine makes 192.0.2.10, this node, and a network namespace `world` with
# 192.0.2.1, its way out, that knows no way to pods. `machine` adds others.

own_machine() {
	[ -z "${E_OWN_MACHINE:-}" ] || return 0
	need_root 'a network of its own'
	need_cmd unshare
	need_cmd ip
	need_cmd nft
	unshare -nm true 2> /dev/null || skip_all netns 'no network namespaces'
	need_kubectl		# what must be fetched is fetched out here
	rm -rf "$W"
	export E_OWN_MACHINE=1 KUBECTL_BIN
	# shellcheck disable=SC2016	# the inner shell's
	exec unshare -nm --propagation private sh -c 'mkdir -p /run/netns &&
	    mount -t tmpfs none /run/netns && ip link set lo up &&
	    ip netns add world && ip -n world link set lo up &&
	    ip -n world link add lan type bridge &&
	    ip -n world addr add 192.0.2.1/24 dev lan &&
	    ip -n world link set lan up &&
	    ip link add eth0 type veth peer name n1 netns world &&
	    ip -n world link set n1 master lan up &&
	    ip addr add 192.0.2.10/24 dev eth0 && ip link set eth0 up &&
	    ip route add default via 192.0.2.1 && exec sh "$0"' "$1"
}
# machine NAME ADDRESS [GATEWAY]: a network namespace with that address, on the
# same link, or, with a gateway, on one of its own behind the world.
machine() {
	ip netns add "$1" || bail "no machine $1"
	ip -n "$1" link set lo up
	ip -n "$1" link add eth0 type veth peer name "$1" netns world
	ip -n "$1" addr add "$2/24" dev eth0
	ip -n "$1" link set eth0 up
	ip -n world link set "$1" up
	if [ -n "${3:-}" ]; then
		ip -n world addr add "$3/24" dev "$1"
		ip netns exec world sysctl -q net.ipv4.ip_forward=1
	else
		ip -n world link set "$1" master lan
	fi
	ip -n "$1" route add default via "${3:-192.0.2.1}" ||
	    bail "no way out of $1"
}
# on MACHINE CMD...: in its network. (ip netns exec would hide our mounts.)
on() {
	e_machine=$1
	shift
	$E_EXEC nsenter "--net=/run/netns/$e_machine" "$@"
}
bridge_config() { # RUNTIME
	sed -e 's/^network = .*/network = { plugin = "bridge"; };/' \
	    -e "${POD_PROXY:+s/userspace\"; cluster-ips = true/$POD_PROXY\"/}" \
	    -e "s/{ plugin = \"process\"; },/{ plugin = \"$1\"; },/" \
	    conf/pintle.conf > "$W/bridge.conf"
	export CLUSTER_IPS=1	# for up_start
}
# policy_config: $W/bridge.conf as up.sh makes it for root, with both families.
policy_config() {
	e_ranges='cluster-cidr = ("10.244.0.0/16", "fd00:244::/56");'
	sed -f scripts/bridge.sed -e "s|cluster-cidr = [^;]*;|$e_ranges|" \
	    conf/pintle.conf > "$W/bridge.conf"
}
# start_agent NODE [CONFIG]: on the machine of that name; sets AGENT, BG_LOG.
start_agent() {
	[ -e "$W/$1.kubeconfig" ] ||
	    "$PINTLE" node config "$1" "$W/$1.kubeconfig" --data "$DATA" \
	    --server "https://192.0.2.10:${UP_LISTEN#*:}" > "$W/join" 2>&1 ||
	    bail "$(cat "$W/join")"
	e_no_registries "$W/$1"
	bg on "$1" "$PINTLE" kubelet --data "$W/$1" --kubeconfig \
	    "$W/$1.kubeconfig" --node-name "$1" --config "${2:-$W/bridge.conf}"
	AGENT=$BG_PID
}
# kill_agent: the one in AGENT, with SIGKILL.
kill_agent() {
	kill -9 "$AGENT"
	wait "$AGENT" 2> /dev/null
	E_PIDS=$(echo " $E_PIDS " | sed "s/ $AGENT / /")
}
# has_event NAME REASON PATTERN: about the object of that name.
has_event() {
	k get events -A --field-selector "involvedObject.name=$1,reason=$2" \
	    -o 'jsonpath={range .items[*]}{.message}{"\n"}{end}' > "$W/events"
	cat "$W/events"
	grep -q "$3" "$W/events"
}
# breakable_nft: from now on, nft fails at the end of every transaction that
# contains the text in $W/break-nft, as long as that file exists.
breakable_nft() {
	mkdir -p "$W/bin"
	cat > "$W/bin/nft" <<-S
	#!/bin/sh
	nft=$(command -v nft)
	[ "\$1" = -f ] && [ -e "$W/break-nft" ] || exec \$nft "\$@"
	rules=\$(cat)
	! echo "\$rules" | grep -qFf "$W/break-nft" ||
	    rules="\$rules; delete table inet no-such-table"
	echo "\$rules" | \$nft "\$@"
	S
	chmod +x "$W/bin/nft"
	PATH=$W/bin:$PATH
}
# sleeper NAME NODE [METADATA-FIELDS [CONTAINER-FIELDS]]: a Pod, labelled
# app=NAME, that does nothing.
sleeper() {
	cat <<-Y
	---
	apiVersion: v1
	kind: Pod
	metadata: {name: $1, labels: {app: $1}, ${3:-}}
	spec:
	  nodeName: $2
	  terminationGracePeriodSeconds: 1
	  containers:
	  - {name: c, image: "hello:1", ${4:+$4,}
	     command: [sh, -c, "trap exit TERM; sleep 900 & wait"]}
	Y
}
# apply_input: what kubectl said is in $W/apply.
apply_input() {
	k apply -f - > "$W/apply" 2>&1 || diag "$(cat "$W/apply")"
}
pods_ready() { # [NAME...]: these, or all
	[ $# -gt 0 ] || set -- --all -A
	wait_for 60 k wait pod "$@" --for=condition=Ready --timeout=5s
}
# list_hosts: tells `reach` of all pods, of the node n1 and of the world.
list_hosts() {
	e_fields='{.metadata.name} /run/netns/*-{.metadata.uid}'
	e_fields="$e_fields {.status.podIPs[*].ip}"
	{
		echo "n1 /proc/$$/ns/net 192.0.2.10"
		echo 'world /run/netns/world 192.0.2.1'
		k get pods -A -o \
		    "jsonpath={range .items[*]}$e_fields{\"\\n\"}{end}"
	} > "$W/hosts"
}
# reach CLAIM PROBE...: soon all probes end as they say (tests/lib/reach.py).
reach() {
	e_claim=$1
	shift
	poll 30 python3 tests/lib/reach.py "$W/hosts" "$@"
	is "$e_claim" "$(out)" 'as expected'
}
# demo_image: hello:1, a busybox whose web server says who it is.
demo_image() {
	sh scripts/demo-image.sh "$W/hello.tar" > "$W/demo.log" 2>&1 ||
	    skip_all busybox "$(cat "$W/demo.log")"
	"$PINTLE" image import --data "${1:-$W/data}" "$W/hello.tar" \
	    > "$W/import.log" 2>&1 || bail "$(cat "$W/import.log")"
}
pod_ip() { # NAME
	k get pod "$1" -o 'jsonpath={.status.podIP}'
}
# A static busybox asks nobody by HTTP: the node's curl does, in the pod's
# network.
inside() { # POD CMD...
	e_uid=$(k get pod "$1" -o 'jsonpath={.metadata.uid}')
	shift
	for e_place in /run/netns/*-"$e_uid"; do
		on "${e_place##*/}" "$@"
	done
}
from() { # POD ADDRESS[:PORT]: the status of an answer by HTTP
	inside "$1" curl -sS --max-time 5 -o /dev/null -w '%{http_code}' \
	    "http://$2/"
}
# What a network plugin has made here, one a line.
left_of_pods() {
	for e_place in /run/netns/pintle-*; do
		[ ! -e "$e_place" ] || echo "${e_place##*/}"
	done
	ip -o link | sed -n 's/^[0-9]*: \(pod[0-9a-f]*\)@.*/\1/p'
}
policy() { # NAME SPEC-FIELDS: a NetworkPolicy
	cat <<-Y
	---
	{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy,
	 metadata: {name: $1}, spec: {$2}}
	Y
}
