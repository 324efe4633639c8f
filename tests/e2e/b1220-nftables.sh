#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1220-nftables -- every kind of Service by proxy/nftables, asked from outside,
# from the node and from pods: who is reached, what address it sees, who is
# refused at once and who is left without an answer.
. tests/lib/e2e.sh
need_kubectl
need_cmd nft
need_cmd python3
own_network "$0"
deadline 300
. tests/lib/services.sh
. tests/lib/servicecases.sh
services_net
proxy_conf "${MODE:-nftables}"
up_start --node-name n1 --config "$W/pintle.conf"

cases_cluster_ips
cases_node_ports
cases_policies
cases_other_addresses
cases_affinity
cases_udp
up_stop
is 'Services work on without the agent' "$(ask client udp $IP "$UP" 5354)" \
    'two 10.1.2.1'
done_testing
