#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1341-policy-faults -- an isolated pod is never open: not when it starts, when
# the agent is killed, or when nft fails. Configurations that could not enforce
# policies are refused, and removing the plugin removes its rules.
. tests/lib/e2e.sh
. tests/lib/podnet.sh
need_kubectl
need_cmd python3
own_machine "$0"
deadline 400
machine n2 192.0.2.20
demo_image "$W/n2"
policy_config
breakable_nft
up_start --config "$W/bridge.conf" --node-name n1

refused() { # SED-SCRIPT MESSAGE
	sed "$1" "$W/bridge.conf" > "$W/bad.conf"
	start_agent n2 "$W/bad.conf"
	wait_for 30 e_ended "$BG_PID"
	like "refused: $2" "$(cat "$BG_LOG")" "*$2*"
}
refused '/^proxy/s/nftables/userspace/' 'proxy userspace, traffic through a'
refused '/^network /s/bridge/host/' 'cannot be enforced with the network host'
refused "s|\"process\";|\"cri\"; socket = \"$W/cri\";|" 'runtime cri sets up'
refused '/^network-/s/"policy"/"host"/' 'host does not enforce policies'
refused '/^network /s/bridge/policy/' 'policy does not set up networks'

start_agent n2
wait_for 30 k get serviceaccount/default node/n2
{ sleeper web n2; sleeper friend n2; sleeper stranger n2; } | apply_input
pods_ready
list_hosts
allow_only() { # APP: to web
	policy web "podSelector: {matchLabels: {app: web}},
	    ingress: [{from: [{podSelector: {matchLabels: {app: $1}}}]}]" |
	    apply_input
}
# A counter in the receiving pod sees every single packet that gets through.
count_pings() { # POD
	inside "$1" nft 'add table ip seen; add chain ip seen input {
	    type filter hook input priority 0; };
	    add rule ip seen input icmp type echo-request counter'
}
pings() { # POD
	inside "$1" nft list table ip seen |
	    sed -n 's/.*packets \([0-9]*\).*/\1/p'
}
was_pinged() {
	[ "$(pings "$1")" -gt 0 ]
}

# ---- a pod that sends from its first moment, created together with its policy
count_pings friend
count_pings web
PING='ping -q -i 0.01'
{
	policy eager "podSelector: {matchLabels: {app: eager}},
	    egress: [{to: [{podSelector: {matchLabels: {app: friend}}}]}]"
	sleeper eager n2 |
	    sed "s/sleep 900/$PING $(pod_ip web) \\& $PING $(pod_ip friend)/"
} | apply_input
wait_for 60 was_pinged friend
is 'a new pod is isolated from its first packet' "$(pings web)" 0

# ---- a killed agent
kill_agent
start_agent n2
policy stranger 'podSelector: {matchLabels: {app: stranger}}' | apply_input
reach 'the next agent takes over' -friend,stranger,80 +stranger,web,80
is 'no packet got through meanwhile' "$(pings web)" 0
k delete pod eager --wait=false > "$W/apply"
allow_only friend
reach 'a policy for web' +friend,web,80 -stranger,web,80
kill_agent
allow_only stranger
reach 'the rules stay without an agent' +friend,web,80 -stranger,web,80

# ---- nft fails
echo to-pods > "$W/break-nft"
start_agent n2
wait_for 30 has_event n2 NetworkPolicyFailed 'cannot be applied: .*nft: .*Error'
reach 'the old rules stay' +friend,web,80 -stranger,web,80
sleeper late n2 | apply_input
wait_for 30 has_event late FailedCreatePodSandBox 'NetworkPolicies cannot be'
is 'a new pod waits' "$(k get pod late -o 'jsonpath={.status.phase}')" Pending
pods_ready web friend
rm "$W/break-nft"
reach 'the change is applied once nft works' -friend,web,80 +stranger,web,80
pods_ready late

# ---- without the line
kill_agent
sed '/^network-policy/d' "$W/bridge.conf" > "$W/open.conf"
start_agent n2 "$W/open.conf"
reach 'everything is open' +friend,web,80 +friend,stranger,80
is 'the chains are gone' \
    "$(on n2 nft list ruleset | grep -E 'chain (policies|.*-pods)')" ''
warning() {
	policy new 'podSelector: {}' | k create --dry-run=server -f - 2>&1 |
	    grep "^Warning: .*$1"
}
wait_for 30 warning 'not enforced by the agent on 1 of 2 nodes: n2 has no'
ok 'the pods end' k delete pods --all
node_lists_pods() {
	k auth can-i list pods -A --as system:node:n2 --as-group system:nodes
}
ok 'nodes may list all pods' node_lists_pods
up_stop
up_start --config "$W/open.conf" --node-name n1
like 'but only while the control plane has the line' "$(node_lists_pods)" 'no*'
up_stop
done_testing
