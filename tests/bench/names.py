# SPDX-License-Identifier: BSD-2-Clause
"""names.py -- creates the Services s1 to sN and measures for each the time from
sending the request until its name resolves. Prints the slowest, in ms.

usage: names.py API-ADDR:PORT PEM-FOLDER DNS-ADDR DNS-PORT N
"""

import http.client
import json
import socket
import ssl
import struct
import sys
import time

DEADLINE_S = 10


def create(api: http.client.HTTPSConnection, name: str) -> bytes:
    """Returns the cluster IP."""
    service = {"metadata": {"name": name}, "spec": {"ports": [{"port": 80}]}}
    api.request(
        "POST",
        "/api/v1/namespaces/default/services",
        json.dumps(service),
        {"Content-Type": "application/json"},
    )
    answer = json.load(api.getresponse())
    if answer["kind"] != "Service":
        sys.exit(f"names.py: {answer['message']}")
    return socket.inet_aton(answer["spec"]["clusterIP"])


def resolves_to(dns: socket.socket, name: str, address: bytes) -> bool:
    labels = f"{name}.default.svc.cluster.local.".encode().split(b".")
    header = struct.pack(">6H", 1, 0, 1, 0, 0, 0)
    question = b"".join(bytes([len(label)]) + label for label in labels)
    dns.send(header + question + struct.pack(">2H", 1, 1))
    return dns.recv(512).endswith(address)


def main(server: str, pems: str, dns_ip: str, dns_port: str, count: str) -> None:
    tls = ssl.create_default_context(cafile=f"{pems}/ca.pem")
    tls.load_cert_chain(f"{pems}/cert.pem", f"{pems}/key.pem")
    api = http.client.HTTPSConnection(server, context=tls, timeout=DEADLINE_S)
    api.connect()
    dns = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    dns.settimeout(DEADLINE_S)
    dns.connect((dns_ip, int(dns_port)))
    slowest = 0.0
    for number in range(1, int(count) + 1):
        name = f"s{number}"
        begun = time.monotonic()
        address = create(api, name)
        while not resolves_to(dns, name, address):
            if time.monotonic() - begun > DEADLINE_S:
                sys.exit(f"names.py: {name} does not resolve")
        slowest = max(slowest, time.monotonic() - begun)
    print(f"fresh {slowest * 1000:.1f}")


main(*sys.argv[1:])
