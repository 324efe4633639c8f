#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1442-prometheus -- examples/monitoring: Prometheus in a pod scrapes its node
# and the API server, and answers queries about itself.
. tests/lib/e2e.sh
. tests/lib/apps.sh
need_kubectl
app_node prometheus

query() { # PROMQL: the values of the result
	curl -sS --max-time 30 --data-urlencode "query=$1" "$url/api/v1/query" |
	    jq -r '.data.result[].value[1]'
}

ok 'the example is applied' k apply -k examples/monitoring
k config set-context --current --namespace monitoring > "$W/out"
rolled_out prometheus
url=$(k get service prometheus -o 'jsonpath=http://{.spec.clusterIP}:9090')
eventually 'all four targets are up' gives 4 query 'sum(up)' ||
    diag "$(curl -sS "$url/api/v1/targets" | jq '..|.lastError? // empty')"
eventually '/metrics counts the pod' gives 1 \
    query 'kubelet_running_pods{node="n1"}'
own='{namespace="monitoring",container="prometheus"}'
eventually '/metrics/cadvisor has its memory' gives 1 \
    query "container_memory_working_set_bytes$own > bool 1e6"
eventually '... and its processor time' gives 1 \
    query "container_cpu_usage_seconds_total$own > bool 0"
eventually '/metrics/probes has its readiness probe' gives 1 \
    query "sum(prober_probe_total$own) > bool 0"
like "the README's page lists the targets" \
    "$(curl -sS "$url/classic/targets")" '*/metrics/cadvisor*'
is 'no sample was rejected' "$(k logs deployment/prometheus |
    grep 'Error on ingesting')" ''
app_done
