# SPDX-License-Identifier: BSD-2-Clause
# shellcheck shell=sh
#
# servicecases.sh -- what every proxy that works in the kernel must do, in the
# network of services.sh. Each function builds on those above it.

IP=192.0.2.10

soon() { # ANSWER NET PROTOCOL ADDRESS PORT [FROM-PORT]
	s_answer=$1
	shift
	wait_for 60 gives "$s_answer" ask "$@"
}
answers() { # NET PROTOCOL ADDRESS PORT: the different ones of eight
	for _ in 1 2 3 4 5 6 7 8; do ask "$@"; done | sort -u
}
always_the_same() { [ "$(answers "$@" | wc -l)" = 1 ]; }

cases_cluster_ips() {
	ok 'a Service' service web 'type: NodePort'
	WEB=$(svc web clusterIP)
	NP=$(svc web 'ports[0].nodePort')
	soon refused one tcp "$WEB" 80
	is 'without endpoints: from the node' "$(ask node tcp "$WEB" 80)" \
	    refused
	is 'and at the node port' "$(ask client tcp $IP "$NP")" refused
	ok 'an endpoint' endpoints web two
	soon 'two 10.1.1.2' one tcp "$WEB" 80
	is 'from the node' "$(ask node tcp "$WEB" 80)" 'two 10.1.2.1'
	is 'from outside' "$(ask client tcp "$WEB" 80)" 'two 192.0.2.1'
	is 'another port of it is refused' "$(ask one tcp "$WEB" 81)" refused
	is 'an address nobody has, too' "$(ask node tcp 10.96.200.200 80)" \
	    refused
	endpoints web one > "$W/apply"
	soon 'one 10.1.1.1' one tcp "$WEB" 80		# it asks itself
	endpoints web two > "$W/apply"
	soon 'two 10.1.1.2' one tcp "$WEB" 80
}
cases_node_ports() {
	for s_client in client one node; do
		is "a node port, from $s_client" \
		    "$(ask $s_client tcp $IP "$NP")" 'two 10.1.2.1'
	done
	soon 'two 10.1.2.1' node tcp 127.0.0.1 "$NP"
}
cases_policies() {
	ok 'only what is here' k patch service web -p \
	    '{"spec":{"externalTrafficPolicy":"Local"}}'
	soon silent client tcp $IP "$NP"
	is 'the node itself may go elsewhere' "$(ask node tcp $IP "$NP")" \
	    'two 10.1.2.1'
	ok 'one that is here' endpoints web one two
	soon 'one 192.0.2.1' client tcp $IP "$NP"
	is 'always' "$(answers client tcp $IP "$NP")" 'one 192.0.2.1'
	ok 'inside only what is here' k patch service web -p \
	    '{"spec":{"internalTrafficPolicy":"Local"}}'
	wait_for 60 gives 'one 10.1.2.2' answers two tcp "$WEB" 80
}
cases_other_addresses() {
	ok 'an external IP, and a load balancer for some' service shop \
	    'type: LoadBalancer, externalIPs: [198.51.100.7],
	    loadBalancerSourceRanges: [10.1.0.0/16, 10.1.1.0/24]'
	ok 'with two addresses' k patch service shop --subresource=status -p \
	    '{"status":{"loadBalancer":{"ingress":[{"ip":"198.51.100.8"},
	    {"ip":"198.51.100.9","ipMode":"Proxy"}]}}}'
	endpoints shop two > "$W/apply"
	soon 'two 10.1.2.1' client tcp 198.51.100.7 80
	soon 'two 10.1.2.1' one tcp 198.51.100.8 80
	is 'who is not meant is not answered' \
	    "$(ask client tcp 198.51.100.8 80)" silent
}
cases_affinity() {
	ok 'clients that stay' k patch service web -p '{"spec":{
	    "sessionAffinity":"ClientIP","internalTrafficPolicy":"Cluster"}}'
	wait_for 60 always_the_same client tcp "$WEB" 80
	case $(ask client tcp "$WEB" 80) in
	one*)	s_other=two ;;
	*)	s_other=one ;;
	esac
	endpoints web $s_other > "$W/apply"
	soon "$s_other 192.0.2.1" client tcp "$WEB" 80
}
# A client that goes on from one port.
cases_udp() {
	# shellcheck disable=SC2034	# read by services.sh
	PROTO=UDP
	ok 'a UDP Service' service dns 'type: NodePort'
	DNS=$(svc dns clusterIP)
	UP=$(svc dns 'ports[0].nodePort')
	soon refused one udp "$DNS" 80 5353
	endpoints dns one > "$W/apply"
	soon 'one 10.1.2.2' two udp "$DNS" 80 5353
	is 'at the node port' "$(ask client udp $IP "$UP" 5353)" 'one 10.1.1.1'
	endpoints dns two > "$W/apply"
	soon 'two 192.0.2.1' client udp "$DNS" 80 5353
	soon 'two 10.1.2.1' client udp $IP "$UP" 5353	# the flow follows
	unset PROTO
}
