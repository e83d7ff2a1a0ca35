# SPDX-License-Identifier: Apache-2.0
"""Devices under the packaged units, with a stand-in for NVML. The device files have the numbers of
/dev/zero and its like, which every cgroup allows, so tests/vm/test_devices.py covers denials."""

import cluster
import pytest
from cluster import wait_until
from conftest import drop
from dockerd import docker_host, docker_job, output
from installation import BUILD
from jobs import (
    CONFIG,
    NO_RETRY,
    alloc_path,
    exec_job,
    job,
    purge,
    ready,
    restart_hard,
    said,
    with_device,
)

PREPARE = f"""
cp {BUILD}/tests/support/nvml/nvml-stand-in.so /usr/lib/libnvidia-ml.so.1
mkdir -p /run/nvml /run/cdi /opt/firmware
echo firmware >/opt/firmware/blob
cd /dev
mknod nvidia0 c 1 8; mknod nvidia1 c 1 9; mknod nvidiactl c 1 3; mknod nvidia-uvm c 1 3
mknod -m 660 fpga0 c 1 5; chgrp 44 fpga0
mknod tpu0 c 1 7
cat >/run/cdi/tpu.yaml <<END
cdiVersion: 0.6.0
kind: example.com/tpu
devices:
- name: first
  containerEdits:
    env: [TPU=yes]
    deviceNodes: [{{path: /dev/accel/tpu, hostPath: /dev/tpu0}}]
    mounts: [{{hostPath: /opt/firmware/blob, containerPath: /usr/lib/blob, options: [ro]}}]
    hooks: [{{hookName: createContainer, path: /bin/true}}]
END
"""
DEVICES = """
plugin "nvidia-gpu" {
  config {
    fingerprint_period = "1s"
  }
}

client {
  device "fpga0" {
    name  = "acme/fpga/x1"
    paths = ["/dev/fpga0"]
  }
}
"""
SECOND_GPU = 'constraint {\n attribute = "${device.ids}"\n set_contains = "GPU-1"\n }'
JOBS = {"exec": exec_job, "raw_exec": job, "docker": docker_job}


@pytest.fixture(scope="module")
def agent():
    host = docker_host("devices", before=PREPARE)
    yield ready(cluster.Agent(host, args=[], config=CONFIG + DEVICES).start())
    drop(host)


def run(agent, name, text, device, status, block=""):
    agent.run_job(with_device(text, device, block))
    wanted = (status, "failed")
    alloc, *_ = wait_until(lambda: [a for a in agent.allocs(name) if a["ClientStatus"] in wanted])
    assert alloc["ClientStatus"] == status, said(agent, alloc, "")
    return alloc


def health(agent):
    node = agent.get("/v1/node/" + agent.get("/v1/nodes")[0]["ID"])
    groups = node["NodeResources"]["Devices"]
    assert node["Attributes"]["unique.devices.groups"] == str(len(groups))
    return {one["ID"]: one["Healthy"] for group in groups for one in group["Instances"]}


def test_node_status_shows_devices_with_their_statistics(agent):
    everything = dict.fromkeys(["fpga0", "first", "GPU-0", "GPU-1"], True)
    wait_until(lambda: health(agent) == everything, what="all devices")
    shown = " ".join(agent.cli("node", "status", "-self", "-verbose", "-stats").stdout.split())
    assert "nvidia/gpu/NVIDIA A30[GPU-1] 100 / 24576 MiB healthy" in shown
    assert "Device Stats Device = nvidia/gpu/NVIDIA A30[GPU-0] BAR1 buffer state = N/A" in shown
    assert "Device Group = nvidia/gpu/NVIDIA A30 cores_clock = 1440 MHz" in shown


def test_job_why_shows_the_attribute_that_fails_a_constraint(agent):
    rule = 'constraint {\n attribute = "${device.attr.memory}"\n value = "80 GiB"\n }'
    agent.run_job(with_device(job("large"), "gpu", rule))
    shown = 'the value is "24576 MiB"'
    wait_until(lambda: shown in agent.cli("job", "why", "large", check=False).stdout)
    purge(agent, "large")


@pytest.mark.parametrize("driver", JOBS)
def test_an_unprivileged_task_can_use_its_device(agent, driver):
    script = "echo >$NOMAD_DEVICE_PATHS && echo $NOMAD_DEVICE_IDS $NVIDIA_VISIBLE_DEVICES"
    more = 'user = "nobody"\n env {\n NVIDIA_VISIBLE_DEVICES = "all"\n }'
    text = JOBS[driver](driver, script, kind="batch", in_task=more, in_group=NO_RETRY)
    text = text.replace("config {", 'config {\n cap_drop = ["all"]') if driver == "exec" else text
    alloc = run(agent, driver, text, "fpga", "complete")
    wait_until(lambda: output(agent, alloc) == "fpga0 void\n", what="the task's output")


@pytest.mark.parametrize("driver", ["exec", "docker"])
def test_a_task_gets_the_edits_of_a_cdi_specification(agent, driver):
    name, script = f"cdi-{driver}", "test -c /dev/accel/tpu && echo $TPU $(cat /usr/lib/blob)"
    text = JOBS[driver](name, script, kind="batch", in_group=NO_RETRY)
    alloc = run(agent, name, text, "tpu", "complete")
    wait_until(lambda: output(agent, alloc) == "yes firmware\n", what="the task's output")
    assert said(agent, alloc, "CDI edits that are not supported: hooks")


def test_a_task_waits_until_a_lost_one_has_released_the_device(agent):
    script = "trap '' INT; echo up; until [ -e $NOMAD_ALLOC_DIR/end ]; do sleep .1; done"
    old = run(agent, "old", job("old", script, in_task='kill_timeout = "30s"'), "fpga", "running")
    wait_until(lambda: output(agent, old) == "up\n", what="the trap")
    # The servers count the allocations of a purged node as lost, although the task still runs.
    agent.cli("job", "stop", "-purge", "-detach", "old")
    wait_until(lambda: said(agent, old, "Sent interrupt"), what="the stop")
    agent.put(f"/v1/node/{old['NodeID']}/purge")
    agent.wait_allocs("old", "lost")
    restart_hard(agent)
    new = run(agent, "new", job("new"), "fpga", "pending")
    wait_until(lambda: said(agent, new, f"in use by allocation {old['ID']}"), what="the wait")
    assert not said(agent, new, "Task started")
    agent.host.write(alloc_path(agent, old, "alloc/end"), "")
    wait_until(lambda: said(agent, new, "Task started"), what="the start")
    purge(agent, "new")


def test_a_revert_does_not_wait_for_the_victim_of_the_update(agent):
    agent.cli("operator", "scheduler", "set-config", "-preempt-service-scheduler=true")
    script = "until [ -e $NOMAD_ALLOC_DIR/end ]; do sleep .1; done"
    slow = job("slow", script, in_job="priority = 10", in_task='shutdown_delay = "1h"')
    victim = run(agent, "slow", slow, "nvidia/gpu", "running")
    run(agent, "web", job("web"), "nvidia/gpu", "running")
    grown = run(agent, "web", job("web"), "nvidia/gpu", "pending", "count = 2")
    wait_until(lambda: said(agent, grown, victim["ID"][:8]), what="the wait")
    agent.cli("job", "revert", "-detach", "web", "0")
    assert agent.wait_allocs("web")[0]["JobVersion"] == 2
    agent.cli("operator", "scheduler", "set-config", "-preempt-service-scheduler=false")
    agent.cli("job", "stop", "-detach", "slow")  # A replacement would keep the device for an hour.
    agent.host.write(alloc_path(agent, victim, "alloc/end"), "")
    purge(agent, "slow", "web")


def test_scaling_down_keeps_the_instance_whose_device_works(agent):
    text = job("pair", count=2, in_group='update {\n min_healthy_time = "10ms"\n }')
    run(agent, "pair", text, "nvidia/gpu", "running")
    wait_until(lambda: agent.get("/v1/job/pair/deployment")["Status"] == "successful")
    first = min(agent.allocs("pair"), key=lambda alloc: alloc["Name"])
    agent.host.run("mv", "/dev/nvidia0", "/dev/unplugged")
    wait_until(lambda: said(agent, first, "is unhealthy"), what="the failure")
    agent.cli("job", "scale", "-detach", "pair", "1")
    (ended,) = agent.wait_allocs("pair", "complete")
    agent.host.run("mv", "/dev/unplugged", "/dev/nvidia0")
    purge(agent, "pair")
    wait_until(lambda: health(agent)["GPU-0"], what="the recovery")
    assert ended["ID"] == first["ID"]


def test_a_task_learns_of_a_failure_and_a_recovery_across_an_agent_restart(agent):
    text = exec_job("train", in_group=NO_RETRY)
    alloc = run(agent, "train", text, "nvidia/gpu", "running", SECOND_GPU)
    assert "[GPU-1]  100 / 24576 MiB" in agent.cli("alloc", "status", alloc["ID"]).stdout
    agent.host.write("/run/nvml/lost", "")
    wait_until(lambda: said(agent, alloc, "NVML reports: GPU is lost"), what="the failure")

    restart_hard(agent)
    wait_until(lambda: said(agent, alloc, "does not detect it"), what="the new agent's event")
    assert health(agent) == {"fpga0": True, "first": True, "GPU-0": True, "GPU-1": False}
    script = "head -c 1 /dev/nvidia1 >/dev/null && echo $NVIDIA_VISIBLE_DEVICES /dev/nvidia?"
    seen = agent.cli("alloc", "exec", alloc["ID"], "/bin/sh", "-c", script).stdout
    assert seen == "GPU-1 /dev/nvidia1\n"

    agent.host.run("rm", "/run/nvml/lost")
    wait_until(lambda: said(agent, alloc, "Recovered") and health(agent)["GPU-1"], what="recovery")
    assert len(said(agent, alloc, "Task started")) == 1
    assert len(agent.host.units("nomad-*devices*")) == 2

    agent.host.write("/run/nvml/ecc", "")
    wait_until(lambda: not health(agent)["GPU-1"], what="the memory error")
    agent.cli("alloc", "restart", alloc["ID"])
    agent.wait_allocs("train", "failed")
    assert len(said(agent, alloc, "[GPU-1] is unhealthy: the GPU has uncorrected")) >= 2


def test_a_task_waits_for_a_driver_that_loads_after_the_agent(agent):
    agent.host.run("rm", "-f", "/run/nvml/ecc")
    text = exec_job("late", in_group=NO_RETRY)
    alloc = run(agent, "late", text, "nvidia/gpu", "running", SECOND_GPU)
    agent.host.write("/run/nvml/lost", "")
    restart_hard(agent)
    wait_until(lambda: said(agent, alloc, "does not detect it"), what="the new agent's event")
    agent.cli("alloc", "restart", alloc["ID"])
    wait_until(lambda: said(agent, alloc, "still detecting"), what="the wait")
    agent.host.run("rm", "/run/nvml/lost")
    wait_until(lambda: said(agent, alloc, "Recovered"), what="the recovery")
    agent.wait_allocs("late")
