#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs on a test host, and prints which of its network namespaces reach which others.

Each argument is NAME=PATH=ADDRESS[,ADDRESS]. Each line of the output is "FROM TO-ADDRESS"."""

import select
import socket
import sys

from cluster import Namespace

PORT = 7999
ROUNDS = 3
SILENCE_S = 0.15


def open_socket(path: str, family: int, address: str, port: int) -> socket.socket:
    Namespace.enter(path)
    opened = socket.socket(family, socket.SOCK_DGRAM)
    opened.bind((address, port))
    return opened


def main() -> None:
    ends = []
    for name, path, addresses in (argument.split("=") for argument in sys.argv[1:]):
        for address in addresses.split(","):
            family = socket.AF_INET6 if ":" in address else socket.AF_INET
            ends.append((name, address, open_socket(path, family, address, PORT)))
    arrived = set()
    for _ in range(ROUNDS):
        for name, _, sender in ends:
            for other, address, receiver in ends:
                if other != name and receiver.family == sender.family:
                    sender.sendto(f"{name} {address}".encode(), (address, PORT))
        while ready := select.select([end[2] for end in ends], [], [], SILENCE_S)[0]:
            arrived |= {receiver.recv(100).decode() for receiver in ready}
    print("\n".join(sorted(arrived)))


if __name__ == "__main__":
    main()
