# SPDX-License-Identifier: Apache-2.0
"""A minimal client for the agent's RPC port."""

import itertools
import socket
import ssl
import struct
from collections.abc import Iterator
from typing import Any

import msgpack
from cluster import PATIENCE, Host, Namespace

CALLS, TLS, STREAM, MULTIPLEX = b"\x01", b"\x04", b"\x05", b"\x06"


def connect(host: Host, port: int) -> socket.socket:
    with Namespace(host.leader):
        return socket.create_connection((host.address, port), timeout=PATIENCE)


def exchange(host: Host, request: bytes, tls: ssl.SSLContext | None) -> list[Any]:
    """Returns the first two values of the response, or fewer if the server disconnects."""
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


class Session:
    """A multiplexed connection like a client agent's, over which the server can call back."""

    HEADER = struct.Struct(">BBHII")  # The version, type, flags, stream and length of yamux.
    DATA, WINDOW, SYN, RESET = 0, 1, 1, 8

    def __init__(self, host: Host, tls: ssl.SSLContext | None) -> None:
        self.line = connect(host, 4647)
        if tls:
            self.line.sendall(TLS)
            self.line = tls.wrap_socket(self.line, server_hostname="localhost")
        self.line.sendall(MULTIPLEX)
        self.reader = self.line.makefile("rb")
        self.streams = itertools.count(1, 2)

    def close(self) -> None:
        self.reader.close()
        self.line.close()

    def send(self, stream: int, flags: int, data: bytes = b"") -> None:
        kind = self.DATA if data else self.WINDOW
        self.line.sendall(self.HEADER.pack(0, kind, flags, stream, len(data)) + data)

    def send_all(self, stream: int, data: bytes) -> None:
        """Sends on a new stream as its window allows, and discards what arrives meanwhile."""
        window = 256 << 10
        while True:
            if window:
                self.send(stream, 0, data[:window])
            if not (data := data[window:]):
                return
            _, kind, _, of, length = self.HEADER.unpack(self.reader.read(self.HEADER.size))
            self.reader.read(length if kind == self.DATA else 0)
            window = length if (kind, of) == (self.WINDOW, stream) else 0

    def receive(self) -> tuple[int, bytes]:
        """Returns the stream and the data of the next frame."""
        _, kind, _, stream, length = self.HEADER.unpack(self.reader.read(self.HEADER.size))
        return stream, self.reader.read(length) if kind == self.DATA else b""

    def messages(self) -> Iterator[tuple[int, dict[str, Any]]]:
        unpacker = msgpack.Unpacker(unicode_errors="replace")
        while True:
            stream, data = self.receive()
            unpacker.feed(data)
            yield from ((stream, value) for value in unpacker if isinstance(value, dict))

    def call(self, method: str, args: dict[str, Any]) -> tuple[str, Any]:
        head = {"ServiceMethod": method, "Seq": 1}
        self.send(next(self.streams), self.SYN, CALLS + msgpack.packb(head) + msgpack.packb(args))
        (_, head), (_, reply) = itertools.islice(self.messages(), 2)
        return str(head["Error"]), reply

    def reject_request(self) -> dict[str, Any]:
        """Waits for a call or a stream from the server, resets it and returns its arguments."""
        messages = self.messages()
        stream, head = next(messages)
        if "Method" in head:
            self.send(stream, 0, msgpack.packb({"Error": ""}))
        _, args = next(messages)
        self.send(stream, self.RESET)
        return args
