#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1342-cni -- pods connected by a chain of the reference CNI plugins: what the
# plugins are told, how their failures are reported, and that everything they
# allocate is released, also after the agent was killed.
. tests/lib/e2e.sh
. tests/lib/podnet.sh
need_kubectl
need_cmd python3
need_cmd jq
need_cmd iptables
[ -x /usr/lib/cni/bridge ] || skip_all cni 'no /usr/lib/cni/bridge'
own_machine "$0"
deadline 400
machine n2 192.0.2.20
demo_image "$W/n2"
mkdir "$W/net.d" "$W/bin" "$W/calls"

# The last plugin of the chain keeps what it is told in calls/POD.COMMAND, and
# runs calls/POD.COMMAND.fault if there is one.
cat > "$W/bin/witness" <<'S'
#!/bin/sh
pod=${CNI_ARGS#*K8S_POD_NAME=}
call=${0%/bin/*}/calls/${pod%%;*}.$CNI_COMMAND
input=$(cat)
echo "$CNI_ARGS" > "$call.args"
echo "$input" > "$call"
[ ! -e "$call.fault" ] || . "$call.fault"
[ "$CNI_COMMAND" = DEL ] || echo "$input" | jq .prevResult
S
chmod +x "$W/bin/witness"
cat > "$W/chain" <<J
{"cniVersion": "1.0.0", "name": "pods", "plugins": [
  {"type": "bridge", "isDefaultGateway": true, "ipMasq": true,
   "capabilities": {"ipRanges": true},
   "ipam": {"type": "host-local", "dataDir": "$W/ipam"}},
  {"type": "portmap", "capabilities": {"portMappings": true}},
  {"type": "bandwidth", "capabilities": {"bandwidth": true}},
  {"type": "witness", "capabilities": {"portMappings": true}}]}
J
cni_config() { # TIMEOUT
	sed -e '/^proxy = /s/{.*}/{ plugin = "nftables"; }/' \
	    -e '/^network = /d' conf/pintle.conf
	echo "network = { plugin = \"cni\"; conf-dir = \"net.d\";"
	echo "    path = \"$W/bin:/usr/lib/cni\"; timeout = \"$1\"; };"
}
cni_config 2m > "$W/cni.conf"
CONFLIST=$W/net.d/10-pods.conflist
leases() {
	find "$W/ipam" -name '10.*' | wc -l | tr -d ' '
}
waits_for() { # POD MESSAGE
	wait_for 30 has_event "$1" FailedCreatePodSandBox "$2"
}
refused() { # POD MESSAGE [METADATA-FIELDS [CONTAINER-FIELDS]]
	sleeper "$1" n2 "${3:-}" "${4:-}" | apply_input
	waits_for "$1" "$2"
	k delete pod "$1" > "$W/apply"
}
bridge_config process
up_start --config "$W/bridge.conf" --node-name n1
cni_config 1s > "$W/hasty.conf"
start_agent n2 "$W/hasty.conf"
wait_for 30 k get serviceaccount/default node/n2

# ---- configurations and plugins that do not work
HOST_PORT='ports: [{containerPort: 80, hostPort: 8000}]'
refused none "no CNI configuration .* in $W/net.d"
echo '{"name": "pods", "type": "witness"}' > "$W/net.d/20-other.conf"
echo 'sleep 600' > "$W/calls/hangs.ADD.fault"
refused hangs 'witness: ADD: .* did not end within 1000 ms'
kill_agent
start_agent n2 "$W/cni.conf"
refused silent 'witness: ADD: the result is not a JSON object'
refused port 'hostPort 8000: no CNI plugin has' '' "$HOST_PORT"
echo '{"name": "pods", ]' > "$CONFLIST"
refused syntax "$CONFLIST: invalid character"
sed 's/"portmap"/"absent"/' "$W/chain" > "$CONFLIST"
refused missing "$CONFLIST: CNI plugin absent is not in"
cp "$W/chain" "$CONFLIST"
refused rate '"fast" is not a rate' \
    'annotations: {kubernetes.io/egress-bandwidth: fast}'
FAIL='echo "{\"code\": 11, \"msg\": \"busy\", \"details\": \"later\"}"; exit 1'
echo "$FAIL" > "$W/calls/fails.ADD.fault"
refused fails 'CNI plugin witness: ADD: busy: later (code 11)'
wait_for 30 gives 0 leases

# ---- pods; the agent is killed in the middle of the second one's chain
sleeper web n2 'annotations: {kubernetes.io/ingress-bandwidth: 5M}' \
    "$HOST_PORT" | apply_input
pods_ready web
WEB=$(pod_ip web) RANGE=$(k get node n2 -o 'jsonpath={.spec.podCIDR}')
like 'the address is of the podCIDR' "$WEB" "${RANGE%0/24}*"
like 'and the container has it' "$(k exec web -- ip -o addr)" \
    "*127.0.0.1*eth0*$WEB/24*"
WEB_UID=$(k get pod web -o 'jsonpath={.metadata.uid}')
like 'plugins are told which pod it is' "$(cat "$W/calls/web.ADD.args")" \
    "*K8S_POD_NAMESPACE=default;K8S_POD_NAME=web;*K8S_POD_UID=$WEB_UID"
told() { # CALL
	jq -r '[.name, .prevResult.ips[0].address, (.runtimeConfig | keys[])] |
	    join(" ")' "$W/calls/$1"
}
is 'the result so far, and only what they declare' "$(told web.ADD)" \
    "pods $WEB/24 portMappings"
like 'the bandwidth is limited' "$(on n2 tc qdisc)" '*tbf*rate 5Mbit*'
rm "$W/calls/web.ADD"
echo "tail -s 0.1 --pid=$AGENT -f /dev/null" > "$W/calls/client.ADD.fault"
sleeper client n2 | apply_input
wait_for 60 test -e "$W/calls/client.ADD"
kill_agent
start_agent n2 "$W/cni.conf"
pods_ready
is 'the interrupted ADD was undone' "$(leases)" 2
fails 'the running pod was not added again' test -e "$W/calls/web.ADD"
k create service clusterip web --tcp=80:80 > "$W/apply"
SERVICE=$(k get service web -o 'jsonpath={.spec.clusterIP}'):80
list_hosts
reach 'pods, Services, host ports and the world' +client,web,80 \
    "+client,web,80,$SERVICE" +world,web,80,192.0.2.20:8000 +web,world,80

# ---- DEL needs neither the configuration nor the Pod
rm "$W"/net.d/*
echo "$FAIL" > "$W/calls/client.DEL.fault"
k delete pod client --wait=false > "$W/apply"
wait_for 30 has_event client FailedKillPod 'witness: DEL: busy'
kill_agent
rm "$W/calls/client.DEL.fault"
k delete pod web --force > "$W/apply" 2>&1
start_agent n2 "$W/cni.conf"
wait_for 60 gives '' ls "$W/n2/cni"
is 'DEL is told what ADD was' "$(told web.DEL)" "pods $WEB/24 portMappings"
is 'no address is left' "$(leases)" 0
is 'no namespace' "$(left_of_pods)" ''
is 'no host port' "$(on n2 iptables-save | grep 'dport.* 8000')" ''
wait_for 30 gives '' k get pods -o name
up_stop
done_testing
