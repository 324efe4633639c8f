#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# Allocatable and extended resources; the cgroups of node, QoS classes and pods
# under both runtimes, with overhead, pod-level resources and a pid limit.
. tests/lib/e2e.sh
. tests/lib/specpods.sh
. tests/lib/resources.sh
need_kubectl
need_root 'the runtime oci'
need_cmd crun
deadline 300
# shellcheck disable=SC2016
spec_up '$a kubelet = { pod-max-pids = 40; kube-reserved = ( "cpu=100m" ); \
    system-reserved = ( "cpu=150m", "memory=200Mi" ); \
    eviction-hard = ( "memory.available<24Mi" ); };'
MI=1048576

weight() { # POD PLACE
	cgroup_value "$1" "$2" cpu.weight cpu.shares
}
weight_for() { # MILLICPUS
	shares=$(($1 > 1 ? $1 * 1024 / 1000 : 2))
	[ ! -e /sys/fs/cgroup/cgroup.controllers ] ||
	    shares=$((1 + (shares - 2) * 9999 / 262142))
	echo $shares
}
meminfo() { # NAME: in bytes
	kib=$(awk "/^$1:/ { print \$2 }" /proc/meminfo)
	echo $((${kib:-0} * 1024))
}

# ---- allocatable -------------------------------------------------------------
milli=$(($(getconf _NPROCESSORS_ONLN) * 1000 - 250))
wait_for 30 gives "${milli}m" of node/n1 .status.allocatable.cpu
is 'allocatable memory is less the reservation and the eviction threshold' \
    "$(of node/n1 .status.allocatable.memory | numfmt --from=iec-i)" \
    $(($(meminfo MemTotal) - $(meminfo Hugetlb) - 224 * MI))
new_pod greedy process "$(sleeper c "requests: {cpu: $((milli + 1))m}")" \
    'nodeName: n1'
wait_for 30 gives OutOfcpu of pod/greedy .status.reason

# ---- cgroups -----------------------------------------------------------------
small='limits: {cpu: 100m, memory: 32Mi}'
fill='busybox dd if=/dev/zero of=/dev/null bs=128M count=1'
# shellcheck disable=SC2016
forks='for i in `busybox seq 60`; do sleep 1000 & echo $i; done'
for r in $R; do
	apply <<- E
	apiVersion: node.k8s.io/v1
	kind: RuntimeClass
	metadata: {name: heavy-$r}
	handler: $r
	overhead: {podFixed: {cpu: 10m, memory: 8Mi}}
	E
	new_pod "whole-$r" "$r" "$(sleeper a ''), $(sleeper b '')" \
	    'resources: {requests: {cpu: 100m}, limits: {cpu: 1, memory: 48Mi}}'
	new_pod "none-$r" "$r" "$(sleeper a '')"
	new_pod "oom-$r" "$r" "$(runner a '' "exec $fill")" \
	    'restartPolicy: Never, resources: {limits: {memory: 32Mi}}'
	new_pod "forks-$r" "$r" "$(runner a '' "$forks")" 'restartPolicy: Never'
	init=$(runner i 'limits: {cpu: 50m, memory: 80Mi}' true)
	new_pod "sum-$r" "heavy-$r" \
	    "$(sleeper a "$small"), $(sleeper b "$small")" \
	    "initContainers: [$init]"
done
for r in $R; do
	ready "sum-$r" "whole-$r" "none-$r"
	like "$r: a Guaranteed pod is directly below the node" \
	    "$(pod_cgroups "sum-$r")" '*/pintle-????????/pod*'
	like "$r: a Burstable pod" "$(pod_cgroups "whole-$r")" '*/burstable/*'
	like "$r: a BestEffort pod" "$(pod_cgroups "none-$r")" '*/besteffort/*'
	is "$r: the pod's cpu is the containers' sum plus overhead" \
	    "$(cpu_quota "sum-$r" .) $(weight "sum-$r" .)" \
	    "21000 $(weight_for 210)"
	is "$r: its memory is the larger init container's plus overhead" \
	    "$(memory_limit "sum-$r" .)" $((88 * MI))
	is "$r: spec.resources limits the containers together" \
	    "$(memory_limit "whole-$r" .) $(cpu_quota "whole-$r" .)" \
	    "$((48 * MI)) 100000"
	is "$r: no limits, no pod limit" "$(memory_limit "none-$r" .)" max
	wait_for 60 gives OOMKilled of "pod/oom-$r" \
	    '.status.containerStatuses[0].state.terminated.reason'
	wait_for 60 gives Failed of "pod/forks-$r" .status.phase
	like "$r: forks stop at the pid limit" \
	    "$(k logs "forks-$r" | grep -c '^[0-9]')" '3[0-9]'
	for cpu in 150 60; do
		new="{cpu: ${cpu}m}"
		ok "$r: a resize" k patch pod "sum-$r" --subresource resize -p \
		    "spec: {containers: [{name: a,
		    resources: {limits: $new, requests: $new}}]}"
		wait_for 30 gives "$((cpu + 110))00" cpu_quota "sum-$r" .
	done
done
is 'all pods together leave the reserved memory' "$(memory_limit sum-oci ..)" \
    $(($(meminfo MemTotal) - 200 * MI))
is 'they weigh what is allocatable' "$(weight sum-oci ..)" \
    "$(weight_for $milli)"
is 'BestEffort weighs the least' "$(weight none-oci ..)" "$(weight_for 0)"
is 'Burstable weighs what its pods request' "$(weight whole-oci ..)" \
    "$(weight_for 200)"
ok 'one of them is deleted' k delete pod whole-process
wait_for 30 gives "$(weight_for 100)" weight whole-oci ..

# ---- extended resources ------------------------------------------------------
set_dongles() { # JSON-VALUE
	ok "capacity is patched to $1" k patch node n1 --subresource status \
	    -p "{\"status\":{\"capacity\":{\"example.com/dongle\":$1}}}"
}
dongles() {
	of node/n1 '.status.allocatable.example\.com/dongle'
}
two=$(sleeper c 'limits: {example.com/dongle: 2}')
new_pod absent oci "$(sleeper c 'limits: {example.com/absent: 1}')" \
    'nodeName: n1'
wait_for 30 event absent Unsupported 'this node has no example.com/absent'
set_dongles '"3"'
wait_for 30 gives 3 dongles
new_pod first oci "$two"
ready first
kill_agent
new_pod second process "$(sleeper c 'limits: {example.com/dongle: 1}')"
ready second
new_pod third process "$two" 'nodeName: n1'
wait_for 30 event third OutOfexample.com/dongle \
    'requested: 2, used: 3, capacity: 3'
is 'a pod whose resource is absent still waits' \
    "$(of pod/absent .status.phase)" Pending
set_dongles null
wait_for 30 gives '' dongles

node_group=$(pod_cgroups sum-oci | grep -o -m 1 'pintle-[0-9a-f]*')
delete_all_pods
is 'no cgroup is left' \
    "$(find /sys/fs/cgroup/ -maxdepth 2 -name "$node_group" 2> /dev/null)" ''
up_stop
done_testing
