# SPDX-License-Identifier: Apache-2.0
"""The cases of resizing that take too long for the gate. The agent keeps its state on disk."""

import json

import alike
import pytest
from test_agent import NOMAD, group_of, start_agent, until
from test_resources import MIB, submit, wait_for
from vm import KEPT

RUNNING = '.ClientStatus == "running"'


@pytest.fixture(scope="module")
def agent(vm):
    alike.prepare(vm)
    roles = ("-server", "-client", "-bootstrap-expect=1", "-bind=127.0.0.1")
    start_agent(vm, *roles, f"-data-dir={KEPT}/resize", f"-config={alike.CONFIG}")
    yield vm
    alike.clean_up(vm)


def run_task(vm, name, driver, script, **config):
    submit(vm, alike.job_text(name, {driver: alike.runs(driver, script, **config)}, kind="batch"))
    alloc = wait_for(vm, name, RUNNING)
    return f"{group_of(alloc)}/{'*.scope' if driver == 'docker' else '*-t-*.service'}"


def resize(vm, name, flags):
    """Returns the output and the exit status."""
    return vm.sh(f"{NOMAD} job resize {flags} {name} 2>&1", check=False)


@pytest.mark.parametrize("driver", ["exec", "docker"])
def test_a_task_that_keeps_filling_its_cache_shrinks_to_what_it_holds(agent, driver):
    fill = "busybox dd if=/dev/zero bs=1M"
    script = f"{fill} of=/dev/shm/held count=20; "
    script += f"while {fill} of=/local/cache count=70 conv=notrunc; do :; done"
    cgroup = run_task(agent, driver, driver, script)
    agent.sh(f"until [ $(cat {cgroup}/memory.current) -gt {70 * MIB} ]; do sleep 0.2; done")
    shown, status = resize(agent, driver, "-memory=40")
    assert status == 0, shown
    shown, status = resize(agent, driver, "-memory=16 -cpu=77")
    assert status == 1 and "keeps its limit of 40 MiB" in shown
    agent.sh("systemctl restart nomad-agent; systemctl daemon-reload")
    wait_for(agent, driver, f'{RUNNING} and .ResizeState == "failed"')
    assert agent.sh(f"cd {cgroup}; cat memory.max memory.high memory.swap.max").split() == [
        str(40 * MIB),
        "max",
        "0",
    ]
    assert resize(agent, driver, "-memory=40")[1] == 0
    (report,) = json.loads(agent.run(NOMAD, "job", "usage", "-json", driver))
    assert (
        report["Usage"]["MemoryPeakBytes"] > 70 * MIB and report["SuggestedMemoryMB"] <= 48
    ), report
    agent.run(NOMAD, "job", "stop", "-detach", driver)


@pytest.mark.parametrize("driver", ["exec", "docker"])
def test_the_limit_can_be_removed_and_set_again(agent, driver):
    name = f"unlimited-{driver}"
    cgroup = run_task(agent, name, driver, "exec sleep 1000")
    for flags, wanted in (
        ("-memory-max=-1", ["max", 80 * MIB]),
        ("-memory-max=0 -memory=32", [32 * MIB, 0]),
    ):
        shown, status = resize(agent, name, flags)
        assert status == 0, shown
        assert agent.sh(f"cd {cgroup}; cat memory.max memory.low").split() == list(map(str, wanted))
        assert wanted[0] != "max" or agent.sh(f"cat {cgroup}/../memory.max").strip() == "max"


def test_a_containers_hard_limit_stays(agent):
    cgroup = run_task(agent, "hard", "docker", "exec sleep 1000", memory_hard_limit=128)
    assert resize(agent, "hard", "-memory=32")[1] == 0
    assert agent.sh(f"cd {cgroup}; cat memory.max memory.low").split() == [
        str(128 * MIB),
        str(32 * MIB),
    ]


def test_a_virtual_machine_is_replaced(agent):
    run_task(agent, "machine", "qemu", "")
    assert resize(agent, "machine", "-memory=96")[1] == 0
    until(agent, "job/machine/allocations", f"any(.JobVersion == 1 and {RUNNING})")
    assert len(agent.get("job/machine/allocations")) == 2
