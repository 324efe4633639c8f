#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1381-cri-faults -- pods under containerd survive a crash of containerd, of
# the agent and of their sandbox; logs and images do not fill the disk.
. tests/lib/e2e.sh
. tests/lib/containerd.sh
need_kubectl
cri_setup "$0"
deadline 400
registry_start closed auth
cri_image private:1 'echo private'
PRIVATE=$REG/private:1
containerd_start
cri_up

# ---- credentials -----------------------------------------------------------
for password in wrong secret; do
	k create secret docker-registry $password --docker-server="$REG" \
	    --docker-username=anna --docker-password=$password > "$W/out"
done
mkdir "$W/flags"
MOUNT='volumeMounts: [{name: v, mountPath: /flags}]'
FLAGS="volumes: [{name: v, hostPath: {path: $W/flags}}]"
HOST='hostNetwork: true'
{
	pod stays "$IDLE" "livenessProbe: {exec: {command: ['true']},
	    periodSeconds: 1, timeoutSeconds: 60, failureThreshold: 2}"
	pod ends 'until rm /flags/end; do sleep 0.1; done; exit 5' "$MOUNT" \
	    "$FLAGS, $HOST, restartPolicy: Never"
	pod leaves "$IDLE" '' "$HOST, terminationGracePeriodSeconds: 1000"
	pod orphan "$IDLE"
	IMAGE=$PRIVATE
	pod denied hello 'imagePullPolicy: Always' \
	    "$HOST, imagePullSecrets: [{name: wrong}]"
	pod allowed hello '' "$HOST, restartPolicy: Never,
	    imagePullSecrets: [{name: wrong}, {name: secret}]"
} | tr '\t' ' ' | apply
wait_for 120 gives Succeeded of pod/allowed .status.phase
like 'the second Secret opens the registry' "$(status allowed .imageID)" \
    "$REG/private@sha256:*"
wait_for 60 event denied Failed '401 Unauthorized'
wait_for 60 prints "$PRIVATE" of node/n1 '.status.images[*].names'
k delete pod denied allowed > "$W/out"
ready stays ends leaves orphan
identity() {
	ids_of stays container
	pod_ip stays
	status stays .restartCount
}
BEFORE=$(identity)

# ---- containerd is away ----------------------------------------------------
containerd_crash
touch "$W/flags/end"
k delete pod leaves --wait=false > "$W/out"
pod late 'exec sleep 1000' '' "$HOST, terminationGracePeriodSeconds: 1" | apply
wait_for 60 event late FailedCreatePodSandBox "at $SOCKET is unavailable"
wait_for 60 event stays Unhealthy 'unknown state'
wait_for 60 event leaves Killing Stopping
is 'a running pod stays ready' "$(status stays .ready)" true
containerd_start
wait_for 60 gives 5 status ends .state.terminated.exitCode
ok 'a SIGTERM that was lost is repeated' \
    k wait --for=delete pod/leaves --timeout=60s
wait_for 60 gives true status late .ready

# ---- the agent restarts before containerd does -----------------------------
containerd_crash
k delete pod orphan --force > "$W/out" 2>&1
up_stop
cri_up 'check-interval = "1s";' \
    'images = { gc-high = 1; gc-low = 0; gc-min-age = "0s"; };'
wait_for 60 event stays FailedSync "at $SOCKET is unavailable"
containerd_start
wait_for 60 gives '' ids_of orphan sandbox
wait_for 60 k exec stays -- true
is 'the container has been adopted' "$(identity)" "$BEFORE"

# ---- containerd hangs; this takes 20 s to show -----------------------------
if [ -n "${SCALE:-}" ]; then
	kill -STOP "$CONTAINERD"
	wait_for 60 grep -q "at $SOCKET timed out" "$UP_LOG"
	fails 'requests do not wait for it' k exec stays -- true
	like 'and say why' "$(out)" '*does not answer*'
	kill -CONT "$CONTAINERD"
	wait_for 60 k exec stays -- true
	is 'the container is undisturbed' "$(identity)" "$BEFORE"
fi

# ---- log rotation ----------------------------------------------------------
LOG=$DATA/pods/$(of pod/late .metadata.uid)/c/0.log
k exec late -- sh -c 'head -c 11000000 /dev/zero > /proc/1/fd/1'
wait_for 60 test -e "$LOG.1" -a -e "$LOG"
logs_go_on() {
	k exec late -- sh -c 'echo rotated > /proc/1/fd/1'
	grep -q rotated "$LOG" && k logs late --tail=1 | grep -q rotated
}
wait_for 60 logs_go_on
k delete pod late --wait=false > "$W/out"	# it ignores SIGTERM

# ---- a sandbox dies --------------------------------------------------------
ADDRESS=$(pod_ip stays)
containers tasks kill --signal KILL "$(ids_of stays sandbox)"
wait_for 60 gives 1 status stays .restartCount
wait_for 60 event stays SandboxChanged replaced
ready stays
like 'the status has the new address' "$(k exec stays -- ip address)" \
    "*inet $(pod_ip stays)/*"
ok 'the old one is free' test ! -e "/var/lib/cni/networks/pods/$ADDRESS"

# ---- unused images are collected after a pull ------------------------------
pod puller "$IDLE" 'imagePullPolicy: Always' "$HOST" | apply
tags() {
	containers images list -q | sed -n 's,.*/\(.*:1\)$,\1,p' | sort | xargs
}
wait_for 60 gives 'hello:1 pause:1' tags
cri_down
done_testing
