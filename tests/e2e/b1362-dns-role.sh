#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1362-dns-role -- `pintle dns` as the pods of examples/dns, and as a process
# with a kubeconfig: names, forwarding, readiness, bad flags.
. tests/lib/e2e.sh
. tests/lib/podnet.sh
need_kubectl
need_cmd curl
need_cmd python3
command -v crun > /dev/null || skip_all ociruntime 'no crun'
own_machine "$0"
deadline 300

resolve() { python3 tests/lib/dnsask.py "$@"; }
health() { # PATH
	curl -s --max-time 10 -o /dev/null -w '%{http_code}' \
	    "http://127.0.0.1:8053$1"
}
refuses() { # PATTERN ARG...
	pattern=$1
	shift
	fails "dns $*" env -u KUBERNETES_SERVICE_HOST "$PINTLE" dns "$@"
	like 'says why' "$(out)" "*$pattern*"
}
# The node's name server, in this test's own mounts.
echo 'nameserver 127.0.0.2' > "$W/resolv.conf"
mount --bind "$W/resolv.conf" /etc/resolv.conf || bail 'no resolv.conf'

refuses '--kubeconfig FILE is needed'
refuses "$W/missing" --kubeconfig "$W/missing"
refuses '--listen: "nowhere"' --listen nowhere
refuses '--domain: "a..b"' --domain a..b
refuses '--forward: "corp=x"' --forward 127.0.0.2,corp=x
refuses 'at most 3' --forward 127.0.0.2,127.0.0.3,127.0.0.4,127.0.0.5

# ---- as pods
demo_image
ok 'the image is made' sh examples/dns/image.sh "$W/dns.tar"
ok 'and imported' "$PINTLE" image import --data "$W/data" "$W/dns.tar"
bridge_config oci
sed -i '/^dns = /d' "$W/bridge.conf"
up_start --config "$W/bridge.conf" --node-name n1
ok 'the manifest' k apply -f examples/dns/dns.yaml
ok 'a Service' k create service clusterip web --tcp=80 --clusterip=10.96.0.80
ok 'the pods are ready' k rollout status -n kube-system deployment/pintle-dns \
    --timeout=90s || diag "$(k describe pods -n kube-system)"
WEB=web.default.svc.cluster.local
wait_for 30 gives 10.96.0.80 resolve 10.96.0.10 53 $WEB
wait_for 30 gives 10.96.0.80 resolve --tcp 10.96.0.10 53 $WEB
ok 'a client' k run client --image=hello:1 --restart=OnFailure --command -- \
    nslookup -type=a $WEB
client_found_it() { k logs client | grep 'Address: 10.96.0.80'; }
wait_for 60 client_found_it
ok 'the pods end' k delete -n kube-system deployment/pintle-dns \
    --cascade=foreground --timeout=90s
ok 'the client too' k delete pod client --timeout=90s

# ---- as processes; this one plays the node's name server
mkdir "$W/tmp"
bg env TMPDIR="$W/tmp" "$PINTLE" dns --kubeconfig "$KUBECONFIG" \
    --listen 127.0.0.2 --domain other.test
wait_for 30 gives 10.96.0.80 resolve 127.0.0.2 53 web.default.svc.other.test
is 'no copy of its key is left' "$(ls "$W/tmp")" ''

bg python3 tests/lib/dnsask.py serve "$W/stub"
wait_for 30 test -s "$W/stub"
sed -e '/client-certificate-data/d' \
    -e "s/client-key-data:.*/token: $(k create token default)/" \
    "$KUBECONFIG" > "$W/token.kubeconfig"
bg "$PINTLE" dns --kubeconfig "$W/token.kubeconfig" --listen 127.0.0.1 \
    --health 127.0.0.1:8053 --forward "corp.test=127.0.0.1:$(cat "$W/stub")"
SERVER=$BG_PID
wait_for 30 grep -i forbidden "$BG_LOG"
wait_for 30 gives 200 health /livez
is 'without rights it is not ready' "$(health /readyz)" 503
wait_for 30 gives SERVFAIL resolve 127.0.0.1 53 $WEB
ok 'it gets them' k create clusterrolebinding names --clusterrole=pintle:dns \
    --serviceaccount=default:default
wait_for 60 gives 200 health /readyz
wait_for 30 gives 192.0.2.53 resolve 127.0.0.1 53 www.corp.test
wait_for 30 gives 10.96.0.80 resolve 127.0.0.1 53 web.default.svc.other.test
refuses 'in use' --kubeconfig "$KUBECONFIG" --listen 127.0.0.1
up_stop
wait_for 30 gives 10.96.0.80 resolve 127.0.0.1 53 $WEB
kill "$SERVER"
wait "$SERVER"
is 'it stops cleanly on SIGTERM' $? 0
done_testing
