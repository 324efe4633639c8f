#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# A DaemonSet as people use it: on this node and on one that is only declared,
# updated, undone, and gone from a node that is drained of it.
. tests/lib/e2e.sh
need_kubectl
deadline 120

up_start --node-name n1
wait_for 20 k get serviceaccount default
wait_for 20 k get configmap kube-root-ca.crt
wait_for 20 k wait node n1 --for=condition=Ready --timeout=0

k apply -f - > "$W/apply" << 'Y'
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: log}
spec:
  selector: {matchLabels: {app: log}}
  template:
    metadata: {labels: {app: log}}
    spec:
      containers:
      - name: c
        image: host
        command: [tail, -f, /dev/null]
        env: [{name: V, value: "1"}]
Y
on_nodes() {
	k get pods -l app=log -o 'jsonpath={.items[*].spec.nodeName}' |
	    tr ' ' '\n' | sort | xargs
}
value() { # on n1
	k get pods -l app=log --field-selector spec.nodeName=n1 -o \
	    'jsonpath={.items[*].spec.containers[0].env[0].value}'
}
ok 'it is rolled out' k rollout status ds/log --timeout=30s
is 'on the node there is' "$(on_nodes)" n1
k set env ds/log V=2 > "$W/apply"
ok 'a new template is rolled out' k rollout status ds/log --timeout=30s
is 'there' "$(value)" 2
ok 'it can be undone' k rollout undo ds/log
ok 'and that is rolled out' k rollout status ds/log --timeout=30s
is 'there, too' "$(value)" 1
like 'kubectl recognizes the current revision' \
    "$(k rollout undo ds/log --to-revision=3)" '*skipped rollback*'
is 'both are remembered' "$(k rollout history ds/log |
    awk '/^[0-9]/ { printf "%s ", $1 }')" '2 3 '

# ---- one more node, and one less
k create -f - > "$W/apply" << 'Y'
apiVersion: v1
kind: Node
metadata: {name: n2}
spec: {unschedulable: true}
Y
k patch node n2 --subresource=status -p '{"status":{"allocatable":{
    "cpu":"4","memory":"4Gi","pods":"9"}}}' > "$W/apply"
wait_for 20 gives 'n1 n2' on_nodes
ok 'no daemon may stay' k taint node n1 away=now:NoExecute
wait_for 20 gives n2 on_nodes
is 'one node is wanted' "$(k get ds log -o \
    'jsonpath={.status.desiredNumberScheduled}')" 1
done_testing
