# SPDX-License-Identifier: Apache-2.0
"""Tests the CPU weights and memory protection of allocations on a node configured as very large."""

import json

import pytest
from test_agent import NOMAD, ended, group_of, job_text, start_agent, until
from vm import KEPT

MB = 1 << 20
CONFIG = "/etc/nomad-shares.hcl"
DATA = f"{KEPT}/nomad"
LARGE = f"""
data_dir  = "{DATA}"
bind_addr = "127.0.0.1"

server {{
  enabled          = true
  bootstrap_expect = 1
}}

client {{
  enabled           = true
  cpu_total_compute = 1024000
}}

plugin "raw_exec" {{
  config {{
    enabled = true
  }}
}}
"""


@pytest.fixture(scope="module")
def agent(vm):
    vm.sh(f"cat >{CONFIG} <<'END'\n{LARGE}\nEND")
    start_agent(vm, f"-config={CONFIG}")
    yield vm
    vm.sh(f"systemctl stop nomad-agent nomad.slice; rm -r {DATA}", check=False)


def run(vm, name, *words, status="running", **more):
    vm.sh(f"cat >/tmp/{name}.hcl <<'END'\n{job_text(name, *words, **more)}\nEND")
    vm.run(NOMAD, "job", "run", "-detach", f"/tmp/{name}.hcl")
    until(vm, f"job/{name}/allocations", f'any(.ClientStatus | test("{status}|failed"))')
    return vm.get(f"job/{name}/allocations")[0]


def wait_value(vm, path, value):
    vm.sh(f"until [ \"$(cat {path})\" = '{value}' ]; do sleep 0.2; done")


def test_allocations_keep_their_proportion(agent):
    """This also holds when an allocation exceeds the maximum weight, and when an earlier agent or
    runc has set different weights."""
    small = run(agent, "small", "sleep", "1000", cpu=400)
    twice = run(agent, "twice", "sleep", "1000", cpu=800)
    wait_value(agent, f"{group_of(small)}/cpu.weight", 400)
    large = run(agent, "large", "sleep", "1000", cpu=40000)

    def check_weights():
        for alloc, weight in ((small, 100), (twice, 200), (large, 10000)):
            wait_value(agent, f"{group_of(alloc)}/cpu.weight", weight)
        wait_value(agent, f"{group_of(large)}/nomad-*.service/cpu.weight", 10000)

    check_weights()
    agent.sh(
        "systemctl kill -s KILL nomad-agent;"
        " until systemctl is-failed -q nomad-agent; do sleep 0.1; done;"
        " systemctl reset-failed nomad-agent"
    )
    for path in (group_of(small), f"{group_of(large)}/nomad-*.service"):
        agent.sh(f"systemctl set-property --runtime $(basename {path}) CPUWeight=77")
    start_agent(agent, f"-config={CONFIG}")
    check_weights()
    for name in ("small", "twice", "large"):
        agent.run(NOMAD, "job", "stop", "-purge", "-detach", name)


def test_a_tasks_reservation_applies_to_the_whole_machine(agent):
    """The task's slice and nomad.slice protect its reserved memory, and its slice has its
    weight."""
    alloc = run(
        agent,
        "asks",
        *("sh", "-c", "ulimit -n; exec sleep 1000"),
        resources="memory_max = 100",
        config="io_weight = 500",
    )
    wait_value(agent, f"{group_of(alloc)}/memory.low", 40 * MB)
    wait_value(agent, "/sys/fs/cgroup/nomad.slice/memory.low", 40 * MB)
    wait_value(agent, f"{group_of(alloc)}/io.weight", "default 500")
    wait_value(agent, f"{DATA}/alloc/{alloc['ID']}/alloc/logs/t.stdout.0", 65536)
    agent.run(NOMAD, "job", "stop", "-purge", "-detach", "asks")
    wait_value(agent, "/sys/fs/cgroup/nomad.slice/memory.low", 4096)


def test_a_host_oom_kill_is_not_blamed_on_the_tasks_limit(agent):
    """The test triggers the kernel's OOM killer, as if the machine had run out of memory."""
    run(agent, "victim", "sleep", "1000", config="oom_score_adj = 1000")
    agent.sh("echo f >/proc/sysrq-trigger")
    until(agent, "job/victim/allocations", 'any(.ClientStatus == "failed")')
    (alloc,) = agent.get("job/victim/allocations")
    event = ended(alloc)
    assert event["Details"]["oom_killed"] == "true", json.dumps(event)
    assert "OOM Killed: the machine was out of memory" in event["DisplayMessage"], json.dumps(event)
