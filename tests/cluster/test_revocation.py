# SPDX-License-Identifier: Apache-2.0
"""Tests that revoked permissions stay revoked across server restarts and region replication."""

import re
from concurrent.futures import ThreadPoolExecutor

import fleet
import pytest
from cluster import Agent, wait_until
from jobs import CONFIG, commands, job, ready
from test_access import CLOSED, new_token, assert_forbidden, region

# A server handles these locally: one from its state, and one about its own process.
LOCAL_PATHS = ("/v1/acl/tokens?stale", "/v1/agent/self")

pool = fleet.pool_fixture()


def status_with(agent, token, path):
    return agent.http("GET", path, headers={"X-Nomad-Token": token["SecretID"]})[0]


def has_snapshot(agent):
    return "snap-" in agent.host.run("ls", f"{agent.data_dir}/server/raft").stdout


@pytest.fixture
def servers(pool):
    """Three servers, the leader last, and a management token that their Raft snapshots contain."""
    agents = fleet.start_servers(pool.hosts(3), 3, more=CLOSED)
    leader = fleet.wait_leader(agents)
    first = leader.put("/v1/acl/bootstrap")["SecretID"]
    for agent in agents:
        agent.token = first
    token = leader.put("/v1/acl/token", {"Name": "old", "Type": "management"})
    for i in range(20):
        leader.put(f"/v1/var/ballast/{i}", {"Items": {"a": "x" * 60000}})
    wait_until(lambda: all(has_snapshot(agent) for agent in agents), what="the snapshots")
    return sorted(agents, key=lambda agent: agent is leader), token


def delete(agent, token):
    assert agent.http("DELETE", f"/v1/acl/token/{token['AccessorID']}")[0] == 200


def first_status(agent, token, path):
    """Returns the status of the first request that a starting agent answers."""
    return wait_until(lambda: status_with(agent, token, path), what=f"an answer to {path}")


def test_a_server_catches_up_before_it_accepts_a_token(servers):
    (follower, _, leader), token = servers
    follower.stop()
    delete(leader, token)
    # The leader's pause between attempts to connect grows, which leaves time for a request.
    wait_until(lambda: leader.http("GET", "/v1/operator/autopilot/health")[0] == 429)
    follower.start()
    with ThreadPoolExecutor() as pool:
        statuses = pool.map(lambda path: first_status(follower, token, path), LOCAL_PATHS)
        assert list(statuses) == [403, 403]


def test_a_server_without_a_quorum_remembers_a_deletion(servers):
    agents, token = servers
    follower = agents[0]
    delete(agents[-1], token)
    wait_until(lambda: status_with(follower, token, LOCAL_PATHS[0]) == 403)
    newer = agents[-1].put("/v1/acl/token", {"Name": "new", "Type": "management"})
    wait_until(lambda: status_with(follower, newer, LOCAL_PATHS[0]) == 200)
    for agent in agents:
        agent.kill()
    follower.start()
    for path in LOCAL_PATHS:
        assert first_status(follower, token, path) == 403
        assert status_with(follower, newer, path) == 200


def test_a_token_is_deleted_after_a_restart_with_one_server_down(servers):
    """The other servers do not know which log format that server supports."""
    agents, token = servers
    for agent in agents:
        agent.kill()
    for agent in agents[1:]:
        agent.start()
    delete(fleet.wait_leader(agents[1:]), token)


@pytest.fixture
def regions(pool):
    """The authoritative region, another one, and a global management token that both know."""
    one, two = pool.hosts(2)
    home = region(one, "eu", 'authoritative_region = "eu"')
    home.token = home.put("/v1/acl/bootstrap")["SecretID"]
    copying, token = (
        home.put("/v1/acl/token", {"Name": name, "Type": "management", "Global": True})
        for name in ("replication", "old")
    )
    joins = 'authoritative_region = "eu"\nserver_join {\n retry_join = ["10.99.0.1:4648"]\n}'
    there = region(two, "us", joins, f'replication_token = "{copying["SecretID"]}"')
    there.token = home.token
    wait_until(lambda: status_with(there, token, "/v1/acl/tokens") == 200, what="the copy")
    return home, there, token, copying


def test_a_region_copies_deletions_before_it_accepts_a_token(regions):
    """This is checked after a restart, after a restore, and for the replication token itself."""
    home, there, token, copying = regions
    there.cli("operator", "snapshot", "save", "/tmp/old.snap")
    there.stop()
    delete(home, token)
    there.start()
    assert first_status(there, token, "/v1/acl/tokens") == 403
    there.cli("operator", "snapshot", "restore", "/tmp/old.snap")
    assert status_with(there, token, "/v1/acl/tokens") == 403
    delete(home, copying)
    wait_until(lambda: status_with(there, copying, "/v1/acl/tokens") == 403, what="the refusal")
    assert there.get("/v1/acl/tokens")


def test_a_region_keeps_its_copies_when_its_token_is_narrowed(regions):
    """The lists that such a token gets lack objects, among them policies that deny."""
    home, there, _, copying = regions
    new_token(home, "reads", 'namespace "default" { policy = "read" }')
    new_token(home, "denies", 'namespace "default" { policy = "deny" }')
    home.put("/v1/namespace/team", {"Name": "team"})
    wait_until(lambda: there.get("/v1/acl/policy/denies") and there.get("/v1/namespace/team"))
    narrow = {"Type": "client", "Policies": ["reads"]}
    home.put(f"/v1/acl/token/{copying['AccessorID']}", copying | narrow)
    there.stop()
    there.start()
    for kind in ("policies", "namespaces"):
        warning = f"the {kind} of region eu cannot be copied: Permission denied"
        wait_until(lambda w=warning: w in there.host.journal(), what=warning)
    assert there.get("/v1/acl/policy/denies") and there.get("/v1/namespace/team")
    wait_until(lambda: status_with(there, copying, "/v1/acl/tokens") == 403, what="the refusal")


@pytest.mark.extended
def test_a_refusal_names_the_region_that_a_request_was_sent_to(regions):
    there = regions[1]
    there.token = there.put("/v1/acl/token", {"Name": "local", "Type": "management"})["SecretID"]
    assert 'authoritative region "eu"' in assert_forbidden(
        there, "PUT", "/v1/namespace/n", {"Name": "n"}
    )


def test_a_region_refuses_the_snapshot_of_its_neighbour(regions):
    home, there, _, _ = regions
    there.run_job(job("theirs"))
    home.cli("operator", "snapshot", "save", "-region", "us", "/root/us.snap")
    shown = home.cli("operator", "snapshot", "inspect", "/root/us.snap").stdout
    assert shown.split()[-3:] == ["Region", "=", "us"]
    said = home.cli("operator", "snapshot", "restore", "/root/us.snap", check=False).stderr
    assert 'is of region "us"' in said
    assert not home.get("/v1/jobs")
    home.cli("operator", "snapshot", "restore", "-region", "us", "/root/us.snap")


@pytest.mark.extended
def test_a_region_is_recovered_while_the_authoritative_one_is_away(regions):
    home, there, _, copying = regions
    there.token = copying["SecretID"]
    there.run_job(job("theirs"))
    there.cli("var", "put", "kept", "word=one")
    environment = [f"NOMAD_ADDR=http://{there.host.address}:4646", f"NOMAD_TOKEN={there.token}"]

    def type_in(script):
        there.host.run("env", "-C", "/root", *environment, "sh", "-ec", script)

    def restart(authoritative, *erased):
        there.stop()
        there.host.run("rm", "-rf", *erased)
        setting = f'authoritative_region = "{authoritative}"'
        there.config = re.sub("authoritative_region = .*", setting, there.config)
        there.start().wait_leader()

    type_in("nomad operator root keyring export > outer.key")
    type_in("nomad operator snapshot save backup.snap")
    home.stop()
    restart("us", there.data_dir)
    type_in(commands("servers.md", "restore"))
    restart("eu")
    assert there.get("/v1/var/kept")["Items"] == {"word": "one"}
    home.start().wait_leader()
    home.put("/v1/namespace/later", {"Name": "later"})
    wait_until(lambda: len(there.get("/v1/namespaces")) == 2, what="the copy")
    assert [j["ID"] for j in there.get("/v1/jobs")] == ["theirs"]


POSTSTOP = """
task "after" {
  driver = "raw_exec"
  lifecycle { hook = "poststop" }
  config {
    command = "/bin/sleep"
    args    = ["100000"]
  }
}
"""


def test_a_job_cannot_outlast_its_purge_beyond_max_stop_time(pool):
    (host,) = pool.hosts(1)
    config = CONFIG.replace("127.0.0.1", host.address) + 'client {\n max_stop_time = "2s"\n}'
    agent = ready(Agent(host, args=[], config=config).start())
    agent.run_job(job("group", in_group='shutdown_delay = "24h"'))
    agent.run_job(job("task", in_task='shutdown_delay = "24h"'))
    agent.run_job(job("poststop", in_group=POSTSTOP))
    allocs = [agent.wait_allocs(name)[0] for name in ("group", "task", "poststop")]
    for alloc in allocs:
        agent.cli("job", "stop", "-purge", "-detach", alloc["JobID"])
    for alloc in allocs:
        path = f"/v1/allocation/{alloc['ID']}"
        wait_until(lambda path=path: agent.get(path)["ClientStatus"] == "complete", what="the end")
        assert "client.max_stop_time" in str(agent.get(path)["TaskStates"])
    assert host.run("pgrep", "-x", "sleep", check=False).stdout == ""
