# SPDX-License-Identifier: Apache-2.0
"""Tests that a server signs identities for the nodes and tasks that use them, and for no others."""

import base64
import json
from concurrent.futures import ThreadPoolExecutor
from uuid import uuid4

import pytest
import rpc
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import job

CONFIG = 'server { min_heartbeat_ttl = "1h" }\nlimits { rpc_max_conns_per_client = 0 }'
TEMPLATE = 'template {\n data = "x"\n destination = "local/x"\n}'


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    started = Agent(host, ["-dev"], CONFIG).start()
    wait_until(lambda: started.get("/.well-known/jwks.json")["keys"], what="the signing key")
    return started


def call(agent, node, method, **args):
    args |= {"Region": "global", "AuthToken": node["SecretID"]}
    error, reply = rpc.call(agent.host, method, args)
    assert not error
    return reply


def register(agent, version):
    """Returns a new node of that version of Nomad, and its identity."""
    node = {"ID": str(uuid4()), "SecretID": str(uuid4()), "Name": "mock", "Datacenter": "dc1"}
    node["Attributes"] = {"nomad.version": version, "driver.raw_exec": "1"}
    node["NodeResources"] = {
        "Cpu": {"CpuShares": 1000},
        "Memory": {"MemoryMB": 1000},
        "Disk": {"DiskMB": 1000},
    }
    return node, call(agent, node, "Node.Register", Node=node).get("SignedIdentity")


def claims(token):
    return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))


def test_each_of_many_nodes_gets_its_own_identity_if_it_can_use_one(agent):
    assert not register(agent, "1.10.5")[1]
    with ThreadPoolExecutor(100) as pool:
        for node, identity in pool.map(lambda _: register(agent, "1.11.0"), range(200)):
            assert claims(identity)["nomad_node_id"] == node["ID"]


@pytest.mark.parametrize("block", ["", TEMPLATE, "identity { env = true }"])
def test_a_task_on_a_client_of_nomad_gets_its_identity_if_it_uses_it(agent, block):
    node, _ = register(agent, "1.7.7")
    call(agent, node, "Node.UpdateStatus", NodeID=node["ID"], Status="ready")
    there = 'constraint {\n attribute = "${node.unique.id}"\n value = "%s"\n}' % node["ID"]
    agent.run_job(job(node["ID"], in_job=there, in_task=block))
    (placed,) = wait_until(lambda: agent.allocs(node["ID"]), what="the allocation")
    (sent,) = call(agent, node, "Alloc.GetAllocs", AllocIDs=[placed["ID"]])["Allocs"]
    tokens = (sent.get("SignedIdentities") or {}).values()
    assert [claims(token)["nomad_allocation_id"] for token in tokens] == [sent["ID"]] * bool(block)
