#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1360-proxy-handover -- connections of proxy/userspace, through node ports and
# cluster IPs, survive restarts of the agent and a change of mode without losing
# a byte. The relay and its device disappear with the last connection.
. tests/lib/e2e.sh
need_kubectl
need_cmd nft
need_cmd python3
own_network "$0"
deadline 300
. tests/lib/services.sh
services_net
CLUSTER_IPS=1
USERSPACE='cluster-ips = true; threads = 2;'
CLIENTS='' CLIENT_LOGS=''

start_mode() { # PLUGIN [OPTION...]: waits until new connections are served
	proxy_conf "$@"
	up_start --node-name n1 --config "$W/pintle.conf"
	[ -n "${WEB:-}" ] || make_service
	wait_for 30 gives 'one 10.1.1.1' ask node tcp "$WEB" 80
}
make_service() {
	ok 'a Service' service web 'type: NodePort'
	ok 'with an endpoint' endpoints web one
	WEB=$(svc web clusterIP)
	NODE_PORT=$(svc web 'ports[0].nodePort')
}
hold() { # NET ADDRESS PORT
	# shellcheck disable=SC2086	# a command and its argument
	bg in_ "$1" $PEER hold "$2" "$3" "$W/lines"
	CLIENTS="$CLIENTS $BG_PID" CLIENT_LOGS="$CLIENT_LOGS $BG_LOG"
}
all_received() { # WORD
	for log in $CLIENT_LOGS; do
		grep -qx "$1" "$log" || { cat "$log"; return 1; }
	done
}
all_echo() { # WORD
	echo "$1" >> "$W/lines"
	wait_for 30 all_received "$1"
}
relays() { pgrep -cf "pintle relay $DATA/"; }
devices() { ip -o link | grep -c ': pin'; }

: > "$W/lines"
start_mode userspace "$USERSPACE"
hold client 192.0.2.10 "$NODE_PORT"
hold two "$WEB" 80
all_echo at-first
# shellcheck disable=SC2086
bg $PEER stall "$WEB" 80 "$W/resume"
STALLED=$BG_LOG
wait_for 60 grep -q stalled "$STALLED"
up_stop
is 'a relay has taken over' "$(relays)" 1
all_echo without-an-agent
: > "$W/resume"
wait_for 60 grep -q intact "$STALLED"

start_mode userspace "$USERSPACE"
hold node "$WEB" 80
all_echo after-a-restart
up_stop
is 'the second agent leaves a relay of its own' "$(relays)" 2

start_mode "${MODE:-nftables}"
all_echo in-another-mode
up_stop
# shellcheck disable=SC2086
kill $CLIENTS
wait_for 30 gives 0 relays
wait_for 60 gives 0 devices

fails 'the relay refuses other input' "$PINTLE" relay < conf/pintle.conf
like 'and says why' "$(out)" '*not a node agent*'
done_testing
