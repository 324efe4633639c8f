#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# A device plugin: its resource in the Node, devices of a container, all of them
# given away, one that falls ill, another agent, the end of the plugin.
. tests/lib/e2e.sh
. tests/lib/specpods.sh
. tests/lib/resources.sh
need_kubectl
need_root 'the runtime oci'
need_cmd crun
deadline 120
# Not in $W: the path of a socket is short.
D=$(mktemp -d /tmp/dev.XXXXXX)
trap 'rm -rf "$D"; e_cleanup' EXIT
spec_up "\$a kubelet = { device-plugins = \"$D\"; };"
wait_for 10 test -S "$D/kubelet.sock"
bg "$PIN_BUILD/tests/unit/device_plugin" "$D"
has() { # capacity | allocatable
	of node/n1 ".status.$1.example\\.com/null"
}
wait_for 10 gives 2 has allocatable
is 'both are there' "$(has capacity)" 2

pod() { # NAME COUNT
	apply <<- E
	apiVersion: v1
	kind: Pod
	metadata: {name: $1}
	spec:
	  runtimeClassName: oci
	  terminationGracePeriodSeconds: 1
	  containers:
	  - name: c
	    image: hello:1
	    command: [sleep, "1000"]
	    resources: {limits: {example.com/null: $2}}
	E
}
pod one 1
ready one
is 'a variable' "$(k exec one -- sh -c "echo \$DEVICES")" first,
ok 'a device' k exec one -- sh -c 'test -c /dev/given && echo x > /dev/given'
ok 'a mount' k exec one -- test -f /given/passwd
# Another agent knows who has what.
kill_agent
pod two 1
ready two
is 'the other one' "$(k exec two -- sh -c "echo \$DEVICES")" second,
pod three 1
wait_for 10 event three FailedScheduling 'Insufficient example.com/null'
touch "$D/ill"
wait_for 10 gives 1 has allocatable
is 'an ill one is still there' "$(has capacity)" 2
rm "$D/ill"
wait_for 10 gives 2 has allocatable
ok 'one pod goes' k delete pod one --timeout=20s
ready three
is 'its device is free' "$(k exec three -- sh -c "echo \$DEVICES")" first,
touch "$D/end"
wait_for 10 gives 0 has allocatable
spec_down
done_testing
