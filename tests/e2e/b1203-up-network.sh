#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1203-up-network -- up.sh as root gives pods a network of their own, and
# NODES=3 three nodes on one machine whose pods reach one another; down.sh
# leaves nothing of it. In a network of its own.
. tests/lib/e2e.sh
. tests/lib/podnet.sh
need_kubectl
own_machine "$0"
deadline 400
sh scripts/demo-image.sh "$W/hello.tar" > "$W/demo.log" 2>&1 ||
    skip_all busybox "$(cat "$W/demo.log")"
devices() {
	ip -o link | sed 's/^[0-9]*: \([^:@]*\).*/\1/'
}
before=$(devices)

port
fails 'a network that is none' env DATA="$W/x" NETWORK=mesh sh scripts/up.sh
like 'is named' "$(out)" '*NETWORK=mesh: not bridge or host*'
fails 'three nodes on one network' env DATA="$W/x" NETWORK=host NODES=3 \
    sh scripts/up.sh
like 'cannot be' "$(out)" '*takes the network bridge*'
bg env DATA="$W/a" LISTEN="127.0.0.1:$PORT" NODES=3 sh scripts/up.sh
UP=$BG_PID
wait_for 90 grep -q '^hello from demo-' "$BG_LOG"
is 'it says which network' "$(grep '^network: ' "$BG_LOG")" 'network: bridge'
KUBECONFIG=$W/a/admin.kubeconfig
export KUBECONFIG
nodes() {
	k get nodes --no-headers | grep -c ' Ready '
}
wait_for 20 gives 3 nodes
ok 'several replicas, one port' k scale deployment demo --replicas=6
wait_for 60 gives 6 k get deployment demo -o \
    'jsonpath={.status.availableReplicas}'
is 'over all nodes' "$(k get pods -o \
    'jsonpath={range .items[*]}{.spec.nodeName}{"\n"}{end}' | sort -u |
    wc -l | tr -d ' ')" 3
PODS=$(k get pods -o 'jsonpath={.items[*].status.podIP}')
number=$(k get deployment demo -o \
    'jsonpath={..containers[0].ports[0].containerPort}')
reached() { # POD: how many it reaches
	for ip in $PODS; do from "$1" "$ip:$number"; echo; done | grep -c 200
}
for pod in $(k get pods -o 'jsonpath={.items[*].metadata.name}'); do
	wait_for 10 gives 6 reached "$pod"
done

# The first node sends this connection back by the link it came from.
pod=$(k get pods --field-selector spec.nodeName=node2 \
    -o 'jsonpath={.items[0].metadata.name}')
k label pod "$pod" alone=yes > "$W/out"
k expose pod "$pod" --name alone --type NodePort --port "$number" > "$W/out"
node_port=$(k get service alone -o 'jsonpath={.spec.ports[0].nodePort}')
wait_for 30 gives 200 from "$pod" "192.0.2.10:$node_port"

policy deny 'podSelector: {}' | apply_input
is 'every node enforces a NetworkPolicy' "$(grep Warning "$W/apply")" ''

kill "$UP"
wait_for 20 e_ended "$UP"
fails 'the other network under pods that run' env DATA="$W/a" NETWORK=host \
    sh scripts/up.sh
like 'is refused, with what to do' "$(out)" '*first sh scripts/down.sh*'
ok 'down' sh scripts/down.sh "$W/a"
is 'no network namespace is left' "$(ls /run/netns)" world
wait_for 5 gives "$before" devices
is 'no rule' "$(nft list tables | grep pintle)" ''
is 'loopback addresses are no longer routed' \
    "$(cat /proc/sys/net/ipv4/conf/all/route_localnet)" 0
done_testing
