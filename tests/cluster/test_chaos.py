# SPDX-License-Identifier: Apache-2.0
"""Jobs come, change and go through every server while servers are killed, cut off, paused, filled up
and sent to other times. What clients saw and what is left must fit together (history.py).

Each kind of fault happens at least once, in an order that the seed decides. NOMAD_TEST_SEED chooses
another seed, and NOMAD_TEST_SCALE=20 makes a long run with more kinds of fault."""

import collections
import contextlib
import os
import re
import time

import chaos
import cluster
import fleet
import history
import pytest
from cluster import wait_until
from conftest import need_binary
from history import Request
from test_members import QUICK

SCALE = int(os.environ.get("NOMAD_TEST_SCALE") or 1)
SEED = os.environ.get("NOMAD_TEST_SEED", "1")
CLOCK_JUMP = f"{cluster.ROOT}/build-san/tests/cluster/clock_jump.so"
NEXT_RELEASE = f"{cluster.ROOT}/build-san/tests/cluster/nomad_next"
# Clocks jump by half a day: nothing is to be forgotten for its age.
KEEP = "\n".join(
    f'{what}_gc_threshold = "1000h"' for what in ("eval", "batch_eval", "job", "deployment", "node")
)


def need(path):
    need_binary()
    if not os.access(path, os.R_OK):
        pytest.skip(f"{os.path.relpath(path, cluster.ROOT)} is not built")


@pytest.fixture
def servers(hosts):
    """Three servers, each with a small disk and a clock of its own, and a client agent."""
    need(CLOCK_JUMP)

    def prepare(agent):
        agent.host.run("mkdir", "-p", agent.data_dir)
        agent.host.run("mount", "-t", "tmpfs", "-o", "size=600m", "tmpfs", agent.data_dir)
        agent.properties.append(f"Environment=LD_PRELOAD={CLOCK_JUMP} CLOCK_JUMP={chaos.CLOCK}")

    return fleet.start_servers(hosts(4), 3, KEEP, more=QUICK, prepare=prepare)


def state_of(agent):
    """All that a server shows, by what it is."""
    seen = {}
    for table in ("jobs", "allocations", "evaluations", "nodes"):
        for one in agent.get(f"/v1/{table}?stale"):
            seen[f"{table} {one['ID']}"] = one
    for name in chaos.SERVICES:
        if f"jobs {name}" in seen:
            seen[f"versions of {name}"] = agent.get(f"/v1/job/{name}/versions?stale")["Versions"]
    address = f"http://{agent.host.address}:4646/v1/operator/snapshot?stale"
    seen["snapshot"] = agent.host.run("sh", "-c", f"curl -sSf {address} | sha256sum").stdout
    return seen


def at_rest(agent):
    """Every evaluation and every job that ends has ended."""
    evals = [e for e in agent.get("/v1/evaluations") if e["Status"] == "pending"]
    jobs = [j for j in agent.get("/v1/jobs") if j["Type"] == "batch" and j["Status"] != "dead"]
    assert not evals + jobs, str((evals + jobs)[:3])
    return True


def lasting(look):
    """What there still is to find after a while."""
    found = []

    def nothing():
        found[:] = look()
        return not found

    with contextlib.suppress(TimeoutError):
        wait_until(nothing, 60)
    return found


def differences(agents):
    return list(history.check_same({agent.host.label: state_of(agent) for agent in agents}))


def what_runs(client):
    units = client.host.run(
        "systemctl", "list-units", "--plain", "--no-legend", "--state=running", "nomad-*-*.service"
    ).stdout.split("\n")
    return collections.Counter(line.split("-")[1] for line in units if line)


def wrong_tasks(agent, client):
    """Jobs of which not as many run as they ask for; and what the servers take for running, if that
    is not what runs."""
    wanted = {}
    for name in chaos.SERVICES:
        job = agent.get(f"/v1/job/{name}")
        wanted[name] = 0 if job["Stop"] else job["TaskGroups"][0]["Count"]
    live = [a for a in agent.get("/v1/allocations") if a["ClientStatus"] == "running"]
    placed = collections.Counter(a["JobID"] for a in live)
    wrong = [f"{placed[n]} of {n} run instead of {wanted[n]}" for n in wanted if placed[n] != wanted[n]]
    running, known = what_runs(client), collections.Counter(a["ID"].replace("-", "") for a in live)
    return wrong + ([] if running == known else [f"{running} run, servers know of {known}"])


def last_reads(agent, names):
    """Of every job that was asked for; those that ran once cannot have changed."""
    there = {job["ID"]: job for job in agent.get("/v1/jobs")}
    for name in names:
        request = Request("the end", "get", name, history.ABSENT, outcome="ok")
        request.begin = request.end = time.monotonic()
        if name in chaos.SERVICES:
            chaos.saw(request, agent.get(f"/v1/job/{name}"))
        elif name in there:
            request.value, request.index = name, there[name]["JobModifyIndex"]
        yield request


def times_run(client):
    ran = client.host.run("sh", "-c", "cd /var/tmp && grep -c ran once-* /dev/null").stdout.split()
    return {name: int(n) for name, n in (line.split(":") for line in ran)}


def check(journal, agents, client):
    """Once all clients have stopped and every server is back."""
    wait_until(lambda: at_rest(agents[0]), 120, "the end of all evaluations and batch jobs")
    harm = journal.harm + lasting(lambda: differences(agents))
    harm += lasting(lambda: wrong_tasks(agents[0], client))
    once = [one for one in journal.requests if one.job not in chaos.SERVICES]
    services = [one for one in journal.requests if one.job in chaos.SERVICES]
    versions = {name: agents[0].get(f"/v1/job/{name}")["Version"] for name in chaos.SERVICES}
    harm += history.check_count(services, versions)
    harm += history.check_runs(once, times_run(client))
    last = last_reads(agents[0], {one.job for one in journal.requests})
    harm += history.check_order([*journal.requests, *last])
    assert not harm, "\n".join(harm)


@contextlib.contextmanager
def submission(agents, journal):
    """Clients at every server."""
    clients = [chaos.Client(agent, journal, SEED) for agent in agents]
    for name in chaos.SERVICES:
        clients[0].put(name)
    for one in clients:
        one.start()
    try:
        yield
    finally:
        for one in clients:
            one.stop()


def test_nothing_acknowledged_is_lost(servers, tmp_path):
    agents, client = servers[:3], servers[3]
    journal = chaos.Journal()
    trouble = chaos.Trouble(agents, client, journal, SEED, long=SCALE > 1)
    steps = SCALE * len(trouble.faults)
    print(f"NOMAD_TEST_SEED={SEED}, {steps} faults; history in {tmp_path}")
    try:
        with submission(agents, journal):
            while trouble.done.total() < steps and not journal.harm:
                trouble.next()
    finally:
        (tmp_path / "history").write_text("\n".join(map(str, journal.requests)))
        print(dict(trouble.done), dict(journal.answers), *journal.texts.items(), sep="\n")
    check(journal, agents, client)


def lead(agent):
    """What the newer server writes the others must read."""
    address = f"{agent.host.address}:4647"
    agent.cli("operator", "raft", "transfer-leadership", "-peer-address", address)
    wait_until(lambda: agent.get("/v1/status/leader?stale") == address, 60, "its leadership")


def next_version():
    """Of log entries, as next_release.c writes them."""
    with open(f"{cluster.ROOT}/src/server/apply/command.h", encoding="utf-8") as header:
        return int(re.search(r"COMMAND_VERSION = (\d+)", header.read())[1]) + 1


def test_servers_are_upgraded_one_after_the_other(hosts):
    """To a release that writes another version of log entries, but not before all read it. Each
    server hands over what it has to do before it goes: no request through the others fails.
    NOMAD_TEST_PREVIOUS names the binary of an earlier release to begin with."""
    need(NEXT_RELEASE)

    def prepare(agent):
        agent.binary = os.environ.get("NOMAD_TEST_PREVIOUS", agent.binary)

    *agents, client = fleet.start_servers(hosts(4), 3, prepare=prepare)
    journal = chaos.Journal()
    trouble = chaos.Trouble(agents, client, journal, SEED)
    with submission(agents, journal):
        for one in agents:
            trouble.all_well()
            one.stop()
            one.binary = NEXT_RELEASE
            one.start()
            trouble.all_well()
            lead(one)
            trouble.all_well()
            others = [both for both in journal.texts if both[0] != one.host.label]
            assert not others, others
            journal.texts.clear()
        line = f"log entries are written in version {next_version()}"
        wait_until(lambda: line in agents[0].host.journal(agents[0].unit), 60, line)
        trouble.all_well()
    check(journal, agents, client)
