# SPDX-License-Identifier: Apache-2.0
"""Resizing and usage with the packaged agent. These hosts may lack cgroup controllers, so the tests
read systemd's properties; tests/vm checks the kernel's limits."""

import json

import pytest
from cluster import wait_until
from jobs import (
    NO_RETRY,
    alloc_path,
    commands,
    events,
    example,
    hexid,
    job,
    main_pid,
    purge,
    ready,
    restart_hard,
    start_agent,
    task,
    task_state,
    units,
)

MIB = 1 << 20
QUICK = 'update {\n min_healthy_time = "1ms"\n }'
TEMPLATE = """template {
  data        = "{{ env `NOMAD_MEMORY_LIMIT` }}"
  destination = "local/limit"
}"""
# The shell spins until the kernel has counted 0.2 s of its CPU time.
BURN = "until read -r s </proc/$$/stat; set -- $s; shift 13; [ $(($1 + $2)) -ge 20 ]; do :; done"
BURNT = 200_000_000
AWAIT = "mkfifo $NOMAD_ALLOC_DIR/go; cat $NOMAD_ALLOC_DIR/go"


@pytest.fixture(scope="module")
def agent(host):
    return start_agent(host)


def limits(agent, alloc):
    """Returns the CPU weight, and MemoryLow and MemoryMax in MiB."""
    (unit,) = wait_until(lambda: len(found := units(agent, alloc)) == 1 and found)
    shown = agent.host.unit(unit, "CPUWeight", "MemoryLow", "MemoryMax")
    return int(shown["CPUWeight"]), int(shown["MemoryLow"]) // MIB, int(shown["MemoryMax"]) // MIB


def plan(agent, text):
    return agent.cli("job", "plan", "-", stdin=text, check=False).stdout


def test_the_manuals_example_is_resized_without_a_restart(agent):
    text = example("resources.md", 'job "worker"', {})
    agent.host.write("/tmp/worker.nomad.hcl", text)
    shown = agent.host.run("sh", "-ec", "cd /tmp\n" + commands("resources.md", "resize")).stdout
    (alloc,) = agent.allocs("worker")
    assert limits(agent, alloc) == (200, 0, 128) and "Suggested" in shown
    assert len(events(agent, alloc, "Started", "app")) == 1
    planned = plan(agent, text)
    assert "(1 resize in place)" in planned and "destroy" not in planned
    agent.cli("job", "run", "-", stdin=text)
    assert limits(agent, alloc) == (100, 0, 64)
    purge(agent, "worker")


@pytest.mark.parametrize("kind", ["service", "system"])
def test_a_resize_lasts_but_does_not_turn_the_option_on(agent, kind):
    text = job(kind, kind=kind, in_group=QUICK, in_task=TEMPLATE)
    agent.run_job(text)
    (alloc,) = agent.wait_allocs(kind)
    pid = main_pid(agent, alloc)
    agent.cli("job", "resize", "-cpu=50", "-memory=100", "-memory-max=200", kind)
    agent.host.run("systemctl", "daemon-reload")
    assert (limits(agent, alloc), main_pid(agent, alloc)) == ((50, 100, 200), pid)
    shown = agent.host.unit(f"nomad-{hexid(alloc)}.slice", "MemoryMax", "CPUWeight")
    assert shown == {"MemoryMax": str(432 * MIB), "CPUWeight": "50"}
    agent.cli("alloc", "restart", alloc["ID"])
    wait_until(lambda: main_pid(agent, alloc) not in (None, pid), what="the restart")
    assert limits(agent, alloc) == (50, 100, 200)
    assert agent.host.read(alloc_path(agent, alloc, "t/local/limit")) == "100"
    stored = agent.get(f"/v1/job/{kind}")
    stored["TaskGroups"][0]["Tasks"][0]["Resources"]["CPU"] = 60
    for later in (text, json.dumps({"Job": stored})):
        assert "(1 create/destroy update)" in plan(agent, later)
    agent.cli("job", "revert", kind, "0")
    assert len(agent.allocs(kind)) == 2
    purge(agent, kind)


def test_a_resize_survives_the_agent_and_repeats_no_batch_work(agent):
    script = "[ $NOMAD_ALLOC_INDEX = 0 ] || exec sleep 1000"
    agent.run_job(job("array", script, count=2, kind="batch"))
    agent.wait_allocs("array", "complete")
    (alloc,) = agent.wait_allocs("array")
    pid = main_pid(agent, alloc)
    bus = agent.host.unit("dbus", "MainPID")["MainPID"]
    owner = agent.host.unit("nomad", "MainPID")["MainPID"]
    agent.host.run("sh", "-c", f"kill -STOP {bus}")
    try:
        for memory in (48, 32):
            agent.cli("job", "resize", "-detach", f"-memory={memory}", "array")
            wait_until(lambda: "Resize pending" in agent.cli("alloc", "status", alloc["ID"]).stdout)
    finally:
        agent.host.run("sh", "-c", f"kill -STOP {owner}; kill -CONT {bus}")
    restart_hard(agent)
    agent.cli("job", "eval", "array")
    assert (limits(agent, alloc), main_pid(agent, alloc)) == ((20, 0, 32), pid)
    assert len(agent.allocs("array")) == 2
    purge(agent, "array")


def test_invalid_requests_change_nothing(agent):
    agent.run_job(job("two", count=0, in_group=task("u", "raw_exec", "true")))
    for flags, reason in {
        "-task=t": "One of -cpu",
        "-cpu=50": "2 tasks match",
        "-task=x -cpu=50": 'task "x" not found',
        "-group=x -cpu=50": 'group "x" not found',
        "-task=t -memory=1G": "not a whole number",
        "-task=t -memory=5": "minimum MemoryMB",
        "-task=t -memory-max=12": "should be larger",
        "-task=t -cpu=50 -check-index=1": "conflicting job modify index",
    }.items():
        done = agent.cli("job", "resize", *flags.split(), "two", check=False)
        assert done.returncode == 1 and reason in done.stderr, flags
    assert agent.get("/v1/job/two")["Version"] == 0
    text = job("two").replace("resources {", 'resources {\n resize = "live"')
    assert "resize must be" in agent.cli("job", "run", "-", stdin=text, check=False).stderr
    report = json.loads(agent.cli("job", "usage", "-json", "two").stdout)[0]
    assert (report["Allocations"], report["UsedCPU"], report["SuggestedMemoryMB"]) == (
        0,
        None,
        None,
    )


def test_cpu_time_is_kept_over_restarts_and_an_exit_without_the_agent(agent):
    script = f"mkdir $NOMAD_ALLOC_DIR/first && {{ {BURN}; exit 1; }}; {AWAIT}; {BURN}"
    policy = NO_RETRY.replace("attempts = 0", 'attempts = 1\n delay = "1ms"')
    other = task("u", "raw_exec", f"{BURN}; touch $NOMAD_ALLOC_DIR/idle; exec sleep 1000")
    agent.run_job(
        job("burns", script, kind="batch", in_group=policy + other, in_task="leader = true")
    )
    (alloc,) = agent.wait_allocs("burns")
    go, idle = (alloc_path(agent, alloc, f"alloc/{name}") for name in ("go", "idle"))
    wait_until(lambda: agent.host.run("ls", go, idle, check=False).returncode == 0)
    wait_until(lambda: len(events(agent, alloc, "Started")) == 2, what="the second start")
    live = agent.get(f"/v1/client/allocation/{alloc['ID']}/stats")["Tasks"]["t"]["Usage"]
    assert BURNT <= live["CPUTime"] < 1.5 * BURNT
    agent.kill()
    agent.host.run("sh", "-c", f"echo >{go}")
    wait_until(
        lambda: {"SubState": "exited"}
        in [agent.host.unit(u, "SubState") for u in units(agent, alloc)]
    )
    ready(agent.start())
    agent.wait_allocs("burns", "complete")
    for name, runs in (("t", 2), ("u", 1)):
        used = task_state(agent, alloc, name)["Usage"]
        assert runs <= used["CPUTime"] / BURNT < runs + 0.5 and not used["CountersSampled"], used
    assert "Task Usage" in agent.cli("alloc", "status", alloc["ID"]).stdout
    purge(agent, "burns")


def test_the_usage_of_a_parameterized_job_is_that_of_its_launches(agent):
    agent.run_job(job("parent", "true", kind="batch", in_job="parameterized {}"))
    assert "future launches" in agent.cli("job", "resize", "-cpu=30", "parent").stdout
    for _ in range(2):
        agent.wait_allocs(agent.put("/v1/job/parent/dispatch", {})["DispatchedJobID"], "complete")
    (report,) = json.loads(agent.cli("job", "usage", "-json", "parent").stdout)
    assert (report["Allocations"], report["RequestedCPU"]) == (2, 30)
    assert report["Usage"]["CPUTime"] > 0 and report["SuggestedCPU"] > report["UsedCPU"]
