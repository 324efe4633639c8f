#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# v0003-ipvs -- proxy/ipvs on a kernel that has IPVS and SCTP: cluster IPs, node
# ports, SCTP, draining. With VM_ALL also the other kinds of Services, IPv6,
# schedulers, connections that survive restarts and changes of mode, and pods of
# network/bridge under NetworkPolicies.
. tests/lib/e2e.sh
. tests/lib/vm.sh
. tests/lib/services.sh
. tests/lib/servicecases.sh
deadline 1800
need_kubectl
vm_need
need_cmd nft
need_cmd ip
need_cmd socat
PEERS=$PWD/tests/lib/vmpeers.sh

ask() { vm "$PEERS ask $*"; }
serve() { # PROTOCOL
	vm "$PEERS serve one $1; $PEERS serve two $1"
}
# All calls of kubectl share one connection: on a busy host, a TLS handshake in
# the emulator can take longer than kubectl waits.
start_node() {
	vm_up "$W/pintle.conf"
	bg "$KUBECTL_BIN" proxy --port 0
	poll 60 grep -o '127.0.0.1:[0-9]*' "$BG_LOG" || bail 'no kubectl proxy'
	KUBECONFIG=$W/shared.kubeconfig
	cat > "$KUBECONFIG" <<-Y
	clusters: [{name: vm, cluster: {server: "http://$(out)"}}]
	contexts: [{name: vm, context: {cluster: vm}}]
	current-context: vm
	Y
	wait_for "$VM_DEADLINE" k get node n1
}
start_mode() { # PLUGIN [OPTION...]
	proxy_conf "$@"
	start_node
}
# What the kernel has: the scheduler, then POD=WEIGHT for each real server.
virtual_server() { # PROTOCOL ADDRESS PORT
	key=$(echo "$2.$3" |
	    awk -F. '{ printf "%02X%02X%02X%02X:%04X", $1, $2, $3, $4, $5 }')
	vm cat /proc/net/ip_vs | awk -v protocol="$1" -v key="$key" '
	    $1 != "->" { found = $1 == protocol && $2 == key }
	    found && $1 != "->" { print " " $3 }
	    found && $2 ~ /^0A010102/ { print "one=" $4 }
	    found && $2 ~ /^0A010202/ { print "two=" $4 }' |
	    LC_ALL=C sort | xargs
}
all_echo() { # WORD: on every held connection
	vm "echo $1 >> /lines"
	wait_for 60 vm "for f in /held.*; do grep -x $1 \$f || exit; done"
}

cases_sctp() {
	PROTO=SCTP
	ok 'an SCTP Service' service signal 'type: NodePort'
	SIGNAL=$(svc signal clusterIP)
	endpoints signal two > "$W/apply"
	soon 'two 10.1.1.2' one sctp "$SIGNAL" 80
	soon 'two 10.1.2.1' client sctp $IP "$(svc signal 'ports[0].nodePort')"
	unset PROTO
}
cases_draining() {
	ok 'a Service for long connections' service long 'type: NodePort'
	LONG=$(svc long clusterIP)
	LONG_PORT=$(svc long 'ports[0].nodePort')
	endpoints long one > "$W/apply"
	# Localhost is not served by IPVS, so this leaves no connection there.
	soon 'one 10.1.1.1' node tcp 127.0.0.1 "$LONG_PORT"
	HELD=$(vm "$PEERS hold two $LONG 80")
	all_echo at-first
	endpoints long two > "$W/apply"
	# The real server goes where it has no connection, and stays elsewhere.
	wait_for 60 gives 'rr two=1' virtual_server TCP $IP "$LONG_PORT"
	is 'an endpoint that has gone drains' \
	    "$(virtual_server TCP "$LONG" 80)" 'rr one=0 two=1'
	all_echo while-draining
}
cases_ip6() {
	serve tcp6
	ok 'an IPv6 address' service six "externalIPs: ['2001:db8::7']"
	k apply -f - > "$W/apply" <<-Y
	apiVersion: discovery.k8s.io/v1
	kind: EndpointSlice
	metadata: {name: six, labels: {kubernetes.io/service-name: six}}
	addressType: IPv6
	ports: [{port: 8080}]
	endpoints: [{addresses: ['fd01:2::2']}]
	Y
	for net in client node two; do
		soon 'two [fd01:0002:0000:0000:0000:0000:0000:0001]' \
		    $net tcp6 '[2001:db8::7]' 80
	done
}
# As the API server is one.
cases_endpoint_on_the_node() {
	vm "$PEERS serve node tcp4"
	ok 'an endpoint on the node itself' service host ''
	k apply -f - > "$W/apply" <<-Y
	apiVersion: discovery.k8s.io/v1
	kind: EndpointSlice
	metadata: {name: host, labels: {kubernetes.io/service-name: host}}
	addressType: IPv4
	ports: [{port: 8080}]
	endpoints: [{addresses: [$IP]}]
	Y
	ON_NODE=$(svc host clusterIP)
	soon 'node 10.1.1.2' one tcp "$ON_NODE" 80
	soon "node $IP" node tcp "$ON_NODE" 80
}
cases_restart() {
	HELD="$HELD $(vm "$PEERS hold client $IP $LONG_PORT")"
	HELD="$HELD $(vm "$PEERS hold node $LONG 80")"
	all_echo three-clients
	vm_down
	all_echo without-an-agent
	start_mode ipvs 'scheduler = "twos";'		# not in this kernel
	wait_for 120 vm "grep 'kernel module ip_vs_twos' /up.log"
	ok 'a Service is deleted' k delete service dns
	vm_down
	start_mode ipvs 'scheduler = "mh";'
	wait_for 120 gives 'mh one=0 two=1' virtual_server TCP "$LONG" 80
	wait_for 60 gives '' virtual_server UDP "$DNS" 80
	all_echo with-another-scheduler
}
cases_other_modes() {
	vm_down
	start_mode nftables
	wait_for 120 gives 'mh one=0 two=0' virtual_server TCP "$LONG" 80
	soon 'two 10.1.1.2' one tcp "$LONG" 80
	cases_sctp
	all_echo with-nftables
	vm_down
	start_mode userspace 'cluster-ips = true;'
	soon 'two 10.1.2.1' one tcp "$LONG" 80
	soon 'two 10.1.2.1' node tcp "$LONG" 80
	soon 'two 10.1.2.1' client tcp $IP "$LONG_PORT"
	vm "$PEERS hold one $IP $LONG_PORT" > "$W/pid"
	all_echo with-userspace
	vm "kill -9 $HELD; rm /held.two /held.client /held.node"
	# IPVS remembers a closed connection for two minutes.
	wait_for 400 vm '! test -e /data/node/ipvs-servers'
	is 'nothing of IPVS is left' "$(vm 'tail -n +4 /proc/net/ip_vs
	    nft list tables | grep ipvs
	    /usr/bin/ip rule | grep fwmark
	    /usr/bin/ip route show table all | grep "table 219"')" ''
	all_echo after-the-cleanup
	vm_down
	start_mode ipvs
	soon 'two 10.1.1.2' one tcp "$LONG" 80
	all_echo with-ipvs-again
}
run_pod() { # NAME: it serves, and its network gets that name too
	ok "pod $1" k run "$1" --image=host --command -- \
	    socat tcp4-listen:8080,fork "exec:$PEERS answer $1 tcp4"
	ok 'is ready' k wait "pod/$1" --for=condition=Ready --timeout=300s
	uid=$(k get pod "$1" -o 'jsonpath={.metadata.uid}')
	vm "ln -s /run/netns/*-$uid /run/netns/$1"
}
reaches() { # SERVER NET PROTOCOL ADDRESS PORT
	server=$1
	shift
	ask "$@" | grep "^$server "
}
cases_real_pods() {
	vm_down
	proxy_conf ipvs
	sed -i '/^network = /s/host/bridge/' "$W/pintle.conf"
	echo 'network-policy = { plugin = "policy"; };' >> "$W/pintle.conf"
	start_node
	run_pod front
	run_pod back
	ok 'their Service' service back 'type: NodePort, selector: {run: back}'
	BACK=$(svc back clusterIP)
	BACK_PORT=$(svc back 'ports[0].nodePort')
	for net in front back node; do
		wait_for 120 reaches back $net tcp "$BACK" 80
	done
	ok 'by its node port' reaches back client tcp $IP "$BACK_PORT"
	ok 'an endpoint elsewhere' reaches two front tcp "$LONG" 80
	ok 'and one on the node' reaches node front tcp "$ON_NODE" 80
}
cases_network_policy() {
	ok 'front and back may talk to each other only' k apply -f - <<-Y
	apiVersion: networking.k8s.io/v1
	kind: NetworkPolicy
	metadata: {name: pair}
	spec:
	  podSelector: {}
	  ingress: [{from: [{podSelector: {}}], ports: [{port: 8080}]}]
	  egress: [{to: [{podSelector: {}}], ports: [{port: 8080}]}]
	Y
	soon silent client tcp $IP "$BACK_PORT"
	is 'no egress through a Service' "$(ask front tcp "$LONG" 80)" silent
	is 'nor to one on the node' "$(ask front tcp "$ON_NODE" 80)" silent
	for net in front back node; do
		ok "$net is still allowed" reaches back $net tcp "$BACK" 80
	done
}

# The kernel loads them when it needs them, as on any host.
modules=$W/tree/r/lib/modules/0.0.0
mkdir -p "$modules"
cp "$VM_KERNEL"/network/*.ko "$modules" || bail 'no network modules'
busybox depmod -b "$W/tree/r" 0.0.0
vm_boot v2 "$PEERS" /usr/bin/ip /etc/protocols "$(command -v nft)" \
    "$(command -v socat)"
ok 'a node, two pods and a client' vm "hostname n1; $PEERS setup"
serve tcp4
serve sctp4
start_mode ipvs
wait_for "$VM_DEADLINE" vm 'nft list tables | grep ipvs'

cases_cluster_ips
cases_node_ports
like 'IPVS does the balancing' "$(virtual_server TCP "$WEB" 80)" 'rr*two=1'
cases_sctp
is 'of SCTP too' "$(virtual_server SCTP "$SIGNAL" 80)" 'rr two=1'
cases_draining
if [ "${VM_ALL:-}" = yes ]; then
	serve udp4
	cases_policies
	cases_other_addresses
	cases_affinity
	cases_udp
	cases_ip6
	cases_endpoint_on_the_node
	cases_restart
	cases_other_modes
	cases_real_pods
	cases_network_policy
fi
[ "$E_BAD" = 0 ] || diag "$(vm 'cat /up.log /proc/net/ip_vs')"
done_testing
