#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# v0010-apparmor -- AppArmor profiles under crun and runc on Debian's kernel,
# and user namespaces there, with cgroup v2. Only with VM_ALL=yes.
. tests/lib/e2e.sh
. tests/lib/vm.sh
. tests/lib/specpods.sh
[ "${VM_ALL:-}" = yes ] || skip_all vm-all 'only with VM_ALL=yes'
need_kubectl
deadline 1800
PATIENCE=300

archive=$(sh scripts/debian-image.sh tests/vm/apparmor 2> "$W/err") ||
    skip_all debian "$(head -n 1 "$W/err")"
"$PINTLE" image import --data "$W/parser" "$archive" > "$W/out" || bail import
parser=$(find "$W/parser" -type f -name apparmor_parser)
sh scripts/demo-image.sh "$W/hello.tar" > "$W/out" || bail 'no image'
vm_boot v2 "$parser"
vm_put "$W/hello.tar" /tmp/hello.tar
ok 'the kernel has AppArmor' vm 'mkdir -p /run &&
    mount -t securityfs none /sys/kernel/security &&
    grep Y /sys/module/apparmor/parameters/enabled'

# Its capabilities allow mounts, so only AppArmor can forbid them.
pod() { # NAME PROFILE [SPEC]
	apply <<- Y
	{apiVersion: v1, kind: Pod, metadata: {name: $1}, spec: {${3:+$3,}
	  terminationGracePeriodSeconds: 1,
	  containers: [{name: c, image: "hello:1", command: [sleep, "9999"],
	    securityContext: {${2:+"appArmorProfile: {$2},"}
	      capabilities: {add: [SYS_ADMIN]}}}]}}
	Y
}
has_profile() { # POD PROFILE
	wait_for $PATIENCE gives "$2" k exec "$1" -- cat /proc/1/attr/current
}
waits_for() { # POD TEXT
	of "pod/$1" '.status.containerStatuses[0].state.waiting.message' |
	    grep -F "$2"
}

for program in crun runc; do
	diag $program
	sed "s/{ plugin = \"process\";/{ plugin = \"oci\"; \
	    program = \"$program\";/" conf/pintle.conf > "$W/oci.conf"
	e_no_cluster_ips "$W/oci.conf" "$W/oci.conf"
	vm "$PINTLE image import --data /data/node /tmp/hello.tar" > "$W/out"
	vm_up "$W/oci.conf"
	wait_for $PATIENCE k get serviceaccount default
	pod default 'type: RuntimeDefault'
	if [ $program = crun ]; then
		pod local 'type: Localhost, localhostProfile: no-tmp'
		pod early ''
		has_profile early unconfined
		wait_for $PATIENCE waits_for default 'parser is not installed'
		wait_for $PATIENCE waits_for local '"no-tmp" is not loaded'
		ok 'the parser and a profile are installed' vm "
		    ln -s '$parser' /bin && echo 'profile no-tmp
		    flags=(attach_disconnected) { file, signal, ptrace,
		    deny /tmp/** w, }' | apparmor_parser --skip-cache"
	fi
	# One at a time: runc is slow in here.
	has_profile default 'pintle-default (enforce)'
	pod local 'type: Localhost, localhostProfile: no-tmp'
	has_profile local 'no-tmp (enforce)'
	pod free 'type: Unconfined'
	has_profile free unconfined
	pod users '' 'hostUsers: false, automountServiceAccountToken: false'
	has_profile users 'pintle-default (enforce)'
	ok 'an unconfined pod may mount' k exec free -- mount -t tmpfs none /tmp
	fails 'the default forbids it' \
	    k exec default -- mount -t tmpfs none /tmp
	ok 'and allows files, sockets and signals' k exec default -- sh -ec \
	    'touch /tmp/a; httpd -p 127.0.0.1:8080; killall httpd'
	fails "the node's profile is enforced" k exec local -- touch /tmp/a
	like 'a user namespace works here' \
	    "$(k exec users -- cat /proc/self/uid_map)" '* 65536'
	if ! printf '%s\n' 6.3 "$(vm uname -r)" | sort -VC; then
		pod token '' 'hostUsers: false'
		wait_for $PATIENCE waits_for token 'tmpfs needs Linux 6.3'
	fi
	ok 'the pods go' k delete pod --all --timeout=${PATIENCE}s
	vm_down
done
done_testing
