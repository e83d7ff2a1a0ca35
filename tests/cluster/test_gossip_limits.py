# SPDX-License-Identifier: Apache-2.0
"""A member of the gossip pool cannot make a server do unlimited work."""

import socket

import msgpack
import pytest
import rpc
from conftest import need_binary
from test_gossip import members, start

PUSH_PULL, SERF_STATE = b"\x06", b"\x02"
ALIVE, LEFT = 0, 3


@pytest.fixture
def server(hosts):
    need_binary()
    return start(hosts(1)[0], "eu")


def member(name, region="us", state=ALIVE):
    tags = msgpack.packb({"role": "nomad", "region": region, "port": "4647"})
    address = {"Addr": socket.inet_aton("127.0.0.1"), "Port": 9}
    about = {"Incarnation": 1, "Vsn": bytes([1, 5, 2, 2, 5, 4]), "Meta": b"\xff" + tags}
    return {"Name": name, "State": state} | address | about


def push(server, listed=(), serf=None):
    """Sends a state, and returns the first part of the response."""
    state = SERF_STATE + msgpack.packb(serf) if serf else b""
    head = msgpack.packb({"Nodes": len(listed), "UserStateLen": len(state)})
    with rpc.connect(server.host, 4648) as line:
        line.sendall(PUSH_PULL + head + b"".join(map(msgpack.packb, listed)) + state)
        return line.recv(4096)


def test_the_pool_is_limited_and_departed_members_are_evicted(server):
    push(server, [member(f"m{i}") for i in range(1100)])
    assert len(members(server)) == 1024
    push(server, [member("m0", state=LEFT), member("new")])
    assert {"new", "m0"} & members(server).keys() == {"new"}


def test_a_state_lists_a_limited_number_of_members(server):
    assert b"the limit is 2048" in push(server, [member("same")] * 2049)
    push(server, [member("leaves")])
    for count, status in (2049, "alive"), (2048, "leaving"):
        push(server, serf={"LeftMembers": ["leaves"] * count})
        assert members(server)["leaves"] == status


def test_another_spelling_of_the_region_causes_no_loop(server):
    push(server, [member("mirror", "EU") | {"Addr": socket.inet_aton(server.host.address)}])
    assert "No path to region" in server.http("GET", "/v1/status/leader?region=EU")[2]
