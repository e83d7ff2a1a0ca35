# SPDX-License-Identifier: Apache-2.0
"""Steps of the random walk: devices, preemption, queues, dependencies and rebalancing."""

from cluster import wait_until
from walk_agent import end_drain
from walk_base import step, task

CONFIG = """
client {
  device "fpga0" {
    name  = "acme/fpga/x1"
    paths = ["/dev/zero"]
  }
}
"""


def register(walk, name, only_task, **fields):
    job = {"ID": name, "TaskGroups": [{"Name": "g", "Tasks": [only_task]}]} | fields
    walk.request("PUT", "/v1/jobs", {"Job": job})


def wait_status(walk, name, status):
    wait_until(
        lambda: any(alloc["ClientStatus"] == status for alloc in walk.agent.allocs(name)),
        what=f"an allocation of {name} that is {status}",
    )


@step(1)
def preempt_for_device(walk):
    """The victim gets the device back, and has it during the later steps."""
    end_drain(walk)
    config = {"PreemptionConfig": {"BatchSchedulerEnabled": True}}
    walk.request("PUT", "/v1/operator/scheduler/configuration", config)
    resources = {"CPU": 20, "MemoryMB": 16, "Devices": [{"Name": "fpga"}]}
    script = f"exec sleep 100000 # {walk.unique('step')}"
    register(walk, "victim", task("t", script, Resources=resources), Priority=10)
    wait_status(walk, "victim", "running")
    urgent = walk.unique("urgent")
    register(walk, urgent, task("t", "true", Resources=resources), Type="batch")
    wait_status(walk, urgent, "complete")
    wait_status(walk, "victim", "running")


@step(1)
def queue_dependent_dispatches(walk):
    end_drain(walk)
    name, runs = walk.unique("queue"), []
    register(walk, name, task("t", "true"), Type="batch", ParameterizedJob={"MaxParallel": 1})
    for has_dependencies in (False, False, True):
        body = {"DependsOn": runs if has_dependencies else None}
        runs.append(walk.request("PUT", walk.job(name, "/dispatch"), body)["DispatchedJobID"])
    wait_status(walk, runs[-1], "complete")


@step(1)
def rebalance(walk):
    body = walk.alternate({"LocalData": True}, {"Cancel": True})
    assert not walk.request("PUT", "/v1/operator/rebalance", body)["Moves"]
