#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1201-pods-left -- nothing is left of a pod's network: not of 100 pods that
# are created and deleted while the node agent is killed at every 20th, nor of
# one that was deleted while there was no agent. A pod that lives on keeps its
# address and ports. With SCALE (check-all): 1,000 pods.
. tests/lib/e2e.sh
. tests/lib/podnet.sh
need_kubectl
own_machine "$0"
ROUNDS=1
[ -z "${SCALE:-}" ] || ROUNDS=10
deadline $((120 + 180 * ROUNDS))
demo_image "$W/n1"
policy_config

# The test starts the agent itself: a supervisor would wait longer each time.
ip netns attach n1 $$
restart_agent() {
	kill_agent
	start_agent n1
}
sed -e '/^runtimes = /,/^);/d' -e '/^network = /d' "$W/bridge.conf" \
    > "$W/server.conf"
up_start --config "$W/server.conf"
start_agent n1
policy many 'podSelector: {matchLabels: {app: many}}' | apply_input
wait_for 20 k get serviceaccount default
k apply -f - > "$W/apply" <<Y
apiVersion: v1
kind: Pod
metadata: {name: stays}
spec:
  containers:
  - name: c
    image: hello:1
    ports: [{containerPort: 8080, hostPort: 8000}]
Y
wait_for 20 k wait pod/stays --for=condition=Ready --timeout=1s
IP=$(pod_ip stays)
get() {
	curl -sS --max-time 5 -o /dev/null -w '%{http_code}' "http://$1/"
}
wait_for 10 gives 200 get 127.0.0.1:8000

# ---- many, and an agent that is killed at any moment
sed 's/^	//' > "$W/many.yaml" <<'Y'
	apiVersion: apps/v1
	kind: ReplicaSet
	metadata: {name: many}
	spec:
	  replicas: 100
	  selector: {matchLabels: {app: many}}
	  template:
	    metadata: {labels: {app: many}}
	    spec:
	      terminationGracePeriodSeconds: 1
	      automountServiceAccountToken: false
	      containers:
	      - {name: c, image: "hello:1", command: [sleep, "600"]}
Y
running() {
	k get replicaset many -o 'jsonpath={.status.readyReplicas}'
}
pods() {
	k get pods -l app=many -o name | wc -l | tr -d ' '
}
some() { # N: networks there are
	test "$(left_of_pods | grep -c pintle)" "$1" "$2"
}
round=0
while [ $round -lt $ROUNDS ]; do
	round=$((round + 1))
	k apply -f "$W/many.yaml" > "$W/apply"
	for n in 10 30 50 70 90; do
		poll 30 some -gt $n
		restart_agent
	done
	wait_for 60 gives 100 running
	is 'each has an address of its own' "$(k get pods -l app=many -o \
	    'jsonpath={range .items[*]}{.status.podIP}{"\n"}{end}' |
	    sort -u | wc -l | tr -d ' ')" 100
	k delete replicaset many --wait=false > "$W/apply"
	for n in 90 70 50 30 10; do
		poll 30 some -lt $n
		restart_agent
	done
	wait_for 60 gives 0 pods
done
only_one() {
	left_of_pods | wc -l | tr -d ' '
}
wait_for 20 gives 2 only_one	# a namespace and a device
is 'who stayed is where it was' "$(pod_ip stays)" "$IP"
is 'and answers there' "$(get "$IP:8080")" 200
is 'and at its port of the node' "$(get 127.0.0.1:8000)" 200

# ---- one that goes while nobody looks
kill_agent
is 'pods go on without the agent' "$(get 127.0.0.1:8000)" 200
ok 'deleted meanwhile' k delete pod stays --force --grace-period=0
start_agent n1
wait_for 20 gives '' left_of_pods
kill "$AGENT"
wait_for 20 e_ended "$AGENT"
up_stop
is 'no device, no rule' \
    "$(ip -o link | grep pin; nft list tables | grep pods)" ''
is 'and no record' "$(ls "$W/n1/network")" ''
done_testing
