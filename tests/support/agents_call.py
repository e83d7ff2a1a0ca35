# SPDX-License-Identifier: Apache-2.0
"""One call on the port where agents speak with each other, as another agent makes it.

`agents_call.py METHOD ARGUMENTS` makes it on this machine. Both are Python's literals."""

import ast
import socket
import struct
import sys

AGENTS = b"\x01"


def pack(value):
    if value is None or isinstance(value, bool):
        return {None: b"\xc0", False: b"\xc2", True: b"\xc3"}[value]
    if isinstance(value, int):
        return b"\xd3" + struct.pack(">q", value)
    if isinstance(value, str):
        text = value.encode()
        return b"\xda" + struct.pack(">H", len(text)) + text
    items = b"".join(pack(key) + pack(item) for key, item in value.items())
    return b"\xde" + struct.pack(">H", len(value)) + items


class Reader:
    def __init__(self, stream):
        self.stream = stream

    def take(self, count):
        got = self.stream.read(count)
        if len(got) < count:
            raise EOFError("the agent has closed the connection")
        return got

    def number(self, kind):
        return struct.unpack(">" + kind, self.take(struct.calcsize(kind)))[0]

    def text(self, count):
        return self.take(count).decode(errors="replace")

    def list(self, count):
        return [self.value() for _ in range(count)]

    def map(self, count):
        return {self.value(): self.value() for _ in range(count)}

    def value(self):
        first = self.number("B")
        if first < 0x80 or first >= 0xE0:
            return first if first < 0x80 else first - 256
        if first < 0xC0:
            kind = self.map if first < 0x90 else self.list if first < 0xA0 else self.text
            return kind(first & (0x1F if first >= 0xA0 else 0x0F))
        if first in (0xC0, 0xC2, 0xC3):
            return {0xC0: None, 0xC2: False, 0xC3: True}[first]
        numbers = dict(zip(range(0xCA, 0xD4), "fdBHIQbhiq"))
        if first in numbers:
            return self.number(numbers[first])
        lengths = {0xC4: "B", 0xC5: "H", 0xC6: "I", 0xD9: "B", 0xDA: "H", 0xDB: "I"}
        if first in lengths:
            return self.text(self.number(lengths[first]))
        kind = self.list if first < 0xDE else self.map
        return kind(self.number("HI"[first & 1]))


def exchange(connection, method, arguments):
    """The reply. An error of the agent's is a RuntimeError with its text."""
    with connection, connection.makefile("rb") as stream:
        connection.sendall(AGENTS + pack({"Seq": 1, "ServiceMethod": method}) + pack(arguments))
        reader = Reader(stream)
        head, reply = reader.value(), reader.value()
    if head.get("Error"):
        raise RuntimeError(head["Error"])
    return reply


if __name__ == "__main__":
    local = socket.create_connection(("127.0.0.1", 4647), timeout=90)
    print(exchange(local, sys.argv[1], ast.literal_eval(sys.argv[2])))
