# SPDX-License-Identifier: BSD-2-Clause
# shellcheck shell=sh
#
# apps.sh -- for tests of the applications in examples/. Sourced after e2e.sh.
. tests/lib/podnet.sh

APP_PATIENCE=180		# seconds for any step, on a busy machine

# app_node IMAGE...: a node with oci, bridge and DNS in namespaces of its own,
# with these images of examples/images. Comes first in a test.
app_node() {
	need_root 'the runtime oci'
	command -v crun > /dev/null || skip_all ociruntime 'no crun'
	# Before own_machine, which has no way to a mirror.
	for a_image in "$@"; do
		sh scripts/debian-image.sh "examples/images/$a_image" \
		    >> "$W/archives" 2> "$W/err" ||
		    skip_all debian "$(head -n 1 "$W/err")"
	done
	own_machine "$0"
	deadline 600
	while read -r a_archive; do
		"$PINTLE" image import --data "$W/data" "$a_archive" \
		    > "$W/out" 2>&1 || bail "$(out)"
	done < "$W/archives"
	bridge_config oci
	up_start --config "$W/bridge.conf" --node-name n1
}
rolled_out() { # DEPLOYMENT...
	for a_name in "$@"; do
		ok "$a_name is rolled out" k rollout status \
		    "deployment/$a_name" "--timeout=${APP_PATIENCE}s" &&
		    continue
		diag "$(k describe pod -l "app=$a_name")"
		diag "$(k logs -l "app=$a_name" --tail=30)"
	done
}
node_url() { # SERVICE
	k get service "$1" -o \
	    'jsonpath=http://192.0.2.10:{.spec.ports[0].nodePort}'
}
browse() { # CURL-ARG...: from another machine
	on world curl -sS --fail-with-body --max-time "$APP_PATIENCE" "$@"
}
page_has() { # TEXT URL
	browse --connect-timeout 2 -L "$2" | tee "$W/page" | grep -F "$1" ||
	    ! cat "$W/page"
}
eventually() { # CLAIM CMD...
	a_claim=$1
	shift
	poll "$APP_PATIENCE" "$@"
	is "$a_claim" $? 0 || diag "$(out | tail -c 2000)"
}
# Ends the test. Containers would outlive the node, so they are deleted first.
app_done() {
	is 'no container had to be restarted' "$(k get pods -o \
	    'jsonpath={..restartCount}' | tr -d ' 0')" ''
	ok 'the application is deleted' k delete deployment --all \
	    --cascade=foreground "--timeout=${APP_PATIENCE}s"
	eventually 'nothing is left of its pods' gives '' left_of_pods
	up_stop
	done_testing
}
