#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# image.sh -- the image pintle-dns:1: the program from the build folder and the
# libraries it is linked to.
# usage: image.sh FILE.tar
set -eu
out=${1:?usage: image.sh FILE.tar}
top=$(cd "$(dirname "$0")/../.." && pwd)
build=${PIN_BUILD:-$top/build}
umask 022
root=$(mktemp -d "${TMPDIR:-/tmp}/dns-image.XXXXXX")
trap 'rm -rf "$root"' EXIT

mkdir "$root/bin" "$root/lib"
strip -o "$root/bin/pintle" "$build/pintle"
strip -o "$root/lib/libpintle.so" "$build/libpintle.so"
ldd "$build/libpintle.so" | grep -o '/[^ ]*' | while read -r library; do
	mkdir -p "$root${library%/*}"
	cp -L "$library" "$root$library"
done
sh "$top/scripts/demo-image.sh" "$out" pintle-dns:1 "$root"
