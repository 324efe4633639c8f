# SPDX-License-Identifier: BSD-2-Clause
"""A registry on a loopback port whose repositories misbehave, each as it is
called. usage: oddregistry.py PORT PORT2 LOG

The second port is the host that PORT sends clients to for their blobs. LOG gets
a line for each request: PORT METHOD PATH RANGE AUTHORIZATION.
"""

import base64
import gzip
import hashlib
import io
import json
import platform
import sys
import tarfile
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

MANIFEST = "application/vnd.oci.image.manifest.v1+json"
INDEX = "application/vnd.oci.image.index.v1+json"
LAYER_BYTES = 300_000
USER = "Basic " + base64.b64encode(b"anna:secret").decode()


def digest(data: bytes) -> str:
    return "sha256:" + hashlib.sha256(data).hexdigest()


def descriptor(kind: str, data: bytes) -> dict[str, object]:
    return {"mediaType": kind, "digest": digest(data), "size": len(data)}


def make_layer(name: str = "file") -> tuple[bytes, str]:
    """A layer that does not shrink, and the digest of its tar."""
    text = b"".join(
        hashlib.sha256(str(i).encode()).digest()
        for i in range(LAYER_BYTES // 32)
    )
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as tar:
        entry = tarfile.TarInfo(name)
        entry.size = len(text)
        tar.addfile(entry, io.BytesIO(text))
    return gzip.compress(out.getvalue(), mtime=0), digest(out.getvalue())


ARCH = {"x86_64": "amd64", "aarch64": "arm64"}.get(
    platform.machine(), platform.machine()
)


def make_image(layers: list[tuple[bytes, str]]) -> tuple[bytes, bytes]:
    """Its config and its manifest."""
    kind = "application/vnd.oci.image."
    config = json.dumps(
        {
            "os": "linux",
            "architecture": ARCH,
            "config": {"Cmd": ["/none"]},
            "rootfs": {"type": "layers", "diff_ids": [d for _, d in layers]},
        }
    ).encode()
    manifest = {
        "schemaVersion": 2,
        "mediaType": MANIFEST,
        "config": descriptor(kind + "config.v1+json", config),
        "layers": [
            descriptor(kind + "layer.v1.tar+gzip", data) for data, _ in layers
        ],
    }
    return config, json.dumps(manifest).encode()


LAYER, DIFF = make_layer()
CONFIG, PLAIN = make_image([(LAYER, DIFF)])
# None of these three is served until all of them have been asked for.
PARALLEL = dict(make_layer(name) for name in "abc")
all_asked = threading.Barrier(len(PARALLEL), timeout=30)
LAYERED_CONFIG, LAYERED = make_image(
    [*PARALLEL.items(), (LAYER, DIFF), (LAYER, DIFF)]
)
FOREIGN = b'{"schemaVersion":2}'
MANY = json.dumps(
    {
        "schemaVersion": 2,
        "mediaType": INDEX,
        "manifests": [
            descriptor(MANIFEST, FOREIGN)
            | {"platform": {"os": "linux", "architecture": "s390x"}},
            descriptor(MANIFEST, PLAIN)
            | {"platform": {"os": "linux", "architecture": ARCH}},
        ],
    }
).encode()
ALIEN = json.dumps(
    {
        "schemaVersion": 2,
        "manifests": [
            descriptor(MANIFEST, FOREIGN)
            | {"platform": {"os": "plan9", "architecture": "mips"}}
        ],
    }
).encode()
OLD = b'{"schemaVersion":1,"name":"old","tag":"1","fsLayers":[]}'
HUGE = PLAIN.replace(
    f'"size": {len(LAYER)}'.encode(), b'"size": 99999999999999'
)
SHORT = PLAIN.replace(
    f'"size": {len(LAYER)}'.encode(), f'"size": {len(LAYER) - 9}'.encode()
)
TOPS = {
    "index": MANY,
    "layered": LAYERED,
    "alien": ALIEN,
    "old": OLD,
    "huge": HUGE,
    "short": SHORT,
    "nojson": b"<html>",
}
BLOBS = {
    digest(b): b
    for b in (LAYER, CONFIG, PLAIN, FOREIGN, MANY, LAYERED_CONFIG, *PARALLEL)
}
cuts: dict[str, int] = {}


class Odd(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_: object) -> None:
        pass

    def answer(
        self, status: int, body: bytes = b"", **headers: str
    ) -> None:
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name.replace("_", "-"), value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def port(self) -> int:
        return int(self.server.server_address[1])

    def note(self) -> None:
        with Path(sys.argv[3]).open("a") as log:
            log.write(
                f"{self.port()} {self.command} {self.path} "
                f"{self.headers.get('Range', '-')} "
                f"{self.headers.get('Authorization', '-')}\n"
            )

    def may(self, name: str) -> bool:
        if not name.startswith("token"):
            return True
        if self.headers.get("Authorization") == "Bearer good":
            return True
        self.answer(
            401,
            WWW_Authenticate=f'Bearer realm="http://127.0.0.1:{self.port()}'
            f'/token?a=b",service="odd",scope="repository:{name}:pull"',
        )
        return False

    def token(self) -> None:
        wanted = "&service=odd&scope=repository%3Atoken%3Apull"
        if self.headers.get("Authorization") != USER:
            self.answer(401, b'{"details":"incorrect username"}')
        elif wanted not in self.path:
            self.answer(400)
        else:
            self.answer(200, b'{"access_token":"good","expires_in":300}')

    def endless(self) -> None:
        self.send_response(200)
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        piece = b"x" * 65536
        while True:
            self.wfile.write(b"10000\r\n" + piece + b"\r\n")

    def slowly(self, data: bytes) -> None:
        self.send_response(200)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        for byte in data:
            self.wfile.write(bytes([byte]))
            self.wfile.flush()
            time.sleep(0.05)

    def cut(self, name: str, data: bytes) -> None:
        """A third of what is asked for, then the end of the connection."""
        first = 0
        what = self.headers.get("Range", "")
        if what.startswith("bytes=") and name == "broken":
            first = int(what[6:].split("-")[0])
        cuts[name] = cuts.get(name, 0) + 1
        rest = data[first:]
        self.send_response(206 if first else 200)
        if first:
            self.send_header(
                "Content-Range", f"bytes {first}-{len(data) - 1}/{len(data)}"
            )
        self.send_header("Content-Length", str(len(rest)))
        self.end_headers()
        if name == "norange" and cuts[name] > 1:
            self.wfile.write(rest)
            return
        self.wfile.write(rest[: max(len(data) // 3, 1)])
        self.wfile.flush()
        self.close_connection = True

    def blob(self, name: str, data: bytes) -> None:
        if data in PARALLEL:
            all_asked.wait()
        if data is not LAYER:
            self.answer(200, data)
        elif name == "wrong":
            self.answer(200, b"y" * len(data))
        elif name == "endless":
            self.endless()
        elif name == "slow":
            self.slowly(data)
        elif name in ("broken", "norange"):
            self.cut(name, data)
        elif name in ("away", "token-away") and self.port() == FIRST:
            self.answer(
                307, Location=f"http://127.0.0.1:{SECOND}{self.path}"
            )
        elif name == "circle":
            self.answer(302, Location=self.path)
        else:
            self.answer(200, data)

    def do_GET(self) -> None:
        self.note()
        if self.path.startswith("/token"):
            self.token()
            return
        parts = self.path.split("/")
        if len(parts) != 5 or parts[1] != "v2":
            self.answer(404)
            return
        name, kind, what = parts[2:]
        if self.port() == SECOND:
            if name == "mirrored":
                name = "wrong"
            elif self.headers.get("Authorization"):
                self.answer(400, b"credentials for a stranger")
                return
        elif not self.may(name):
            return
        if kind == "manifests" and name == "lazy":
            time.sleep(2)
        if kind == "manifests" and name == "busy" and cuts.get(name) is None:
            cuts[name] = 1
            self.answer(429, Retry_After="1")
        elif kind == "manifests" and name == "lies":
            self.answer(200, PLAIN, Docker_Content_Digest=digest(CONFIG))
        elif kind == "manifests" and not what.startswith("sha256:"):
            self.answer(200, TOPS.get(name, PLAIN))
        elif what in BLOBS:
            self.blob(name, BLOBS[what])
        else:
            self.answer(404, b'{"errors":[{"message":"manifest unknown"}]}')


FIRST, SECOND = int(sys.argv[1]), int(sys.argv[2])


def main() -> None:
    for port in (SECOND, FIRST):
        server = ThreadingHTTPServer(("127.0.0.1", port), Odd)
        server.daemon_threads = True
        thread = threading.Thread(target=server.serve_forever)
        thread.start()


main()
