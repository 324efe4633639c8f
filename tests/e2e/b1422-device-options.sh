#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# A device plugin that uses the optional parts of its API: topology, preferred
# allocation, PreStartContainer and CDI; devices in the PodResources API.
. tests/lib/e2e.sh
. tests/lib/specpods.sh
. tests/lib/resources.sh
need_kubectl
need_root 'the runtime oci'
need_cmd crun
deadline 300
need_cmd python3
make_socket_folder
mkdir "$W/cdi"
spec_up "\$a kubelet = { device-plugins = \"$SOCKETS\"; \
    pod-resources = \"$SOCKETS/pods\"; cdi-specs = ( \"$W/cdi\" ); \
    topology-manager-policy = \"restricted\"; };"
wait_for 30 test -S "$SOCKETS/kubelet.sock"
touch "$SOCKETS/options" "$SOCKETS/busy"
bg "$PIN_BUILD/tests/unit/device_plugin" "$SOCKETS"
plugin_log=$BG_LOG
devices() {
	of node/n1 '.status.allocatable.example\.com/null'
}
wait_for 30 gives 2 devices
one='limits: {example.com/null: 1}'
two='limits: {example.com/null: 2}'
# shellcheck disable=SC2016
show='echo $DEVICES'
device='device{resource=example.com/null'
second="$device id=second topology{node{id=0}}}"
is 'GetAllocatableResources' "$(pod_resources GetAllocatableResources)" \
    "$device id=first topology{node{id=0}}} $second"

new_pod user oci "$(runner c "$one" 'sleep 1000 & wait')"
wait_for 30 event user Failed \
    'PreStartContainer of the device plugin for example.com/null failed: busy'
rm "$SOCKETS/busy"
wait_for 30 event user Failed 'CDI device example.com/zero=z is not described'
echo '{' > "$W/cdi/broken.json"
sed 's/$/\r/' > "$W/zero.yaml" << E
cdiVersion: 0.6.0
kind: example.com/zero
containerEdits: {env: [VENDOR=a=b]}
devices:
- name: z
  containerEdits:
    deviceNodes: [{path: /dev/z, hostPath: /dev/zero}]
    mounts: [{hostPath: $W/cdi, containerPath: /cdi, options: [ro, bind]}]
E
mv "$W/zero.yaml" "$W/cdi"
ready user
is "the plugin's preference is followed" "$(k exec user -- sh -c "$show")" \
    second,
# shellcheck disable=SC2016
ok 'the CDI device is there' k exec user -- sh -c \
    'test -c /dev/z -a -f /cdi/zero.yaml -a "$VENDOR" = a=b && ! (: > /cdi/x)'
is 'Get' "$(pod_resources Get user)" \
    "pod{name=user namespace=default container{name=c $second}}"
k exec user -- busybox killall sleep > "$W/killall" 2>&1
wait_for 30 gives 1 of pod/user '.status.containerStatuses[0].restartCount'
is 'PreStartContainer precedes each start' \
    "$(grep -c '^prepared second$' "$plugin_log")" 2
ok 'the pod is deleted' k delete pod user

# Each needs both devices twice, and the first keeps none after its end.
for job in job-1 job-2; do
	new_pod $job oci "$(runner c "$two" "$show")" \
	    "restartPolicy: Never, initContainers: [$(runner i "$two" true)]"
	wait_for 60 gives Succeeded of pod/$job .status.phase
done

# The second device moves to a NUMA node that this machine does not have.
touch "$SOCKETS/far"
has_moved() {
	pod_resources GetAllocatableResources | grep 'id=999'
}
wait_for 30 has_moved
new_pod split oci "$(sleeper c "$two")"
wait_for 30 gives TopologyAffinityError of pod/split .status.reason
new_pod near oci "$(runner c "$one" "$show")" 'restartPolicy: Never'
wait_for 60 gives Succeeded of pod/near .status.phase
is 'a preference cannot undo the alignment' "$(k logs near)" first,

# A plugin that ends while no agent runs leaves its resource in the Node.
delete_all_pods
kill -STOP "$(agent_pid)"
kill "$BG_PID"
kill_agent
wait_for 30 gives 0 devices
new_pod early oci "$(sleeper c "$one")" 'nodeName: n1'
wait_for 30 event early WaitingForResources 'Requested: 1, Available: 0'
delete_all_pods
up_stop
done_testing
