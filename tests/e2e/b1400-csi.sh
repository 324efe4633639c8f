#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# The life of a CSI volume, with a driver that runs in a privileged pod:
# register, attach, stage, publish, statistics, expand, and back.
. tests/lib/e2e.sh
. tests/lib/specpods.sh
. tests/lib/csi.sh
need_kubectl
csi_up

# The image has no Python, so the pod borrows the node's.
mounts='' volumes=''
for dir in usr lib lib64; do
	[ -d /$dir ] || continue
	mounts="$mounts {name: $dir, mountPath: /$dir, readOnly: true},"
	volumes="$volumes {name: $dir, hostPath: {path: /$dir}},"
done
for dir in pods plugins plugins_registry; do
	mounts="$mounts {name: ${dir#*_}, mountPath: $ROOT/$dir,
	    mountPropagation: Bidirectional},"
	volumes="$volumes {name: ${dir#*_},
	    hostPath: {path: $ROOT/$dir, type: Directory}},"
done
k create configmap driver --from-file tests/lib/csidriver.py > /dev/null
csidriver disk.test 'podInfoOnMount: true'
apply << E
apiVersion: v1
kind: Pod
metadata: {name: driver}
spec:
  runtimeClassName: oci
  volumes: [$volumes {name: code, configMap: {name: driver}}]
  containers:
  - name: driver
    image: hello:1
    command: [$CSI_PYTHON, /code/csidriver.py, $ROOT, disk.test,
      stage, stats, expand]
    env: [{name: PATH, value: /usr/bin}]
    securityContext: {privileged: true}
    volumeMounts: [$mounts {name: code, mountPath: /code}]
E
wait_for 60 gives '20 disk.test id-1 ["disk.test/rack"]' k get csinode n1 -o \
    "jsonpath={..allocatable.count} {..drivers[0]['name','nodeID']} \
{..topologyKeys}"
is 'the topology is a label' \
    "$(k get node -l disk.test/rack=r1 -o name)" node/n1
node_ids() {
	of node/n1 '.metadata.annotations.csi\.volume\.kubernetes\.io/nodeid'
}
is 'the node ID is an annotation' "$(node_ids)" '{"disk.test":"id-1"}'
is 'the registrar is told' \
    "$(calls disk.test NotifyRegistrationStatus '' last.plugin_registered)" true

# ---- attaching
for name in stage publish expand; do
	k -n kube-system create secret generic $name \
	    --from-literal "key=for $name" > /dev/null
done
volume data 'mountOptions: [noatime, nodev], csi: {driver: disk.test,
    volumeHandle: h1, fsType: ext4, volumeAttributes: {tier: gold},
    nodeStageSecretRef: {name: stage, namespace: kube-system},
    nodePublishSecretRef: {name: publish, namespace: kube-system},
    nodeExpandSecretRef: {name: expand, namespace: kube-system}}'
sent() { # METHOD FILTER
	calls disk.test "Node$1Volume" h1 "$2"
}
set_status() { # OBJECT MEMBERS
	k patch "$1" --subresource status -p "{\"status\":{$2}}" > /dev/null
}
pod writer "$(claim data)" 'securityContext: {runAsUser: 7, fsGroup: 70}'
attachment=volumeattachment/csi-$(sha256 h1disk.testn1)
wait_for 30 k get "$attachment"
set_status "$attachment" '"attachError":{"message":"no free slot"}'
wait_for 30 event writer FailedAttachVolume 'no free slot'
is 'nothing is staged before it is attached' "$(sent Stage length)" 0
set_status "$attachment" \
    '"attached":true,"attachError":null,"attachmentMetadata":{"lun":"3"}'
ready writer
is 'the node has it attached and in use' \
    "$(of node/n1 '..volumesAttached[*].name} {..volumesInUse[*]')" \
    'kubernetes.io/csi/disk.test^h1 kubernetes.io/csi/disk.test^h1'

# ---- staging and publishing
uid=$(of pod/writer .metadata.uid)
staging=$ROOT/plugins/kubernetes.io/csi/disk.test/$(sha256 h1)/globalmount
target=$ROOT/pods/$uid/volumes/kubernetes.io~csi/data/mount
is 'the mounts of the driver reach the node' "$(mounts | sort -u | xargs)" \
    "$staging $target"
is 'what staging is told' \
    "$(sent Stage 'last | [.publish_context, .secrets, .volume_context]')" \
    '[{"lun":"3"},{"key":"for stage"},{"tier":"gold"}]'
is 'the capability' "$(sent Stage '[last.volume_capability[][]] | sort')" \
    '[1,"ext4",["noatime","nodev"]]'
is 'what publishing is told' \
    "$(sent Publish 'last | [.publish_context, .secrets, .readonly]')" \
    '[{"lun":"3"},{"key":"for publish"},null]'
is 'podInfoOnMount' "$(sent Publish last.volume_context |
    sed 's,csi.storage.k8s.io/,,g; s/"//g')" "{ephemeral:false,pod.name:writer,\
pod.namespace:default,pod.uid:$uid,serviceAccount.name:default,tier:gold}"
ok 'fsGroup lets the pod write' k exec writer -- sh -c 'echo kept > /v/file'
stored=$ROOT/plugins/disk.test/volumes/h1/file
is 'into the volume' "$(stat -c %u:%g "$stored")" 7:70
fails 'no secret is recorded' grep -r 'for stage\|for publish' "$DATA/csi"

pod reader "$(claim data true)" 'restartPolicy: Never'
ready reader
is 'a second pod shares it' "$(k exec reader -- cat /v/file)" kept
is 'read-only' "$(sent Publish last.readonly)" true
is 'it is staged once' "$(sent Stage length)" 1

usage() {
	k get --raw /api/v1/nodes/n1/proxy/stats/summary | jq -c 'first(
	    .pods[].volume[]? | select(.pvcRef.name == "data")) |
	    [.capacityBytes, .usedBytes, .availableBytes, .inodesUsed]'
}
wait_for 30 gives '[1000,300,700,4]' usage
is 'the shared claim is one series' "$(k get --raw \
    /api/v1/nodes/n1/proxy/metrics | grep -c '^kubelet_volume_stats_used')" 1

# ---- expanding
echo INTERNAL > "$ROOT/plugins/disk.test/fail.NodeExpandVolume"
k patch pv data -p '{"spec":{"capacity":{"storage":"2Gi"}}}' > /dev/null
set_status pvc/data '"allocatedResourceStatuses":{"storage":"NodeResizePending"
    },"conditions":[{"type":"FileSystemResizePending","status":"True"}]'
wait_for 30 event writer FileSystemResizeFailed 'failing on request'
like 'the claim has the error' "$(of pvc/data .status)" '*1Gi*NodeResizeError*'
rm "$ROOT/plugins/disk.test/fail.NodeExpandVolume"
wait_for 60 gives 2Gi of pvc/data .status.capacity.storage
is 'nothing is pending' \
    "$(of pvc/data '..conditions}{..allocatedResourceStatuses')" ''
is 'what expanding is told' "$(sent Expand 'last |
    [.capacity_range[], .secrets.key, .volume_path] | join(" ")')" \
    "2147483648 for expand $target"

# ---- and back
ok 'the first pod goes' k delete pod writer --timeout=60s
is 'only its mount is undone' \
    "$(sent Unpublish '.[].target_path') $(sent Unstage length)" "$target 0"
k exec reader -- touch /tmp/end
wait_for 30 gives Succeeded of pod/reader .status.phase
wait_for 30 gives '' k get volumeattachments -o name
is 'a finished pod gives it up' "$(sent Unstage '.[].staging_target_path')" \
    "$staging"
is 'the node lists nothing' \
    "$(of node/n1 '..volumesAttached}{..volumesInUse')" ''
wait_for 30 gives '' leftovers
is 'the data stays' "$(cat "$stored")" kept

ok 'the driver goes' k delete pod driver --timeout=60s
wait_for 30 gives '' of csinode/n1 '..nodeID'
is 'and its node ID' "$(node_ids)" ''
spec_down
done_testing
