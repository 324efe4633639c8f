#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# probes.sh -- the share of a core that control plane and node agent use while
# 200 pods are probed by HTTP every 10 s. One server answers for all of them.
# usage, in the top directory: sh tests/bench/probes.sh
. tests/lib/e2e.sh
PODS=200
WINDOW=20	# seconds

cpu_ticks() {
	for pid in $(pgrep -P "$UP_PID"); do
		cat "/proc/$pid/stat"
	done | awk '{ ticks += $14 + $15 } END { print ticks }'
}

sed "\$a kubelet = { max-pods = $PODS; };" conf/pintle.conf > "$W/my.conf"
up_start --config "$W/my.conf"
port
mkdir "$W/www"
echo ok > "$W/www/index.html"
bg busybox httpd -f -p "127.0.0.1:$PORT" -h "$W/www"
{
	sed "s/replicas: 100/replicas: $PODS/" tests/bench/hundred.yaml
	echo "        readinessProbe: {httpGet: {host: 127.0.0.1, port: $PORT}}"
} | k apply -f - > "$W/out"

k wait deployment/hundred --timeout=120s \
    --for="jsonpath={.status.readyReplicas}=$PODS" > "$W/out"
status=$?
if [ $status = 0 ]; then
	sleep 5		# the last Events and statuses of the start
	before=$(cpu_ticks)
	sleep $WINDOW
	echo $(($(cpu_ticks) - before)) $((WINDOW * $(getconf CLK_TCK))) |
	    awk '{ printf "cpu %.2f\n", 100 * $1 / $2 }'
fi
k delete deployment/hundred --cascade=foreground --timeout=120s > "$W/out"
exit $status
