# SPDX-License-Identifier: Apache-2.0
"""Shrinking memory and measuring usage, which need real cgroup controllers."""

import json
import re

import pytest
from test_agent import NOMAD, ended, group_of, job_text, start_agent, until
from vm import KEPT

MIB = 1 << 20
FIFO = "/run/task-commands"
OBEY = f"while :; do . {FIFO}; echo >{FIFO}.done; done"
REVERTS = 'update {\n auto_revert = true\n min_healthy_time = "1ms"\n }\n'


@pytest.fixture(scope="module")
def agent(vm):
    vm.sh(f"mkfifo {FIFO} {FIFO}.done")
    start_agent(vm, "-dev", f"-alloc-dir={KEPT}/alloc")
    yield vm
    vm.sh(f"systemctl stop nomad-agent nomad.slice; rm -f {FIFO}* /dev/shm/held", check=False)


def wait_for(vm, name, condition):
    until(vm, f"job/{name}/allocations", f"any({condition})")
    (alloc,) = vm.get(f"job/{name}/allocations")
    return alloc


def submit(vm, text):
    vm.sh(f"{NOMAD} job run -detach - <<'END'\n{text}\nEND")


def run_in_task(vm, command):
    vm.sh(f"echo '{command}' >{FIFO}; cat {FIFO}.done")


def read_limits(vm, alloc):
    return vm.sh(
        f"cd {group_of(alloc)}/*-t-*.service; cat memory.max memory.high cpu.weight"
    ).split()


def test_shrinking_reclaims_the_cache_and_never_kills(agent):
    submit(agent, job_text("shrinks", "/bin/sh", "-c", OBEY))
    alloc = wait_for(agent, "shrinks", '.ClientStatus == "running"')
    run_in_task(agent, "fallocate -l 16M /dev/shm/held; dd if=/dev/zero of=cache bs=1M count=18")
    assert int(agent.run("cat", f"{group_of(alloc)}/memory.current")) > 32 * MIB
    agent.run(NOMAD, "job", "resize", "-memory=24", "shrinks")
    assert read_limits(agent, alloc) == [str(24 * MIB), "max", "333"]

    shown, code = agent.sh(f"{NOMAD} job resize -memory=12 -cpu=100 shrinks 2>&1", check=False)
    assert code == 1 and "cannot be reclaimed" in shown and "keeps its limit of 24 MiB" in shown
    assert read_limits(agent, alloc) == [str(24 * MIB), "max", "100"]
    shown = agent.run(NOMAD, "alloc", "status", alloc["ID"])
    assert "Resize failed: " in shown and "Resize Failed" in shown and "/24 MiB" in shown

    run_in_task(agent, "rm /dev/shm/held")
    wait_for(agent, "shrinks", ".ResizeState == null")
    agent.sh(f"until grep -qx {56 * MIB} {group_of(alloc)}/memory.max; do sleep 0.1; done")
    agent.sh(f"echo 'exec busybox tail /dev/zero' >{FIFO}")
    alloc = wait_for(agent, "shrinks", '.ClientStatus == "failed"')
    assert "memory limit 12 MiB, the task peaked at" in ended(alloc)["DisplayMessage"]
    oom_kill = "journalctl -p err NOMAD_JOB=shrinks MESSAGE_ID=9c5054104be44507a42f9359f46e5d7b"
    agent.sh(f"until {oom_kill} | grep 'memory limit 12 MiB'; do sleep 0.2; done")


@pytest.mark.extended
def test_a_refused_shrink_fails_its_deployment_and_is_reverted_in_place(agent):
    text = job_text("reverts", "/bin/sh", "-c", OBEY).replace('"batch"', '"service"')
    text = re.sub(r"reschedule {[^}]*}", "", text)
    submit(agent, text.replace("restart {", REVERTS + "restart {"))
    run_in_task(agent, "fallocate -l 16M /dev/shm/held")
    until(agent, "job/reverts", ".Stable")
    assert agent.run(NOMAD, "job", "resize", "-memory=12", "reverts", check=False)[1] == 1
    until(agent, "job/reverts", ".Stable and .Version == 2")
    (alloc,) = agent.get("job/reverts/allocations")
    assert "ResizeState" not in alloc and "Outages" not in alloc["TaskStates"]["t"]
    assert read_limits(agent, alloc)[0] == str(40 * MIB)
    agent.run(NOMAD, "job", "stop", "-detach", "reverts")
    wait_for(agent, "reverts", '.ClientStatus == "complete"')


@pytest.mark.extended
def test_an_oom_kill_after_a_shrink_keeps_the_earlier_peak(agent):
    """The burst comes after the first sample of a service, and long before the second."""
    text = job_text("bursts", "/bin/sh", "-c", OBEY).replace('"batch"', '"service"')
    submit(agent, text.replace("restart {", 'update { min_healthy_time = "2s" }\nrestart {'))
    until(agent, "job/bursts", ".Stable")
    run_in_task(agent, "fallocate -l 30M /dev/shm/burst; rm /dev/shm/burst")
    agent.run(NOMAD, "job", "resize", "-memory=12", "bursts")
    agent.sh(f"echo 'exec busybox tail /dev/zero' >{FIFO}")
    alloc = wait_for(agent, "bursts", '.ClientStatus == "failed"')
    assert alloc["TaskStates"]["t"]["Usage"]["MemoryPeakBytes"] > 30 * MIB


@pytest.mark.extended
def test_the_usage_includes_the_last_moment_of_a_task(agent):
    script = "exec busybox dd if=/dev/zero of=data bs=24M count=1 oflag=direct"
    stat = "/sys/fs/cgroup$(cut -c4- /proc/self/cgroup)/cpu.stat"
    spin = f"until grep -q 'nr_throttled ..' {stat}; do :; done"
    submit(
        agent,
        job_text(
            "brief", "/bin/sh", "-c", f"{spin}; {script}", config="cpu_hard_limit = true", cpu=600
        ),
    )
    alloc = wait_for(agent, "brief", '.ClientStatus | test("complete|failed")')
    used = alloc["TaskStates"]["t"]["Usage"]
    assert 24 * MIB < used["MemoryPeakBytes"] < 28 * MIB and not used["MemorySampled"], used
    assert 24 * MIB <= used["WrittenBytes"] < 26 * MIB, used
    assert min(used[key] for key in ("ThrottledTime", "CPUStallTime", "IOStallTime")) > 0, used
    (report,) = json.loads(agent.run(NOMAD, "job", "usage", "-json", "brief"))
    assert (report["RequestedMemoryMB"], report["SuggestedMemoryMB"]) == (40, 32), report
    gauge = '.Name == "nomad.client.allocs.usage.memory_peak" and .Labels.job == "brief"'
    until(agent, "metrics", f".Gauges | any({gauge} and .Value > {24 * MIB})")
