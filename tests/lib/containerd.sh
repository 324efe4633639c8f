# SPDX-License-Identifier: BSD-2-Clause
# shellcheck shell=sh
#
# containerd.sh -- a containerd and a registry of the test's own, in namespaces
# of its own, and a node that runs its pods there. Sourced after e2e.sh:
#
#	cri_setup "$0"		first; sets HELLO, an image in the registry
#	containerd_start
#	cri_up [OPTIONS [CONFIGURATION]]
#	cri_down		claims that nothing is left
. tests/lib/podnet.sh
. tests/lib/registry.sh
. tests/lib/specpods.sh

CNI_BIN=/usr/lib/cni

cri_setup() {
	need_cmd containerd
	[ -x $CNI_BIN/bridge ] || skip_all containerd "no $CNI_BIN/bridge"
	registry_needed
	own_machine "$1"
	# The shims and CNI use these whatever the configuration says. Covering
	# them also hides any containerd that the machine itself runs.
	for c_dir in /run/containerd /var/lib/cni; do
		mkdir -p $c_dir
		mount -t tmpfs -o size=128m none $c_dir ||
		    bail "cannot cover $c_dir"
	done
	SOCKET=/run/containerd/test-$$.sock
	trap cri_cleanup EXIT
	registry_start open
	HELLO=$REG/hello:1
	registry_fill hello:1 || skip_all busybox 'no image can be made'
	cri_image pause:1 'exec sleep 1000000'
	containerd_configure
}
cri_image() { # NAME:TAG COMMAND: an image in the registry that runs this
	mkdir -p "$W/extra/bin"
	printf '#!/bin/sh\n%s\n' "$2" > "$W/extra/bin/hello"
	sh scripts/demo-image.sh "$W/extra.tar" "$1" "$W/extra" > /dev/null
	skopeo copy -q --dest-tls-verify=false --dest-creds anna:secret \
	    "oci-archive:$W/extra.tar" "docker://$REG/$1" ||
	    bail "cannot push $1"
}
containerd_configure() {
	cat > "$W/cni.template" <<- 'E'
	{ "cniVersion": "1.0.0", "name": "pods", "plugins": [
	  { "type": "bridge", "bridge": "cni0", "isDefaultGateway": true,
	    "ipam": { "type": "host-local", "subnet": "{{.PodCIDR}}" } },
	  { "type": "portmap", "capabilities": { "portMappings": true } } ] }
	E
	# In memory: overlayfs cannot lie on another one, which $W may be on.
	cat > "$W/containerd.toml" <<- E
	version = 2
	root = "/run/containerd/root"
	state = "/run/containerd/state"
	disabled_plugins = ["io.containerd.internal.v1.opt",
	    "io.containerd.snapshotter.v1.aufs"]
	[grpc]
	address = "$SOCKET"
	[plugins."io.containerd.grpc.v1.cri"]
	sandbox_image = "$REG/pause:1"
	restrict_oom_score_adj = true
	disable_apparmor = true
	stats_collect_period = 1
	[plugins."io.containerd.grpc.v1.cri".cni]
	bin_dir = "$CNI_BIN"
	conf_dir = "$W/cni"
	conf_template = "$W/cni.template"
	E
}
containers() { # ARGUMENT OF ctr...
	ctr --address "$SOCKET" --namespace k8s.io "$@"
}
# West of Greenwich, because it writes its local time into the logs.
containerd_start() {
	bg env TZ=America/Lima containerd --config "$W/containerd.toml"
	CONTAINERD=$BG_PID
	poll 60 grep -q 'successfully booted' "$BG_LOG" ||
	    bail "containerd does not start: $(tail -n 3 "$BG_LOG")"
}
containerd_crash() {
	kill -9 "$CONTAINERD"
	wait "$CONTAINERD" 2> /dev/null
	E_PIDS=$(echo " $E_PIDS " | sed "s/ $CONTAINERD / /")
}
cri_up() {
	c_entry="plugin = \"cri\"; socket = \"unix://$SOCKET\"; ${1:-}"
	sed "s|{ plugin = \"process\"; },|{ $c_entry },|" conf/pintle.conf \
	    > "$W/cri.conf"
	echo "${2:-}" >> "$W/cri.conf"
	export CLUSTER_IPS=1
	up_start --node-name n1 --config "$W/cri.conf"
	poll 60 k get serviceaccount/default configmap/kube-root-ca.crt
}
# pod NAME SCRIPT [CONTAINER FIELDS [POD FIELDS]]: prints a manifest.
pod() {
	cat <<- E
	---
	apiVersion: v1
	kind: Pod
	metadata: { name: $1, labels: { app: $1 } }
	spec: { containers: [ { name: c, image: "${IMAGE:-$HELLO}",
	  command: [sh, -c, '$2'], ${3:-} } ], ${4:-} }
	E
}
# A script that ends promptly on SIGTERM.
export IDLE='trap "exit 0" TERM; sleep 1000 & wait'
status() { # POD PATH: of its first container
	of "pod/$1" ".status.containerStatuses[0]$2"
}
prints() { # PATTERN CMD...
	c_pattern=$1
	shift
	"$@" 2>&1 | tee "$W/printed" | grep -a -- "$c_pattern" ||
	    ! cat "$W/printed"
}
ids_of() { # POD sandbox|container: as containerd knows them
	c_kind="labels.\"io.cri-containerd.kind\"==$2"
	containers containers list -q \
	    "labels.\"io.kubernetes.pod.name\"==$1,$c_kind"
}
own_shims() {
	pgrep -f -- "-address $SOCKET"
}
leftovers() {
	containers containers list -q
	find /run/netns /var/lib/cni -name 'cni-*' -o -name '10.*'
	ls "$DATA/pods"
}
cri_down() {
	ok 'the pods are deleted' k delete pod --all --timeout=90s
	wait_for 30 gives '' leftovers
	up_stop
}
# Containers and shims outlive containerd on purpose.
cri_cleanup() {
	c_status=$?
	c_root=/run/containerd/runc/k8s.io
	[ -z "${CONTAINERD:-}" ] || containerd_crash 2> /dev/null
	for c_id in $(runc --root $c_root list -q 2> /dev/null); do
		runc --root $c_root delete --force "$c_id"
	done
	own_shims | xargs -r kill -9
	(exit $c_status)
	e_cleanup
}
