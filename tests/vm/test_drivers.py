# SPDX-License-Identifier: Apache-2.0
"""What is alike for all drivers where limits are real."""

import json
import re

import alike
import pytest
from test_agent import NOMAD, ended, group_of, job_text, start_agent, until
from vm import KEPT

pytestmark = pytest.mark.extended

EACH = pytest.mark.parametrize("driver", alike.DRIVERS)
MB = 1 << 20
SOON = 'delay = "15s"\n delay_function = "constant"\n unlimited = true'
EMULATOR = 128  # MB that one has beside its machine's memory


@pytest.fixture(scope="module")
def agent(vm):
    alike.prepare(vm)
    start_agent(vm, "-dev", f"-alloc-dir={KEPT}/alloc", f"-config={alike.CONFIG}")
    yield vm
    alike.clean_up(vm)


def run(vm, status, name, *job, **more):
    """{driver: an allocation}, once there is one of each with that status, or failed."""
    vm.sh(f"cat >/tmp/{name}.hcl <<'END'\n{alike.job_text(name, *job, **more)}\nEND")
    vm.run(NOMAD, "job", "run", "-detach", f"/tmp/{name}.hcl")
    wanted = f"{status}|failed"
    until(vm, f"job/{name}/allocations",
          f'(map(select(.ClientStatus | test("{wanted}")) | .TaskGroup) | unique | length) =='
          f" {len(alike.DRIVERS)}")  # fmt: skip
    allocs = vm.get(f"job/{name}/allocations")
    return {a["TaskGroup"]: a for a in allocs if re.fullmatch(wanted, a["ClientStatus"])}


@pytest.fixture(scope="module")
def limited(agent):
    configs = {}
    for driver in alike.DRIVERS:
        more = {"cpu_hard_limit": True, "pids_limit": 64}
        if driver != "docker":
            more |= {"io_weight": 50, "io_write_limit": "20MB"}
        if driver == "java":
            more["jvm_options"] = ["-XshowSettings:vm"]
        configs[driver] = alike.runs(driver, "sleep 1000 & wait", **more)
    yield run(agent, "running", "limited", configs, "cpu = 600\n memory = 80\n memory_max = 100")
    agent.run(NOMAD, "job", "stop", "-purge", "-detach", "limited", check=False)


def pid_of(vm, alloc, program):
    """Of that program of the task, once it runs."""
    return vm.sh(f"""
while :; do
    for pid in $(cat {group_of(alloc)}/*/cgroup.procs); do
        read -r name </proc/$pid/comm
        [ "$name" != {program} ] || break 2
    done 2>/dev/null
    sleep 0.5
done
echo $pid""").strip()


def processors_of(vm, pid):
    return vm.sh(f"grep Cpus_allowed_list /proc/{pid}/status").split()[1]


@EACH
def test_limits_are_where_the_tasks_processes_are(agent, limited, driver):
    alloc = limited[driver]
    assert alloc["ClientStatus"] == "running", json.dumps(alloc["TaskStates"])
    pid = pid_of(agent, alloc, "qemu-system-x86" if driver == "qemu" else "sleep")
    where = agent.sh(f"sed s,0::,/sys/fs/cgroup, /proc/{pid}/cgroup").strip()
    names = ["memory.max", "memory.low", "memory.swap.max", "pids.max", "cpu.weight", "cpu.max", "io.max"]
    files = dict(zip(names, agent.sh(f"cd {where}; for f in {' '.join(names)}; do"
                                     " cat $f | tr '\\n' ' '; echo; done").split("\n")))  # fmt: skip
    node = agent.get("nodes?resources=true")[0]
    cpu = node["NodeResources"]["Cpu"]
    share = 600 / cpu["CpuShares"] * cpu["TotalCpuCores"]
    most = 80 + EMULATOR if driver == "qemu" else 100
    assert int(files["memory.max"]) == most * MB
    assert int(files["memory.low"]) == 80 * MB
    assert (files["memory.swap.max"].strip(), files["pids.max"].strip()) == ("0", "64")
    assert abs(int(files["cpu.weight"]) - 600) <= 1
    assert int(files["cpu.max"].split()[0]) == pytest.approx(100_000 * share, rel=0.02)
    assert ("wbps=20000000" in files["io.max"]) == (driver != "docker")


def test_a_jvm_sizes_its_heap_by_the_tasks_memory(agent, limited):
    log = f"{KEPT}/alloc/{limited['java']['ID']}/alloc/logs/t.stderr.0"
    said = agent.sh(f"until grep -s 'Max. Heap Size' {log}; do sleep 0.2; done")
    assert 40 < float(re.search(r"([0-9.]+)M", said)[1]) <= 50, said


def test_the_history_of_a_task_has_its_memory(agent, limited):
    path = f"client/allocation/{limited['raw_exec']['ID']}/stats?history=true"
    until(agent, path, ".Tasks.t.History | any(.Memory > 0)")


def test_a_resize_changes_the_limits_of_running_tasks(agent, limited):
    drivers = [driver for driver in alike.DRIVERS if driver != "qemu"]
    pids = {driver: pid_of(agent, limited[driver], "sleep") for driver in drivers}

    def read_limits(driver):
        files = "cpu.max cpu.weight memory.max memory.low memory.swap.max pids.max"
        files += " ../cpu.weight ../memory.low"
        where = f"$(sed s,0::,/sys/fs/cgroup, /proc/{pids[driver]}/cgroup)"
        return [int(word) for word in agent.sh(f"cd {where} && cat {files}").split()]

    quota = read_limits("exec")[0] / 2
    for driver in drivers:
        body = json.dumps({"Group": driver, "CPU": 300, "MemoryMB": 72, "MemoryMaxMB": 0})
        agent.run("curl", "-sf", "-d", body, "localhost:4646/v1/job/limited/resize")
    until(agent, "job/limited/allocations", 'all(.JobVersion == 4 and .ResizeState != "pending")')
    wanted = [100_000, 300, 72 * MB, 0, 0, 64, 300, 0]
    for driver in drivers:
        assert read_limits(driver) == [pytest.approx(quota, abs=1), *wanted], driver
    agent.run("systemctl", "daemon-reload")  # It rounds the quota to a whole percent.
    for driver in drivers:
        assert read_limits(driver) == [pytest.approx(quota, abs=1000), *wanted], driver
    url = f"http://d/containers/t-{limited['docker']['ID']}/json"
    known = json.loads(agent.run("curl", "-sf", "--unix-socket", "/run/docker.sock", url))
    known = known["HostConfig"]
    assert (known["Memory"], known["CpuQuota"]) == (72 * MB, pytest.approx(quota, abs=1))


def test_a_full_disk_is_told_and_stops_no_stop(agent, limited):
    """What runs can be stopped; what cannot start says why, and does so once there is room."""
    late = {driver: alike.runs(driver, "sleep 1000") for driver in alike.DRIVERS}
    agent.sh(f"fallocate -l $(($(stat -f -c '%f * %S' {KEPT}) - 30000000)) {KEPT}/filler;"
             f" ! cat /dev/zero 2>/dev/null >>{KEPT}/filler")  # fmt: skip
    allocs = run(agent, "failed", "late", late, reschedule=SOON)
    for driver, alloc in allocs.items():
        assert "No space left on device" in json.dumps(alloc["TaskStates"]), (driver, alloc)
    agent.run(NOMAD, "job", "stop", "-detach", "limited")
    until(agent, "job/limited/allocations", 'all(.ClientStatus == "complete")')
    agent.run("rm", f"{KEPT}/filler")
    until(agent, "job/late/allocations",
          f'map(select(.ClientStatus == "running")) | length == {len(alike.DRIVERS)}')  # fmt: skip
    agent.run(NOMAD, "job", "stop", "-purge", "-detach", "late")


@pytest.fixture
def neighbour(agent):
    """The allocation of a task that has reserved nothing."""
    agent.sh(f"cat >/tmp/any.hcl <<'END'\n{job_text('any', 'sleep', '1000', cpu=20)}\nEND")
    agent.run(NOMAD, "job", "run", "-detach", "/tmp/any.hcl")
    until(agent, "job/any/allocations", 'any(.ClientStatus == "running")')
    yield agent.get("job/any/allocations")[0]
    agent.run(NOMAD, "job", "stop", "-purge", "-detach", "any", check=False)


def test_a_reserved_processor_is_the_tasks_alone(agent, neighbour):
    """There is one for them all: who is done makes room. The machine, which comes last, stays."""
    script = "echo $NOMAD_CPU_CORES; grep Cpus_allowed_list /proc/self/status"
    configs = {driver: alike.runs(driver, script) for driver in alike.DRIVERS}
    allocs = run(agent, "complete|running", "alone", configs, "cores = 1\n memory = 80", "batch")
    until(agent, "job/alone/allocations",
          'all(.ClientStatus == "complete" or .TaskGroup == "qemu")')  # fmt: skip
    for driver in set(configs) - {"qemu"}:
        said = agent.run("cat", f"{KEPT}/alloc/{allocs[driver]['ID']}/alloc/logs/t.stdout.0")
        assert re.fullmatch(r"([01])\nCpus_allowed_list:\t\1\n", said), (driver, said)
    own = processors_of(agent, pid_of(agent, allocs["qemu"], "qemu-system-x86"))
    assert own in ("0", "1")
    other = pid_of(agent, neighbour, "sleep")
    assert processors_of(agent, other) == str(1 - int(own))
    agent.run(NOMAD, "job", "stop", "-purge", "-detach", "alone")
    agent.sh(f"until grep -q 'Cpus_allowed_list:.0-1' /proc/{other}/status; do sleep 0.2; done")


@pytest.fixture(scope="module")
def hogs(agent):
    """Tasks that take what memory they can get, in the way that their driver has."""
    configs = {driver: alike.runs(driver, "exec busybox tail /dev/zero") for driver in alike.DRIVERS}
    configs["docker"] = alike.runs("docker", "exec tail /dev/zero")
    configs["java"]["jvm_options"] = ["-Xms300m", "-XX:+AlwaysPreTouch"]
    configs["qemu"]["args"] = ["-m", "400M", "-mem-prealloc"]
    return run(agent, "complete", "hogs", configs, "cpu = 20\n memory = 80", "batch")


@EACH
def test_a_task_over_its_memory_is_killed_and_its_event_says_so(hogs, driver):
    alloc = hogs[driver]
    assert alloc["ClientStatus"] == "failed"
    event = ended(alloc)
    assert event["Signal"] == 9 and event["ExitCode"] == 137, json.dumps(event)
    assert event["Details"]["oom_killed"] == "true", json.dumps(event)
    said = re.search(r"OOM Killed: memory limit (\d+) MiB, the task peaked at ([0-9.]+) MiB",
                     event["DisplayMessage"])  # fmt: skip
    limit = 80 + (EMULATOR if driver == "qemu" else 0)
    assert said and int(said[1]) == limit, json.dumps(event)
    assert limit - 1 < float(said[2]) < limit + 2, json.dumps(event)
    used = alloc["TaskStates"]["t"]["Usage"]
    assert (used["OOMKills"], used["OOMLimitBytes"]) == (1, limit * MB)
    assert used["CPUTime"] > 0 and not used["CountersSampled"]


def test_job_why_names_the_limit_and_the_peak(agent, hogs):
    first = agent.run(NOMAD, "job", "why", "-no-color", "hogs").splitlines()[0]
    assert re.search(r"is failing: .*out of memory.*limit \d+ MiB, the task peaked at", first), first
