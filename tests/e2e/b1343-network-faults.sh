#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1343-network-faults -- the network bridge with a podCIDR that overlaps or is
# exhausted, and with an nft that is missing or fails: an Event names the cause,
# running pods are undisturbed, and waiting ones start once it is resolved.
. tests/lib/e2e.sh
. tests/lib/podnet.sh
need_kubectl
need_cmd python3
own_machine "$0"
deadline 400
machine n2 192.0.2.20
ip -n n2 link set eth0 mtu 1400
demo_image "$W/n2"
bridge_config process
up_start --config "$W/bridge.conf" --node-name n1
wait_for 30 k get serviceaccount default
node() { # NAME POD-CIDR ADDRESS
	apply_input <<-Y
	apiVersion: v1
	kind: Node
	metadata: {name: $1}
	spec: {podCIDR: $2}
	status: {addresses: [{type: InternalIP, address: $3}]}
	Y
}
waits_for() { # POD MESSAGE
	wait_for 30 has_event "$1" FailedCreatePodSandBox "$2"
}

# ---- overlaps; the range of n2 has room for one pod
node elder 10.9.0.0/24 192.0.2.30
node n2 10.9.0.0/30 192.0.2.20
ip -n n2 addr add 10.9.0.3/16 dev lo
NFT=$(command -v nft)
start_agent n2
sleeper first n2 '' 'ports: [{containerPort: 80, hostPort: 8000}]' | apply_input
OVERLAP='podCIDR 10.9.0.0/30 of node n2 overlaps'
waits_for first "$OVERLAP 10.9.0.0/24 of node elder"
wait_for 30 has_event n1 PodNetworkFailed "$OVERLAP 10.9.0.0/24"
is 'other nodes keep the route of the older one' \
    "$(ip route show proto 80 | cut -d ' ' -f 1,3)" '10.9.0.0/24 192.0.2.30'
k delete node elder > "$W/apply"
waits_for first "$OVERLAP the network of its address 10.9.0.3/16"

# ---- nft is missing (in this test's own mount namespace)
mount --bind /dev/null "$NFT"
ip -n n2 addr del 10.9.0.3/16 dev lo
ip -n n2 addr add 10.9.9.9/16 dev lo
waits_for first 'the program nft is missing'
umount "$NFT"
wait_for 30 has_event n2 PodCIDROverlaps "$OVERLAP .* 10.9.9.9/16"
ip -n n2 addr del 10.9.9.9/16 dev lo
pods_ready first
like 'the pod has the MTU of the uplink' "$(inside first ip link show eth0)" \
    '*mtu 1400 *'

# ---- the range is exhausted, and nft fails for the next agent
kill_agent
breakable_nft
echo pintle-pods > "$W/break-nft"
start_agent n2
sleeper second n2 | apply_input
waits_for second 'all addresses of 10.9.0.0/30'
wait_for 30 has_event n2 PodNetworkFailed 'nft: .*Error'
pods_ready first
list_hosts
reach 'the running pod is undisturbed' +n1,first,80 +first,world,80 \
    +world,first,80,192.0.2.20:8000
ok 'and can be deleted' k delete pod first --timeout=60s
waits_for second 'nft: .*Error'
rm "$W/break-nft"
pods_ready second
list_hosts
reach 'its successor does not inherit the host port' +n1,second,80 \
    -world,second,80,192.0.2.20:8000
ok 'it ends' k delete pod second
wait_for 30 gives '' left_of_pods
up_stop
done_testing
