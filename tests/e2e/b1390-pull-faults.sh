#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1390-pull-faults -- a pod's Events tell how its pull is going and why it has
# failed, and no such pull keeps other pods from their images.
. tests/lib/e2e.sh
. tests/lib/specpods.sh
need_root 'a small disk'
need_kubectl
deadline 240

DATA=$W/data
mkdir -m 700 "$DATA" "$DATA/images"
mount -t tmpfs -o size=16m none "$DATA/images" || bail 'no tmpfs'
port
R=127.0.0.1:$PORT
port
bg python3 tests/lib/oddregistry.py "${R#*:}" "$PORT" "$W/asked"
cat > "$DATA/registries.conf" << E
registries = ( { name = "$R"; plain-http = true; timeout = 600; } );
E
echo 'images = { pulls = 1; };' | cat conf/pintle.conf - > "$W/my.conf"
up_start --config "$W/my.conf"
poll 60 k get serviceaccount default
poll 60 curl -s "http://$R/"
pod() { # REPOSITORY, which is also its name
	k run "$1" --image "$R/$1:1" --restart Never > "$W/out"
}

# ---- a pull that takes for ever --------------------------------------------
pod slow
wait_for 60 grep -q /v2/slow/blobs "$W/asked"
pod wrong
has_progress() {
	k get events | grep "slow:1\": [1-9][0-9]* of 30[0-9]\{4\} bytes"
}
wait_for 60 has_progress
wait_for 60 event wrong Pulling 'queued behind other pulls'
k delete pod slow > "$W/out"

# ---- registries that lie or never end, and a full disk ---------------------
wait_for 60 event wrong Failed 'has the digest'
pod endless
wait_for 60 event endless Failed 'sends more than'
k delete pod wrong endless > "$W/out"
head -c 16600000 /dev/zero > "$DATA/images/ballast"
pod plain
wait_for 60 event plain Failed 'No space left on device'
k delete pod plain > "$W/out"
rm "$DATA/images/ballast"
wait_for 60 gives lock ls "$DATA/images/pulls"

# ---- layers in parallel, and one of them twice -----------------------------
pod layered
wait_for 60 event layered Pulled 'Successfully pulled'
is 'all layers are unpacked' "$(cd "$DATA"/images/roots/* && echo *)" \
    'a b c file'

# ---- garbage collection removes what a killed pull has left ----------------
# It follows every pull, also one that is refused before it begins.
mkdir -p "$DATA/images/pulls/0123456789abcdef/stage"
echo 'no configuration' > "$DATA/registries.conf"
pod refused
wait_for 60 gives lock ls "$DATA/images/pulls"
ok 'the pods are deleted' k delete pod --all
up_stop
done_testing
