# SPDX-License-Identifier: Apache-2.0
"""Servers that come, go, lose their disk or are all that is left; snapshots of their state."""

import os
import signal

import cluster
import fleet
import pytest
from cluster import wait_until
from jobs import job

SPOIL_LOG = f"{cluster.ROOT}/build-san/tests/cluster/spoil_log"
QUICK = """
autopilot {
  server_stabilization_time = "1s"
}
"""

pool = fleet.pool_fixture()


@pytest.fixture
def servers(pool):
    return fleet.start_servers(pool.hosts(3), 3, more=QUICK)


def members(agent):
    """Node name to (ID, has a vote), as the leader's log says."""
    answer = agent.get("/v1/operator/raft/configuration?stale")
    return {s["Node"].split(".")[0]: (s["ID"], s["Voter"]) for s in answer["Servers"]}


def wait_voters(agent, names):
    def there():
        return {n for n, (_, voter) in members(agent).items() if voter} == set(names)

    wait_until(there, 60, f"votes for {names}")


@pytest.mark.extended
def test_a_server_without_its_disk_is_a_new_one(servers):
    """It gets another ID and the whole state, and its vote once it is healthy."""
    one, two, three = servers
    one.run_job(job("kept"), "kept")
    old = members(one)["h3"][0]
    three.kill()

    def metrics():
        return "".join(server.get("/v1/metrics?format=prometheus") for server in (one, two))

    alarms = ("autopilot_healthy 0\n", "autopilot_failure_tolerance 0\n", "raft_leader_lastContact")
    wait_until(lambda: all(alarm in metrics() for alarm in alarms), what="metrics of the failure")
    three.host.run("rm", "-rf", three.data_dir)
    three.start()
    wait_until(lambda: members(one).get("h3", (old,))[0] != old, 60, "a new server in h3's place")
    wait_voters(one, ["h1", "h2", "h3"])
    wait_until(lambda: "kept" in {j["ID"] for j in three.get("/v1/jobs?stale")}, 60, "the state")
    health = wait_until(lambda: one.get("/v1/operator/autopilot/health"), 60, "healthy servers")
    assert health["FailureTolerance"] == 1


@pytest.mark.extended
def test_one_that_leaves_is_no_member(pool):
    """`systemctl stop` with leave_on_terminate: gone at once, and the others need one vote less."""
    one, two, three = fleet.start_servers(pool.hosts(3), 3, more="leave_on_terminate = true\n" + QUICK)
    three.stop()
    wait_until(lambda: set(members(one)) == {"h1", "h2"}, 60, "two members")
    known = lambda: {m["Name"]: m["Status"] for m in one.get("/v1/agent/members")["Members"]}
    wait_until(lambda: known()["h3.global"] == "left", 60, "the third to have left")
    two.stop()
    one.wait_leader()
    one.run_job(job("alone"), "alone")


def test_a_saved_state_comes_back_on_every_server(servers):
    """Damage is refused before anything changes."""
    one, two, three = servers
    one.run_job(job("before"), "before")
    two.cli("operator", "snapshot", "save", "/root/state.snap")
    assert "Index" in two.cli("operator", "snapshot", "inspect", "/root/state.snap").stdout
    two.run_job(job("after"), "after")
    two.host.run("sh", "-c", "head -c 500 /root/state.snap >/root/cut.snap")
    refused = two.host.http("PUT", "/v1/operator/snapshot", b"no snapshot" * 10)
    assert refused[0] == 400 and "not a snapshot" in refused[2]
    assert two.cli("operator", "snapshot", "restore", "/root/cut.snap", check=False).returncode == 1
    assert {j["ID"] for j in one.get("/v1/jobs")} == {"before", "after"}
    two.cli("operator", "snapshot", "restore", "/root/state.snap")
    for agent in servers:
        wait_until(
            lambda a=agent: {j["ID"] for j in a.get("/v1/jobs?stale")} == {"before"},
            60,
            f"the saved state on {agent.host.label}",
        )
    one.run_job(job("more"), "more")


def test_the_last_server_goes_on_after_recovery(servers):
    """Two of three are gone for good: one command, and the third leads; new ones join it."""
    one, two, three = servers
    one.run_job(job("kept"), "kept")
    wait_until(lambda: three.get("/v1/jobs?stale"), 60, "the job on the third server")
    for lost in (one, two):
        lost.kill()
        lost.host.run("rm", "-rf", lost.data_dir)
    wait_until(lambda: three.host.http("GET", "/v1/jobs")[0] == 500, 60, "no leader")
    running = three.cli("operator", "raft", "recover", "-yes", three.data_dir, check=False)
    assert "another process" in running.stderr
    three.stop()
    three.cli("operator", "raft", "recover", "-yes", three.data_dir)
    three.start()
    three.wait_leader()
    assert {j["ID"] for j in three.get("/v1/jobs")} == {"kept"}
    one.start()
    two.start()
    wait_voters(three, ["h1", "h2", "h3"])


def test_a_lost_server_gives_up_its_own_changes_after_a_recovery(servers):
    """It has applied an entry that the recovered server lacks, so it has to start twice."""
    leader = fleet.wait_leader(servers)
    survivor, lost = (agent for agent in servers if agent is not leader)
    leader.run_job(job("kept"), "kept")
    wait_until(lambda: survivor.get("/v1/jobs?stale"), what="the job on the survivor")
    survivor.stop()
    leader.run_job(job("lost"), "lost")
    wait_until(lambda: lost.get("/v1/job/lost?stale"), what="the second job")
    lost.stop()
    leader.stop()
    survivor.cli("operator", "raft", "recover", "-yes", survivor.data_dir)
    survivor.start().wait_leader()
    lost.properties.append("Restart=on-failure")
    lost.start()
    wait_voters(survivor, sorted([survivor.host.label, lost.host.label]))
    assert [j["ID"] for j in lost.get("/v1/jobs?stale")] == ["kept"]


def test_servers_go_on_without_an_entry_that_none_can_read(servers):
    """Who leads ends at it and names the command that leaves it out. All else is there, everywhere."""
    if not os.access(SPOIL_LOG, os.X_OK):
        pytest.skip(f"{os.path.relpath(SPOIL_LOG, cluster.ROOT)} is not built")
    servers[0].run_job(job("kept"), "kept")
    for one in servers:
        wait_until(lambda a=one: a.get("/v1/jobs?stale"), 60, "the job on every server")
    for one in servers:
        one.send(signal.SIGKILL)
    for one in servers:
        wait_until(lambda a=one: not a.alive(), 60, "the end of a killed server")
    log = f"{servers[0].data_dir}/server/raft"
    index = min(int(one.host.run(SPOIL_LOG, log).stdout) for one in servers)
    for one in servers:
        one.host.run(SPOIL_LOG, log, str(index))
        one.start()
    ended = wait_until(lambda: [a for a in servers if not a.alive()], 60, "an end at that entry")
    said = f"log entry {index} cannot be applied: Bad message"
    assert said in ended[0].host.journal(ended[0].unit)
    repair = ["operator", "raft", "repair"]
    for one in servers:
        one.host.run("systemctl", "stop", one.unit, check=False)
    for one in servers:
        assert f"Entry {index} of term" in one.cli(*repair, one.data_dir).stdout
        one.cli(*repair, "-yes", one.data_dir)
        one.start()
    fleet.wait_leader(servers)
    servers[1].run_job(job("more"), "more")
    for one in servers:
        names = lambda a=one: {j["ID"] for j in a.get("/v1/jobs?stale")}
        wait_until(lambda: names() == {"kept", "more"}, 60, "both jobs on every server")
