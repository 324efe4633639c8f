#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1443-nginx -- examples/nginx in a namespace that enforces the standard
# "restricted"; then the same in user namespaces.
. tests/lib/e2e.sh
. tests/lib/apps.sh
need_kubectl
app_node nginx-unprivileged

logged() { # TEXT
	k logs -l app=nginx --tail=-1 | grep -F "$1"
}

ok 'the namespace is restricted' k label namespace default \
    pod-security.kubernetes.io/enforce=restricted
ok 'the example is applied' k apply -f examples/nginx
rolled_out nginx
url=$(node_url nginx)
eventually 'the page is served' page_has 'Hello from nginx' "$url/?first"
eventually 'the request is in the log' logged 'GET /?first'
like 'nginx has no privileges' "$(k exec deployment/nginx -- \
    cat /proc/1/status)" \
    '*Uid:?999*CapBnd:?0000000000000000*NoNewPrivs:?1*Seccomp:?2*'
ok 'the ConfigMap is changed' k patch configmap nginx \
    -p '{"data": {"index.html": "Second edition"}}'
eventually 'the new page is served' page_has 'Second edition' "$url"

if [ "$(k get node n1 -o \
    'jsonpath={.status.runtimeHandlers[0].features.userNamespaces}')" = true ]
then
	ok 'hostUsers is turned off' k patch deployment nginx -p '{"spec":
	    {"template": {"spec": {"hostUsers": false,
	    "automountServiceAccountToken": false}}}}'
	rolled_out nginx
	eventually 'the new pods serve' page_has 'Second edition' "$url"
else
	skip idmap 'the node has no user namespaces for pods'
fi
app_done
