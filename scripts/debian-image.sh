#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# debian-image.sh -- makes an image from Debian's packages and prints the path
# of its archive. The packages are downloaded and unpacked, never installed, so
# it does not need root. examples/images/README.md describes a recipe.
# usage: debian-image.sh RECIPE        (a directory NAME gives NAME:debian)
# The archive is kept in ${XDG_CACHE_HOME:-~/.cache}/pintle/images and made
# again when the recipe changes. Exit 1 and a reason when it cannot be made.
set -eu
umask 022
recipe=${1:?usage: debian-image.sh RECIPE}
scripts=$(cd "$(dirname "$0")" && pwd)
cache=${XDG_CACHE_HOME:-$HOME/.cache}/pintle/images
# Dependencies that only the packages' installation scripts use.
installers='adduser|debconf|dpkg|init-system-helpers|passwd|tar|ucf|usrmerge'
installers="$installers|.*perl.*"

fail() {
	echo "debian-image.sh: $recipe: $*" >&2
	exit 1
}
# apt-get as on a machine that has nothing installed, with lists of its own.
apt_get() {
	apt-get -q -o Dir::State::status="$cache/apt/status" \
	    -o Dir::State::lists="$cache/apt/lists" -o Dir::Cache="$cache/apt" \
	    -o Dir::Cache::pkgcache=pkgcache.bin -o Acquire::Retries=3 \
	    -o Debug::NoLocking=true "$@" > "$work/apt.log" 2>&1
}
listed() { # WORD: the names on the recipe's lines that have this keyword
	tr -d '\r' < "$recipe/packages" | sed -n "s/#.*//; s/^[^a-z]*$1://p"
}
# shellcheck disable=SC2046	# lists of names
download() { # into the current directory
	rm -f ./*.deb
	apt_get install --simulate --no-install-recommends busybox-static \
	    $(listed with-dependencies) || return 1
	awk '$1 == "Inst" { print $2 }' apt.log |
	    grep -Evx "$installers" > needed
	apt_get download $(cat needed) $(listed alone)
}

for file in packages config.json; do
	[ -f "$recipe/$file" ] || fail "the recipe has no file $file"
done
command -v apt-get > /dev/null || fail 'this system has no apt-get'
recipe=$(cd "$recipe" && pwd)
name=${recipe##*/}
version=$(tar -c --sort=name --mtime=@0 --owner=0 --group=0 --mode=go-w \
    -C "$recipe" . -C "$scripts" debian-image.sh | sha256sum | cut -c 1-12)
archive=$cache/$name-$version.tar

mkdir -p "$cache/apt/lists/partial" "$cache/apt/archives/partial"
exec 9> "$cache/lock"
[ -f "$archive" ] || flock 9
if [ -f "$archive" ]; then
	echo "$archive"
	exit 0
fi
work=$(mktemp -d "$cache/work.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"
[ -f "$cache/apt/status" ] || : > "$cache/apt/status"
# The lists may be missing or out of date.
download || { apt_get update && download; } ||
    fail "apt-get failed: $(tail -n 3 apt.log)"

mkdir -p root/bin root/etc root/run root/tmp
chmod 1777 root/tmp
# shellcheck disable=SC2046	# a list of paths
printf '.%s\n' /usr/share/man /usr/share/locale $(listed omit) > omitted
for package in ./*.deb; do
	dpkg-deb --fsys-tarfile "$package" | tar -x -C root -X omitted
done
find root/usr/share/doc -type f ! -name copyright -delete
for applet in $(root/bin/busybox --list); do
	[ -e "root/bin/$applet" ] || ln -sf busybox "root/bin/$applet"
done
printf '%s:x:%s::/:/bin/sh\n' root 0:0 www-data 33:33 app 999:999 \
    > root/etc/passwd
printf '%s:x:%s:\n' root 0 www-data 33 app 999 > root/etc/group
[ ! -d "$recipe/root" ] ||
    tar -c --mode=a+rX -C "$recipe/root" . | tar -x -C root
sh "$scripts/pack-image.sh" "$archive" "$name:debian" root \
    "$(cat "$recipe/config.json")" > /dev/null
echo "$archive"
