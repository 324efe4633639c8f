# SPDX-License-Identifier: BSD-2-Clause
# shellcheck shell=sh
#
# csi.sh -- a node with csi-root $ROOT, and the driver csidriver.py. Sourced
# after e2e.sh and specpods.sh. Tests play the provisioner, the attacher and the
# resizer themselves, with kubectl.

CSI_PYTHON=/usr/bin/python3		# the one that has the system's packages

csi_up() {
	need_root 'mounting volumes'
	need_cmd crun
	$CSI_PYTHON -c 'import grpc, google.protobuf' 2> /dev/null ||
	    skip_all grpcio "$CSI_PYTHON has no module grpc"
	deadline 300
	# Not in $W, because the path of a socket must be short.
	ROOT=$(mktemp -d /tmp/csi.XXXXXX)
	trap csi_cleanup EXIT
	mount -t tmpfs csi "$ROOT" || bail "cannot mount $ROOT"
	mount --make-shared "$ROOT"
	spec_up "\$a kubelet = { csi-root = \"$ROOT\"; };"
	wait_for 30 k get csinode n1
}
csi_cleanup() {
	csi_status=$?
	umount -l "$ROOT"
	rmdir "$ROOT"
	[ -z "${LOOP:-}" ] || losetup -d "$LOOP"
	(exit $csi_status)
	e_cleanup
}
# driver_start NAME [CAPABILITY...]: as a process of the node; sets BG_PID.
driver_start() {
	bg $CSI_PYTHON tests/lib/csidriver.py "$ROOT" "$@"
}
driver_stop() { # PID [SIGNAL]
	kill "-${2:-TERM}" "$1"
	wait "$1" 2> /dev/null
	E_PIDS=$(echo " $E_PIDS " | sed "s/ $1 / /")
}
csidriver() { # NAME SPEC
	apply <<- E
	apiVersion: storage.k8s.io/v1
	kind: CSIDriver
	metadata: {name: $1}
	spec: {$2}
	E
}
# volume NAME PV-SPEC [SPEC-OF-BOTH]: a PersistentVolume with its claim.
volume() {
	csi_both=${3:-'accessModes: [ReadWriteOnce]'}
	apply <<- E
	apiVersion: v1
	kind: PersistentVolume
	metadata: {name: $1}
	spec: {capacity: {storage: 1Gi}, $csi_both, $2}
	---
	apiVersion: v1
	kind: PersistentVolumeClaim
	metadata: {name: $1}
	spec: {volumeName: $1, storageClassName: "", $csi_both,
	  resources: {requests: {storage: 1Gi}}}
	E
}
claim() { # NAME [READ-ONLY]: a volume source for `pod`
	echo "persistentVolumeClaim: {claimName: $1, readOnly: ${2:-false}}"
}
# pod NAME VOLUME-SOURCE [SPEC-LINE [CONTAINER-LINE]]: has the volume at /v,
# writes /tmp/pid, and succeeds once /tmp/end exists.
pod() {
	csi_use='volumeMounts: [{name: v, mountPath: /v}]'
	apply <<- E
	apiVersion: v1
	kind: Pod
	metadata: {name: $1}
	spec:
	  runtimeClassName: oci
	  ${3:-}
	  volumes: [{name: v, $2}]
	  containers:
	  - name: c
	    image: hello:1
	    command: [sh, -c, "trap exit TERM; echo \${\$} > /tmp/pid;
	      until test -e /tmp/end; do sleep 0.2; done"]
	    ${4:-$csi_use}
	E
}
# calls DRIVER METHOD HANDLE FILTER: jq over the list of those requests.
calls() {
	jq -rcsS --arg method "$2" --arg id "$3" "map(select(.method == \$method
	    and (.volume_id // \"\") == \$id)) | $4" "$ROOT/plugins/$1/calls"
}
sha256() {
	printf %s "$1" | sha256sum | cut -d ' ' -f 1
}
mounts() { # those below $ROOT
	grep -o "$ROOT/[^ ]*" /proc/mounts
}
leftovers() {
	mounts
	find "$ROOT/pods" "$DATA/csi" -mindepth 1
}
