#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# The CPU, memory and topology managers under both runtimes: an exclusive CPU,
# the shared pool, a killed agent, the PodResources API; and
# configurations that cannot work. unit/numa has the larger machines.
. tests/lib/e2e.sh
. tests/lib/specpods.sh
. tests/lib/resources.sh
need_kubectl
need_root 'the runtime oci'
need_cmd crun
deadline 300
need_cmd python3
last=$(($(getconf _NPROCESSORS_ONLN) - 1))
all=0-$last
grep -q "^Cpus_allowed_list:.$all\$" /proc/self/status ||
    skip_all cpus 'needs at least two CPUs, and all of the machine'
rest=0-$((last - 1))
[ $last != 1 ] || rest=0
node=$(echo /sys/devices/system/cpu/cpu$last/node* | sed 's/.*node//; s/\*/0/')
make_socket_folder
spec_up "\$a kubelet = { cpu-manager-policy = \"static\"; \
    reserved-cpus = \"$rest\"; memory-manager-policy = \"Static\"; \
    eviction-hard = ( \"memory.available<10Mi\" ); \
    reserved-memory = ( \"0:memory=10Mi\" ); \
    topology-manager-policy = \"single-numa-node\"; \
    pod-resources = \"$SOCKETS/pods\"; };"
one='limits: {cpu: 1, memory: 32Mi}'
affinity='busybox grep Cpus_allowed_list /proc/self/status'
topology="topology{node{id=$node}}"

cpus_of() { # POD: as a new process in it sees them
	k exec "$1" -c c -- sh -c "$affinity" | cut -f 2
}
pool() {
	echo "$(cpus_of shared-process) $(cpus_of shared-oci)"
}

for r in $R; do
	new_pod "shared-$r" "$r" "$(sleeper c '')"
done
ready shared-process shared-oci
is 'at first all CPUs are shared' "$(pool)" "$all $all"
like 'GetAllocatableResources' "$(pod_resources GetAllocatableResources)" \
    "cpu=$last memory{type=memory size=*$topology}*"
# On cgroup v1 the group of a running command is in the way of a smaller pool.
bg k exec shared-oci -- sh -c 'echo begun; sleep 1000'
wait_for 30 grep begun "$BG_LOG"

for r in $R; do
	new_pod "$r" "$r" "$(sleeper c "$one")" \
	    "initContainers: [$(runner i "$one" "$affinity")]"
	ready "$r"
	is "$r: the init container, then the main one has the CPU" \
	    "$(k logs "$r" -c i | cut -f 2) $(cpus_of "$r")" "$last $last"
	is "$r: the others have left it" "$(pool)" "$rest $rest"
	is "$r: it is not throttled" \
	    "$(cpu_quota "$r" .) $(cpu_quota "$r" '*-c-0')" 'max max'
	kill_agent
	wait_for 30 gives "pod{name=$r namespace=default container{name=c \
cpu=$last memory{type=memory size=33554432 $topology}}}" pod_resources Get "$r"
	is "$r: the next agent keeps the assignment" \
	    "$(cpus_of "$r") $(pool)" "$last $rest $rest"
	ok "$r: a resize" k patch pod "$r" --subresource resize -p \
	    'spec: {containers: [{name: c, resources:
	    {limits: {memory: 40Mi}, requests: {memory: 40Mi}}}]}'
	wait_for 30 event "$r" ResizeInfeasible 'CPU Manager policy "static"'
	# Its successor arrives while it is still running, and has to wait.
	ok "$r: it is deleted without grace" k delete pod "$r"
done
new_pod job oci "$(runner c "$one" "$affinity")" 'restartPolicy: Never'
wait_for 60 gives Succeeded of pod/job .status.phase
is 'a pod that has ended gives its CPU back' \
    "$(k logs job | cut -f 2) $(pool)" "$last $all $all"
is 'List has the pods that run' \
    "$(pod_resources List | grep -o 'pod{name=[^ ]*' | sort | xargs)" \
    'pod{name=shared-oci pod{name=shared-process'
is 'Get of any other' "$(pod_resources Get job)" \
    'pod job in namespace default not found'

new_pod damaged process "$(sleeper c "$one")"
ready damaged
echo '{"containers":[{"name":"c","cpus":"4000"}]}' \
    > "$DATA/pods/$(of pod/damaged .metadata.uid)/placement.json"
kill_agent
wait_for 30 gives "$all" cpus_of damaged
ok 'an impossible checkpoint is reported' \
    grep 'placement.json: not a placement on this machine' "$UP_LOG"

# ---- configurations that cannot work -----------------------------------------
refused() { # SETTINGS MESSAGE VERB...
	sed "\$a kubelet = { $1; };" conf/pintle.conf > "$W/bad.conf"
	message=$2
	shift 2
	fails "refused by $1" timeout 60 "$PINTLE" "$@" "$W/bad.conf"
	like "with: $message" "$(out)" "*$message*"
}
malformed() {
	refused "$1" "bad.conf:*$2" config check
}
unsuitable() {
	refused "$1" "$2" kubelet --data "$W/n2" --node-name n2 \
	    --kubeconfig "$DATA/node.kubeconfig" --config
}
static='cpu-manager-policy = "static"'
malformed "$static" 'needs reserved-cpus'
malformed 'swap-behavior = "on"' 'must be one of NoSwap, LimitedSwap'
malformed 'reserved-cpus = "3-1"' 'must be a list of CPU numbers'
malformed 'kube-reserved = ( "memory=-1" )' 'must be NAME=QUANTITY'
unsuitable "$static; reserved-cpus = \"4000\"" 'CPU 4000 is not online'
unsuitable 'kube-reserved = ( "memory=1Pi" )' 'but the machine has only'
unsuitable 'memory-manager-policy = "Static"' 'must equal*104857600 bytes'
delete_all_pods
up_stop
done_testing
