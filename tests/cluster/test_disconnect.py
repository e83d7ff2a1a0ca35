# SPDX-License-Identifier: Apache-2.0
"""Nodes that are cut off and return: who runs meanwhile, and who stays."""

import json
import re
from concurrent.futures import ThreadPoolExecutor

import fleet
import pytest
from cluster import wait_until
from jobs import commands, job, main_pid, said, task_state

SERVICE = 'service {\n name = "web"\n port = "80"\n provider = "nomad"\n }'
# A machine that stands still for a moment has not lost its nodes.
QUICK = 'heartbeat_grace = "5s"\n  min_heartbeat_ttl = "1s"'

pool = fleet.pool_fixture()


@pytest.fixture
def agents(pool):
    return pool.fleet(3, in_server=QUICK)


def split(agents, alloc):
    """The agent that runs the allocation, and the other one."""
    _, two, three = agents
    return (two, three) if alloc["NodeName"] == two.host.label else (three, two)


def wait_status(server, alloc, status):
    def now():
        return server.get(f"/v1/allocation/{alloc['ID']}")["ClientStatus"] == status

    wait_until(now, 120, f"the allocation to be {status}")


def node_status(server, agent):
    return next(n["Status"] for n in server.get("/v1/nodes") if n["Name"] == agent.host.label)


def wait_found(server, *allocs):
    """By the name of their service: these and no others."""
    ids = {alloc["ID"] for alloc in allocs}
    found = lambda: {r["AllocID"] for r in server.get("/v1/service/web")}  # noqa: E731
    wait_until(lambda: found() == ids, what=f"services of {ids}")


def test_what_was_replaced_meanwhile_runs_once_again(agents):
    """Cut off: unknown, with a replacement. Back: the original goes on and the other one ends."""
    server = agents[0]
    rules = 'disconnect {\n lost_after = "10m"\n reconcile = "keep_original"\n }'
    server.run_job(job("web", in_group=f"{rules}\n{SERVICE}"))
    first = server.wait_allocs("web")[0]
    away, other = split(agents, first)
    pid = main_pid(away, first)
    wait_found(server, first)
    away.host.cut()
    wait_status(server, first, "unknown")
    assert node_status(server, away) == "disconnected"
    second = server.wait_allocs("web")[0]
    assert second["NodeName"] == other.host.label
    wait_found(server, second)
    away.host.heal()
    wait_status(server, second, "complete")
    wait_status(server, first, "running")
    wait_found(server, first)
    assert main_pid(away, first) == pid
    assert main_pid(other, second) is None


def test_what_the_servers_forgot_meanwhile_ends(agents):
    """The job is purged and its allocations collected while their node is cut off: the task knows
    nothing of it, and ends when the node is back."""
    server = agents[0]
    server.run_job(job("web"))
    first = server.wait_allocs("web")[0]
    away, _ = split(agents, first)
    away.host.cut()
    wait_until(lambda: node_status(server, away) != "ready", 60, "the node to be missed")
    server.cli("job", "stop", "-purge", "-detach", "web")
    wait_until(
        lambda: server.cli("system", "gc") is not None and not server.get("/v1/allocations"),
        60,
        "the allocations to be forgotten",
    )
    assert main_pid(away, first)
    away.host.heal()
    wait_until(lambda: main_pid(away, first) is None, 60, "the forgotten task's end")


def test_a_client_without_servers_ends_what_is_started_elsewhere(agents):
    """stop_on_client_after: nothing runs twice, though nobody can tell the client to stop."""
    server = agents[0]
    rules = 'disconnect {\n stop_on_client_after = "8s"\n }'
    server.run_job(job("web", in_group=rules, in_task='shutdown_delay = "1h"'))
    first = server.wait_allocs("web")[0]
    away, other = split(agents, first)
    away.host.cut()
    wait_until(lambda: main_pid(away, first) is None, 60, "the end of the task that is cut off")
    wait_status(server, first, "unknown")
    second = server.wait_allocs("web", timeout=60)[0]
    assert second["NodeName"] == other.host.label
    away.host.heal()
    server.wait_nodes(2, timeout=60)
    wait_until(lambda: task_state(server, first)["State"] == "dead", 60, "its end to be told")
    assert task_state(server, first)["FinishedAt"] < task_state(server, second)["StartedAt"]
    assert server.wait_allocs("web")[0]["ID"] == second["ID"]


@pytest.mark.extended
def test_an_agent_that_returns_after_stop_on_client_after_starts_no_task(agents):
    server = agents[0]
    rules = 'disconnect {\n stop_on_client_after = "6s"\n }\n restart {\n delay = "10ms"\n }'
    script = "echo start >>/run/starts; exec sleep infinity"
    server.run_job(job("web", script, in_group=rules, in_task='kill_timeout = "1s"'))
    first = server.wait_allocs("web")[0]
    away, _ = split(agents, first)
    away.host.cut()
    away.stop()
    wait_until(lambda: len(server.allocs("web")) == 2, 60, "the replacement")
    away.host.run("kill", "-9", str(main_pid(away, first)))
    away.start()
    wait_until(lambda: "no server was reached" in away.host.journal(), what="the allocation's end")
    assert away.host.read("/run/starts") == "start\n"


def why(server, name):
    return server.cli("job", "status", name).stdout


def test_a_volume_of_a_lost_node_is_waited_for(agents):
    """Its data may still be written there: the job goes on there once the node is back, or
    elsewhere once the operator says that it never will be."""
    server = agents[0]
    spec = 'type = "host"\nname = "data"\n'
    server.host.write("/tmp/volume.hcl", spec)
    for _ in range(2):
        server.cli("volume", "create", "/tmp/volume.hcl")
    asks = 'volume "data" {\n type = "host"\n source = "data"\n sticky = true\n }'
    mounts = 'volume_mount {\n volume = "data"\n destination = "/data"\n }'
    server.run_job(job("db", in_group=asks, in_task=mounts))
    first = server.wait_allocs("db")[0]
    away, other = split(agents, first)
    waits = f"on node {away.host.label}, which is down"
    away.host.cut()
    wait_until(lambda: waits in why(server, "db"), 120, "the job to say what it waits for")
    away.host.heal()
    second = wait_until(
        lambda: [a for a in server.wait_allocs("db") if a["ID"] != first["ID"]], 120, "the next one"
    )[0]
    assert second["NodeName"] == away.host.label
    away.host.cut()
    wait_until(lambda: waits in why(server, "db"), 120, "the job to wait again")
    lost = server.get("/v1/volumes/claims")[0]["VolumeID"]
    server.cli("volume", "delete", "-type", "host", "-force", lost)
    third = server.wait_allocs("db", timeout=120)[0]
    assert third["NodeName"] == other.host.label


def test_a_disk_is_found_in_a_lost_allocation_that_took_it_but_never_started(agents):
    """The directory of the allocation before it is empty, and must not pass for the disk."""
    server = agents[0]
    script = "cd $NOMAD_ALLOC_DIR/data; echo run >> runs; cat runs; exec sleep 100000"
    group = 'ephemeral_disk { migrate = true }\ndisconnect { lost_after = "1h" }'
    waits = 'template {\n destination = "local/x"\n data = "{{ nomadVar `nomad/jobs/web` }}"\n }'

    def with_event(text):
        return [a for a in server.allocs("web") if text in str(a["TaskStates"])]

    server.run_job(job("web", script, in_group=group))
    away, other = split(agents, server.wait_allocs("web")[0])
    server.run_job(job("web", script, in_group=group, in_task=waits))
    (taker,) = wait_until(lambda: with_event("waiting for"), what="the second allocation")
    assert taker["NodeName"] == away.host.label
    away.kill()
    (last,) = wait_until(lambda: with_event("Cannot take over"), 60, "the third allocation")
    assert last["NodeName"] == other.host.label
    away.start()
    server.put("/v1/var/nomad/jobs/web", {"Items": {"k": "v"}})
    wait_status(server, last, "running")
    assert wait_until(lambda: server.cli("alloc", "logs", last["ID"]).stdout) == "run\nrun\n"


# Each start adds its allocation to the disk, and prints the allocations that have used the disk.
RECORDS_STARTS = "cd $NOMAD_ALLOC_DIR/data; echo $NOMAD_ALLOC_ID >>ids; cat ids; exec sleep 100000"
HEALTHY_AT_ONCE = 'update { min_healthy_time = "1ms" }\nmigrate { min_healthy_time = "1ms" }'


def starts_on_disk(server, alloc):
    return wait_until(lambda: server.cli("alloc", "logs", alloc["ID"]).stdout).split()


def diagnosis(server):
    return json.loads(server.cli("job", "why", "-json", "db").stdout)


def deploy_with_disk(server, option):
    group = f"ephemeral_disk {{ {option} }}\n{HEALTHY_AT_ONCE}"
    server.run_job(job("db", RECORDS_STARTS, in_group=group))
    wait_until(lambda: server.get("/v1/job/db")["Stable"], what="the deployment")
    (first,) = server.wait_allocs("db")
    assert starts_on_disk(server, first) == [first["ID"]]
    return first


def wait_successor(server, alloc):
    def is_running():
        running = [a for a in server.allocs("db") if a["ClientStatus"] == "running"]
        return [a for a in running if a["CreateIndex"] > alloc["CreateIndex"]]

    return wait_until(is_running, 120, "a replacement that runs")[0]


def wait_until_held(server, holder):
    """The allocation's node is away, and no replacement is placed."""
    wait_status(server, holder, "unknown")
    assert max(a["CreateIndex"] for a in server.allocs("db")) == holder["CreateIndex"]
    assert f"`nomad disk release db {holder['ID'][:8]}`" in server.cli("job", "why", "db").stdout


def wait_for_lost_disk(server, holder):
    """Returns the replacement, once its node has been told to wait."""

    def waiting():
        pending = [a for a in server.allocs("db") if a["ClientStatus"] == "pending"]
        return [a for a in pending if re.search("node is (down|disc)", str(a["TaskStates"]))]

    (alloc,) = wait_until(waiting, 120, "a replacement that waits")
    text = server.cli("job", "why", "db").stdout
    disk = holder["ID"][:8]
    assert re.match(f'.* failing: .*disk {disk} on node "{holder["NodeName"]}": that node is', text)
    assert f"`nomad disk release db {disk}`" in text
    return alloc


def run_for_disk(server, script, disk):
    env = (f"NOMAD_ADDR=http://{server.host.address}:{server.port}", "JOB=db", f"DISK={disk}")
    return server.host.run("env", *env, "sh", "-ec", script).stdout


def disk_states(server):
    rows = [line.split() for line in server.cli("disk", "list", "db").stdout.splitlines()[1:]]
    return {row[0]: row[4] for row in rows}


@pytest.mark.extended
def test_a_required_disk_is_waited_for_until_it_is_released(agents):
    server = agents[0]
    first = deploy_with_disk(server, "required = true")
    away, other = split(agents, first)
    refused = server.cli("disk", "release", "-yes", "db", first["ID"], check=False)
    assert refused.returncode == 1 and "is running with this disk" in refused.stderr

    away.host.cut()
    wait_until_held(server, first)
    text = server.cli("node", "why", away.host.label).stdout
    assert 'job "db" waits for its ephemeral disk' in text
    server.cli("node", "drain", "-enable", "-force", "-yes", "-detach", first["NodeID"])
    wait_until(lambda: not server.get(f"/v1/node/{first['NodeID']}")["Drain"], what="the drain")
    second = wait_for_lost_disk(server, first)
    away.host.heal()
    assert wait_successor(server, first)["ID"] == second["ID"]
    assert starts_on_disk(server, second) == [first["ID"], second["ID"]]
    assert disk_states(server) == {second["ID"][:8]: "required"}

    server.cli("node", "eligibility", "-enable", first["NodeID"])
    other.host.cut()
    wait_until_held(server, second)
    assert "Canceled" in server.cli("disk", "release", "db", second["ID"], stdin="n\n").stdout
    assert disk_states(server) == {second["ID"][:8]: "required"}
    run_for_disk(server, commands("disks.md", "release"), second["ID"][:8])
    third = wait_successor(server, second)
    assert starts_on_disk(server, third) == [third["ID"]]
    (event,) = said(server, third, "Starts without the data")
    assert "an operator has released it" in event
    assert disk_states(server) == {third["ID"][:8]: "required", second["ID"][:8]: "kept"}


@pytest.mark.extended
def test_a_disk_that_was_left_behind_is_restored(agents):
    server = agents[0]
    first = deploy_with_disk(server, "migrate = true")
    away, _ = split(agents, first)
    disk = first["ID"][:8]
    away.host.cut()
    second = wait_successor(server, first)
    assert starts_on_disk(server, second) == [second["ID"]]
    assert said(server, second, f"Starts without the data of allocation {disk}: its node is down")
    assert "not while its node is away" in server.cli("disk", "list", "db").stdout

    away.host.heal()
    wait_until(lambda: main_pid(away, first) is None, 60, "the end of the lost task")
    wait_until(lambda: diagnosis(server)["Health"] == "healthy", what="a healthy job")
    text = server.cli("job", "why", "db").stdout
    assert f'disk {disk}, which node "{away.host.label}" keeps' in text
    assert "The copy expires at 20" in text and f"Next:  nomad disk restore db {disk}\n" in text
    server.cli("system", "gc")
    listed = run_for_disk(server, commands("disks.md", "list"), disk)
    assert re.search(f"{disk} .* {away.host.label} +kept .* from now +its node is down", listed)

    output = run_for_disk(server, commands("disks.md", "restore"), disk)
    assert f'has started with the data of disk "{disk}"' in output
    third = wait_successor(server, second)
    assert starts_on_disk(server, third) == [first["ID"], third["ID"]]
    assert disk_states(server) == {third["ID"][:8]: "current", second["ID"][:8]: "kept"}

    wait_status(server, second, "complete")
    server.cli("disk", "release", "-yes", "-delete", "db", second["ID"])
    assert disk_states(server) == {third["ID"][:8]: "current"}
    assert "disk-kept" not in str(diagnosis(server))


@pytest.mark.extended
def test_a_new_job_does_not_get_the_disk_of_a_purged_one(agents):
    server = agents[0]
    first = deploy_with_disk(server, "migrate = true")
    away, other = split(agents, first)
    away.host.cut()
    wait_successor(server, first)
    server.cli("job", "stop", "-purge", "-detach", "db")
    away.host.heal()
    server.wait_nodes(2, timeout=60)
    wait_until(lambda: server.cli("system", "gc") and not server.get("/v1/allocations"))
    server.cli("node", "eligibility", "-disable", other.host.label)
    assert deploy_with_disk(server, "migrate = true")["NodeID"] == first["NodeID"]


@pytest.mark.extended
def test_a_connected_client_sends_heartbeats_in_time_for_stop_on_client_after(pool):
    server, _ = pool.fleet(2, in_server='min_heartbeat_ttl = "60s"')
    rules = 'disconnect {\n stop_on_client_after = "9s"\n }'
    server.run_job(job("work", "sleep 12", kind="batch", in_group=rules))
    (alloc,) = server.wait_allocs("work")
    wait_until(lambda: task_state(server, alloc)["State"] == "dead", what="the task's end")
    assert not task_state(server, alloc)["Failed"]


@pytest.mark.extended
def test_stop_on_client_after_keeps_a_kill_timeout_that_was_lowered_in_place(pool):
    made = pool.hosts(2)
    server = fleet.server(made[0]).start()
    server.wait_leader()
    client = fleet.client(made[1], made[:1], 'max_kill_timeout = "1h"').start()
    server.wait_nodes(1)
    script = "trap '' INT; exec sleep infinity"
    update = 'update {\n min_healthy_time = "1ms"\n }\n'
    server.run_job(job("web", script, in_group=update, in_task='kill_timeout = "1h"'))
    (alloc,) = server.wait_allocs("web")
    rules = update + 'disconnect {\n stop_on_client_after = "3s"\n }'
    server.run_job(job("web", script, in_group=rules, in_task='kill_timeout = "1s"'))
    wait_until(lambda: server.get("/v1/job/web")["Stable"], what="the update")
    pid = main_pid(client, alloc)
    assert pid and len(server.allocs("web")) == 1
    client.host.cut()
    wait_until(lambda: client.host.run("test", "!", "-e", f"/proc/{pid}"), what="the task's end")


@pytest.mark.extended
def test_work_stays_where_most_nodes_vanish_at_once(pool):
    """A fault of the network, not of four machines: nothing is started anew."""
    server, *clients = pool.fleet(5, in_server=QUICK)
    server.run_job(job("web", count=8))
    before = {a["ID"] for a in server.wait_allocs("web", count=8)}
    with ThreadPoolExecutor() as together:
        list(together.map(lambda away: away.host.cut(), clients[1:]))

    def down():
        return [n for n in server.get("/v1/nodes") if n["Status"] == "down"]

    wait_until(lambda: len(down()) == 3, 60, "three nodes down")
    events = server.get(f"/v1/node/{down()[0]['ID']}")["Events"]
    assert "its work is not moved" in events[-1]["Message"]
    assert {a["ID"] for a in server.allocs("web")} == before
    # One of them is given up.
    given_up = down()[0]
    server.cli("node", "drain", "-enable", "-yes", "-detach", given_up["ID"])
    wait_until(lambda: {a["ID"] for a in server.allocs("web")} > before, 60, "replacements")
    for away in clients[1:]:
        away.host.heal()
    server.wait_nodes(4, timeout=60)
    server.wait_allocs("web", count=8)
