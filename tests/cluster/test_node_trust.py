# SPDX-License-Identifier: Apache-2.0
"""Tests that a node cannot use its registration or its tokens to reach the data of other nodes."""

import base64
import hashlib
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import fleet
import pytest
import rpc
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import CONFIG, job, ready
from test_input_limits import assert_refused


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return ready(Agent(host, args=[], config=CONFIG.replace('"127.0.0.1"', '"0.0.0.0"')).start())


def made_up_node(**fields):
    node = {"ID": str(uuid.uuid4()), "SecretID": str(uuid.uuid4()), "Name": "n", "Status": "ready"}
    size = {"Cpu": {"CpuShares": 1000}, "Memory": {"MemoryMB": 1000}, "Disk": {"DiskMB": 1000}}
    node |= {"Datacenter": "dc1", "Attributes": {"driver.raw_exec": "1"}, "NodeResources": size}
    return node | fields


def register(agent, node):
    return rpc.call(agent.host, "Node.Register", {"Node": node})[0]


def reserving(times):
    return {"ReservedResources": {"Networks": {"ReservedHostPorts": "1-65535," * times}}}


TOO_LARGE = {
    "reserved ports": reserving(16),
    "addresses": {"NodeResources": {"NodeNetworks": [{"Addresses": [{"Address": "x"}] * 4097}]}},
    "ranges": {"ReservedResources": {"Networks": {"ReservedHostPorts": "1," * 70000}}},
    "CPUs": {"Attributes": {"numa.node0.cores": "0-65535"}},
    "bytes": {"Datacenter": "x" * 513},
    "attributes": {"Attributes": {str(i): "" for i in range(10001)}},
}


@pytest.mark.parametrize("what", TOO_LARGE)
def test_the_record_of_a_node_is_limited(agent, what):
    assert f"too many {what}" in register(agent, made_up_node(NodePool="p", **TOO_LARGE[what]))


@pytest.mark.parametrize("option", ["Prefix", "Namespace", "NextToken"])
def test_the_options_of_a_list_are_limited(agent, option):
    assert "limit is 4096 bytes" in rpc.call(agent.host, "Job.List", {option: "x" * 4097})[0]


def test_only_the_first_events_of_a_node_are_logged(agent):
    node = made_up_node(NodePool="events")
    assert register(agent, node) == ""
    events = {node["ID"]: [{"Subsystem": "s", "Message": "chatter"}] * 300}
    args = {"NodeEvents": events, "AuthToken": node["SecretID"]}
    assert rpc.call(agent.host, "Node.EmitEvents", args)[0] == ""
    wait_until(lambda: "200 further events" in agent.host.journal())
    assert agent.host.journal().count("chatter") == 100


def test_a_port_that_was_reserved_several_times_becomes_free(agent):
    node = made_up_node(NodePool="ports")
    assert register(agent, node | reserving(15)) == ""
    network = 'network {\n port "p" {\n static = 80\n}\n}'
    agent.run_job(job("port", in_job='node_pool = "ports"', in_group=network))
    wait_until(lambda: "port collision" in str(agent.get("/v1/job/port/evaluations")))
    assert register(agent, node) == ""
    agent.put("/v1/job/port/evaluate")
    agent.wait_allocs("port", "pending")


@pytest.mark.parametrize("pool", ["prod", "dev"])
def test_the_id_of_a_purged_node_reveals_no_jobs_of_another_pool(agent, pool):
    old = made_up_node(NodePool="prod", Datacenter=pool)
    assert register(agent, old) == ""
    agent.run_job(job(pool, in_job='node_pool = "prod"').replace("dc1", pool))
    (alloc,) = agent.wait_allocs(pool, "pending")
    agent.put(f"/v1/node/{old['ID']}/purge")
    agent.wait_allocs(pool, "lost")
    new = made_up_node(ID=old["ID"], NodePool=pool, Datacenter="other")
    assert register(agent, new) == ""
    own = {"NodeID": new["ID"], "SecretID": new["SecretID"], "AuthToken": new["SecretID"]}
    _, listed = rpc.call(agent.host, "Node.GetClientAllocs", own)
    error, _ = rpc.call(agent.host, "Alloc.GetAllocs", own | {"AllocIDs": [alloc["ID"]]})
    assert (alloc["ID"] in (listed["Allocs"] or {})) == (pool == "prod")
    assert ("Permission denied" in error) == (pool == "dev")


def test_a_response_from_another_region_authenticates_no_node(hosts):
    here, there = hosts(2)
    home = fleet.server(here, "bootstrap_expect = 1").start()
    abroad = fleet.server(there, "bootstrap_expect = 1", 'region = "far"').start()
    for server in home, abroad:
        server.wait_leader()
    home.put(f"/v1/agent/join?address={there.address}")
    node = made_up_node()
    poll = {"NodeID": node["ID"], "Region": "far"}
    owner, stranger = rpc.Session(here, None), rpc.Session(here, None)
    with ThreadPoolExecutor() as pool, closing(owner), closing(stranger):
        assert owner.call("Node.Register", {"Node": node})[0] == ""
        wait_until(lambda: stranger.call("Node.GetClientAllocs", poll)[0] == "", what="the region")
        pool.submit(home.http, "GET", f"/v1/client/stats?node_id={node['ID']}")
        assert owner.reject_request()["NodeID"] == node["ID"]


def test_no_token_reads_a_volume_that_does_not_move(agent):
    spec = {"Volume": {"Name": "data", "PluginID": "mkdir"}}
    volume = agent.put("/v1/volume/host/create", spec)["Volume"]
    wait_until(lambda: agent.get(f"/v1/volume/host/{volume['ID']}")["State"] == "ready")
    secret = agent.host.read(f"{agent.data_dir}/client/secret-id").strip()
    mac = hashlib.blake2b(volume["ID"].encode(), key=secret.encode()).digest()
    of_earlier_move = {"X-Nomad-Token": base64.urlsafe_b64encode(mac).decode()}
    path = f"/v1/client/volume/{volume['ID']}/snapshot?node_id={volume['NodeID']}"
    assert agent.http("GET", path, headers=of_earlier_move)[0] == 403


def test_the_capabilities_and_parameters_of_a_volume_are_limited(agent):
    many = [{"AccessMode": "single-node-writer", "AttachmentMode": "file-system"}] * 33
    spec = {"Volume": {"Name": "many", "PluginID": "mkdir", "RequestedCapabilities": many}}
    assert_refused(agent.http("PUT", "/v1/volume/host/create", spec), "the limit is 32")
    spec = {"Volume": {"Name": "large", "PluginID": "mkdir", "Parameters": {"x": "x" * 70000}}}
    assert_refused(agent.http("PUT", "/v1/volume/host/create", spec), "the limit is 64 KiB")
    spec["Volume"]["Parameters"] = {"x": "\x01" * 30000}
    assert_refused(agent.http("PUT", "/v1/volume/host/create", spec), "the limit is 64 KiB")


def test_a_node_stays_up_when_the_key_of_its_identity_is_removed(hosts):
    """Its reads fail until the next heartbeat, and must not delay the registration after that."""
    need_binary()
    first, second = hosts(2)
    times = 'min_heartbeat_ttl = "12s"\n heartbeat_grace = "5s"'
    server = fleet.server(first, times, "acl {\n enabled = true\n}").start()
    server.wait_leader()
    server.token = server.put("/v1/acl/bootstrap")["SecretID"]
    (key,) = wait_until(lambda: server.get("/v1/operator/keyring/keys"))
    fleet.client(second, [first], more="acl {\n enabled = true\n}").start()
    server.wait_nodes()
    server.cli("operator", "root", "keyring", "rotate", "-now")
    server.cli("operator", "root", "keyring", "remove", key["KeyID"])
    server.run_job(job("web"))
    assert server.wait_allocs("web", timeout=90)
    assert [a["DesiredStatus"] for a in server.allocs("web")] == ["run"]
