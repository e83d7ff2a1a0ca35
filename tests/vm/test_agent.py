# SPDX-License-Identifier: Apache-2.0
"""An agent where limits are real: what a job asks for arrives in the kernel and holds there."""

import json
import os
import re
import subprocess
import time

import pytest
import sandbox
from vm import ROOT, TOOLS

NOMAD = f"{ROOT}/build/nomad"


def job_text(name, command, *args, config="", driver="raw_exec", cpu=333, resources="", task=""):
    return f"""
job "{name}" {{
  datacenters = ["dc1"]
  type        = "batch"

  group "g" {{
    restart {{
      attempts = 0
      mode     = "fail"
    }}

    reschedule {{
      attempts  = 0
      unlimited = false
    }}

    task "t" {{
      driver = "{driver}"
      {task}

      config {{
        command = "{command}"
        args    = {json.dumps(args)}
        {config}
      }}

      resources {{
        cpu    = {cpu}
        memory = 40
        {resources}
      }}
    }}
  }}
}}
"""


def fulfils(text, condition):
    """jq runs outside the VM, because an emulated one takes over a second to start."""
    done = subprocess.run(["jq", "-e", condition], input=text, text=True, capture_output=True)
    return done.returncode == 0


def until(vm, path, condition):
    """Returns the agent's answer at /v1/<path> once it fulfils a condition in jq's language."""
    separator = "&" if "?" in path else "?"
    index, end = "0", time.monotonic() + 180
    while True:
        header, body = vm.request(f"{path}{separator}index={index}&wait=5s")
        if not body:
            vm.run("systemctl", "is-active", "nomad-agent")
        elif fulfils(body, condition):
            return json.loads(body)
        assert time.monotonic() < end, f"{path} does not fulfil {condition}: {body or header}"
        index = "".join(re.findall(r"(?im)^x-nomad-index: *(\d+)", header)) or "0"
        time.sleep(0.5)  # Errors and statistics do not block, so the polls need a pause.


def start_agent(vm, *options):
    if not os.access(NOMAD, os.X_OK):
        pytest.skip("build/nomad is not built")
    vm.run("systemd-run", "--quiet", "--unit=nomad-agent", NOMAD, "agent", *options)
    until(vm, "nodes", 'any(.Status == "ready")')


@pytest.fixture(scope="module")
def agent(vm):
    start_agent(vm, "-dev")
    yield vm
    vm.sh("systemctl stop nomad-agent nomad.slice", check=False)


@pytest.fixture
def run_job(agent):
    """run_job(name, statuses, command, *args, ...): the allocation once it has one of them."""
    names = []

    def run(name, statuses, command, *args, **more):
        names.append(name)
        agent.sh(f"cat >/tmp/{name}.hcl <<'END'\n{job_text(name, command, *args, **more)}\nEND")
        agent.run(NOMAD, "job", "run", "-detach", f"/tmp/{name}.hcl")
        wanted = "|".join(statuses)
        try:
            until(agent, f"job/{name}/allocations", f'any(.ClientStatus | test("^({wanted})$"))')
        except AssertionError:
            for path in (f"job/{name}/evaluations", "nodes?resources=true"):
                print(json.dumps(agent.get(path)))
            raise
        return agent.get(f"job/{name}/allocations")[0]

    yield run
    for name in names:
        agent.run(NOMAD, "job", "stop", "-purge", "-detach", name, check=False)


def group_of(alloc):
    return f"/sys/fs/cgroup/nomad.slice/nomad-{alloc['ID'].replace('-', '')}.slice"


def ended(alloc):
    events = alloc["TaskStates"]["t"]["Events"]
    return next(e for e in events if e["Type"] == "Terminated")


@pytest.mark.extended
def test_files_that_sessions_leave_in_memory_are_limited(agent, run_job):
    """The allocation of a task with 40 MiB has 112 MiB."""
    alloc = run_job("hoards", ["running"], "sleep", "1000", driver="exec")
    fill = (NOMAD, "alloc", "exec", "-i=false", alloc["ID"], "fallocate", "-l", "30M")
    codes = [agent.run(*fill, f"/dev/shm/{i}", check=False)[1] for i in range(4)]
    assert codes[:3] == [0, 0, 0] and codes[3] != 0
    assert agent.run(*fill[:5], "cat", "/proc/1/comm") == "sleep\n"


@pytest.mark.extended
def test_a_download_has_a_memory_limit(agent, run_job):
    """Filling the limit takes an emulated CPU a minute, so it is lowered once it has been read."""
    listen = "import socket, signal; s = socket.create_server(('127.0.0.1', 7071)); "
    listen += "open('/tmp/listens', 'w'); c = s.accept(); open('/tmp/asked', 'w'); signal.pause()"
    agent.run("systemd-run", "--unit=silent", "python3", "-c", listen)
    agent.sh("until [ -e /tmp/listens ]; do sleep 0.1; done")
    artifact = 'artifact {\n source = "http://127.0.0.1:7071/file"\n}'
    alloc = run_job("download", ["pending"], "true", task=artifact)
    agent.sh("until [ -e /tmp/asked ]; do sleep 0.1; done")
    enter = f"cd {group_of(alloc)}/*artifact*.service"
    found = agent.sh(f"{enter}; cat memory.max /proc/$(tail -n 1 cgroup.procs)/oom_score_adj")
    assert found.split() == [str((256 + 40) << 20), "1000"]
    agent.sh(f"{enter}; echo 0 >memory.swap.max; echo 4096 >memory.max")
    until(agent, "job/download/allocations", 'tostring | contains("296 MiB (a larger memory")')
    agent.sh("systemctl stop silent")


@pytest.mark.extended
def test_usage_is_measured(agent, run_job):
    """alloc status -stats and the API, from the cgroup: memory, its peak, and CPU time."""
    work = "x=$(head -c 20000000 /dev/zero | tr '\\0' x); unset x; touch /alloc/ready; while :; do :; done"
    alloc = run_job("busy", ["running", "failed"], "bash", "-c", work, driver="exec")
    ready = f"/var/lib/nomad-dev/alloc/{alloc['ID']}/alloc/ready"
    agent.sh(f"until [ -e {ready} ]; do sleep 0.1; done")
    path = f"client/allocation/{alloc['ID']}/stats"
    until(agent, path, ".ResourceUsage.CpuStats.Percent > 10")
    stats = agent.get(path)
    for usage in (stats["ResourceUsage"], stats["Tasks"]["t"]["ResourceUsage"]):
        memory = usage["MemoryStats"]
        assert 20_000_000 < memory["MaxUsage"] <= 41 << 20 and not memory["MaxUsageSampled"]
        assert 0 < memory["RSS"] <= memory["Usage"] <= memory["MaxUsage"]
        assert usage["CpuStats"]["UserMode"] > 0
    shown = agent.run(NOMAD, "alloc", "status", "-stats", alloc["ID"])
    assert "Memory Stats\nCache" in shown and "CPU Stats\nPercent" in shown, shown


def test_what_a_task_of_exec_can_do(agent, run_job):
    """The tables of docs/exec.md on a file system that maps owners, with real device control."""
    rows = [row for table in sandbox.tables() for row in table if "python3" not in row[2]]
    agent.sh("mkdir -p /etc/ssl/private /etc/nomad.d; umask 077; echo x >/etc/of-root;"
             " cp /bin/sleep /run/stranger; echo x >/dev/shm/of-the-machine;"
             " systemd-run --quiet --unit=stranger -p User=nobody /run/stranger 100000")  # fmt: skip
    script = "export DATA_DIR=/var/lib/nomad-dev\n" + sandbox.script(rows)
    alloc = run_job("table", ["running", "failed"], "sh", "-c", script, driver="exec")
    log = f"/var/lib/nomad-dev/alloc/{alloc['ID']}/alloc/logs/t.stdout.0"
    agent.sh(f"until grep -qs done {log}; do sleep 0.2; done")
    found = sandbox.answers(agent.run("cat", log), rows)
    assert found == {what: expected for what, expected, _ in rows}


def test_masks_outlive_a_task_whose_directories_are_held(agent, run_job):
    """A task can pass such descriptors to another one. Here the host's shell holds them."""
    agent.sh("mkdir -p /etc/nomad.d; echo canary >/etc/nomad.d/key")
    alloc = run_job("held", ["running"], "sleep", "1000", driver="exec")
    seen = agent.sh(f"""
until pid=$(cat {group_of(alloc)}/nomad-*.service/cgroup.procs) &&
    grep -qs sleep "/proc/$pid/comm"; do sleep 0.2; done
exec 7</proc/$pid/root/proc 8</proc/$pid/root/etc
kill -9 $pid
while [ -e /proc/$pid ]; do sleep 0.2; done
head -qn 1 /proc/self/fd/7/timer_list /proc/self/fd/8/nomad.d/key 2>/dev/null || true
echo done""")
    assert seen.split() == ["done"]


def test_a_limit_of_processes_does_not_open_the_files_of_root(agent, run_job):
    agent.sh("umask 077; echo x >/etc/of-root")
    limited = {"driver": "exec", "config": "pids_limit = 2"}
    alloc = run_job("two", ["complete", "failed"], "sh", "-c", "! read x </etc/of-root", **limited)
    assert alloc["ClientStatus"] == "complete", json.dumps(alloc["TaskStates"])


def counters(agent, alloc):
    """What the kernel has counted for the task's unit, between two looks at its clock."""
    files = "/proc/uptime cpu.max cpu.stat io.stat /proc/uptime"
    text = agent.sh(f"cd {group_of(alloc)}/nomad-*.service; cat {files}")
    before, limit, *rest, after = text.splitlines()
    found = {"before": float(before.split()[0]), "after": float(after.split()[0])}
    found |= {key: int(value) for key, value in re.findall(r"(\w+)[ =](\d+)", "\n".join(rest))}
    return found | {"quota": int(limit.split()[0])}


def test_limits_of_processor_and_disk_hold(agent, run_job):
    """Who would take a whole processor and many megabytes a second gets what was allowed."""
    alloc = run_job("greedy", ["running", "failed"], "sh", "-c",
                    "while :; do :; done & while :; do"
                    " dd if=/dev/zero of=/alloc/data/x bs=256k count=200 oflag=direct; done",
                    driver="exec", cpu=1300,
                    config='cpu_hard_limit = true\n io_write_limit = "1MB"')  # fmt: skip
    assert alloc["ClientStatus"] == "running", json.dumps(alloc["TaskStates"])
    agent.sh(f"cd {group_of(alloc)}/nomad-*.service; until grep -q 'nr_throttled [1-9]' cpu.stat &&"
             " grep -q 'wbytes=[1-9]' io.stat; do sleep 0.2; done")  # fmt: skip
    first = counters(agent, alloc)
    node = agent.get("nodes?resources=true")[0]
    cpu = node["NodeResources"]["Cpu"]
    share = 1300 / cpu["CpuShares"] * cpu["TotalCpuCores"]
    assert first["quota"] == pytest.approx(100_000 * share, rel=0.02)
    last = first
    while last["nr_throttled"] < first["nr_throttled"] + 10:
        last = counters(agent, alloc)
    more = {key: last[key] - first[key] for key in last}
    assert 0 < more["usage_usec"] <= last["quota"] * (more["nr_periods"] + 2)
    assert more["wbytes"] <= 1_000_000 * (last["after"] - first["before"]) + (512 << 10)


def test_a_child_over_the_memory_takes_the_whole_task_with_it(run_job):
    alloc = run_job("child", ["complete", "failed"], "sh", "-c", "busybox tail /dev/zero; sleep 1000")
    event = ended(alloc)
    assert event["Signal"] == 9 and event["Details"]["oom_killed"] == "true", json.dumps(event)


def test_a_user_namespace_does_not_let_a_task_raise_its_limits(agent, run_job):
    """With a writable mount of its cgroup, the outer shell could leave it and then change it."""
    script = """
        unshare -UrmC sh -c 'mount -t cgroup2 none /local && exec sleep 1000' 2>/tmp/refused &
        until [ -s /tmp/refused ] || [ -e /proc/$!/root/local/memory.max ]; do sleep 0.1; done
        if cd /proc/$!/root/local && chmod 666 memory.max && mkdir sub; then
            echo 0 >sub/cgroup.procs
            unshare -UrC sh -c 'echo max >memory.max'
        fi
        grep -qx 41943040 /sys/fs/cgroup/memory.max && grep -q 'not permitted' /tmp/refused"""
    alloc = run_job("raises", ["complete", "failed"], "/bin/sh", "-c", script, driver="exec")
    assert alloc["ClientStatus"] == "complete", json.dumps(alloc["TaskStates"])


def test_a_task_cannot_have_more_processes_than_its_limit(agent, run_job):
    script = "for i in 1 2 3 4 5 6 7 8 9 10 11 12; do sleep 1000 & done; sleep 1000"
    alloc = run_job("forks", ["failed", "running", "complete"], "sh", "-c", script,
                    config="pids_limit = 6")  # fmt: skip
    unit = f"{group_of(alloc)}/nomad-*.service"
    # Either the shell gave up at a refused fork and is gone with its unit, or it is at its limit.
    text = agent.sh(
        f"i=0; until [ $i = 50 ] || [ ! -e {unit}/pids.events ] || grep -q 'max [1-9]'"
        f" {unit}/pids.events; do sleep 0.2; i=$((i+1)); done; cat {unit}/pids.current || echo gone"
    ).split()
    assert text[-1] == "gone" or int(text[-1]) <= 6
    if text[-1] == "gone":
        until(agent, "job/forks/allocations", 'any(.ClientStatus == "failed")')
        alloc = agent.get("job/forks/allocations")[0]
        assert ended(alloc)["ExitCode"] != 0


def test_the_unit_manager_reads_its_limits_back(agent):
    if not os.access(f"{ROOT}/{TOOLS[0]}", os.X_OK):
        pytest.skip(f"{TOOLS[0]} is not built")
    text = agent.run(
        f"{ROOT}/{TOOLS[0]}", f"{ROOT}/build/src/launcher/nomad-launcher",
        f"{ROOT}/build/src/relay/nomad-relay",
        "--only", "limits", timeout=120,
    )  # fmt: skip
    assert "memory controller: yes" in text
    assert "limits_are_read_back_or_refused" in text
