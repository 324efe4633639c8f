#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1240-pull -- `pintle image pull` from a registry as people run it: without
# TLS, with an authority of its own, with passwords, through a mirror.
. tests/lib/e2e.sh
. tests/lib/registry.sh
registry_needed
deadline 60

D=$W/data
pull() {
	"$PINTLE" image pull --data "$D" "$@"
}
mkdir "$D"

# ---- plain, on this machine ----------------------------------------------
registry_start plain
PLAIN=$REG
ok 'a registry is filled' registry_fill shop/hello:1
ok 'an image is pulled' pull "$PLAIN/shop/hello:1"
like 'it says what' "$(out)" "pulled $PLAIN/shop/hello@sha256:*"
DIGEST=$(out | sed 's/.*@//')
like 'it is there' "$("$PINTLE" image ls --data "$D")" "*$PLAIN/shop/hello *1 *"
ok 'by its digest' pull "$PLAIN/shop/hello@$DIGEST"
is 'that is the same image' "$(find "$D/images/roots/" -maxdepth 1 | wc -l)" 2
fails 'what is not there' pull "$PLAIN/shop/none:1"
like 'is named' "$(out)" "*$PLAIN/shop/none:1: *not found*"
fails 'what is no name' pull "$PLAIN/Shop:1"
like 'is refused' "$(out)" '*invalid reference format*'
ok 'docker manifests' registry_fill shop/docker:1 --format v2s2
ok 'are images, too' pull "$PLAIN/shop/docker:1"
# A new layer: skopeo would reuse the gzip of one that the registry has, and the
# node would not unpack it again.
mkdir "$W/zstd" && echo unpacked > "$W/zstd/by-zstd"
sh scripts/demo-image.sh "$W/hello.tar" hello:1 "$W/zstd" > "$W/out"
ok 'layers by zstd' registry_fill shop/zstd:1 --dest-compress-format zstd \
    --dest-compress
like 'as the manifest says' "$(skopeo inspect --raw \
    --tls-verify=false "docker://$PLAIN/shop/zstd:1")" '*tar+zstd*'
ok 'are layers, too' pull "$PLAIN/shop/zstd:1"
is 'with their files' "$(cat "$D"/images/roots/*/by-zstd)" unpacked
is 'nothing is left of the work' "$(ls "$D/images/pulls")" lock

# ---- with TLS and passwords ----------------------------------------------
registry_start safe tls auth
ok 'another registry is filled' registry_fill shop/hello:2
fails 'whose authority nobody knows' pull "$REG/shop/hello:2"
like 'is not trusted' "$(out)" '*not correctly signed by the trusted CA*'
cat > "$D/registries.conf" << EOF
registries = ( { name = "$REG"; ca = "$W/ca.pem"; } );
EOF
fails 'it wants a password' pull "$REG/shop/hello:2"
like 'and says so' "$(out)" '*no basic auth credentials*'
printf '{"auths":{"%s":{"auth":"%s"}}}' "$REG" \
    "$(printf anna:wrong | base64)" > "$W/wrong.json"
fails 'not any' pull --auth "$W/wrong.json" "$REG/shop/hello:2"
like 'as it says' "$(out)" '*access denied*'
printf '{"auths":{"%s":{"auth":"%s"}}}' "$REG" \
    "$(printf anna:secret | base64)" > "$W/auth.json"
ok 'with the right one' pull --auth "$W/auth.json" "$REG/shop/hello:2"

# ---- the node's own file -------------------------------------------------
cat > "$D/registries.conf" << EOF
registries = (
	{ name = "$REG"; ca = "$W/ca.pem";
	  user = "anna"; password = "secret"; },
	{ name = "docker.io"; mirrors = ( "http://$PLAIN" ); }
);
EOF
"$PINTLE" image rm --data "$D" "$REG/shop/hello:2" > "$W/out"
ok 'the password of the file' pull "$REG/shop/hello:2"
ok 'a mirror' pull shop/hello:1
like 'stands for the registry' "$(out)" 'pulled docker.io/shop/hello@*'
echo 'registries = ( { name = "x"; mirror = "y"; } );' > "$D/registries.conf"
fails 'a mistake in it' pull "$PLAIN/shop/hello:1"
like 'is told with its line' "$(out)" \
    '*registries.conf:1: mirror: there is no such option*'
done_testing
