#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# Inline CSI volumes with tokens and republishing, fsGroup policies, access
# modes, a node's limit of volumes, and block devices.
. tests/lib/e2e.sh
. tests/lib/specpods.sh
. tests/lib/csi.sh
need_kubectl
csi_up
csidriver vault.test 'volumeLifecycleModes: [Ephemeral], podInfoOnMount: true,
    requiresRepublish: true, tokenRequests: [{audience: vault}],
    fsGroupPolicy: File'
csidriver disk.test 'attachRequired: false'
mkdir "$ROOT/plugins/disk.test"
echo '{"max_volumes_per_node": 2}' \
    > "$ROOT/plugins/disk.test/answer.NodeGetInfo"
driver_start vault.test stage
driver_start disk.test stage writers group

# ---- inline
k create secret generic login --from-literal password=old > /dev/null
pod inline 'csi: {driver: vault.test, readOnly: true,
    nodePublishSecretRef: {name: login},
    volumeAttributes: {csi.storage.k8s.io/pod.name: other}}'
pod shared 'csi: {driver: vault.test}' 'securityContext: {fsGroup: 70}'
pod refused 'csi: {driver: disk.test}'
ready inline shared
handle=csi-$(sha256 "$(of pod/inline .metadata.uid)v")
published() { # FILTER
	calls vault.test NodePublishVolume "$handle" "last | $1"
}
context() { # KEY
	published ".volume_context[\"csi.storage.k8s.io/$1\"]"
}
is 'an inline volume is not staged' \
    "$(context ephemeral) $(published .staging_target_path)" 'true null'
is 'attributes cannot replace the name of the pod' "$(context pod.name)" inline
fails 'it is read-only' k exec inline -- touch /v/file
like 'for that reason' "$(out)" '*Read-only file system*'
review=$(k create -f - -o 'jsonpath={.status.user}' << E
apiVersion: authentication.k8s.io/v1
kind: TokenReview
spec:
  audiences: [vault]
  token: $(context serviceAccount.tokens | jq .vault.token)
E
)
like 'the driver gets a token of the pod' "$review" '*pod-name":?"inline"*'
k patch secret login -p '{"stringData":{"password":"new"}}' > /dev/null
wait_for 30 gives new published .secrets.password
group_of() { # POD
	k exec "$1" -- busybox stat -c %g /v
}
is 'fsGroupPolicy File needs no fsType' "$(group_of shared)" 70
wait_for 30 event refused FailedMount '"Ephemeral" not supported'

# ---- capabilities, and the limit of two volumes
wait_for 30 gives 2 of csinode/n1 '..drivers[?(@.name=="disk.test")]..count'
for name in ReadWriteOncePod:one ReadWriteMany:two ReadWriteOnce:three; do
	volume "${name#*:}" "csi: {driver: disk.test, fsType: ext4,
	    volumeHandle: ${name#*:}}" "accessModes: [${name%:*}]"
done
pod one "$(claim one)" 'securityContext: {fsGroup: 70}'
pod two "$(claim two)"
ready one two
capability() { # HANDLE FILTER
	calls disk.test NodePublishVolume "$1" "last.volume_capability$2"
}
is 'a driver that can apply fsGroup is left to it' \
    "$(capability one .mount.volume_mount_group) $(group_of one)" '70 0'
is 'nothing is attached' "$(k get volumeattachments -o name)" ''
pod three "$(claim three)"
pod two-again "$(claim two)"
wait_for 30 event three FailedScheduling 'exceed max volume count'
wait_for 30 gives n1 of pod/two-again .spec.nodeName
ok 'pods make room' k delete pod one two two-again --timeout=60s
ready three
is 'access modes' "$(for name in one two three; do
	capability $name .access_mode.mode
done | xargs)" '6 5 7'

# ---- block devices
truncate -s 1M "$W/disk"
if LOOP=$(losetup --find --show "$W/disk" 2> "$W/out"); then
	block='accessModes: [ReadWriteOnce], volumeMode: Block'
	device='volumeDevices: [{name: v, devicePath: /dev/raw}]'
	ln -s "$LOOP" "$ROOT/plugins/disk.test/volumes/raw"
	volume raw 'csi: {driver: disk.test, volumeHandle: raw}' "$block"
	volume local "local: {path: $LOOP}, nodeAffinity: {required: {
	    nodeSelectorTerms: [{matchExpressions: [
	    {key: kubernetes.io/hostname, operator: Exists}]}]}}" "$block"
	pod raw "$(claim raw)" '' "$device"
	pod local "$(claim local true)" '' "$device"
	pod mounted "$(claim local)"
	ready raw local
	like 'a block volume has its own path' "$(mounts)" \
	    "*/volumeDevices/publish/raw/$(of pod/raw .metadata.uid)*"
	ok 'it is written' k exec raw -- sh -c 'echo bytes > /dev/raw'
	is 'and read as a local volume' \
	    "$(k exec local -- busybox head -c 5 /dev/raw)" bytes
	fails 'which is read-only' k exec local -- sh -c 'echo x > /dev/raw'
	wait_for 30 event mounted FailedMount 'names it in volumeMounts'
else
	skip loop "$(out)"
fi
spec_down
is 'nothing is left' "$(leftovers)" ''
done_testing
