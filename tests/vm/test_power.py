# SPDX-License-Identifier: Apache-2.0
"""The power fails while an agent is at work: what it had promised holds when the machine is back."""

import re

import alike
import pytest
import thin
from test_agent import NOMAD, job_text, start_agent, until
from vm import KEPT

DATA = f"{KEPT}/nomad"
OPTIONS = ["-server", "-client", "-bootstrap-expect=1", f"-data-dir={DATA}"]
AGENT = [*OPTIONS, f"-config={alike.CONFIG}", f"-config={thin.CONFIG}"]
RUNS = f"{DATA}/alloc/*/alloc/data/runs"
CONTAINERS = """
curl -sf --unix-socket /run/docker.sock 'http://d/containers/json?all=1' | jq -r '.[].State'"""
# Of a task: it does not run again without what it has written to its volume.
WRITE = "[ ! -s $NOMAD_ALLOC_DIR/data/runs ] || grep ran /kept/runs || exit; echo ran >>/kept/runs; "
GROUP = """group "exec" {
    volume "kept" {
      type   = "host"
      source = "kept"
    }
"""
TASK = """driver = "exec"
      volume_mount {
        volume      = "kept"
        destination = "/kept"
      }
"""
# The root disk forgets everything, and with it the key by which systemd-creds seals the servers'.
KEEP_HOST_KEY = f"systemctl set-environment SYSTEMD_CREDENTIAL_SECRET={KEPT}/credential.secret\n"
# Registers one job after the other and says which were accepted, and which allocations have ended.
LOAD = """
job=$(cat /tmp/short.json)
for ((i = 1; ; i++)); do
    curl -sfo /dev/null -d "${job//NUMBER/$i}" localhost:4646/v1/jobs && echo "accepted short-$i"
    curl -sf localhost:4646/v1/allocations |
        jq -r '.[] | select(.ClientStatus == "complete") | "ended \\(.ID)"'
done
"""


@pytest.fixture
def drivers(vm):
    alike.prepare(vm)
    vm.sh(KEEP_HOST_KEY + thin.PREPARE)
    start_agent(vm, *AGENT)
    yield vm
    alike.clean_up(vm)
    vm.run("systemctl", "unset-environment", "SYSTEMD_CREDENTIAL_SECRET")
    thin.remove_volumes(vm)
    vm.run("rm", "-r", DATA, check=False)


def start_jobs(vm):
    """Of "long" one task runs for each driver, one with a volume; "short" is to come many times."""
    run = "echo ran >>$NOMAD_ALLOC_DIR/data/runs; sync; "
    configs = {driver: alike.runs(driver, run + "sleep 1000 & wait") for driver in alike.DRIVERS}
    configs["exec"]["args"][-1] = WRITE + configs["exec"]["args"][-1]
    configs["qemu"]["guest_agent"] = True  # its socket is a file of the task's directory
    short = job_text("short-NUMBER", "sh", "-c", run, driver="exec", cpu=20)
    long = alike.job_text("long", configs)
    long = long.replace('group "exec" {\n', GROUP).replace('driver = "exec"\n', TASK)
    for name, text in (("long", long), ("short", short), ("kept", thin.SPEC % "kept")):
        vm.sh(f"cat >/tmp/{name}.hcl <<'END'\n{text}\nEND")
    vm.run(NOMAD, "volume", "create", "/tmp/kept.hcl")
    vm.run(NOMAD, "job", "run", "-detach", "/tmp/long.hcl")
    vm.sh(f"""{NOMAD} job run -output /tmp/short.hcl >/tmp/short.json
until [ $(cat {RUNS} | wc -l) = {len(alike.DRIVERS) - 1} ] && [ -S {DATA}/alloc/*/t/qa.sock ]; do
    sleep 0.5
done 2>/dev/null""", timeout=180)  # fmt: skip


def check_accepted(vm, accepted, ended):
    """Every accepted job is there; what had ended does not run again."""
    assert accepted <= {job["ID"] for job in vm.get("jobs")}
    until(vm, "jobs", 'all(.ID == "long" or .Status == "dead")')
    allocs = [a for a in vm.get("allocations") if a["JobID"] != "long"]
    assert {a["JobID"] for a in allocs} >= accepted
    assert {a["ClientStatus"] for a in allocs} == {"complete"}
    assert len({a["JobID"] for a in allocs}) == len(allocs)
    runs = vm.sh(f"grep -c ran {RUNS}").splitlines()
    assert ended <= {line.split("/")[-4] for line in runs if line.endswith(":1")}


def check_long(vm, before):
    """What ran does so once again, and nothing of the time before is beside it."""
    for driver, alloc in before.items():
        if driver != "qemu":
            runs = f"{DATA}/alloc/{alloc}/alloc/data/runs"
            # An emulated dockerd on a busy machine needs minutes for its first container.
            wait = f"until [ $(grep -c ran {runs}) -ge 2 ]; do sleep 0.5; done"
            _, code = vm.sh(wait, check=False, timeout=420)
            assert not code and vm.run("cat", runs).split() == ["ran", "ran"], (
                driver,
                vm.get(f"allocation/{alloc}")["TaskStates"],
            )
    until(vm, "job/long/allocations", 'all(.ClientStatus == "running")')
    assert {a["TaskGroup"]: a["ID"] for a in vm.get("job/long/allocations")} == before
    units = vm.sh("systemctl list-units --no-legend --plain 'nomad-*-t-*.service'").splitlines()
    assert len(units) == len(before) and all(" running " in unit for unit in units), units
    assert vm.sh(CONTAINERS).split() == ["running"]


def test_what_was_promised_outlives_a_power_cut(drivers):
    vm = drivers
    start_jobs(vm)
    node = vm.get("nodes")[0]["ID"]
    before = {a["TaskGroup"]: a["ID"] for a in vm.get("job/long/allocations")}

    said = vm.cut_power(LOAD, rb"(?s)ended.*accepted short-[5-9]\r?\n")
    accepted = set(re.findall(r"accepted (.*)", said))
    ended = set(re.findall(r"ended (.*)", said))

    vm.sh(KEEP_HOST_KEY + alike.FILES + alike.DOCKER + thin.PREPARE)
    start_agent(vm, *AGENT)
    assert [n["ID"] for n in vm.get("nodes")] == [node]
    check_accepted(vm, accepted, ended)
    check_long(vm, before)
    assert vm.sh(f"ls {DATA}/client/allocs | grep -v -x -E '[0-9a-f-]{{36}}' || true") == ""
    assert vm.run("journalctl", "--quiet", "--unit=nomad-agent", "--priority=err") == ""

    vm.run(NOMAD, "job", "stop", "-detach", "long")
    until(vm, "job/long/allocations", 'all(.ClientStatus == "complete")')
    assert vm.sh(CONTAINERS) == ""
    vm.run(NOMAD, "volume", "delete", "-type=host", vm.get("volumes?type=host")[0]["ID"])
    assert thin.volumes(vm) == []
    assert vm.sh(f"grep -E '{DATA}|overlay2' /proc/mounts || true") == ""
