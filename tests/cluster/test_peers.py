# SPDX-License-Identifier: Apache-2.0
"""Peers that say nothing, nonsense, too little or never listen, on every port: work goes on beside
them, and once they are gone nothing of them is left."""

import contextlib
import random
import resource
import socket

import cluster
import pytest
from cluster import Namespace, wait_until
from conftest import need_binary
from jobs import CONFIG, ready
from test_http import spec
from test_tls import DIR, Authority

UNIX = "/run/nomad-peers.sock"
LISTEN = f'addresses {{\n  http = "127.0.0.1 unix://{UNIX}"\n}}\n'
TLS = f"""
tls {{
  http      = true
  rpc       = true
  ca_file   = "{DIR}/ca.pem"
  cert_file = "{DIR}/cert.pem"
  key_file  = "{DIR}/key.pem"
}}
"""
HTTP, RPC, GOSSIP = 4646, 4647, 4648
ADDRESSES, EACH = 13, 80  # who they are, and connections of each to a port: within its limits
ROUNDS = 5
GREETING = {  # what a peer of that port says first
    HTTP: [b"GET /v1/metrics HTTP/1.1\r\nHost: x\r\n\r\n", b"PUT /v1/jobs HTTP/1.1\r\nContent-Length: 9\r\n\r\n{"],
    RPC: [bytes([selector]) for selector in (0x01, 0x02, 0x03, 0x04, 0x05, 0x06, 0x4E, 0xFF)],
    GOSSIP: [b"\x06", b"\x0a"],
}
ASKS = {  # what is answered at length, or often
    HTTP: b"GET /v1/metrics HTTP/1.1\r\nHost: x\r\n\r\n" * 200,
    RPC: b"\x06" + b"\0\x02\0\x01\0\0\0\0\0\0\0\x01" * 20000,
    GOSSIP: b"\x06" + bytes(1000),
}


def silent(port, dice):
    yield b""


def half(port, dice):
    """Begins as it should."""
    greeting = dice.choice(GREETING[port])
    yield greeting[: dice.randint(1, len(greeting))]


def slow(port, dice):
    yield from (bytes([byte]) for byte in dice.choice(GREETING[port]))


def noise(port, dice):
    yield dice.randbytes(dice.randint(1, 20000))


def noise_behind_a_greeting(port, dice):
    yield dice.choice(GREETING[port]) + dice.randbytes(dice.randint(1, 20000))


def deaf(port, dice):
    yield ASKS[port]


KINDS = [silent, half, slow, noise, noise_behind_a_greeting, deaf]


class Crowd:
    """Connections of all kinds to a port, or to the socket, that read nothing."""

    def __init__(self, host, port, tls):
        self.dice = random.Random(port)
        self.peers = []  # (socket, kind, what it has still to say)
        with Namespace(host.leader):
            for i in range(ADDRESSES * EACH):
                self.connect(port, ("127.0.0.1", port), f"127.0.1.{i // EACH + 1}")
            if port == HTTP and not tls:
                for _ in range(EACH):
                    self.connect(port, f"/proc/{host.leader}/root{UNIX}")

    def connect(self, port, address, own=None):
        peer = socket.socket(socket.AF_INET if own else socket.AF_UNIX)
        if own:
            peer.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            peer.bind((own, 0))
        peer.settimeout(cluster.PATIENCE)
        peer.connect(address)
        peer.setblocking(False)
        kind = self.dice.choice(KINDS)
        self.peers.append((peer, kind, kind(port, self.dice)))

    def go_on(self):
        """Each says its next piece."""
        for peer, _, says in self.peers:
            with contextlib.suppress(OSError, StopIteration):
                peer.send(next(says))

    def waits(self, kind):
        """Whether one of that kind is still waited for."""
        for peer, _, _ in (one for one in self.peers if one[1] is kind):
            try:
                peer.recv(1)
            except BlockingIOError:
                return True
            except ConnectionError:
                pass
        return False

    def leave(self):
        for peer, _, _ in self.peers:
            peer.close()


def send_datagrams(host, dice):
    with Namespace(host.leader), socket.socket(type=socket.SOCK_DGRAM) as peer:
        for _ in range(1000):
            peer.sendto(dice.randbytes(dice.randint(1, 1400)), ("127.0.0.1", GOSSIP))


@pytest.fixture(params=["plain", "tls"])
def agent(host, request, tmp_path):
    need_binary()
    one = cluster.Agent(host, args=[], config=CONFIG + LISTEN)
    if request.param == "tls":
        ca = Authority(tmp_path / "ca")
        ca.install(host, "server")
        one.config += TLS
        one.tls = ca.context()
    yield ready(one.start())
    one.stop()


def cost(agent):
    """(descriptors, MB) of the agent."""
    pid = agent.host.unit(agent.unit, "MainPID")["MainPID"]
    script = f"ls /proc/{pid}/fd | wc -l; grep VmRSS /proc/{pid}/status"
    descriptors, _, kilobytes, _ = agent.host.run("sh", "-c", script).stdout.split()
    return int(descriptors), int(kilobytes) // 1024


def work(agent, name):
    """A job comes, runs and goes."""
    name += "-tls" * bool(agent.tls)  # the agent without has left its state here
    agent.put("/v1/jobs", {"Job": spec(name)})
    agent.wait_allocs(name)
    assert agent.host.http("DELETE", f"/v1/job/{name}", tls=agent.tls)[0] == 200
    agent.wait_allocs(name, "complete")


def test_strange_peers_hold_up_nobody_and_leave_nothing(agent):
    """More of them than fit into a thousand places; those that never speak are not waited for."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (16384, 16384))
    work(agent, "before")
    descriptors, memory = cost(agent)
    crowds = [Crowd(agent.host, port, agent.tls) for port in (HTTP, RPC, GOSSIP)]
    dice = random.Random(0)
    work(agent, "beside")
    for i in range(ROUNDS):
        for crowd in crowds:
            crowd.go_on()
        send_datagrams(agent.host, dice)
        work(agent, f"beside-{i}")
    for crowd in crowds[1:]:
        wait_until(lambda one=crowd: not one.waits(silent), what="silent peers to be sent away")
    for crowd in crowds:
        crowd.leave()
    # The library that speaks HTTP misses the end that follows right on a few bytes, for two minutes.
    wait_until(lambda: cost(agent)[0] < descriptors + 10, 240, f"about {descriptors} descriptors")
    work(agent, "after")  # what was freed goes back when the server is quiet again
    wait_until(lambda: cost(agent)[1] < memory + 20, what=f"about {memory} MB")
    assert agent.host.journal(agent.unit, priority="err") == ""
