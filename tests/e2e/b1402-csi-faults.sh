#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# CSI drivers that are refused, away, failing, hanging or wrong, and an agent
# that is killed in the middle of calls.
. tests/lib/e2e.sh
. tests/lib/specpods.sh
. tests/lib/csi.sh
need_kubectl
csi_up
D=$ROOT/plugins/disk.test
mkdir "$D"
csidriver disk.test 'attachRequired: false,
    volumeLifecycleModes: [Persistent, Ephemeral]'
volume data 'csi: {driver: disk.test, volumeHandle: h1}'
was_called() { # METHOD
	[ "$(calls disk.test "$1" h1 length)" -gt 0 ]
}
restart() {
	up_start --node-name n1 --config "$W/my.conf"
}
# The supervisor would wait longer after each crash, so it is restarted too.
crash() {
	kill -9 "$(pgrep -P "$UP_PID" -f 'pintle kubelet')"
	wait_for 30 grep -q 'signal 9' "$UP_LOG"
	up_stop
}
crash_during() { # METHOD, which has to hang
	wait_for 60 was_called "$1"
	crash
	rm "$D/hang.$1"
	restart
}

# ---- a driver that is refused, then fails
echo '{"supported_versions": ["0.3.0"]}' > "$D/answer.GetInfo"
echo INTERNAL > "$D/fail.NodeStageVolume"
driver_start disk.test stage
pod first "$(claim data)"
wait_for 30 event n1 FailedCSIRegistration 'does not support CSI 1.x'
like 'the registrar is told why' \
    "$(calls disk.test NotifyRegistrationStatus '' first.error)" '*CSI 1.x'
wait_for 30 event first FailedMount 'not found in the list of registered'
rm "$D/answer.GetInfo"
wait_for 60 event first FailedMount 'code = Internal desc = failing on request'
ok 'such a pod can be deleted' k delete pod first --timeout=60s
fails 'with nothing to undo' was_called NodeUnstageVolume
rm "$D/fail.NodeStageVolume"

# ---- a driver that hangs, and an agent that is killed
: > "$D/calls"
touch "$D/hang.NodeStageVolume"
pod second "$(claim data)"
wait_for 30 was_called NodeStageVolume
pod other 'csi: {driver: disk.test}'
wait_for 60 gives Running of pod/other .status.phase
ok 'another pod comes and goes meanwhile' k delete pod other --timeout=60s
touch "$D/hang.NodePublishVolume"
crash_during NodeStageVolume
crash_during NodePublishVolume
ready second
ok 'the pod has its volume' k exec second -- sh -c 'echo kept > /v/file'

# ---- a new agent restarts containers while the driver is away
driver_stop "$BG_PID"
crash
restart
wait_for 60 event second FailedMount 'not found in the list of registered'
k exec second -- touch /tmp/end 2> /dev/null
wait_for 60 gives 1 of pod/second ..restartCount
wait_for 30 gives kept k exec second -- cat /v/file
driver_start disk.test stage

# ---- a driver that does not unmount
touch "$D/skip.NodeUnpublishVolume"
k delete pod second --wait=false > /dev/null
wait_for 30 event second FailedUnMount 'the driver has left'
ok 'the pod stays' k get pod second
is 'and so does the data' "$(cat "$D/volumes/h1/file")" kept

# ---- a pod that only its record remembers
k delete pod second --force > /dev/null 2>&1
crash
: > "$D/calls"
rm "$D/skip.NodeUnpublishVolume"
touch "$D/hang.NodeUnpublishVolume" "$D/hang.NodeUnstageVolume"
restart
crash_during NodeUnpublishVolume
wait_for 60 was_called NodeUnstageVolume
up_stop					# in the middle of a call, too
rm "$D/hang.NodeUnstageVolume"
restart
wait_for 60 gives '' leftovers

# ---- a reboot: containers, mounts and the driver are gone
pod third "$(claim data)" 'hostPID: true'
wait_for 60 k exec third -- busybox grep . /tmp/pid
container=$(out)
crash
grep -q /tmp/end "/proc/$container/cmdline" || bail "not ours: $container"
kill "$container"
wait_for 30 e_ended "$container"
driver_stop "$BG_PID" KILL
mounts | xargs umount
echo '{"driver":' > "$DATA/csi/damaged.json"
restart
wait_for 60 event third FailedMount 'not found in the list of registered'
is 'no container starts on the empty mount point' \
    "$(of pod/third '..restartCount')" 0
ok 'a damaged record is named' grep 'damaged.json is ignored' "$UP_LOG"
rm "$DATA/csi/damaged.json"
driver_start disk.test stage
wait_for 60 gives kept k exec third -- cat /v/file

# ---- a driver that returns with another ID, and a Node that is deleted
driver_stop "$BG_PID" KILL
echo '{"node_id": "id-2"}' > "$D/answer.NodeGetInfo"
driver_start disk.test stage
wait_for 60 gives id-2 of csinode/n1 ..nodeID
ok 'the pod goes' k delete pod third --timeout=60s
is 'nothing is left' "$(leftovers)" ''
k delete csinode/n1 node/n1 --wait=false > /dev/null
wait_for 60 gives id-2 of csinode/n1 ..nodeID
wait_for 60 gives node/n1 k get node -l disk.test/rack=r1 -o name
up_stop
done_testing
