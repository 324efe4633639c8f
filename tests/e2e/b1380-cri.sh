#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1380-cri -- pods under containerd get what they ask for, or are told why not.
# shellcheck disable=SC2016	# scripts for the containers' shells
. tests/lib/e2e.sh
. tests/lib/containerd.sh
need_kubectl
cri_setup "$0"
deadline 600
containerd_start
# Exits have to be noticed without the periodic check.
cri_up 'check-interval = "1h";'

k create configmap settings --from-literal=colour=blue > "$W/out"
k create service clusterip web --tcp=80:8080 > "$W/out"
{
	pod web "hello & $IDLE" 'env: [{name: A, value: b=c}], workingDir: /www,
	  ports: [{containerPort: 8080, hostPort: 8081}],
	  resources: {limits: {memory: 64Mi, cpu: 500m}},
	  volumeMounts: [{name: v, mountPath: /all},
	    {name: v, mountPath: /one, subPath: colour}],
	  readinessProbe: {exec: {command: [sh, -c, ". /tmp/probe"]},
	    periodSeconds: 1, timeoutSeconds: 60, failureThreshold: 1000}' \
	    'volumes: [{name: v, configMap: {name: settings}}]'
	pod locked "$IDLE" 'securityContext: {readOnlyRootFilesystem: true,
	  allowPrivilegeEscalation: false,
	  capabilities: {drop: [ALL], add: [CAP_KILL]}},
	  readinessProbe: {exec: {command: [sleep, "100"]}, periodSeconds: 5}' \
	    'shareProcessNamespace: true, securityContext: {runAsUser: 7,
	  runAsGroup: 8, supplementalGroups: [9],
	  sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "77"}]}'
	pod host 'read -r line; echo "got $line" | tee /dev/termination-log;
	  exit 3' 'stdin: true, securityContext: {privileged: true}' \
	    'hostNetwork: true, restartPolicy: Never'
	pod hungry 'until [ -e /tmp/end ]; do sleep 0.1; done; exit 1' \
	    'resources: {limits: {memory: 32Mi}}' 'restartPolicy: Never'
	pod root "$IDLE" 'securityContext: {runAsNonRoot: true}' \
	    'hostNetwork: true'
	pod strict "$IDLE" '' \
	    'securityContext: {supplementalGroupsPolicy: Strict}'
	pod typo '' '' 'hostNetwork: true, restartPolicy: Never' |
	    sed 's/\[sh,/[no-such-program,/'
} | tr '\t' ' ' | apply
wait_for 120 gives true status web .started
run_in() { # POD SCRIPT
	k exec "$1" -c c -- sh -c "$2" | xargs
}

# ---- probes ----------------------------------------------------------------
wait_for 60 event web Unhealthy "can't open '/tmp/probe'"
run_in web ': > /tmp/probe' > "$W/out"
wait_for 120 gives true status web .ready
wait_for 120 event locked Unhealthy 'timed out'
ready host hungry

# ---- what a container gets -------------------------------------------------
is 'environment, directory, host name and volumes' \
    "$(run_in web 'echo $A $PWD $(hostname) $(cat /all/colour /one)')" \
    'b=c /www web blueblue'
fails 'a ConfigMap is read-only' k exec web -- touch /all/new
is 'user and groups' "$(run_in locked 'id -u; id -G')" '7 8 9'
is 'capabilities, no new privileges, seccomp' "$(run_in locked \
    'grep -E "^(CapBnd|NoNewPrivs|Seccomp):" /proc/self/status | cut -f2')" \
    '0000000000000020 1 2'
fails 'a read-only root' k exec locked -- touch /tmp/new
like '/proc is protected' "$(run_in web 'cat /proc/mounts')" \
    '* /proc/sys proc ro,*'
like 'but not from a privileged container' \
    "$(run_in host 'grep -c " /proc/sys " /proc/mounts; true')" 0
is 'sysctls' "$(run_in locked \
    'cat /proc/sys/net/ipv4/ip_unprivileged_port_start')" 77
is 'shared processes' "$(run_in locked 'xargs -0 < /proc/1/cmdline')" \
    'sleep 1000000'
k debug web -q -c guest --image "$HELLO" --target c --profile baseline -- \
    cat /proc/1/cmdline > "$W/out"
wait_for 60 prints 'hello &' k logs web -c guest

# ---- exec and attach -------------------------------------------------------
k exec web -c c -- sh -c 'echo out; echo err >&2; exit 7' > "$W/1" 2> "$W/2"
is 'exec: exit code and both outputs' "$? $(cat "$W/1") $(head -n 1 "$W/2")" \
    '7 out err'
head -c 5000000 /dev/urandom > "$W/bytes"
is 'exec: much input, and its end' \
    "$(k exec -i web -c c -- sh -c 'tee /tmp/bytes | md5sum' < "$W/bytes")" \
    "$(md5sum < "$W/bytes")"
is 'exec: much output' "$(k exec web -c c -- cat /tmp/bytes | md5sum)" \
    "$(md5sum < "$W/bytes")"
fails 'exec: a missing program' k exec web -c c -- no-such-program
like 'is named' "$(out)" '*no-such-program*not found*'
ok 'exec: a terminal and its size' timeout 60 script -qec "stty rows 31 cols 97;
    $KUBECTL_BIN --cache-dir $W/kubecache exec -it web -c c -- sh -c \
    'until stty size | grep 31.97; do sleep 0.1; done'" /dev/null < /dev/null
is 'hostNetwork' "$(pod_ip host) $(run_in host 'readlink /proc/self/ns/net')" \
    "192.0.2.10 $(readlink /proc/self/ns/net)"
echo word | k attach -i host > "$W/out" 2>&1
wait_for 60 gives 3 status host .state.terminated.exitCode
is 'attach, and the log' "$(k logs host --since=1h)" 'got word'
is 'the termination message' "$(status host .state.terminated.message)" \
    'got word'

# ---- the network -----------------------------------------------------------
like "an address of the node's podCIDR" "$(pod_ip web)" \
    "$(of node/n1 .spec.podCIDR | cut -d . -f 1-3).*"
PAGE='hello from web on this node'
is 'the pod answers there' "$(curl -sS -m 30 "$(pod_ip web):8080")" "$PAGE"
is 'and at its hostPort' "$(on world curl -sS -m 30 192.0.2.10:8081)" "$PAGE"
SERVICE=$(of service/web .spec.clusterIP)
wait_for 60 prints "Address: $SERVICE" \
    k exec locked -- nslookup web.default.svc.cluster.local
bg "$KUBECTL_BIN" --cache-dir "$W/kubecache" port-forward web 8082:8080
wait_for 60 gives "$PAGE" curl -s -m 30 127.0.0.1:8082

# ---- resources -------------------------------------------------------------
limits() {
	run_in web 'cd /sys/fs/cgroup; cat memory.max cpu.max 2> /dev/null ||
	    cat memory/memory.limit_in_bytes cpu/cpu.cfs_quota_us \
	    cpu/cpu.cfs_period_us'
}
is 'limits' "$(limits)" '67108864 50000 100000'
k patch pod web --subresource resize -p '{"spec":{"containers":[{"name":"c",
    "resources":{"limits":{"memory":"96Mi","cpu":"700m"},
    "requests":{"memory":"96Mi","cpu":"700m"}}}]}}' > "$W/out"
wait_for 60 gives '100663296 70000 100000' limits
is 'resized in place' "$(status web .restartCount)" 0
has_figures() {
	k get --raw /api/v1/nodes/n1/proxy/stats/summary | jq -e '.pods[] |
	    select(.podRef.name == "web") | .containers[0] |
	    .cpu.usageCoreNanoSeconds > 0 and .memory.workingSetBytes > 0 and
	    .rootfs.usedBytes > 5000000'
}
wait_for 60 has_figures
k exec hungry -- dd if=/dev/zero of=/dev/null bs=100M count=1 > "$W/out" 2>&1
k exec hungry -- touch /tmp/end > "$W/out" 2>&1		# cgroup v1 spares it
wait_for 60 gives OOMKilled status hungry .state.terminated.reason
wait_for 60 test ! -e "/var/lib/cni/networks/pods/$(pod_ip hungry)"

# ---- what cannot run -------------------------------------------------------
wait_for 60 prints 'will run as root' status root .state.waiting.message
wait_for 60 prints 'supplementalGroupsPolicy: Strict: the runtime cri' \
    status strict .state.waiting.message
wait_for 60 gives StartError status typo .state.terminated.reason
cri_down
wait_for 30 gives '' own_shims
done_testing
