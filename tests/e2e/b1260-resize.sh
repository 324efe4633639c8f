#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# Other cpu and memory for a pod that runs, with both runtimes: in place, by a
# restart, later, never; what may not change; an agent that comes later.
. tests/lib/e2e.sh
. tests/lib/specpods.sh
. tests/lib/resources.sh
need_kubectl
need_root 'the runtime oci'
need_cmd crun
deadline 180
spec_up
c0='.status.containerStatuses[0]'

pod() { # NAME RUNTIME RESOURCES [LINE]
	apply <<- E
	apiVersion: v1
	kind: Pod
	metadata: {name: $1}
	spec:
	  runtimeClassName: $2
	  terminationGracePeriodSeconds: 1
	  containers:
	  - name: c
	    image: hello:1
	    command: [sleep, "1000"]
	    resources: $3
	    ${4:-}
	E
}
resize() { # NAME RESOURCES
	k patch pod "$1" --subresource resize -p \
	    "{\"spec\":{\"containers\":[{\"name\":\"c\",\"resources\":$2}]}}"
}
memory() { memory_limit "$1" "*-c-$(of "pod/$1" "$c0.restartCount")"; }
quota() { cpu_quota "$1" "*-c-$(of "pod/$1" "$c0.restartCount")"; }

for r in $R; do
	pod "$r" "$r" '{requests: {cpu: 20m, memory: 20Mi},
	      limits: {cpu: 30m, memory: 30Mi}}'
	pod "$r-anew" "$r" '{requests: {cpu: 20m, memory: 20Mi}}' \
	    'resizePolicy: [{resourceName: memory, restartPolicy: '\
'RestartContainer}]'
done
for r in $R; do ready "$r" "$r-anew"; done
for r in $R; do
	is "$r: what it has is said" "$(of "pod/$r" "$c0.resources")" \
'{"limits":{"cpu":"30m","memory":"30Mi"},'\
'"requests":{"cpu":"20m","memory":"20Mi"}}'
	ok "$r: more" resize "$r" \
	    '{"requests":{"cpu":"25m"},"limits":{"cpu":"40m","memory":"35Mi"}}'
	wait_for 10 gives 35Mi of "pod/$r" "$c0.resources.limits.memory"
	is "$r: memory" "$(memory "$r")" 36700160
	is "$r: cpu" "$(quota "$r")" 4000
	is "$r: the new requests are allocated" \
	    "$(of "pod/$r" "$c0.allocatedResources")" \
	    '{"cpu":"25m","memory":"20Mi"}'
	ok "$r: less" resize "$r" '{"limits":{"cpu":"25m","memory":"25Mi"}}'
	wait_for 10 gives 25Mi of "pod/$r" "$c0.resources.limits.memory"
	is "$r: memory again" "$(memory "$r")" 26214400
	wait_for 10 gives '' of "pod/$r" \
	    '.status.conditions[?(@.type=="PodResizeInProgress")].status'
	is "$r: it ran on" "$(of "pod/$r" "$c0.restartCount")" 0
	ok "$r: a limit where none was" resize "$r-anew" \
	    '{"limits":{"cpu":"50m"}}'
	wait_for 10 gives 50m of "pod/$r-anew" "$c0.resources.limits.cpu"
	is "$r: in place" "$(of "pod/$r-anew" "$c0.restartCount")" 0
	ok "$r: what takes a restart" resize "$r-anew" \
	    '{"requests":{"memory":"25Mi"},"limits":{"memory":"40Mi"}}'
	wait_for 20 gives '1 40Mi' of "pod/$r-anew" \
	    "$c0.restartCount} {$c0.resources.limits.memory"
	is "$r: has it" "$(memory "$r-anew")" 41943040
done

limit=/sys/fs/cgroup/memory.max
[ ! -d /sys/fs/cgroup/memory ] ||
    limit=/sys/fs/cgroup/memory/memory.limit_in_bytes
is 'a container reads its own limit' "$(k exec oci -- cat $limit)" 26214400
fails 'and cannot change it' k exec oci -- sh -c "echo 20971520 > $limit"
like 'because the mount is read-only' "$(out)" '*Read-only file system*'

# ---- not now, never --------------------------------------------------------
cores=$(of node/n1 .status.allocatable.cpu)
pod big process "{requests: {cpu: \"$((cores - 1))\"}}"
ready big
ok 'more than is left' resize process \
    "{\"requests\":{\"cpu\":\"$cores\"},\"limits\":{\"cpu\":\"$cores\"}}"
pending='.status.conditions[?(@.type=="PodResizePending")]'
wait_for 10 gives Deferred of pod/process "$pending.reason"
like 'says what' "$(of pod/process "$pending.message")" \
    "Node didn't have enough resource: cpu, requested: ${cores}000, *"
is 'it keeps what it has' "$(of pod/process "$c0.resources.limits.cpu")" 25m
ok 'more than there is' resize process \
    '{"requests":{"cpu":"900"},"limits":{"cpu":"900"}}'
wait_for 10 gives Infeasible of pod/process "$pending.reason"
ok 'something sensible' resize process \
    "{\"requests\":{\"cpu\":\"1\"},\"limits\":{\"cpu\":\"$cores\"}}"
wait_for 10 gives Deferred of pod/process "$pending.reason"
# What the agent keeps in mind it must find again.
agent=$(pgrep -P "$UP_PID" -f 'pintle kubelet')
kill -9 "$agent"
ok 'somebody goes' k delete pod big --timeout=30s
wait_for 20 gives "$cores" of pod/process "$c0.resources.limits.cpu"
wait_for 10 gives '' of pod/process "$pending.reason"
is 'it ran on' "$(of pod/process "$c0.restartCount")" 0

# ---- what may not change ---------------------------------------------------
no() { # TEXT PATCH
	fails "refused: $1" k patch pod process --subresource resize -p \
	    "{\"spec\":{\"containers\":[$2]}}"
	like 'by name' "$(out)" "*$1*"
}
no 'spec: Invalid value: "Burstable": Pod QOS Class may not change' \
    '{"name":"c","resources":{"requests":{"cpu":"1","memory":"30Mi"},
    "limits":{"cpu":"1","memory":"30Mi"}}}'
no 'resources.limits: Forbidden: resource limits cannot be removed' \
    '{"name":"c","resources":{"limits":{"memory":null}}}'
no 'only cpu and memory resources are mutable' \
    '{"name":"c","resources":{"requests":{"ephemeral-storage":"1Mi"}}}'
no 'containers may not be added or removed on resize' \
    '{"name":"x","image":"x"}'
fails 'and not without the subresource' k patch pod process -p \
    '{"spec":{"containers":[{"name":"c","resources":{"limits":{"cpu":"1"}}}]}}'
apply << 'E'
apiVersion: v1
kind: LimitRange
metadata: {name: top}
spec: {limits: [{type: Container, max: {memory: 64Mi}}]}
E
no 'maximum memory usage per Container is 64Mi' \
    '{"name":"c","resources":{"limits":{"memory":"65Mi"}}}'
k delete limitrange top > "$W/out"
own=/api/v1/namespaces/default/pods/process/resize
k get --raw $own > "$W/r.json"
ok 'read, and replaced' k replace --raw $own -f "$W/r.json"
spec_down
done_testing
