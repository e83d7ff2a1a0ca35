# SPDX-License-Identifier: Apache-2.0
"""A client that goes down on purpose takes its work elsewhere first."""

import fleet
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import job, main_pid

DRAIN = 'drain_on_shutdown {\n deadline = "1m"\n }'
QUICK = 'migrate {\n min_healthy_time = "1s"\n }'


@pytest.fixture
def agents(hosts):
    need_binary()
    made = hosts(3)
    server = fleet.server(made[0]).start()
    server.wait_leader()
    for host in made[1:]:
        start_logind(host)
    more = "leave_on_terminate = true"
    clients = [fleet.client(h, made[:1], in_client=DRAIN, more=more).start() for h in made[1:]]
    server.wait_nodes(2)
    server.run_job(job("web", count=4, in_group=QUICK))
    server.wait_allocs("web", count=4)
    return [server, *clients]


def start_logind(host):
    """Throwaway hosts go without; it is patient here."""
    host.run("rm", "-f", "/etc/systemd/system/systemd-logind.service")
    host.write("/etc/systemd/logind.conf.d/patient.conf", "[Login]\nInhibitDelayMaxSec=60\n")
    host.run("systemctl", "daemon-reload")
    host.run("systemctl", "start", "systemd-logind")


def node(server, agent):
    return next(n for n in server.get("/v1/nodes") if n["Name"] == agent.host.label)


def here(server, agent):
    found = server.wait_allocs("web", count=4)
    return [a for a in found if a["NodeName"] == agent.host.label]


def test_an_agent_that_leaves_drains_its_node_and_comes_back(agents):
    server, two, _ = agents
    before = here(server, two)
    two.stop()
    assert not any(main_pid(two, a) for a in before)
    assert here(server, two) == []
    assert node(server, two)["SchedulingEligibility"] == "ineligible"
    two.start()
    wait_until(
        lambda: node(server, two)["SchedulingEligibility"] == "eligible", 60, "the node in use"
    )


@pytest.mark.extended
def test_a_reboot_waits_for_the_drain(agents):
    """logind holds `systemctl reboot` back until the node is empty."""
    server, two, _ = agents
    wait_until(
        lambda: "nomad" in two.host.run("systemd-inhibit", "--list").stdout, 60, "the delay lock"
    )
    two.host.run("systemctl", "reboot", check=False)

    def drained():
        events = server.get(f"/v1/node/{node(server, two)['ID']}")["Events"]
        return "Node drain complete" in [e["Message"] for e in events]

    wait_until(drained, 60, "a complete drain")
    assert here(server, two) == []
