# SPDX-License-Identifier: BSD-2-Clause
# shellcheck shell=sh
#
# vmresources.sh -- claims that need a machine of the test's own: huge pages,
# swap, and two NUMA nodes of one CPU each. Sourced by vmpods.sh.

# Prepares the machine, and writes CONFIG with all managers on to managers.conf.
resources_prepare() { # CONFIG
	ok 'swap, and huge pages on the second NUMA node' vm '
	    cd /sys/devices/system/node/node1/hugepages/hugepages-2048kB &&
	    echo 4 > nr_hugepages && { test -e /data/swap || {
	    dd if=/dev/zero of=/data/swap bs=1M count=16 &&
	    mkswap /data/swap && swapon /data/swap; }; }'
	cat "$1" - > "$W/managers.conf" <<- E
	kubelet = {
	  cpu-manager-policy = "static"; reserved-cpus = "0";
	  memory-manager-policy = "Static";
	  eviction-hard = ( "memory.available<10Mi" );
	  reserved-memory = ( "0:memory=10Mi" );
	  topology-manager-policy = "single-numa-node";
	  swap-behavior = "LimitedSwap";
	  pod-max-pids = 200; system-reserved = ( "pid=100" );
	};
	E
}
resource_pod() { # NAME RUNTIME SCRIPT RESOURCES MEDIUM
	k apply -f - > "$W/apply" 2>&1 <<- E || diag "$(cat "$W/apply")"
	apiVersion: v1
	kind: Pod
	metadata: {name: $1}
	spec:
	  $([ "$2" = default ] || echo "runtimeClassName: $2")
	  automountServiceAccountToken: false
	  volumes: [{name: v, emptyDir: {medium: "$5"}}]
	  containers:
	  - name: c
	    image: hello:1
	    command: [sh, -c, 'trap exit TERM; $3; sleep 1000 & wait']
	    volumeMounts: [{name: v, mountPath: /v}]
	    resources: {$4}
	E
}
# The first of these files that one of the container's groups has.
setting() { # POD FILE...
	r_groups=$(groups "$1" | xargs)
	shift
	vm "for g in $r_groups; do for f in $*; do
		cat \$g/\$f 2> /dev/null && exit
	done; done"
}
logged() { # POD: its log in one line
	k logs "$1" | xargs
}
# An exclusive container of one runtime beside a Burstable one of another.
resources_hold() { # RUNTIME RUNTIME
	wait_for "$PATIENCE" gives 8Mi k get node vm \
	    -o 'jsonpath={.status.allocatable.hugepages-2Mi}'
	resource_pod swaps "$2" : \
	    'requests: {memory: 32Mi}, limits: {memory: 64Mi}' ''
	wait_for "$PATIENCE" gives Running of_pod swaps phase
	# shellcheck disable=SC2016
	resource_pod pinned "$1" 'busybox grep _list /proc/self/status;
	      for f in one two; do
	      busybox fallocate -l 2M /v/$f 2> /dev/null && echo $f; done;
	      echo full' 'limits: {cpu: 1, memory: 32Mi, hugepages-2Mi: 2Mi}' \
	    HugePages
	wait_for "$PATIENCE" gives \
	    'Cpus_allowed_list: 1 Mems_allowed_list: 1 one full' logged pinned
	is "$2: the shared pool has shrunk" "$(setting swaps cpuset.cpus)" 0
	is "$2: no huge pages without a request" \
	    "$(setting swaps hugetlb.2MB.max hugetlb.2MB.limit_in_bytes)" 0
	is "$2: the pod's memory limit" \
	    "$(setting swaps ../memory.max ../memory.limit_in_bytes)" 67108864
	is "$2: the pod's pid limit" "$(setting swaps ../pids.max)" 200
	like "$2: the node's" "$(setting swaps ../../../pids.max)" '[1-9]*'
	# shellcheck disable=SC2016
	r_swap=$(vm cat /proc/meminfo | awk '/^MemTotal/ { memory = $2 }
	    /^SwapTotal/ { print int(8192 * $2 / memory) * 4096 }')
	[ "$CGROUPS" = v2 ] || r_swap=$((r_swap + 67108864))
	is "$2: its share of the swap" "$(setting swaps memory.swap.max \
	    memory.memsw.limit_in_bytes)" "$r_swap"
	is "$1: no swap for a Guaranteed pod" \
	    "$(setting pinned memory.swap.max memory.swappiness)" 0
	ok 'they go' k delete pod pinned swaps "--timeout=${PATIENCE}s"
}
