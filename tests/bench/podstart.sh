#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# podstart.sh -- a node with oci and bridge, in namespaces of its own, and a
# bundle of the same image for crun alone; podstart.py measures both.
# usage, as root in the top directory: sh tests/bench/podstart.sh
. tests/lib/e2e.sh
. tests/lib/podnet.sh
own_machine "$0"
demo_image
bridge_config oci
up_start --config "$W/bridge.conf" --node-name n1
poll 30 k get serviceaccount default || bail "$(out)"
e_creds

mkdir "$W/bundle"
cp -a "$DATA"/images/roots/* "$W/bundle/rootfs"
crun spec --bundle "$W/bundle"
# crun refuses cgroup v1 beside v2: it sees v2 alone, as it does under Pintle.
# shellcheck disable=SC2016	# the inner shell's
unshare -m sh -c '[ ! -d /sys/fs/cgroup/unified ] ||
    mount --bind /sys/fs/cgroup/unified /sys/fs/cgroup
    exec python3 tests/bench/podstart.py "$@"' sh "${UP_URL#https://}" "$W"
status=$?
k delete pod --all > "$W/out"
exit $status
