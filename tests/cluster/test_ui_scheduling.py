# SPDX-License-Identifier: Apache-2.0
"""The web UI shows devices, preemptions, queues and dependencies."""

from urllib.parse import quote

import pytest
from browser import Browser
from cluster import Agent
from conftest import need_binary
from jobs import job, ready, with_device

pytestmark = pytest.mark.extended

CONFIG = """
client {
  device "fpga0" {
    name  = "acme/fpga/x1"
    paths = ["/dev/zero"]
  }
  device "fpga1" {
    name  = "acme/fpga/x1"
    paths = ["/dev/fpga1"]
  }
}
"""


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return ready(Agent(host, ["-dev"], CONFIG).start())


@pytest.fixture(scope="module")
def page(agent):
    with Browser(agent) as browser:
        browser.fresh()
        yield browser
        assert browser.complaints() == []


def test_a_device_passes_from_a_victim_to_its_successor(agent, page):
    agent.cli("operator", "scheduler", "set-config", "-preempt-service-scheduler=true")
    page.open("/ui/clients/" + agent.get("/v1/nodes")[0]["ID"])
    page.see("unhealthy: the device file /dev/fpga1 is missing")
    for name, priority in (("low", 10), ("high", 90)):
        agent.run_job(with_device(job(name, in_job=f"priority = {priority}"), "fpga"))
        (alloc,) = agent.wait_allocs(name)
        page.wait_for(f'[aria-label=Devices] a[href$="{alloc["ID"]}"]')
    page.check_layout("devices")
    page.open("/ui/jobs/low")
    page.see("preempted")
    page.see('too few devices "fpga"')
    page.check_layout("preempted")


def test_a_waiting_job_says_what_it_waits_for(agent, page):
    agent.run_job(job("queue", kind="batch", in_job="parameterized {\n max_parallel = 1\n }"))
    runs = [agent.put("/v1/job/queue/dispatch", {})["DispatchedJobID"] for _ in range(3)]
    agent.run_job(job("report", kind="batch", in_job=f'depends_on = ["{runs[2]}"]'))
    page.open("/ui/jobs/queue")
    page.see("2 runs must wait")
    page.check_layout("queue")
    page.open("/ui/jobs/" + quote(runs[2], safe=""))
    page.see("number 2 in the queue")
    agent.cli("job", "stop", "-detach", runs[0])
    page.see("number 1 in the queue")
    page.open("/ui/jobs/report")
    page.see(f'waits for job "{runs[2]}"')
    agent.cli("job", "stop", "-detach", runs[2])
    page.see("did not run")
