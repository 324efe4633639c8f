#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# pack-image.sh -- packs a directory as an image of one layer, in which root
# owns every file: an OCI layout in a tar, for `pintle image import`.
# usage: pack-image.sh FILE.tar NAME:TAG DIR CONFIG
# CONFIG is the JSON object with Cmd, Env, User and so on.
set -eu
config=${4:?usage: pack-image.sh FILE.tar NAME:TAG DIR CONFIG}
out=$1 name=$2 root=$3
case $(uname -m) in
x86_64 | amd64)	arch=amd64 ;;
aarch64 | arm64) arch=arm64 ;;
armv*)		arch=arm ;;
i?86)		arch=386 ;;
*)		arch=$(uname -m) ;;
esac
os=$(uname -s | tr '[:upper:]' '[:lower:]')
dir=$(mktemp -d "${TMPDIR:-/tmp}/pack-image.XXXXXX")
trap 'rm -rf "$dir"' EXIT
lay=$dir/layout
blobs=$lay/blobs/sha256
mkdir -p "$blobs"

sha() {
	if command -v sha256sum > /dev/null; then
		sha256sum "$1" | cut -d ' ' -f 1
	else
		sha256 -q "$1"
	fi
}
# blob FILE: moves it to its digest; sets HEX and SIZE.
blob() {
	HEX=$(sha "$1")
	SIZE=$(wc -c < "$1" | tr -d ' ')
	mv "$1" "$blobs/$HEX"
}
tar -C "$root" -c -f "$dir/layer.tar" --owner=0 --group=0 . 2> /dev/null ||
    tar -C "$root" -c -f "$dir/layer.tar" --uid 0 --gid 0 .
blob "$dir/layer.tar"
layer=$HEX layer_size=$SIZE
cat > "$dir/config" <<JSON
{"architecture":"$arch","os":"$os","config":$config,
"rootfs":{"type":"layers","diff_ids":["sha256:$layer"]}}
JSON
blob "$dir/config"
cat > "$dir/manifest" <<JSON
{"schemaVersion":2,"mediaType":"application/vnd.oci.image.manifest.v1+json",
"config":{"mediaType":"application/vnd.oci.image.config.v1+json",
"digest":"sha256:$HEX","size":$SIZE},
"layers":[{"mediaType":"application/vnd.oci.image.layer.v1.tar",
"digest":"sha256:$layer","size":$layer_size}]}
JSON
blob "$dir/manifest"
cat > "$lay/index.json" <<JSON
{"schemaVersion":2,"manifests":[
{"mediaType":"application/vnd.oci.image.manifest.v1+json",
"digest":"sha256:$HEX","size":$SIZE,"annotations":{
"org.opencontainers.image.ref.name":"$name"}}]}
JSON
echo '{"imageLayoutVersion":"1.0.0"}' > "$lay/oci-layout"
tar -C "$lay" -c -f "$out.tmp" oci-layout index.json blobs
mv "$out.tmp" "$out"
echo "$out: image $name ($layer_size bytes)"
