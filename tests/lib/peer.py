# SPDX-License-Identifier: BSD-2-Clause
"""peer.py -- both ends of a Service, for tests in sh.

serve WORD PORT...: TCP and UDP on every address; answers "WORD CLIENT", and
	what follows on a TCP connection with itself.
ask tcp|udp ADDRESS PORT [FROM-PORT]: prints the answer, "refused",
	"unreachable", or "silent" after 1.5 s.
hold ADDRESS PORT FILE: a TCP connection; each line that is added to FILE is
	sent, and what comes back printed.
stall ADDRESS PORT FILE: sends without reading until all buffers on the way are
	full and prints "stalled"; once FILE exists, half-closes, reads the echo
	and prints "intact" or "damaged".
"""

import os
import socket
import sys
import threading
import time

SILENT_S = 1.5


def plain(address: str) -> str:
    return address.removeprefix("::ffff:")


def answer_tcp(conn: socket.socket, word: str) -> None:
    with conn:
        conn.sendall(f"{word} {plain(conn.getpeername()[0])}\n".encode())
        while data := conn.recv(4096):
            conn.sendall(data)


def serve_tcp(word: str, port: int) -> None:
    server = socket.create_server(
        ("::", port), family=socket.AF_INET6, dualstack_ipv6=True
    )
    while True:
        conn = server.accept()[0]
        threading.Thread(target=answer_tcp, args=(conn, word), daemon=True).start()


def serve_udp(word: str, port: int) -> None:
    server = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
    server.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
    server.bind(("::", port))
    while True:
        client = server.recvfrom(4096)[1]
        server.sendto(f"{word} {plain(client[0])}\n".encode(), client)


def serve(word: str, ports: list[str]) -> None:
    for port in ports:
        for how in (serve_tcp, serve_udp):
            threading.Thread(target=how, args=(word, int(port)), daemon=True).start()
    print("serving", flush=True)
    threading.Event().wait()


def ask(how: str, address: str, port: int, source: int) -> str:
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    kind = socket.SOCK_STREAM if how == "tcp" else socket.SOCK_DGRAM
    with socket.socket(family, kind) as sock:
        sock.settimeout(SILENT_S)
        if source:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            sock.bind(("", source))
        try:
            sock.connect((address, port))
            if how == "udp":
                sock.send(b"?")
            return sock.recv(4096).decode().strip()
        except TimeoutError:
            return "silent"
        except ConnectionError:
            return "refused"
        except OSError:
            return "unreachable"


def hold(address: str, port: int, path: str) -> None:
    with (
        socket.create_connection((address, port), 5) as sock,
        open(path, encoding="utf-8") as lines,
    ):
        while True:
            if line := lines.readline():
                sock.sendall(line.encode())
            sock.settimeout(0.05)
            try:
                data = sock.recv(4096)
            except TimeoutError:
                continue
            if not data:
                print("ended", flush=True)
                return
            print(data.decode(), end="", flush=True)
            time.sleep(0.01)


def stall(address: str, port: int, path: str) -> None:
    with socket.create_connection((address, port)) as sock:
        echo = sock.makefile("rb")
        echo.readline()
        sent = bytearray()
        sock.settimeout(0.5)
        try:
            while True:
                piece = os.urandom(1 << 16)
                sent += piece[: sock.send(piece)]
        except TimeoutError:
            print("stalled", flush=True)
        while not os.path.exists(path):
            time.sleep(0.05)
        sock.settimeout(None)
        sock.shutdown(socket.SHUT_WR)
        print("intact" if echo.read() == sent else "damaged")


def main(args: list[str]) -> None:
    if args[0] == "serve":
        serve(args[1], args[2:])
    elif args[0] == "ask":
        source = int(args[4]) if len(args) > 4 else 0
        print(ask(args[1], args[2], int(args[3]), source))
    elif args[0] == "stall":
        stall(args[1], int(args[2]), args[3])
    else:
        hold(args[1], int(args[2]), args[3])


main(sys.argv[1:])
