# SPDX-License-Identifier: Apache-2.0
"""A sanitized agent, server and client in one, under a random walk of everyday use (walk.py).

NOMAD_TEST_BUDGET_S=12000 makes a long walk, NOMAD_TEST_SEED=... repeats one's steps."""

import os
import random
import time

import cluster
import jobs
import pytest
import walk
from conftest import need_binary

SECONDS = int(os.environ.get("NOMAD_TEST_BUDGET_S", 300)) // 6
SEED = os.environ.get("NOMAD_TEST_SEED") or str(random.randrange(10**6))
SANITIZED = f"{cluster.ROOT}/build-san/nomad"
# An agent ends at its first fault; what a sanitizer says of it is in the journal. So is where one
# stands that does not end when told to: it says that it stops, and systemd counts from there.
OPTIONS = [
    "Environment=ASAN_OPTIONS=detect_leaks=1:detect_stack_use_after_return=1:handle_abort=1",
    "Environment=UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1",
    "NotifyAccess=main",
    "TimeoutStopSec=45",
    "TimeoutStopFailureMode=abort",
]


@pytest.fixture
def agent(host):
    need_binary()
    if not os.access(SANITIZED, os.X_OK):
        pytest.skip(f"{os.path.relpath(SANITIZED, cluster.ROOT)} is not built")
    one = cluster.Agent(host, args=[], config=jobs.CONFIG)
    one.binary = SANITIZED
    one.properties += OPTIONS
    return jobs.ready(one.start())


def reports(host):
    """Also of the helpers that systemd runs."""
    words = "AddressSanitizer|LeakSanitizer|runtime error:"
    return host.run("journalctl", "--no-pager", "-o", "cat", "-g", words, check=False).stdout


def test_everyday_use_leaves_a_sanitized_agent_whole(agent):
    one = walk.Walk(agent, SEED)
    print(f"seed {SEED}, {SECONDS} s")
    end = time.monotonic() + SECONDS
    one.taken.append("the beginning")
    walk.add_namespace(one)
    try:
        while time.monotonic() < end:
            one.go()
        walk.clear_away(one)
        one.end()
    finally:
        print(f"{len(one.taken)} steps, the last ones:", *one.taken[-30:], sep="\n  ")
    found = reports(agent.host)
    assert "Sanitizer" not in found and "runtime error" not in found, found
