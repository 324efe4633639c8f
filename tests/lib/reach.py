# SPDX-License-Identifier: BSD-2-Clause
"""reach.py HOSTS PROBE... -- who reaches whom, between network namespaces.

HOSTS has lines "NAME NAMESPACE-GLOB ADDRESS...". A probe is

    +FROM,TO,PORT[/udp|/sctp][,ADDRESS:PORT]

with + if it has to arrive and - if it must not. It is sent to the address
given (a Service, a host port), or else to TO in each family that both have.
This one process owns both ends of all probes, so they take one short wait.
Prints the probes that ended otherwise, or "as expected".
"""

import contextlib
import ctypes
import functools
import glob
import os
import select
import socket
import struct
import sys
from collections.abc import Iterator

CLONE_NEWNET = 0x40000000
QUIET_S = 0.2
SOCKETS = {
    "tcp": (socket.SOCK_STREAM, 0),
    "udp": (socket.SOCK_DGRAM, 0),
    "sctp": (socket.SOCK_RAW, socket.IPPROTO_SCTP),  # kernels often lack it
}


def family_of(address: str) -> int:
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def socket_in(netns: str, family: int, protocol: str) -> socket.socket:
    with open(glob.glob(netns)[0], "rb") as file:
        if ctypes.CDLL(None).setns(file.fileno(), CLONE_NEWNET) != 0:
            sys.exit(f"cannot enter {netns}")
    sock = socket.socket(family, *SOCKETS[protocol])
    sock.setblocking(False)
    return sock


@functools.cache
def listener(netns: str, family: int, protocol: str, port: int) -> socket.socket:
    sock = socket_in(netns, family, protocol)
    if protocol != "sctp":
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        if family == socket.AF_INET6:
            sock.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
        sock.bind(("", port))
    if protocol == "tcp":
        sock.listen()
    return sock


def sctp_init(port: int, tag: bytes) -> bytes:
    """The first packet of an association, as connection tracking wants it."""
    header = tag[:2] + struct.pack("!HI", port, 0)
    chunk = struct.pack("!BBH4sIHHI", 1, 0, 20, tag, 65535, 1, 1, 1)
    crc = 0xFFFFFFFF
    for byte in header + bytes(4) + chunk:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return header + struct.pack("<I", crc ^ 0xFFFFFFFF) + chunk


class Probe:
    def __init__(self, text: str, protocol: str, server: socket.socket, netns: str):
        self.text = text
        self.protocol = protocol
        self.server = server
        self.client = socket_in(netns, server.family, protocol)
        self.tag = os.urandom(4)

    def send(self, address: str, port: int) -> None:
        self.text += f" to {address}"
        if self.protocol == "sctp":
            self.client.sendto(sctp_init(port, self.tag), (address, 0))
            return
        # getaddrinfo resolves the scope of a link-local address.
        found = socket.getaddrinfo(address, port, flags=socket.AI_NUMERICHOST)
        self.client.connect_ex(found[0][4])
        if self.protocol == "udp":
            self.client.send(self.tag)

    def is_as_expected(self, received: bytes) -> bool:
        has_arrived = self.tag in received
        is_answered = has_arrived and self.protocol == "sctp"
        with contextlib.suppress(OSError):
            if self.protocol != "sctp":
                is_answered = self.client.recv(16) != b""
        if self.text[0] == "+":
            return is_answered
        return not has_arrived and not is_answered


def send_probes(hosts: dict[str, list[str]], text: str) -> Iterator[Probe]:
    source, target, service, *via = text[1:].split(",")
    port, _, protocol = service.partition("/")
    protocol = protocol or "tcp"
    families = {family_of(address) for address in hosts[source][1:]}
    direct = [f"{a}:{port}" for a in hosts[target][1:] if family_of(a) in families]
    if not direct:
        sys.exit(f"{text}: no addresses")
    for place in via or direct:
        address, _, outer_port = place.rpartition(":")
        server = listener(hosts[target][0], family_of(address), protocol, int(port))
        probe = Probe(text, protocol, server, hosts[source][0])
        probe.send(address, int(outer_port))
        yield probe


def answer_until_quiet(servers: set[socket.socket]) -> bytes:
    """Returns all the datagrams that have arrived."""
    received = b""
    while ready := select.select(servers, [], [], QUIET_S)[0]:
        for server in ready:
            if server.type == socket.SOCK_STREAM:
                with server.accept()[0] as connection:
                    connection.send(b"hello")
                continue
            data, client = server.recvfrom(2048)
            received += data
            if server.type == socket.SOCK_DGRAM:
                server.sendto(data, client)
    return received


def main(path: str, texts: list[str]) -> int:
    with open(path, encoding="utf-8") as file:
        hosts = {words[0]: words[1:] for words in map(str.split, file)}
    probes = [probe for text in texts for probe in send_probes(hosts, text)]
    received = answer_until_quiet({probe.server for probe in probes})
    wrong = [probe.text for probe in probes if not probe.is_as_expected(received)]
    print("\n".join(wrong) or "as expected")
    return 1 if wrong else 0


sys.exit(main(sys.argv[1], sys.argv[2:]))
