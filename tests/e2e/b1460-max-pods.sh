#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# A node advertises max-pods, and enforces it for pods that bypass the
# scheduler.
. tests/lib/e2e.sh
. tests/lib/specpods.sh
need_kubectl

run_on_node() { # NAME
	k run "$1" --image=host --overrides='{"spec":{"nodeName":"n1"}}' \
	    --command -- tail -f /dev/null
}

# shellcheck disable=SC2016
sed '$a kubelet = { max-pods = 1; };' conf/pintle.conf > "$W/my.conf"
up_start --node-name n1 --config "$W/my.conf"
wait_for 30 k get serviceaccount default
wait_for 30 gives 1 of node/n1 .status.allocatable.pods
ok 'a first pod is created' run_on_node first
wait_for 60 gives Running of pod/first .status.phase
ok 'a second pod is created' run_on_node second
wait_for 30 gives OutOfpods of pod/second .status.reason
spec_down
done_testing
