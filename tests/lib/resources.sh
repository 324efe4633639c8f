# SPDX-License-Identifier: BSD-2-Clause
# shellcheck shell=sh
#
# resources.sh -- pods that ask for resources, and what the kernel and the
# PodResources API say about them. Sourced after specpods.sh, never run.

# A container that sleeps, as an item of a YAML list.
sleeper() { # NAME RESOURCES
	echo "{name: $1, image: 'hello:1', command: [sleep, '1000']," \
	    "resources: {$2}}"
}
# A container that runs a script and ends.
runner() { # NAME RESOURCES SCRIPT
	echo "{name: $1, image: 'hello:1', command: [sh, -c, '$3']," \
	    "resources: {$2}}"
}
new_pod() { # NAME RUNTIME-CLASS CONTAINERS [MEMBERS-OF-SPEC]
	apply <<- E
	apiVersion: v1
	kind: Pod
	metadata: {name: $1}
	spec: {runtimeClassName: $2, terminationGracePeriodSeconds: 0,
	  containers: [$3], ${4:-}}
	E
}
pod_cgroups() { # POD: its directory in each hierarchy
	cgroups_of_uid "$(of "pod/$1" .metadata.uid)"
}
cgroups_of_uid() { # UID
	for r_top in /sys/fs/cgroup/pintle-* /sys/fs/cgroup/*/pintle-*; do
		for r_dir in "$r_top/pod$1" "$r_top"/b*/"pod$1"; do
			[ ! -d "$r_dir" ] || echo "$r_dir"
		done
	done
}
# The first word of the first such file. PLACE is a pattern, relative to the
# pod's cgroup: . for the pod, .. for its class, '*-c-0' for a container.
cgroup_value() { # POD PLACE FILE-OF-V2 [FILE-OF-V1]
	for r_pod in $(pod_cgroups "$1"); do
		# shellcheck disable=SC2231
		for r_file in "$r_pod"/$2/"$3" "$r_pod"/$2/"${4:-$3}"; do
			[ -r "$r_file" ] || continue
			sed 's/ .*//; s/^-1$/max/; s/^922337.\{13\}$/max/' \
			    "$r_file"
			return
		done
	done
}
memory_limit() { # POD PLACE
	cgroup_value "$1" "$2" memory.max memory.limit_in_bytes
}
cpu_quota() { # POD PLACE
	cgroup_value "$1" "$2" cpu.max cpu.cfs_quota_us
}
agent_pid() {
	pgrep -P "$UP_PID" -f 'pintle kubelet'
}
agent_is_not() { # PID
	r_pid=$(agent_pid) && [ "$r_pid" != "$1" ] &&
	    curl -s --unix-socket "$DATA/run/kubelet.sock" http://x/healthz
}
kill_agent() { # and wait for the next one
	r_old=$(agent_pid)
	kill -9 "$r_old"
	wait_for 60 agent_is_not "$r_old"
}
pod_resources() { # METHOD [POD]: asks the socket in $SOCKETS/pods
	python3 tests/lib/podresources.py "$SOCKETS/pods/kubelet.sock" "$@"
}
# Not in $W, because the path of a socket has to be short.
make_socket_folder() {
	SOCKETS=$(mktemp -d /tmp/sockets.XXXXXX)
	trap 'rm -rf "$SOCKETS"; e_cleanup' EXIT
}
no_pod_is_left() {
	[ -z "$(ls "$DATA/pods")" ]
}
delete_all_pods() {
	ok 'the pods are deleted' k delete pod --all --timeout=60s
	wait_for 60 no_pod_is_left
}
