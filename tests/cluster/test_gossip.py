# SPDX-License-Identifier: Apache-2.0
"""Servers of several regions know each other, and what the distribution's serf agent sees of them."""

import json

import fleet
import pytest
from cluster import wait_until

JOB = {"Job": {"ID": "abroad", "Name": "abroad", "Type": "batch", "Datacenters": ["dc1"],
               "TaskGroups": [{"Name": "g", "Count": 1,
                               "Tasks": [{"Name": "t", "Driver": "raw_exec",
                                          "Config": {"command": "/bin/echo", "args": ["hello"]}}]}]}}
CLIENT = """
client { enabled = true }
plugin "raw_exec" {
  config { enabled = true }
}
"""

pool = fleet.pool_fixture()


def start(host, region, in_server="", join=(), more=""):
    addresses = ", ".join(f'"{one}"' for one in join)
    joined = f"server_join {{ retry_join = [{addresses}] }}" if join else ""
    expect = "bootstrap_expect = 1"
    agent = fleet.server(host, f"{expect}\n{in_server}\n{joined}", f'region = "{region}"\n{more}')
    agent.start().wait_leader()
    return agent


def members(agent):
    return {m["Name"]: m["Status"] for m in agent.get("/v1/agent/members")["Members"]}


def wait_members(agent, wanted, timeout=60):
    wait_until(lambda: members(agent) == wanted, timeout, f"{wanted} of {agent.host.label}")


def test_regions_know_each_other(pool):
    """Calls for another region are sent there; a server that dies is noticed, and one that leaves has
    left."""
    one, two = pool.hosts(2)
    eu = start(one, "eu")
    us = start(two, "us", more=CLIENT + "ports { serf = 5648 }")
    us.wait_nodes()
    assert "Joined 1 servers" in eu.cli("server", "join", f"{two.address}:5648").stdout
    both = {"h1.eu": "alive", "h2.us": "alive"}
    for agent in (eu, us):
        wait_members(agent, both)
        assert agent.get("/v1/regions") == ["eu", "us"]

    eu.put("/v1/jobs?region=us", JOB)
    assert [j["ID"] for j in us.get("/v1/jobs")] == ["abroad"]
    assert eu.get("/v1/jobs") == []
    assert "abroad" in eu.cli("job", "status", "-region=us").stdout
    alloc = us.wait_allocs("abroad", "complete")[0]["ID"]
    assert eu.cli("alloc", "logs", "-region=us", alloc).stdout == "hello\n"
    status, _, text = one.http("GET", "/v1/jobs?region=mars")
    assert (status, text) == (500, "No path to region")

    table = eu.cli("server", "members").stdout.splitlines()
    assert table[0].split() == ["Name", "Address", "Port", "Status", "Leader", "Protocol", "Build",
                                "Datacenter", "Region"]
    assert table[1].split()[:5] == ["h1.eu", "10.99.0.1", "4648", "alive", "true"]
    assert table[2].split()[:5] == ["h2.us", "10.99.0.2", "5648", "alive", "true"]
    assert "role=nomad" in eu.cli("server", "members", "-detailed").stdout

    us.kill()
    wait_members(eu, both | {"h2.us": "failed"}, 90)
    assert eu.get("/v1/regions") == ["eu", "us"]
    eu.cli("server", "force-leave", "h2.us")
    wait_members(eu, both | {"h2.us": "left"})
    assert eu.get("/v1/regions") == ["eu"]
    eu.kill()  # no configuration names the other one
    for agent in (us, eu):
        agent.start().wait_leader()
    wait_members(eu, both)
    wait_members(us, both)


@pytest.mark.extended
def test_servers_of_a_region_gossip_by_themselves(pool):
    """Who found the others over RPC, or was told one gossip address, knows all by both ways. Whichever
    of them gets a call of another region's, the leader answers it."""
    four = pool.hosts(4)
    agents = fleet.start_servers(four[:2], 2)
    in_server = 'server_join { retry_join = ["10.99.0.1:4648"] }'
    agents.append(fleet.server(four[2], in_server).start())
    eu = start(four[3], "eu", join=["10.99.0.1:4648"])
    everybody = {f"h{i}.global": "alive" for i in (1, 2, 3)} | {"h4.eu": "alive"}
    for agent in (*agents, eu):
        wait_members(agent, everybody, 60)
    for _ in range(12):  # one of the three each time
        eu.put("/v1/jobs?region=global", JOB)
    wait_until(
        lambda: len(agents[0].get("/v1/operator/raft/configuration")["Servers"]) == 3,
        60, "the third server in the log",
    )

    agents[2].kill()
    agents[1].cli("server", "force-leave", "h3.global")  # Nobody has noticed its death yet.
    assert len(agents[0].get("/v1/operator/raft/configuration")["Servers"]) == 2
    wait_members(eu, everybody | {"h3.global": "left"})
    agents[1].cli("server", "force-leave", "-prune", "h3.global")
    assert "h3.global" not in members(agents[1])


def serf(host, node, region, *more):
    """The distribution's agent, with the tags of a server of Nomad's."""
    tags = {"role": "nomad", "region": region, "dc": "dc1", "vsn": "1", "build": "1.0.18",
            "raft_vsn": "2", "port": "4647"}
    host.start_unit(
        "serf-peer", "serf", "agent", f"-node={node}", f"-bind={host.address}:4648",
        "-profile=wan", *[f"-tag={k}={v}" for k, v in tags.items()], *more,
    )
    wait_until(lambda: seen_by_serf(host), 60, "the serf agent")


def seen_by_serf(host):
    known = json.loads(host.run("serf", "members", "-format=json").stdout)["members"]
    return {m["name"]: m["status"] for m in known}


@pytest.mark.extended
def test_another_kind_of_server_can_only_be_of_another_region(pool, request):
    one, two, three = pool.hosts(3)
    for host in (two, three):
        request.addfinalizer(lambda h=host: h.run("systemctl", "stop", "serf-peer", check=False))
    eu = start(one, "eu")
    serf(two, "other.eu", "eu")
    serf(three, "other.us", "us")

    refused = eu.cli("server", "join", f"{two.address}:4648", check=False)
    assert refused.returncode == 1
    assert "it can only be a server of another region" in refused.stderr
    back = two.run("serf", "join", f"{one.address}:4648", check=False)
    assert back.returncode != 0
    assert seen_by_serf(two) == {"other.eu": "alive"}

    assert "Joined 1 servers" in eu.cli("server", "join", f"{three.address}:4648").stdout
    wait_members(eu, {"h1.eu": "alive", "other.us": "alive"})
    wait_until(lambda: seen_by_serf(three) == {"h1.eu": "alive", "other.us": "alive"}, 60)


def test_keys_are_changed_while_servers_gossip(pool):
    one, two = pool.hosts(2)
    old, new = (one.run(fleet.cluster.NOMAD, "operator", "gossip", "keyring", "generate")
                .stdout.strip() for _ in range(2))
    eu = start(one, "eu", f'encrypt = "{old}"')
    us = start(two, "us", f'encrypt = "{old}"', join=[one.address])
    both = {"h1.eu": "alive", "h2.us": "alive"}
    wait_members(eu, both)

    def keyring(*words, check=True):
        return eu.cli("operator", "gossip", "keyring", *words, check=check)

    keyring("install", new)
    keyring("use", new)
    assert "primary key" in keyring("remove", new, check=False).stderr
    keyring("remove", old)
    assert keyring("list").stdout.splitlines()[1:] == ["Key", new]
    us.kill()
    us.start()  # the keyring counts, not the configuration
    wait_until(lambda: members(us) == both, 60, "gossip with the new key")
    assert old not in json.dumps(us.get("/v1/agent/self"))
