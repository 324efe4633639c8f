# SPDX-License-Identifier: BSD-2-Clause
"""podresources.py SOCKET METHOD [POD]: calls the PodResources API with curl.

Prints the reply in one line, or the status message of a call that failed.
"""
import subprocess
import sys
import urllib.parse

# The fields of each message, from number 1. A field that is named after a
# message is one.
MESSAGES = {
    "List": ["pod"],
    "Get": ["pod"],
    "GetAllocatableResources": ["device", "cpu", "memory"],
    "pod": ["name", "namespace", "container"],
    "container": ["name", "device", "cpu", "memory"],
    "device": ["resource", "id", "topology"],
    "memory": ["type", "size", "topology"],
    "topology": ["node"],
    "node": ["id"],
}


def varint(data: bytes) -> tuple[int, bytes]:
    if data[0] < 0x80:
        return data[0], data[1:]
    high, rest = varint(data[1:])
    return high << 7 | data[0] & 0x7F, rest


def decode(message: str, data: bytes) -> str:
    fields = []
    while data:
        key, data = varint(data)
        value, data = varint(data)
        name = MESSAGES[message][(key >> 3) - 1]
        if key & 7 == 0:
            fields.append(f"{name}={value}")
            continue
        body, data = data[:value], data[value:]
        if name in MESSAGES:
            fields.append(f"{name}{{{decode(name, body)}}}")
        else:
            fields.append(f"{name}={body.decode()}")
    return " ".join(fields)


def main(socket: str, method: str, pod: str = "") -> None:
    request = b""
    if pod:
        request = bytes([0x0A, len(pod)]) + pod.encode() + b"\x12\x07default"
    call = subprocess.run(
        ["curl", "-sS", "--max-time", "30", "--http2-prior-knowledge",
         "--unix-socket", socket, "-H", "content-type: application/grpc",
         "-D", "/dev/stderr", "--data-binary", "@-",
         f"http://localhost/v1.PodResourcesLister/{method}"],
        input=len(request).to_bytes(5, "big") + request,
        capture_output=True, check=True)
    if call.stdout:
        print(decode(method, call.stdout[5:]))
    for header in call.stderr.decode().splitlines():
        if header.startswith("grpc-message: "):
            print(urllib.parse.unquote(header.split(" ", 1)[1]))


main(*sys.argv[1:])
