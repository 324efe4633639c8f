#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1445-clock-jump -- the time of day jumps three hours forwards, then to three
# hours before the cluster was made. Pods, probes, back-offs, deadlines, tokens
# and the Lease carry on. Only Pintle sees the jumps, by a preloaded library.
. tests/lib/e2e.sh
. tests/lib/specpods.sh
need_kubectl
deadline 400

cat > "$W/clock.c" <<'C'
#define _GNU_SOURCE
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* The offset in seconds is the modification time of the file OFFSET. */
int
clock_gettime(clockid_t clock, struct timespec *now)
{
	int rc = syscall(SYS_clock_gettime, clock, now);
	struct stat st;

	if (clock == CLOCK_REALTIME && stat(OFFSET, &st) == 0)
		now->tv_sec += st.st_mtime;
	return (rc);
}

time_t
time(time_t *out)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	if (out != NULL)
		*out = now.tv_sec;
	return (now.tv_sec);
}
C
ok 'the library builds' "${CC:-cc}" -shared -fPIC "-DOFFSET=\"$W/offset\"" \
    -o "$W/clock.so" "$W/clock.c"

pod() { # NAME COMMAND SPEC CONTAINER
	apply <<- Y
	{apiVersion: v1, kind: Pod, metadata: {name: $1}, spec: {$3
	  terminationGracePeriodSeconds: 1, automountServiceAccountToken: false,
	  containers: [{$4 name: c, image: host, command: [sh, -c, "$2"]}]}}
	Y
}
# The labels make the agent and the controllers look at everything right away.
jump_to() { # SECONDS from the true time
	offset=$1
	touch -d "@$offset" "$W/offset"
	ok "the API answers at $offset s" \
	    k label nodes,pods --all --overwrite "offset=at$offset"
}
lease_is_current() {
	renewed=$(k get lease n1 -n kube-node-lease \
	    -o 'jsonpath={.spec.renewTime}') || return 1
	age=$(($(date +%s) + offset - $(date -d "$renewed" +%s)))
	[ "${age#-}" -lt 600 ]
}
token_works() {
	curl -fsS --max-time 30 --cacert "$DATA/pki/ca.crt" "$UP_URL/api" \
	    -H "Authorization: Bearer $(cat "$DATA"/pods/*/volumes/t/token)"
}
has_run() { # NAME TIMES
	[ "$(wc -l < "$W/$1.runs")" -ge "$2" ]
}

touch -d @0 "$W/offset"
LD_PRELOAD=$W/clock.so up_start --node-name n1
wait_for 60 k get serviceaccount default
pod steady 'exec sleep 999' 'activeDeadlineSeconds: 3600,
    volumes: [{name: t, projected: {sources: [{serviceAccountToken:
    {path: token, expirationSeconds: 1800}}]}}],' \
    "livenessProbe: {initialDelaySeconds: 3600, failureThreshold: 1,
    exec: {command: ['false']}}, readinessProbe: {periodSeconds: 1,
    timeoutSeconds: 60, exec: {command: [touch, $W/probed]}},"
ready steady

for seconds in 10800 -10800; do
	name=crash$seconds
	pod $name "date +%s >> $W/$name.runs; exit 1" '' ''
	wait_for 60 event $name BackOff 'Back-off restarting'
	jump_to $seconds
	wait_for 60 has_run $name 3
	pause=$(awk 'NR == 3 { print $1 - last } { last = $1 }' "$W/$name.runs")
	ok 'the back-off was not cut short' [ "$pause" -ge 10 ]
	wait_for 60 lease_is_current
	wait_for 60 token_works
	rm "$W/probed"
	wait_for 60 test -e "$W/probed"
	is 'the other pod is undisturbed' \
	    "$(k get pod steady --no-headers | awk '{ print $2, $3, $4 }')" \
	    '1/1 Running 0'
	is 'the node has been ready all the time' \
	    "$(k get events -A -o name --field-selector reason=NodeNotReady)" ''
done
spec_down
done_testing
