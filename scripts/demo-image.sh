#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# demo-image.sh -- an image without a network: a static busybox whose web
# server answers "hello from POD on NODE", as an OCI layout in a tar.
# usage: demo-image.sh FILE.tar [NAME:TAG [DIR]]      (default name: hello:1)
# What lies in DIR is put into the image too.
# Then: pintle image import --data DIR FILE.tar
set -eu
out=${1:?usage: demo-image.sh FILE.tar [NAME:TAG]}
name=${2:-hello:1}
busybox=${BUSYBOX:-$(command -v busybox || echo /bin/busybox)}
[ -x "$busybox" ] || {
	echo 'demo-image.sh: no busybox (package busybox-static)' >&2
	exit 2
}
if command -v ldd > /dev/null && ldd "$busybox" > /dev/null 2>&1; then
	echo "demo-image.sh: $busybox is not static (package" \
	    "busybox-static)" >&2
	exit 2
fi
dir=$(mktemp -d "${TMPDIR:-/tmp}/demo-image.XXXXXX")
trap 'rm -rf "$dir"' EXIT
root=$dir/root
mkdir -p "$root/bin" "$root/etc" "$root/tmp" "$root/www/cgi-bin"
chmod 1777 "$root/tmp"
cp "$busybox" "$root/bin/busybox"
for a in $("$busybox" --list); do
	[ -e "$root/bin/$a" ] || ln -s busybox "$root/bin/$a"
done
echo 'root:x:0:0:root:/:/bin/sh' > "$root/etc/passwd"
echo 'web:x:1000:1000:web:/www:/bin/sh' >> "$root/etc/passwd"
echo 'root:x:0:' > "$root/etc/group"
echo 'web:x:1000:' >> "$root/etc/group"
# The page is made for each request: /cgi-bin/hello, and / leads there.
cat > "$root/www/cgi-bin/hello" <<'CGI'
#!/bin/sh
echo 'Content-Type: text/plain'
echo
echo "hello from ${POD_NAME:-$(hostname)} on ${NODE_NAME:-this node}"
CGI
chmod 755 "$root/www/cgi-bin/hello"
cat > "$root/bin/hello" <<'START'
#!/bin/sh
# PORT (8080); the answer without a path is made once, at the start.
busybox mkdir -p /tmp/www
echo "hello from ${POD_NAME:-$(hostname)} on ${NODE_NAME:-this node}" \
    > /tmp/www/index.html
busybox ln -sf /www/cgi-bin /tmp/www/cgi-bin
echo "$(cat /tmp/www/index.html): listening on port ${PORT:-8080}"
exec httpd -f -p "${PORT:-8080}" -h /tmp/www
START
chmod 755 "$root/bin/hello"
[ -z "${3:-}" ] || cp -R "$3/." "$root/"

sh "$(dirname "$0")/pack-image.sh" "$out" "$name" "$root" \
    '{"Cmd":["/bin/hello"],
"Env":["PATH=/bin"],"WorkingDir":"/","ExposedPorts":{"8080/tcp":{}}}'
