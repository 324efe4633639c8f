#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1340-network-policy -- what NetworkPolicies allow and deny: on two nodes, in
# both families, directly and through Services.
. tests/lib/e2e.sh
. tests/lib/podnet.sh
need_kubectl
need_cmd python3
own_machine "$0"
deadline 400
machine n2 192.0.2.20
for n in data n2; do demo_image "$W/$n"; done
policy_config
# Packets between the pods of a node take another path without br_netfilter.
on n2 sysctl -qe net.bridge.bridge-nf-call-iptables=0 \
    net.bridge.bridge-nf-call-ip6tables=0
up_start --config "$W/bridge.conf" --node-name n1
start_agent n2
k create namespace other > "$W/apply"
wait_for 30 k get serviceaccount default -n other
wait_for 30 k get serviceaccount/default node/n1 node/n2
{
	sleeper web n1 '' 'ports: [{name: http, containerPort: 80,
	    hostPort: 8000}, {name: log, containerPort: 514, protocol: UDP}]'
	sleeper near n1
	sleeper far n2 '' 'ports: [{name: http, containerPort: 81}]'
	sleeper guest n2 'namespace: other'
} | apply_input
pods_ready
list_hosts
like 'pods have both families' "$(grep ^web "$W/hosts")" '* 10.244.* fd00:244:*'
k create service nodeport web --tcp=8080:80 --node-port=30080 > "$W/apply"
SERVICE=$(k get service web -o 'jsonpath={.spec.clusterIP}'):8080
NODE_PORT=192.0.2.10:30080 HOST_PORT=192.0.2.10:8000
LINK_LOCAL=$(inside web ip -o -6 addr show dev eth0 scope link |
    sed 's|.* \(fe80[^/]*\)/.*|\1|')%eth0:80
WEB='podSelector: {matchLabels: {app: web}}'
NEAR='podSelector: {matchLabels: {app: near}}'
FAR='podSelector: {matchLabels: {app: far}}'
set_policy() { # SPEC-FIELDS
	policy main "$1" | apply_input
}

reach 'without a policy everything is open' +near,web,80 +far,web,80/udp \
    +far,web,80/sctp +guest,web,80 +guest,far,80 +far,guest,80 +web,world,80 \
    "+near,web,80,$SERVICE" "+far,web,80,$SERVICE" \
    "+world,web,80,$NODE_PORT" "+world,web,80,$HOST_PORT"
reach 'except the port of the vxlan' -web,world,8472/udp +web,world,8473/udp

# ---- ingress
set_policy "$WEB"
is 'there is no warning' "$(grep Warning "$W/apply")" ''
reach 'a policy without rules isolates the pods that it selects' \
    -near,web,80 -far,web,80 -near,web,80/udp -far,web,80/sctp +far,near,80 \
    +guest,far,80
reach 'on every path' "-near,web,80,$SERVICE" "-far,web,80,$SERVICE" \
    "-near,web,80,$NODE_PORT" "-world,web,80,$NODE_PORT" \
    "-near,web,80,$HOST_PORT" "-world,web,80,$HOST_PORT" \
    "-near,web,80,$LINK_LOCAL"
reach 'but not from replies, their node and themselves' +web,far,80 \
    +web,near,80/udp +web,world,80 +n1,web,80 "+web,web,80,$SERVICE"

set_policy "$WEB, ingress: [{from: [{podSelector: {}}]}]"
reach 'a pod selector means the same namespace' +near,web,80 +far,web,80 \
    -guest,web,80 "+near,web,80,$SERVICE" "+far,web,80,$SERVICE" \
    "-guest,web,80,$SERVICE"
TEAM='namespaceSelector: {matchLabels: {team: blue}}'
set_policy "$WEB, ingress: [{from: [{$TEAM}, {$FAR}]}]"
reach 'peers are alternatives' -near,web,80 +far,web,80 -guest,web,80
k label namespace other team=blue > "$W/apply"
reach 'the labels of a namespace are followed' +guest,web,80 -near,web,80
set_policy "$WEB, ingress: [{from: [{$TEAM, podSelector:
    {matchExpressions: [{key: trusted, operator: Exists}]}}]}]"
k label pod near trusted=yes > "$W/apply"
reach 'both selectors of one peer must match' -guest,web,80 -near,web,80
k label pod guest -n other trusted=yes > "$W/apply"
reach 'the labels of a peer are followed' +guest,web,80 -near,web,80
k label pod web app=none --overwrite > "$W/apply"
reach 'and those of the isolated pod' +near,web,80
k label pod web app=web --overwrite > "$W/apply"

set_policy "$WEB, ingress: [{ports: [{port: 90, endPort: 92}, {port: 91},
    {port: 92, endPort: 94}, {protocol: UDP}, {protocol: SCTP, port: 7}]}]"
reach 'ports, overlapping ranges and protocols' -far,web,89 +far,web,90 \
    +far,web,94 -far,web,95 +far,web,65535/udp +far,web,7/sctp \
    -far,web,90/sctp -far,web,7
set_policy 'podSelector: {}, ingress: [{ports: [{port: http}, {port: log}]}]'
reach 'a named port is what the receiving pod calls so' +guest,web,80 \
    -guest,web,81 +guest,far,81 -guest,far,80 -guest,near,80 -guest,web,514 \
    -guest,web,514/udp +web,guest,80
policy more "$WEB, ingress: [{ports: [{port: log, protocol: UDP}]}]" |
    apply_input
reach 'policies add up' +guest,web,80 +guest,web,514/udp -guest,web,81
k delete networkpolicy more > "$W/apply"

FAR4=$(pod_ip far) FAR6=$(k get pod far -o 'jsonpath={.status.podIPs[1].ip}')
set_policy "$WEB, ingress: [{from: [
    {ipBlock: {cidr: 0.0.0.0/0, except: [$FAR4/32, 8.0.0.0/8, 8.8.0.0/16]}},
    {ipBlock: {cidr: 'fd00::/16', except: ['$FAR6/128']}}]}]"
reach 'blocks of addresses, with exceptions' +guest,web,80 +near,web,80 \
    -far,web,80 "+world,web,80,$HOST_PORT"

# ---- egress
EGRESS='podSelector: {}, policyTypes: [Egress]'
resolves() { # POD
	k exec "$1" -- timeout 1 nslookup -type=a \
	    web.default.svc.cluster.local. | grep -F "${SERVICE%:*}"
}
set_policy "$EGRESS"
reach 'egress is isolated' -near,web,80 -near,far,80/udp -far,guest,80 \
    -near,world,80 "-near,web,80,$SERVICE" "-far,web,80,$NODE_PORT" -far,n1,80
reach 'but not for replies and the own node' +guest,near,80 +guest,far,80/udp \
    +near,n1,80
fails 'DNS is closed, even on the node that serves it' resolves near
set_policy "$EGRESS, egress: [{ports: [{port: 53, protocol: UDP}], to: [{
    namespaceSelector: {matchLabels:
    {kubernetes.io/metadata.name: kube-system}},
    podSelector: {matchLabels: {k8s-app: kube-dns}}}]}]"
wait_for 30 resolves near
wait_for 30 resolves far
set_policy "$EGRESS, egress: [{to: [{podSelector: {}}, {$WEB}],
    ports: [{port: http}]},
    {to: [{ipBlock: {cidr: 192.0.2.1/32}}], ports: [{port: 443}]}]"
reach 'egress to named ports and to a block' +near,web,80 -near,web,81 \
    +near,far,81 -near,far,80 -near,guest,80 "+far,web,80,$SERVICE" \
    +near,world,443 -near,world,80
policy more "$WEB, ingress: [{from: [{$NEAR}]}]" | apply_input
reach 'both ends must agree' +near,web,80 -near,web,81 -far,web,80
set_policy 'podSelector: {}, ingress: [{}], egress: [{}]'
reach 'an empty rule allows everything' +far,web,82 +far,world,80
set_policy "$EGRESS"
reach 'isolated again' -far,web,80 -near,far,80
k delete networkpolicy main more > "$W/apply"
reach 'deleting the policies opens the pods' +far,web,80 +near,far,80
is 'nft accepted all rules' "$(k get events -A -o name \
    --field-selector reason=NetworkPolicyFailed)" ''
ok 'the pods end' k delete pods --all -A
up_stop
is 'and leave no rules' "$(nft list tables | grep pods)" ''
done_testing
