# SPDX-License-Identifier: Apache-2.0
"""Tests the limits on the time and memory that WebSocket and RPC connections can consume."""

import json
import select
import socket
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import ExitStack, closing, suppress
from urllib.parse import quote
from uuid import uuid4

import msgpack
import pytest
import rpc
from cluster import PATIENCE, Agent, Namespace, wait_until
from conftest import need_binary
from jobs import CONFIG, job, peak_mib, purge, ready
from test_input_limits import small_job


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return ready(Agent(host, args=[], config=CONFIG.replace('"127.0.0.1"', '"0.0.0.0"')).start())


@pytest.fixture(scope="module")
def alloc_id(agent):
    agent.run_job(job("sessions", memory=64))
    return agent.wait_allocs("sessions")[0]["ID"]


def open_websocket(agent, alloc_id="11111111-1111-1111-1111-111111111111", command=("true",)):
    """The agent then waits for the message with the token."""
    with Namespace(agent.host.leader):
        peer = socket.create_connection(("127.0.0.1", 4646), PATIENCE)
    path = f"/v1/client/allocation/{alloc_id}/exec"
    peer.sendall(
        f"GET {path}?ws_handshake=true&task=t&command={quote(json.dumps(command))} HTTP/1.1\r\n"
        "Host: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
        f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {'A' * 22}==\r\n\r\n".encode()
    )
    assert b" 101 " in peer.recv(4096)
    return peer


def test_a_websocket_that_never_pauses_does_not_block_writes(agent):
    pongs = b"\x8a\x80\0\0\0\0" * 1000000
    with ThreadPoolExecutor() as pool, open_websocket(agent) as peer:
        flood = pool.submit(lambda: [peer.sendall(pongs) for _ in range(500)])
        for i in range(10):
            agent.put("/v1/var/beside", {"Items": {"n": str(i)}})
        assert not flood.done()
        peer.shutdown(socket.SHUT_RDWR)


def test_a_websocket_that_reads_no_pongs_is_closed(agent):
    ping = b"\x89\xfd" + bytes(4 + 125)
    with open_websocket(agent) as peer, pytest.raises(ConnectionError):
        peer.sendall(ping * 500000)


def test_a_websocket_message_has_a_limited_number_of_fragments(agent):
    first, further = (opcode + b"\x81\0\0\0\0 " for opcode in (b"\x01", b"\x00"))
    with open_websocket(agent) as peer:
        peer.sendall(first + further * 16384)
        assert b"the limit is 16384" in peer.makefile("rb").read()


def test_a_refused_websocket_keeps_no_further_messages(agent):
    hello = json.dumps({"version": 2, "auth_token": "x" * 60000}).encode()
    frame = b"\x81\xfe" + len(hello).to_bytes(2, "big") + bytes(4) + hello
    peak_mib(agent)
    before = peak_mib(agent)
    with open_websocket(agent) as peer, suppress(ConnectionError):
        for _ in range(5000):
            peer.sendall(frame)
    assert peak_mib(agent) - before < 20


def test_unread_rpc_responses_hold_back_further_requests(agent):
    agent.put("/v1/jobs", {"Job": small_job(Env={"V": "x" * 1000000}) | {"ID": "unread"}})
    args = {"JobID": "unread", "Region": "global", "Namespace": "default"}
    request = msgpack.packb({"ServiceMethod": "Job.GetJob", "Seq": 1}) + msgpack.packb(args)
    peak_mib(agent)
    before = peak_mib(agent)
    with rpc.connect(agent.host, 4647) as peer:
        peer.sendall(rpc.CALLS + request * 200)
        for _ in range(200):  # The agent alternates between the reads of the two callers.
            assert rpc.call(agent.host, "Job.GetJob", args)[0] == ""
        assert peak_mib(agent) - before < 50
        values = msgpack.Unpacker(peer.makefile("rb", buffering=0))
        for _ in range(200):
            assert (next(values)["Error"], next(values)["Job"]["ID"]) == ("", "unread")
    purge(agent, "unread")


def test_unread_rpc_responses_are_limited_per_connection(agent):
    agent.put("/v1/jobs", {"Job": small_job(Env={"V": "x" * 3000000}) | {"ID": "unread"}})
    args = {"JobID": "unread", "Region": "global", "Namespace": "default"}
    request = head("Job.GetJob") + msgpack.packb(args)
    with closing(rpc.Session(agent.host, None)) as session:
        for _ in range(110):  # The session never widens a stream's window.
            session.send(next(session.streams), session.SYN, request)
        first = {}
        while len(first) < 110:
            stream, data = session.receive()
            if data:
                first.setdefault(stream, data[:200])
    assert 10 < sum(b"unread answers (the limit is 256 MiB)" in d for d in first.values()) < 30
    purge(agent, "unread")


def head(method):
    return rpc.CALLS + msgpack.packb({"ServiceMethod": method, "Seq": 1})


def unknown_fields(count):
    return b"\xdf" + count.to_bytes(4, "big") + b"\xa1x\0" * count


def test_an_rpc_request_has_a_limited_number_of_values(agent):
    error, _ = rpc.call(agent.host, "Status.Leader", {"x": [0] * 8000000})
    assert "too many values (the limit is 8000000)" in error


@pytest.mark.parametrize("part", ["meta", "config", "tasks", "texts"])
def test_sorting_and_defaults_count_towards_decoding_a_request(agent, part):
    keys = {f"{i:x}": "" for i in range(500000)}
    tasks = {
        "meta": [{"Meta": keys}],
        "config": [{"Config": keys}],
        "tasks": [{}] * 200000,
        "texts": [{"Services": [{"Tags": [""] * 3000000}]}],
    }[part]
    args = {"Job": {"TaskGroups": [{"Tasks": tasks}]}, "Padding": "x" * 4000000}
    error, _ = rpc.call(agent.host, "Job.Validate", args)
    assert "413" in error and "too many steps (the limit is 8000000)" in error


def test_compressed_payloads_count_with_their_full_size(agent):
    four_mib = b"\xc1\xff\xff\x01" + b"\0x" + b"\xfe\x01\0" * 65535  # This is snappy's format.
    args = {"Alloc": [{"Job": {"Payload": four_mib}}] * 20}
    assert "too many steps" in rpc.call(agent.host, "Node.UpdateAlloc", args)[0]


def test_the_name_of_a_method_has_a_limited_length(agent):
    assert rpc.call(agent.host, "x" * 257, {})[0] == "connection closed"


@pytest.mark.parametrize("route", ["rpc", "http"])
@pytest.mark.extended
def test_costly_writes_do_not_starve_other_writes(agent, route):
    large = small_job() | {"ID": "costly"}
    group = large["TaskGroups"][0]
    tasks = [group["Tasks"][0] | {"Name": f"t{i}"} for i in range(1000)]
    large["TaskGroups"] = [group | {"Name": f"g{i}", "Tasks": tasks} for i in range(20)]
    agent.put("/v1/jobs", {"Job": large})
    args = {"Region": "global", "JobID": "costly", "Target": {"Group": "g0"}, "Count": 40000}
    body = json.dumps(args)
    http = f"PUT /v1/job/costly/scale HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}"
    request = head("Job.Scale") + msgpack.packb(args) if route == "rpc" else http.encode()
    port = 4647 if route == "rpc" else 4646
    with ExitStack() as stack:
        peers = [stack.enter_context(rpc.connect(agent.host, port)) for _ in range(60)]
        finish_together(agent, peers, request)
        select.select(peers, [], [], PATIENCE)
        agent.put("/v1/var/beside", {"Items": {"a": "b"}})
        assert len(select.select(peers, [], [], 0)[0]) < len(peers)
        for peer in peers:
            read_until(peer, b"the limit is")
    purge(agent, "costly")


def test_large_requests_do_not_block_a_small_one_on_their_connection(agent):
    def begin(size):
        """Sends all but the last byte, which is an x."""
        stream = next(session.streams)
        args = msgpack.packb({"Region": "global", "x": "x" * size})
        session.send(stream, session.SYN)
        session.send_all(stream, head("Status.Leader") + args[:-1])
        return stream

    with closing(rpc.Session(agent.host, None)) as session:
        large, small = begin((8 << 20) - 100000), begin(200000)
        for stream in small, large:
            session.send(stream, 0, b"x")
            assert next(session.messages())[1]["Error"] == ""


def register_node(session):
    """Returns the path of the new node's metadata."""
    node = {"ID": str(uuid4()), "SecretID": str(uuid4()), "Name": "mock", "Datacenter": "mock"}
    node["Attributes"] = {"nomad.version": "2.0.0"}
    assert session.call("Node.Register", {"Region": "global", "Node": node})[0] == ""
    return f"/v1/client/metadata?node_id={node['ID']}"


@pytest.mark.extended
def test_large_requests_are_not_passed_on_to_a_backed_up_connection(agent):
    body = {"Meta": {"k": "x" * 3000000}}
    with ThreadPoolExecutor(30) as pool, closing(rpc.Session(agent.host, None)) as session:
        path = register_node(session)
        calls = [pool.submit(agent.http, "PUT", path, body) for _ in range(30)]
        status, _, text = next(as_completed(calls, PATIENCE)).result()
    assert status == 429 and "the limit is 64 MiB" in text


@pytest.mark.parametrize("keys", [2000, 400000])
def test_the_response_of_a_node_has_a_budget(agent, keys):
    meta = {f"{i:x}": "v" for i in range(keys)}
    with ThreadPoolExecutor() as pool, closing(rpc.Session(agent.host, None)) as session:
        call = pool.submit(agent.http, "GET", register_node(session))
        stream, asked = next(session.messages())
        session.send_all(stream, msgpack.packb(asked) + msgpack.packb({"Meta": meta}))
        answer = call.result()[2]
    if keys == 2000:
        assert answer["Meta"] == meta
    else:
        assert "too many steps (the limit is 8000000)" in str(answer)[:500]


@pytest.mark.extended
def test_large_rpc_requests_that_end_together_do_not_block_writes(agent):
    request = head("Job.Register") + unknown_fields(2500000)
    with ExitStack() as stack:
        peers = [stack.enter_context(rpc.connect(agent.host, 4647)) for _ in range(20)]
        finish_together(agent, peers, request)
        agent.put("/v1/var/beside", {"Items": {"a": "b"}})
        assert len(select.select(peers, [], [], 0)[0]) < len(peers)
        assert all(b"Job.Register" in peer.recv(4096) for peer in peers)


def finish_together(agent, peers, message):
    """Sends the last byte of the message only when the agent has read the rest from all peers."""
    for peer in peers:
        peer.sendall(message[:-1])
    queues = ["sh", "-c", "ss -Htn state established | awk '$1 + $2'"]
    wait_until(lambda: not agent.host.run(*queues).stdout, what="empty queues")
    for peer in peers:
        peer.sendall(message[-1:])


def text_frame(message):
    text = json.dumps(message).ljust(65536).encode()
    return b"\x81\xff" + len(text).to_bytes(8, "big") + bytes(4) + text


def open_session(agent, alloc_id, *command):
    peer = open_websocket(agent, alloc_id, command)
    peer.sendall(text_frame({"version": 1}))
    return peer


def read_until(peer, words):
    heard = b""
    while words not in heard:
        data = peer.recv(65536)
        assert data, heard[-200:]
        heard += data


def echo(peer):
    peer.sendall(text_frame({"stdin": {"data": "aGkK"}}))
    read_until(peer, b"aGkK")


def test_a_message_of_a_session_has_a_limited_number_of_values(agent, alloc_id):
    with open_session(agent, alloc_id, "cat") as peer:
        peer.sendall(text_frame({"x": [0] * 300}) + text_frame({"stdin": {"close": True}}))
        read_until(peer, b"too many values (the limit is 256)")


@pytest.mark.extended
def test_large_messages_of_sessions_do_not_block_another_session(agent, alloc_id):
    message = text_frame({"x": "x" * 8000000, "stdin": {"data": "b3Zlcgo="}})
    with ExitStack() as stack:
        peers = [stack.enter_context(open_session(agent, alloc_id, "cat")) for _ in range(17)]
        other = peers.pop()
        for peer in other, *peers:
            echo(peer)
        finish_together(agent, peers, message)
        for _ in range(3):
            echo(other)
        readable = select.select(peers, [], [], 0)[0]
        assert sum(b"b3Zlcgo=" in peer.recv(4096, socket.MSG_PEEK) for peer in readable) < 16
        for peer in peers:
            read_until(peer, b"b3Zlcgo=")


def test_a_session_with_much_output_waits_longer_for_its_reader(agent, alloc_id):
    """The agent cannot tell whether the output is still in a buffer on its way."""
    with open_session(agent, alloc_id, "head", "-c", "200000", "/dev/zero") as much:
        read_until(much, b"\x88\x02\x03\xe8")
        with open_session(agent, alloc_id, "true") as little:
            assert b"exited" in little.makefile("rb").read()
        assert not select.select([much], [], [], 0)[0]
        much.sendall(b"\x88\x80\0\0\0\0")
        assert much.recv(1) == b""
