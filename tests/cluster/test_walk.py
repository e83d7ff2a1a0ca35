# SPDX-License-Identifier: Apache-2.0
"""A sanitized agent, server and client in one, under a random walk of everyday use (walk.py).

NOMAD_TEST_SEED selects another sequence of steps, and NOMAD_TEST_SCALE multiplies their number.
A race that the walk has found by chance gets a test here that always provokes it."""

import os
import re

import cluster
import jobs
import peers
import pytest
from cluster import wait_until
from conftest import boot, drop, need_binary
from peer_servers import Consul, Vault, require

pytest.register_assert_rewrite(
    "walk", "walk_base", "walk_jobs", "walk_features", "walk_scheduling", "walk_csi", "walk_agent"
)
import walk  # noqa: E402
import walk_scheduling  # noqa: E402
from walk_base import Walk  # noqa: E402
from walk_features import template  # noqa: E402

SEED = os.environ.get("NOMAD_TEST_SEED") or "1"
SCALE = int(os.environ.get("NOMAD_TEST_SCALE") or 1)
ROUNDS = 1 if SCALE == 1 else 2 * SCALE  # Every kind of step occurs in each round.
SANITIZED = f"{cluster.ROOT}/build-san/nomad"
RENDERER = f"{cluster.ROOT}/build-san/src/client/render/nomad-render"
# The agent exits at its first error, and the sanitizer's report goes to the journal. So does the
# stack of an agent that hangs in shutdown; systemd's timeout starts when the agent reports
# stopping.
OPTIONS = [
    "Environment=ASAN_OPTIONS=detect_leaks=1:detect_stack_use_after_return=1:handle_abort=1",
    "Environment=UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1",
    "NotifyAccess=main",
    "TimeoutStopSec=45",
    "TimeoutStopFailureMode=abort",
]


def need_sanitized_binary():
    need_binary()
    if not os.access(SANITIZED, os.X_OK):
        pytest.skip(f"{os.path.relpath(SANITIZED, cluster.ROOT)} is not built")


def start_agent(host, config):
    """The packaged units do not suit: they would run the release build's helper programs, and their
    system call filter forbids the ptrace() that LeakSanitizer needs."""
    one = cluster.Agent(host, args=[], config=config, packaged=False)
    one.binary = SANITIZED
    one.properties += OPTIONS
    return jobs.ready(one.start())


def reports(host):
    """Returns the sanitizer reports, including those of helpers that systemd runs."""
    journal = host.run("journalctl", "--no-pager", "-o", "cat").stdout
    return re.findall(r"^.*(?:AddressSanitizer|LeakSanitizer|runtime error:).*$", journal, re.M)


@pytest.fixture(scope="module")
def finished(host):
    """Runs the walk with the peers that are installed, and returns it after the agent's exit."""
    need_sanitized_binary()
    assert SCALE >= 1, "NOMAD_TEST_SCALE must be at least 1"
    servers = {}
    if peers.find("vault"):
        servers["vault"] = Vault(host).start()
    if peers.find("consul"):
        servers["consul"] = Consul(host).start("root")
    config = jobs.CONFIG + walk_scheduling.CONFIG
    config += "".join(walk.PEER_CONFIG[name] for name in servers)
    one = Walk(start_agent(host, config), SEED, servers)
    try:
        walk.go(one, ROUNDS)
    finally:
        print(*one.log, sep="\n")
        for name, seconds in one.seconds.most_common(10):
            print(f"{seconds:5.1f} s in {name}")
        print(f"NOMAD_TEST_SEED={SEED} NOMAD_TEST_SCALE={SCALE}")
    return one


def test_everyday_use_causes_no_sanitizer_report(finished):
    assert reports(finished.agent.host) == []


@pytest.mark.parametrize("peer", ["vault", "consul"])
def test_the_walk_took_the_steps_that_need_a_peer(finished, peer):
    """A walk without a peer leaves its steps out; the skip of this test reports that."""
    require(peer)
    expected = {f: n * ROUNDS for f, n in walk.STEPS.items() if walk.PEER_OF_STEP[f] == peer}
    assert expected and {f: finished.completed[f] for f in expected} == expected


@pytest.fixture
def own_host():
    need_sanitized_binary()
    one = boot("own")
    yield one
    drop(one)


HELD_RENDERER = """#!/bin/sh
touch /run/rendering
until [ -e /run/released ]; do sleep 0.05; done
exec /var/tmp/nomad-render
"""


def test_a_rendering_outlives_an_update_of_its_allocation(own_host):
    """A worker thread renders, while an update frees the client's old copy of the allocation.
    `file` makes the thread start the renderer a second time, which is after the update here."""
    host = own_host
    host.run("cp", RENDERER, "/var/tmp/nomad-render")
    host.write("/var/tmp/held", HELD_RENDERER, "0755")
    host.run("mount", "--bind", "/var/tmp/held", RENDERER)
    agent = start_agent(host, jobs.CONFIG)
    text = '{{ file "local/in" }} {{ env "NOMAD_ALLOC_NAME" }}'
    agent.run_job(jobs.job("held", in_task=template("out", text)))
    (alloc,) = agent.wait_allocs("held", "pending")
    wait_until(lambda: host.run("test", "-e", "/run/rendering"), what="the renderer")
    host.write(jobs.alloc_path(agent, alloc, "t/local/in"), "name:")
    agent.cli("job", "stop", "-detach", "held")
    wait_until(lambda: jobs.events(agent, alloc, "Killing"), what="the update to arrive")
    host.write("/run/released", "")
    out = jobs.alloc_path(agent, alloc, "t/local/out")
    rendered = wait_until(lambda: reports(host) or host.read(out), what="the rendered file")
    assert rendered == "name: held.g[0]"
