# SPDX-License-Identifier: Apache-2.0
"""The development agent: it leaves the machine as it found it."""

import signal

import cluster
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import alloc_path, job, main_pid, ready, units
from test_networks import network_leftovers

DATA = "/var/lib/nomad-dev"


@pytest.fixture
def agent(host):
    need_binary()
    one = cluster.Agent(host, packaged=False)
    one.data_dir = DATA
    yield ready(one.start())
    host.run("systemctl", "stop", one.unit, check=False)


def leftovers(agent):
    """Units and directories of a development agent that should be gone."""
    found = [u for u in agent.host.units("nomad-*") if not u.startswith("nomad-host")]
    if agent.host.run("test", "-e", DATA, check=False).returncode == 0:
        found.append(DATA)
    return found + agent.host.run("ls", "/run/nomad", check=False).stdout.split()


@pytest.mark.parametrize("sig", ["SIGTERM", "SIGINT"])
def test_an_interrupted_development_agent_takes_everything_with_it(agent, sig):
    """Ctrl-C: running and finished tasks, slices and directories are gone, the exit code is 0."""
    bridge = 'network { mode = "bridge" }'
    agent.run_job(job("runs", "sleep 100001 & exec sleep 100000", count=2, in_group=bridge))
    agent.run_job(job("ended", "exit 0", kind="batch"))
    agent.wait_allocs("runs", count=2)
    agent.wait_allocs("ended", status="complete")
    agent.kill(getattr(signal, sig))
    state = agent.host.unit(agent.unit, "Result", "ExecMainStatus", "ActiveState")
    assert state["ActiveState"] == "inactive", state
    assert leftovers(agent) == []
    assert "was admitted anyway" not in agent.host.journal(agent.unit)
    assert agent.host.run("pgrep", "-f", "sleep 10000[01]", check=False).stdout == ""


def test_a_killed_development_agent_is_cleared_by_the_next(agent):
    """kill -9 leaves tasks running; the next -dev stops them, forgets them and runs new ones."""
    agent.run_job(job("left", count=2, in_group='network { mode = "bridge" }'))
    found = agent.wait_allocs("left", count=2)
    assert all(main_pid(agent, alloc) for alloc in found)
    agent.kill()
    assert all(main_pid(agent, alloc) for alloc in found)
    agent.start()
    ready(agent)
    assert agent.get("/v1/jobs") == []
    wait_until(lambda: not any(units(agent, alloc) for alloc in found), 60, "no old unit")
    for alloc in found:
        path = alloc_path(agent, alloc, "")
        wait_until(
            lambda p=path: agent.host.run("test", "-e", p, check=False).returncode, 60, "no dir"
        )
    wait_until(lambda: not network_leftovers(agent.host), what="no old network")
    agent.run_job(job("fresh"))
    agent.wait_allocs("fresh")
    agent.kill(signal.SIGTERM)
    assert leftovers(agent) == []


def test_a_volume_that_is_still_mounted_keeps_its_files(agent):
    mount = f"mkdir /srv/left {DATA}/left; mount --bind /srv/left {DATA}/left"
    agent.host.run("sh", "-ec", f"{mount}; echo kept >/srv/left/file")
    assert agent.host.run("stat", "-c%a", "/run/nomad").stdout == "755\n"
    agent.kill(signal.SIGTERM)
    agent.host.run("sh", "-ec", f"umount {DATA}/left; rm -r {DATA}")
    assert agent.host.read("/srv/left/file") == "kept\n"


def test_a_user_without_rights_is_told_what_needs_them(host):
    """Permission denied alone leads nowhere."""
    need_binary()
    user = ["setpriv", "--reuid=nobody", "--clear-groups"]
    out = host.run(*user, cluster.NOMAD, "agent", "-dev", check=False)
    assert out.returncode == 1 and "needs root" in out.stderr and "sudo" in out.stderr, out.stderr


def test_two_agents_do_not_share_a_directory(agent):
    """A second agent on the same data directory says so and leaves the first alone."""
    done = agent.host.run("timeout", "60", cluster.NOMAD, "agent", "-dev", check=False)
    assert done.returncode == 1
    assert DATA in done.stdout + done.stderr
    agent.wait_nodes()
