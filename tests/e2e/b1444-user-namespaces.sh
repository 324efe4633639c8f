#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1444-user-namespaces -- pods with hostUsers: false under crun and runc: their
# ids, files, network and IPC, over a restart of the agent; what is refused.
# And the IPC of pods that have the node's users.
. tests/lib/e2e.sh
. tests/lib/podnet.sh
. tests/lib/specpods.sh
PATH=$PATH:/usr/sbin
for program in crun runc; do
	command -v $program > /dev/null || skip_all ociruntime "no $program"
done
printf '%s\n' 6.3 "$(uname -r)" | sort -VC || skip_all idmap "$(uname -r)"
need_kubectl
own_machine "$0"
deadline 400
demo_image

# pod NAME SPEC [SECURITY-CONTEXT]: root serves port 80 and ends when /end
# appears; user 1000 waits.
pod() {
	apply <<- Y
	{apiVersion: v1, kind: Pod, metadata: {name: $1}, spec: {$2,
	  terminationGracePeriodSeconds: 1,
	  volumes: [{name: v, hostPath: {path: ${VOLUME:-$W/volume}}},
	    {name: s, secret: {secretName: s, defaultMode: 256}}],
	  containers: [
	  {name: root, image: "hello:1", securityContext: {${3:-}},
	    command: [sh, -c, "trap exit TERM; touch /index.html; httpd -p 80;
	      until [ -e /end ]; do usleep 200000; done"],
	    volumeMounts: [{name: v, mountPath: /v},
	      {name: s, mountPath: /key, subPath: key}]},
	  {name: user, image: "hello:1", securityContext: {runAsUser: 1000,
	      readOnlyRootFilesystem: true}, tty: ${TTY:-false},
	    command: [sh, -c, "trap exit TERM; echo reopened > /dev/stderr;
	      tail -f /dev/null & wait"],
	    volumeMounts: [{name: v, mountPath: /v,
	      mountPropagation: HostToContainer}]}]}}
	Y
}
run_in() { # POD CONTAINER COMMAND
	k exec "$1" -c "$2" -- sh -c "$3" 2>&1 | xargs
}
refused() { # POD TEXT
	of "pod/$1" '.status.containerStatuses[0].state.waiting.message' |
	    grep "^spec.hostUsers: .*$2"
}
has_restarted() { # POD
	of "pod/$1" '.status.containerStatuses[0]' |
	    jq -e '.restartCount == 1 and .ready'
}
node_start() { # PROGRAM [NETWORK]
	bridge_config oci
	sed -i -e "s/{ plugin = \"oci\";/& program = \"$1\";/" \
	    -e "s/\"bridge\"/\"${2:-bridge}\"/" "$W/bridge.conf"
	up_start --config "$W/bridge.conf" --node-name n1
}
SHARED='readlink /proc/self/ns/ipc; cat /dev/shm/note'

mount --make-rshared /			# as under systemd, in our namespace
mkdir -m 777 "$W/volume"
node_start crun
wait_for 60 k get serviceaccount default
k create secret generic s --from-literal=key=sesame > "$W/out"
wait_for 60 gives 'true true' \
    of node/n1 '.status.runtimeHandlers[*].features.userNamespaces'

pod high 'hostUsers: false' 'runAsUser: 70000'
VOLUME=/proc/sys pod procfs 'hostUsers: false'
wait_for 60 refused high '70000 is outside'
wait_for 60 refused procfs '/proc/sys has no id-mapped mounts'

mount -t tmpfs none /dev/shm		# in this test's mount namespace
echo node > /dev/shm/note
pod host 'hostIPC: true'
ready host
is "hostIPC gives the node's IPC and /dev/shm" \
    "$(run_in host root "$SHARED")" "$(sh -c "$SHARED" | xargs)"

for program in crun runc; do
	diag $program
	[ $program = crun ] || node_start $program
	pod a 'hostUsers: false'
	TTY=true pod b 'hostUsers: false, shareProcessNamespace: true,
	  securityContext: {sysctls: [{name: net.ipv4.tcp_fin_timeout,
	    value: "33"}]}' \
	    'procMount: Unmasked, capabilities: {add: [ALL]}'
	pod plain 'hostUsers: true'
	ready a b plain
	ids=$(run_in a root 'cat /proc/self/uid_map')
	like 'the pod has a range of ids' "$ids" '0 [12]????????? 65536'
	is 'for groups too, in all containers' \
	    "$(run_in a user 'cat /proc/self/gid_map')" "$ids"
	ok 'another pod has another' \
	    [ "$(run_in b root 'cat /proc/self/uid_map')" != "$ids" ]
	is 'root owns the image and may change it' "$(run_in a root \
	    'echo >> /etc/group; stat -c %u / /bin/busybox /etc/group')" '0 0 0'
	is 'and reads a private secret' "$(run_in a root 'cat /key')" sesame
	run_in a user "touch /v/$program" > "$W/out"
	is 'a volume stores the id that the pod sees' \
	    "$(stat -c %u "$W/volume/$program")" 1000
	fails 'the secret is read-only' k exec b -c root -- touch /key
	[ $program = crun ] || fails 'and no capability changes that' \
	    k exec b -c root -- mount -o remount,bind,rw /key
	mkdir "$W/volume/$program.d"
	mount -t tmpfs later "$W/volume/$program.d"
	is 'a later mount of the node arrives' \
	    "$(run_in a user "grep -c /v/$program.d /proc/mounts")" 1
	wait_for 30 gives reopened k logs a -c user
	wait_for 30 gives 200 from b "$(pod_ip a)"
	is 'root controls its network' "$(run_in b root \
	    'ip link set eth0 mtu 1280; cat /sys/class/net/eth0/mtu
	    cat /proc/sys/net/ipv4/tcp_fin_timeout')" '1280 33'
	like 'processes can be shared' "$(run_in b user ps)" '*httpd -p 80*'
	masks='grep -c " /proc/sys " /proc/mounts || :'
	is '/proc is masked unless procMount says otherwise' \
	    "$(run_in a root "$masks") $(run_in b root "$masks")" '1 0'

	for name in a plain; do
		run_in $name user "echo $name > /dev/shm/note; $SHARED" \
		    > "$W/$name.ipc"
	done
	up_stop
	node_start $program
	for name in a plain; do
		poll 60 k exec $name -c root -- true
		run_in $name root 'touch /end' > "$W/out"
		wait_for 60 has_restarted $name
		is "$name: a restarted container joins its pod's IPC" \
		    "$(run_in $name root "$SHARED")" "$(cat "$W/$name.ipc")"
	done
	is 'the range has survived the restarts' \
	    "$(run_in a root 'cat /proc/self/uid_map')" "$ids"
	is 'other pods have their own /dev/shm' \
	    "$(run_in b root 'ls /dev/shm')" ''
	spec_down
	is 'no mount is left' "$(grep "$DATA" /proc/mounts)" ''
	ok 'the volume is unharmed' test -f "$W/volume/$program"
	ok 'and so is the mount in it' mountpoint "$W/volume/crun.d"
done

node_start crun host
pod a 'hostUsers: false'
ready a
like "a user namespace works on the node's network too" \
    "$(run_in a user 'cat /proc/self/uid_map; ls /sys/class/net')" \
    '* 65536 *eth0*'
spec_down
done_testing
