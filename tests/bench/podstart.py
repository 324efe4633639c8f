# SPDX-License-Identifier: BSD-2-Clause
"""Times pod starts and execs, taking turns with crun alone.

usage: podstart.py ADDRESS:PORT DIR, as podstart.sh has prepared them.
Prints lines "WHO WHAT MEDIAN-MS". A pod's start lasts from the POST until a
watch shows it Running; an exec from the request, on a connection that is
open, to the first byte of the command's output.
"""

import http.client
import json
import os
import ssl
import statistics
import subprocess
import sys
import time
from pathlib import Path

SAMPLES = 21
PAUSE_S = 0.1  # for the work that the previous sample has left
TIMEOUT_S = 60
PODS = "/api/v1/namespaces/default/pods"
COMMAND = ["sleep", "600"]
ADDRESS, WORK = sys.argv[1], Path(sys.argv[2])
CRUN = ["crun", "--root", str(WORK / "crun")]


def connect() -> http.client.HTTPSConnection:
    tls = ssl.create_default_context(cafile=WORK / "ca.pem")
    tls.load_cert_chain(WORK / "cert.pem", WORK / "key.pem")
    api = http.client.HTTPSConnection(ADDRESS, context=tls, timeout=TIMEOUT_S)
    api.connect()
    return api


def begin() -> float:
    time.sleep(PAUSE_S)
    return time.perf_counter()


def pintle_start(name: str) -> float:
    container = {"name": "c", "image": "hello:1", "command": COMMAND}
    spec = {"containers": [container], "terminationGracePeriodSeconds": 1}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name},
           "spec": spec}
    api, watch = connect(), connect()
    watch.request("GET", f"{PODS}?watch=1&fieldSelector=metadata.name={name}")
    events = watch.getresponse()
    begun = begin()
    api.request("POST", PODS, json.dumps(pod),
                {"Content-Type": "application/json"})
    answer = api.getresponse()
    if answer.status != http.HTTPStatus.CREATED:
        sys.exit(answer.read().decode())
    if not any(b'"phase":"Running"' in event for event in events):
        sys.exit(f"the watch of {name} has ended")
    return time.perf_counter() - begun


def pintle_exec(name: str) -> float:
    sock = connect().sock
    request = (
        f"GET {PODS}/{name}/exec?stdout=1&command=echo&command=ahoy "
        f"HTTP/1.1\r\nHost: {ADDRESS}\r\n"
        "Connection: Upgrade\r\nUpgrade: websocket\r\n"
        "Sec-WebSocket-Version: 13\r\n"
        "Sec-WebSocket-Key: c3RyZWFtcyBvZiBieXRlcw==\r\n"
        "Sec-WebSocket-Protocol: v4.channel.k8s.io\r\n\r\n"
    )
    received = b""
    begun = begin()
    sock.sendall(request.encode())
    while b"\x01ahoy" not in received:
        more = sock.recv(4096)
        if not more:
            sys.exit(f"exec in {name} gave {received!r}")
        received += more
    return time.perf_counter() - begun


def crun(*args: str) -> None:
    subprocess.run([*CRUN, *args], check=True, stdin=subprocess.DEVNULL,
                   stdout=subprocess.DEVNULL)


def crun_start(name: str) -> float:
    begun = begin()
    crun("create", "--bundle", str(WORK / "bundle"), name)
    crun("start", name)
    return time.perf_counter() - begun


def crun_exec(name: str) -> float:
    begun = begin()
    with subprocess.Popen([*CRUN, "exec", name, "echo", "ahoy"],
                          stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE) as child:
        if child.stdout is None or child.stdout.read(1) != b"a":
            sys.exit(f"crun exec in {name} gave no output")
        return time.perf_counter() - begun


def prepare_bundle() -> None:
    path = WORK / "bundle/config.json"
    config = json.loads(path.read_text())
    config["process"].update(args=COMMAND, terminal=False)
    del config["linux"]["resources"]  # device rules need eBPF
    path.write_text(json.dumps(config))


def main() -> None:
    steps = [crun_start, pintle_start, crun_exec, pintle_exec]
    samples = []
    prepare_bundle()
    for number in range(SAMPLES):
        name = f"bench-{os.getpid()}-{number}"
        try:
            samples.append([step(name) for step in steps])
        finally:
            crun("delete", "--force", name)
    for column, step in enumerate(steps):
        median = statistics.median(sample[column] for sample in samples)
        print(step.__name__.replace("_", " "), f"{median * 1000:.1f}")


main()
