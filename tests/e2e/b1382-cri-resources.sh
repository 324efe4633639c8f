#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1382-cri-resources -- containers under containerd get their CPUs and devices,
# and what the runtime cri cannot give is refused by name.
. tests/lib/e2e.sh
. tests/lib/containerd.sh
LAST=$(($(getconf _NPROCESSORS_ONLN) - 1))
grep -q "^Cpus_allowed_list:.0-$LAST\$" /proc/self/status ||
    skip_all cpus 'needs at least two CPUs, and all of the machine'
REST=0-$((LAST - 1))
[ $LAST != 1 ] || REST=0
cri_setup "$0"
deadline 400
containerd_start
cri_up '' "kubelet = { cpu-manager-policy = \"static\";
    reserved-cpus = \"$REST\"; };"

cpus_of() { # POD
	k exec "$1" -- grep Cpus_allowed_list /proc/1/status | cut -f 2
}
{
	pod shared "$IDLE" '' 'hostNetwork: true'
	pod whole "$IDLE" '' 'resources: {limits: {memory: 64Mi}}'
	pod users "$IDLE" '' 'hostUsers: false'
} | apply
wait_for 120 gives "0-$LAST" cpus_of shared
pod pinned "$IDLE" 'resources: {limits: {cpu: 1, memory: 64Mi}}' \
    'hostNetwork: true' | apply
wait_for 120 gives "$LAST" cpus_of pinned
wait_for 60 gives "$REST" cpus_of shared
wait_for 60 prints spec.resources status whole .state.waiting.message
wait_for 60 prints spec.hostUsers status users .state.waiting.message

echo bytes > "$W/disk"
truncate -s 1M "$W/disk"
if LOOP=$(losetup --find --show "$W/disk" 2> "$W/out"); then
	# Detached while it is open, it lasts exactly as long as this shell.
	exec 8< "$LOOP"
	losetup --detach "$LOOP"
	BLOCK='accessModes: [ReadWriteOnce], volumeMode: Block'
	apply <<- E
	apiVersion: v1
	kind: PersistentVolume
	metadata: {name: raw}
	spec: {$BLOCK, capacity: {storage: 1Mi}, local: {path: $LOOP},
	  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [
	    {key: kubernetes.io/hostname, operator: Exists}]}]}}}
	---
	apiVersion: v1
	kind: PersistentVolumeClaim
	metadata: {name: raw}
	spec: {$BLOCK, storageClassName: "",
	  resources: {requests: {storage: 1Mi}}}
	E
	pod raw "$IDLE" 'volumeDevices: [{name: v, devicePath: /dev/raw}]' \
	    'volumes: [{name: v, persistentVolumeClaim: {claimName: raw}}]' |
	    apply
	wait_for 120 gives bytes k exec raw -- head -c 5 /dev/raw
else
	skip loop "$(out)"
fi
cri_down
done_testing
