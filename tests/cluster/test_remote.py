# SPDX-License-Identifier: Apache-2.0
"""A client agent on another machine than its server."""

import fleet
import pytest
from cluster import wait_until
from jobs import job, main_pid

pool = fleet.pool_fixture()


@pytest.fixture
def agents(pool):
    return pool.fleet(3, in_server=fleet.FREQUENT_HEARTBEATS)


def on(agents, alloc):
    """The agent whose node runs the allocation."""
    return next(a for a in agents if a.host.label == alloc["NodeName"])


def listeners(host):
    lines = host.run("ss", "-tlnH").stdout.splitlines()
    return {line.split()[3].rsplit(":", 1)[1] for line in lines}


def test_a_job_runs_on_other_machines_and_is_reached_through_the_server(agents):
    """Placed, started, reported; logs, files, usage and restarts go through the server, though the
    clients listen on no port for it."""
    server = agents[0]
    server.run_job(job("far", "echo hello from $(hostname); exec sleep 100000", count=4))
    found = server.wait_allocs("far", count=4)
    assert {a["NodeName"] for a in found} == {"h2", "h3"}
    for agent in agents[1:]:
        assert "4647" not in listeners(agent.host)
    alloc = found[0]
    assert main_pid(on(agents, alloc), alloc)
    logs = wait_until(lambda: server.cli("alloc", "logs", alloc["ID"]).stdout, 60, "a log")
    assert logs.startswith("hello from ")
    names = server.cli("alloc", "fs", alloc["ID"], "alloc/logs").stdout
    assert "t.stdout.0" in names
    usage = server.get(f"/v1/client/allocation/{alloc['ID']}/stats")
    assert usage["Tasks"]["t"]["Timestamp"] > 0
    assert "History" not in usage["Tasks"]["t"]
    with_history = f"/v1/client/allocation/{alloc['ID']}/stats?history=true"
    history = wait_until(lambda: server.get(with_history)["Tasks"]["t"]["History"], 60, "a sample")
    assert set(history[0]) == {"Timestamp", "CPU", "Memory"}
    session = server.cli(
        "alloc", "exec", alloc["ID"], "sh", "-c", "tr a-z A-Z; exit 3", stdin="loud", check=False
    )
    assert (session.stdout, session.returncode) == ("LOUD", 3), session.stderr
    pid = main_pid(on(agents, alloc), alloc)
    server.cli("alloc", "restart", alloc["ID"])
    wait_until(lambda: main_pid(on(agents, alloc), alloc) not in (None, pid), 60, "a new process")
    host = server.get(f"/v1/client/stats?node_id={alloc['NodeID']}")
    assert host["Uptime"] > 0 and "History" not in host
    assert "History" in server.get(f"/v1/client/stats?node_id={alloc['NodeID']}&history=true")


def test_any_agent_answers_the_api(agents):
    """A client's own HTTP port leads to the server, and to another client's allocations."""
    server, two, three = agents
    two.run_job(job("asked", "echo here; exec sleep 100000", count=2))
    found = server.wait_allocs("asked", count=2)
    assert two.get("/v1/status/leader") == f"{server.host.address}:4647"
    assert {n["Name"] for n in three.get("/v1/nodes")} == {"h2", "h3"}
    for agent in agents:
        for alloc in found:
            text = wait_until(lambda a=agent, x=alloc: a.cli("alloc", "logs", x["ID"]).stdout, 60)
            assert text == "here\n"


def test_clients_outlive_their_server(agents):
    """kill -9 of the server: tasks run on, clients come back, and what happened meanwhile is told."""
    server = agents[0]
    server.run_job(job("stays", count=2))
    found = server.wait_allocs("stays", count=2)
    pids = {a["ID"]: main_pid(on(agents, a), a) for a in found}
    server.kill()
    server.start()
    server.wait_leader()
    server.wait_nodes(2)
    server.run_job(job("after", count=2))
    server.wait_allocs("after", count=2, timeout=60)
    assert {a["ID"]: main_pid(on(agents, a), a) for a in found} == pids
    purge_far(agents, "stays")


def purge_far(agents, name):
    """Stopped by the server, ended on the clients."""
    found = agents[0].allocs(name)
    agents[0].cli("job", "stop", "-purge", "-detach", name)
    wait_until(
        lambda: not any(main_pid(on(agents, a), a) for a in found), 60, f"no process of {name}"
    )


def test_a_client_that_is_cut_off_comes_back(agents):
    """No heartbeat: the node is down and its work moves; with the link it is ready again."""
    server, two, three = agents
    server.run_job(job("moves", count=1))
    alloc = server.wait_allocs("moves")[0]
    lost = on(agents, alloc)
    other = next(a for a in (two, three) if a is not lost)
    lost.host.cut()
    wait_until(
        lambda: [n for n in server.get("/v1/nodes") if n["Status"] == "down"], 120, "a node down"
    )
    wait_until(
        lambda: [
            a
            for a in server.allocs("moves")
            if a["NodeName"] == other.host.label and a["ClientStatus"] == "running"
        ],
        60,
        "the job on the other node",
    )
    lost.host.heal()
    server.wait_nodes(2, timeout=90)
    wait_until(lambda: main_pid(lost, alloc) is None, 60, "the old process to end")


def sleepers(agents, seconds):
    """How many tasks of a job really run on the clients. Jobs differ in how long they sleep."""
    found = [a.host.run("pgrep", "-xcf", f"sleep {seconds}", check=False) for a in agents[1:]]
    return sum(int(one.stdout) for one in found)


def lose_state(agent):
    agent.stop()
    agent.host.run("rm", "-rf", agent.data_dir)
    agent.start()
    agent.wait_leader()


def test_clients_follow_what_comes_after_all_servers_were_lost(pool):
    """An older state is restored: what it wants runs, nothing else does, also where the agent has
    restarted since or was away. Then nothing is: what ran goes on until there is other work."""
    agents = fleet.start(pool.hosts(3), fleet.FREQUENT_HEARTBEATS + '\nheartbeat_grace = "30s"')
    server, two, three = agents
    jobs = {"web": 200001, "once": 200002, "later": 200003, "fresh": 200004}
    text = lambda name, **more: job(name, f"exec sleep {jobs[name]}", **more)
    runs = lambda: [sleepers(agents, seconds) for seconds in jobs.values()]
    server.run_job(text("web", count=2))
    server.run_job(text("once", kind="batch"))
    wait_until(lambda: runs() == [2, 1, 0, 0], 60, "the first jobs")
    server.host.run("touch", "/root/state.snap.tmp")  # left behind by one that was cut off
    saved = server.cli("operator", "snapshot", "save", "/root/state.snap")
    assert "ACL tokens" in saved.stderr
    for count in (5, 1, 4):
        server.cli("job", "scale", "-detach", "web", str(count))
        wait_until(lambda n=count: sleepers(agents, jobs["web"]) == n, 60, f"{count} tasks")
    server.cli("job", "stop", "-detach", "once")
    server.run_job(text("later", count=2))
    wait_until(lambda: runs() == [4, 0, 2, 0], 60, "what came later")

    lose_state(server)
    for agent in (two, three):
        wait_until(lambda a=agent: "have lost their state" in a.host.journal(), 90, "a word of it")
    assert runs() == [4, 0, 2, 0]
    two.kill()
    two.start()
    three.host.cut()
    server.cli("operator", "snapshot", "restore", "/root/state.snap")
    three.host.heal()
    wait_until(lambda: runs() == [2, 1, 0, 0], 60, "what the restored state wants")
    server.cli("job", "stop", "-detach", "web")
    wait_until(lambda: runs() == [0, 1, 0, 0], 60, "the end of a restored job")

    lose_state(server)
    server.wait_nodes(2, timeout=90)
    server.run_job(text("fresh", kind="system"))
    wait_until(lambda: runs() == [0, 0, 0, 2], 90, "only what the servers know")
    assert "stops: the servers do not know it" in two.host.journal() + three.host.journal()

    two.stop()
    two.host.run("rm", "-rf", two.data_dir + "/client")
    two.start()
    wait_until(lambda: "are of another node" in two.host.journal(), 60, "a word of what is left")
