#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1202-node-networks -- pods of three nodes, each a machine of its own: two on
# one link, by route, and one behind a router that knows nothing of pods, by
# vxlan. A node that goes takes its routes with it.
. tests/lib/e2e.sh
. tests/lib/podnet.sh
need_kubectl
own_machine "$0"
deadline 120
machine n2 192.0.2.20
machine n3 198.51.100.30 198.51.100.1
for n in data n2 n3; do demo_image "$W/$n"; done
bridge_config process
up_start --config "$W/bridge.conf" --node-name n1
start_agent n2
start_agent n3
wait_for 20 k get serviceaccount default
wait_for 20 k wait node/n1 node/n2 node/n3 --for=condition=Ready --timeout=1s
for n in 1 2 3; do
	cat <<-Y
	---
	apiVersion: v1
	kind: Pod
	metadata: {name: p$n}
	spec:
	  nodeName: n$n
	  terminationGracePeriodSeconds: 1
	  containers: [{name: c, image: "hello:1"}]
	Y
done | k apply -f - > "$W/apply" || diag "$(cat "$W/apply")"
wait_for 40 k wait pod/p1 pod/p2 pod/p3 --for=condition=Ready --timeout=1s
P1=$(pod_ip p1) P2=$(pod_ip p2) P3=$(pod_ip p3)
range() {
	k get node "$1" -o 'jsonpath={.spec.podCIDR}'
}
R2=$(range n2) R3=$(range n3)
way() { # RANGE: how this node comes there
	ip route show "$1" |
	    sed -n 's/.* via \([^ ]*\) dev \(eth0\|pinvx\).*/\1 \2/p'
}
wait_for 10 gives '192.0.2.20 eth0' way "$R2"
wait_for 10 gives "${R3%0/24}1 pinvx" way "$R3"
for pair in "p1 $P2" "p1 $P3" "p2 $P1" "p2 $P3" "p3 $P1" "p3 $P2"; do
	wait_for 10 gives 200 from "${pair% *}" "${pair#* }:8080"
done
big() { # FROM TO
	inside "$1" curl -sS --max-time 10 "http://$2:8080/big" | wc -c |
	    tr -d ' '
}
ok 'more than a packet' k exec p3 -- sh -c \
    'head -c 3000000 /dev/zero > /tmp/www/big'
is 'comes through the vxlan' "$(big p1 "$P3")" 3000000
is 'the node reaches a pod far away' "$(curl -sS --max-time 5 -o /dev/null \
    -w '%{http_code}' "http://$P3:8080/")" 200

ok 'a Service over all of them' k create service clusterip far --tcp=80:8080
k label pod p2 p3 app=far > "$W/apply"
SVC=$(k get svc far -o 'jsonpath={.spec.clusterIP}')
wait_for 10 gives 200 from p1 "$SVC"

k delete pod p3 --wait > "$W/apply"
kill "$BG_PID"
poll 20 e_ended "$BG_PID"
ok 'a node goes' k delete node n3
wait_for 10 gives '' way "$R3"
is 'the other stays' "$(way "$R2")" '192.0.2.20 eth0'
k delete pod p1 p2 --wait > "$W/apply"
up_stop
is 'none is left without pods' "$(ip route show proto 80)" ''
done_testing
