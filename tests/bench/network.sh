#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# network.sh -- one round of a load of run.sh that needs a network of its own:
# dns (beside unbound), proxy (beside haproxy), node. Each server has one thread
# for the work. Prints `KEY FIGURE` lines.
# usage, in the top folder: LOAD=dns TARGET=pintle sh tests/bench/network.sh
. tests/lib/e2e.sh
. tests/lib/podnet.sh
own_machine "$0"
: "${LOAD:?}" "${TARGET:?}" "${SECONDS_EACH:=5}"
NODE=192.0.2.10
NAMES=200
DNS_PORT=1053
BACKEND_PORT=8080
PROXY_PORT=30080

give_up() {
	echo "network.sh: $*: $(cat "$W/out")" >&2
	exit 1
}
start_pintle() { # CONFIG
	up_start --config "$1" --node-name n1 >&2
	poll 60 k wait node/n1 --for=condition=Ready || give_up 'no node'
	SERVERS="$UP_PID $(pgrep -P "$UP_PID")"
}
cpu_us() {
	for pid in $SERVERS; do cat "/proc/$pid/stat"; done |
	    awk -v hz="$(getconf CLK_TCK)" '
	    { ticks += $14 + $15 } END { printf "%.0f\n", ticks / hz * 1e6 }'
}
# Output in $W/out; the servers' CPU time meanwhile in USED_US.
generate_load() { # CMD...
	before=$(cpu_us)
	"$@" > "$W/out" 2>&1 || give_up "$1"
	USED_US=$(($(cpu_us) - before))
}
print_rate() { # KEY OPERATIONS
	awk -v key="$1" -v n="$2" -v s="$SECONDS_EACH" -v us="$USED_US" 'BEGIN {
	    printf "%s %.0f\n%s.cpu %.1f\n", key, n / s, key, us / n }'
}

# ---- dns

dns_pintle() {
	sed "s/^dns = {/& port = $DNS_PORT;/" conf/pintle.conf > "$W/dns.conf"
	start_pintle "$W/dns.conf"
	e_creds
	python3 tests/bench/names.py "${UP_URL#https://}" "$W" $NODE $DNS_PORT \
	    $NAMES || exit 1
}
dns_unbound() {
	cat > "$W/unbound.conf" <<-END
	server:
	  interface: $NODE@$DNS_PORT
	  access-control: $NODE/32 allow
	  num-threads: 1
	  username: ""
	  chroot: ""
	  pidfile: ""
	  use-syslog: no
	  module-config: iterator
	  local-zone: . static
	$(awk '{ printf "  local-data: \"%s 10.96.1.%d\"\n", $0, NR }' \
	    "$W/questions")
	END
	bg unbound -d -c "$W/unbound.conf"
	SERVERS=$BG_PID
	poll 30 grep 'start of service' "$BG_LOG" || give_up 'no unbound'
}
load_dns() {
	seq -f 's%g.default.svc.cluster.local A' $NAMES > "$W/questions"
	"dns_$TARGET"
	generate_load dnsperf -s $NODE -p $DNS_PORT -d "$W/questions" -q 64 \
	    -l "$SECONDS_EACH"
	answered=$(sed -n 's/.* NOERROR \([0-9]*\) (100.00%).*/\1/p' "$W/out")
	[ -n "$answered" ] || give_up 'wrong answers'
	print_rate answers "$answered"
}

# ---- proxy

start_backend() {
	head -c 100 /dev/zero > "$W/small"
	head -c 1000000 /dev/zero > "$W/large"
	cat > "$W/nginx.conf" <<-END
	daemon off; master_process off; pid $W/nginx.pid; error_log stderr;
	events {}
	http {
		access_log off; keepalive_requests 1000000000; sendfile on;
		server { listen $NODE:$BACKEND_PORT; root $W; }
	}
	END
	bg nginx -c "$W/nginx.conf"
}
proxy_pintle() {
	start_pintle conf/pintle.conf
	k apply -f - > "$W/out" 2>&1 <<-END || give_up 'no Service'
	apiVersion: v1
	kind: Service
	metadata: {name: web}
	spec: {type: NodePort, ports: [{port: 80, nodePort: $PROXY_PORT}]}
	---
	apiVersion: discovery.k8s.io/v1
	kind: EndpointSlice
	metadata: {name: web, labels: {kubernetes.io/service-name: web}}
	addressType: IPv4
	ports: [{port: $BACKEND_PORT}]
	endpoints: [{addresses: [$NODE]}]
	END
}
# With buffers as large as ours.
proxy_haproxy() {
	cat > "$W/haproxy.conf" <<-END
	global
	  nbthread 1
	  maxconn 256
	  tune.bufsize 65536
	listen web
	  mode tcp
	  bind $NODE:$PROXY_PORT
	  timeout connect 3s
	  timeout client 1h
	  timeout server 1h
	  server backend $NODE:$BACKEND_PORT
	END
	bg haproxy -db -f "$W/haproxy.conf"
	SERVERS=$BG_PID
}
fetch() { # FILE CONNECTIONS
	url=http://$NODE:$PROXY_PORT/$1
	poll 30 curl -fsS --noproxy '*' --max-time 5 -o /dev/null "$url" ||
	    give_up 'no answer'
	generate_load wrk -t1 -c"$2" -d"${SECONDS_EACH}s" "$url"
	! grep -q 'Socket errors\|Non-2xx' "$W/out" || give_up 'failed requests'
	print_rate "$1" "$(awk '/requests in/ { print $1 }' "$W/out")"
}
load_proxy() {
	start_backend
	"proxy_$TARGET"
	fetch large 4
	fetch small 64
}

# ---- node

load_node() {
	sed -f scripts/bridge.sed -e 's/plugin = "process"/plugin = "oci"/' \
	    conf/pintle.conf > "$W/bridge.conf"
	start_pintle "$W/bridge.conf"
	poll 30 gives 10.96.0.1 python3 tests/lib/dnsask.py 10.96.0.10 53 \
	    kubernetes.default.svc.cluster.local || give_up 'no DNS'
	sleep 13		# as long as the load `idle` waits
	for pid in $SERVERS; do cat "/proc/$pid/status"; done | awk '
	    $1 == "VmRSS:" { kb += $2 } END { printf "rss %.1f\n", kb / 1024 }'
}

"load_$LOAD"
