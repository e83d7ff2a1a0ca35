# SPDX-License-Identifier: Apache-2.0
"""Calls on the agents' port, made as any program could make them."""

import socket
import ssl
from typing import Any

import msgpack
from cluster import PATIENCE, Host, Namespace

CALLS, TLS, STREAM = b"\x01", b"\x04", b"\x05"


def connect(host: Host, port: int) -> socket.socket:
    with Namespace(host.leader):
        return socket.create_connection((host.address, port), timeout=PATIENCE)


def exchange(host: Host, request: bytes, tls: ssl.SSLContext | None) -> list[Any]:
    """Returns the first two values of the answer, or fewer if the server closes the connection."""
    values: list[Any] = []
    unpacker = msgpack.Unpacker(unicode_errors="replace")
    with connect(host, 4647) as plain:
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls:
            plain.sendall(TLS)
        with tls.wrap_socket(plain, server_hostname="localhost") if tls else plain as line:
            try:
                line.sendall(request)
                while len(values) < 2 and (data := line.recv(65536)):
                    unpacker.feed(data)
                    values += unpacker
            except (ConnectionError, ssl.SSLError):
                pass
    return values


def call(
    host: Host,
    method: str,
    args: dict[str, Any],
    tls: ssl.SSLContext | None = None,
    head: dict[str, Any] | None = None,
) -> tuple[str, Any]:
    """Returns the error, which is empty after a success, and the reply."""
    first = {"ServiceMethod": method, "Seq": 1} | (head or {})
    values = exchange(host, CALLS + msgpack.packb(first) + msgpack.packb(args), tls)
    return (values[0]["Error"], values[1]) if len(values) == 2 else ("connection closed", None)


def open_stream(host: Host, method: str, args: dict[str, Any], tls: ssl.SSLContext | None) -> str:
    """Returns the error with which the stream is refused, or an empty string."""
    values = exchange(host, STREAM + msgpack.packb({"Method": method}) + msgpack.packb(args), tls)
    return str(values[0]["Error"] or (values[1]["Error"] or {}).get("Message", ""))
