# SPDX-License-Identifier: Apache-2.0
"""An agent that is killed before each of its steps: what ended never runs again, what runs goes on."""

import os
import shutil
import threading

import cluster
import pytest
from cluster import PATIENCE, wait_until
from conftest import boot, drop, need_binary
from dockerd import docker_host, docker_job
from jobs import CONFIG, NO_RETRY, job, main_pid, ready
from test_networks import network_leftovers
from test_tasks import KILLS

DIE_AT = f"{cluster.ROOT}/build-san/tests/cluster/die_at.so"
COUNTER = "/run/die-at"
LAST = 100
STRIDE = max(1, 15 // KILLS)
DRIVERS = ["raw_exec", "exec", *(["docker"] if shutil.which("dockerd") else [])]


class Mortal(cluster.Agent):
    """Started again at once whenever it died, each time to die a step later (die_at.c)."""

    def __init__(self, host, config):
        super().__init__(host, args=[], config=config)
        self.properties += [
            "Restart=always",
            "RestartSec=0",
            "StartLimitInterval=0",
            f"Environment=LD_PRELOAD={DIE_AT} DIE_AT={COUNTER}",
        ]

    def kill(self, check=True):
        kill = ["systemctl", "kill", "--kill-whom=main", "--signal=KILL", self.unit]
        self.host.run(*kill, check=check)

    def step(self):
        with open(f"/proc/{self.host.leader}/root{COUNTER}", encoding="utf-8") as counter:
            return int((counter.read().split() or [0])[0])

    def live(self):
        """The next start does not die any more; it may be under way already."""
        self.host.run("rm", COUNTER)
        self.kill(check=False)
        ready(self)


def job_of(driver, *args, **more):
    text = docker_job(*args, **more) if driver == "docker" else job(*args, **more)
    return text.replace('"raw_exec"', f'"{driver}"')


@pytest.fixture(scope="module")
def agent():
    need_binary()
    if not os.access(DIE_AT, os.R_OK):
        pytest.skip("die_at.so is not built")
    host = docker_host("steps") if "docker" in DRIVERS else boot("steps")
    # The test reads the output of all runs, so the client must not collect any.
    yield ready(Mortal(host, config=CONFIG + "\nclient { gc_max_allocs = 10000 }\n").start())
    drop(host)


class Orders(threading.Thread):
    """Registers jobs, each until that is acknowledged, as long as the agent dies."""

    def __init__(self, agent):
        super().__init__(daemon=True)
        self.agent, self.made, self.end = agent, [], threading.Event()
        self.start()

    def run(self):
        while not self.end.is_set():
            kind = ("batch", "sysbatch")[len(self.made) % 2]
            driver = DRIVERS[len(self.made) % len(DRIVERS)]
            name = f"once-{len(self.made)}"
            group = NO_RETRY + 'network { mode = "bridge" }\n'
            text = job_of(driver, name, f"echo {name}", kind=kind, memory=10, in_group=group)
            order = lambda: self.agent.cli("job", "run", "-detach", "-", stdin=text, check=False)
            wait_until(lambda: order().returncode == 0, 6 * LAST, "an acknowledgement")
            self.made.append(name)


def test_an_agent_killed_at_each_of_its_steps_runs_everything_once(agent):
    """Batch and sysbatch jobs of several drivers are registered meanwhile; services keep their processes."""
    for driver in DRIVERS:
        agent.run_job(job_of(driver, f"stays-{driver}", memory=10))
        agent.wait_allocs(f"stays-{driver}")
    pids = lambda: {d: main_pid(agent, a) for d in DRIVERS for a in agent.allocs(f"stays-{d}")}
    stays = pids()
    assert len(stays) == len(DRIVERS) and all(stays.values())
    agent.host.write(COUNTER, f"1 {STRIDE}\n")
    agent.kill()
    orders = Orders(agent)
    wait_until(lambda: agent.step() > LAST, 6 * LAST, "the last death")
    orders.end.set()
    agent.live()
    orders.join(PATIENCE)  # the last may not have been acknowledged yet
    assert not orders.is_alive()
    assert orders.made
    for name in orders.made:
        agent.wait_allocs(name, status="complete")
    said = f"cat {agent.data_dir}/alloc/*/alloc/logs/t.stdout.*"
    ran = lambda: sorted(agent.host.run("sh", "-c", said).stdout.split())
    wait_until(lambda: len(ran()) >= len(orders.made), what="the output of all")
    assert ran() == sorted(orders.made)
    assert pids() == stays
    wait_until(lambda: not network_leftovers(agent.host), what="nothing of their networks")
