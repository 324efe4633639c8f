#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# A StatefulSet as people use it: made in order, updated, looked back at, rolled
# back, scaled; one whose pods fail at once stays cheap.
. tests/lib/e2e.sh
need_kubectl
deadline 120

up_start --node-name n1
wait_for 20 k get serviceaccount default
wait_for 20 k get configmap kube-root-ca.crt

set_of() { # NAME V MORE
	k apply -f - <<Y
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: $1}
spec:
  replicas: 3
  serviceName: $1
  selector: {matchLabels: {app: $1}}
  template:
    metadata: {labels: {app: $1}}
    spec:
      containers:
      - name: c
        image: host
        command: [tail, -f, /dev/null]
        env: [{name: V, value: "$2"}]
$3
Y
}
values() { # SET: what V is, from the first to the last pod
	k get pods -l app="$1" -o \
	    'jsonpath={.items[*].spec.containers[0].env[0].value}'
}
events() { # SET REASON
	k get events --field-selector "involvedObject.name=$1,reason=$2" -o \
	    'jsonpath={range .items[*]}{.message}{"\n"}{end}'
}

set_of web 1 '' > "$W/apply"
ok 'it is rolled out' k rollout status sts/web --timeout=30s
is 'in order' "$(events web SuccessfulCreate)" \
    'Create Pod web-0 in StatefulSet web successful
Create Pod web-1 in StatefulSet web successful
Create Pod web-2 in StatefulSet web successful'
is 'its pods know their names' "$(k get pod web-1 -o \
    'jsonpath={.spec.hostname}.{.spec.subdomain}')" web-1.web

# ---- templates that come and go
set_of web 2 '' > "$W/apply"
ok 'a new template is rolled out' k rollout status sts/web --timeout=30s
is 'everywhere' "$(values web)" '2 2 2'
ok 'it can be undone' k rollout undo sts/web
ok 'and that is rolled out' k rollout status sts/web --timeout=30s
is 'everywhere, too' "$(values web)" '1 1 1'
like 'kubectl recognizes the current revision' \
    "$(k rollout undo sts/web --to-revision=3)" '*skipped rollback*'
is 'both are remembered' "$(k rollout history sts/web |
    awk '/^[0-9]/ { printf "%s ", $1 }')" '2 3 '
k patch sts web -p '{"spec":{"updateStrategy":{"rollingUpdate":{
    "partition":2}}}}' > "$W/apply"
k set env sts/web V=3 > "$W/apply"
ok 'only the last one, if asked' k rollout status sts/web --timeout=30s
is 'has the third' "$(values web)" '1 1 3'

# ---- fewer, and more
ok 'scaled down' k scale sts web --replicas=1
wait_for 20 gives 1 values web
ok 'and up again' k scale sts web --replicas=2
wait_for 20 gives 2 k get sts web -o 'jsonpath={.status.readyReplicas}'

# ---- pods that fail at once
set_of bad 1 '      nodeSelector: {no: where}' > "$W/apply"
wait_for 20 k get pod bad-0
k patch pod bad-0 --subresource=status -p '{"status":{"phase":"Failed"}}' \
    > "$W/apply"
made_anew() { # how often
	k get events --field-selector \
	    involvedObject.name=bad,reason=SuccessfulDelete -o \
	    'jsonpath={.items[*].count}'
}
is 'stays for a while' "$(made_anew)" ''
wait_for 30 gives 1 made_anew

# ---- and nothing is left running
k delete sts --all > "$W/apply"
wait_for 30 gives '' k get pods -o name
done_testing
