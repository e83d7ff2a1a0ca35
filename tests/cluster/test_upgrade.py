# SPDX-License-Identifier: Apache-2.0
"""Tests an upgrade from the previous release: all data is loaded, and tasks keep running.

NOMAD_TEST_PREVIOUS names the binary of that release. Without it, the current binary is used twice.
"""

import os

import cluster
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import CONFIG, job, main_pid, ready

PREVIOUS = os.environ.get("NOMAD_TEST_PREVIOUS")


@pytest.fixture
def agent(host):
    """An agent of the previous release."""
    need_binary()
    one = cluster.Agent(host, args=[], config=CONFIG)
    one.binary = PREVIOUS or one.binary
    return ready(one.start())


def test_an_upgraded_agent_keeps_its_tasks_and_state(agent):
    """Services keep their processes, batch jobs are not rerun, and logs and states are
    preserved."""
    agent.run_job(job("stays", "echo begun; exec sleep 100000", count=2))
    agent.run_job(job("once", "echo ran >>/tmp/ran; echo said", kind="batch"))
    stays = agent.wait_allocs("stays", count=2)
    (once,) = agent.wait_allocs("once", status="complete")
    pids = [main_pid(agent, a) for a in stays]
    assert all(pids)
    agent.kill()
    agent.binary = cluster.NOMAD
    agent.start()
    ready(agent)
    agent.run_job(job("after"))
    agent.wait_allocs("after")
    assert [main_pid(agent, a) for a in stays] == pids
    assert {a["ID"] for a in agent.allocs("stays")} == {a["ID"] for a in stays}
    assert agent.host.read("/tmp/ran") == "ran\n"
    assert agent.cli("alloc", "logs", once["ID"]).stdout == "said\n"
    for alloc in stays:
        assert agent.cli("alloc", "logs", alloc["ID"]).stdout == "begun\n"
    for name in ("stays", "once", "after"):
        agent.cli("job", "stop", "-purge", name)
    wait_until(lambda: not any(main_pid(agent, a) for a in stays), 60, "their end")
