# SPDX-License-Identifier: Apache-2.0
"""Tests that services stay available through failed updates, scaling, drains and a restore."""

import itertools
import threading

import fleet
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import job

SERVES = "exec python3 -m http.server $NOMAD_PORT_http # %s"
GROUP = """
network {
  port "http" {}
}
service {
  name     = "%s"
  provider = "nomad"
  port     = "http"
  check {
    type     = "http"
    path     = "/"
    interval = "1s"
    timeout  = "1s"
  }
}
shutdown_delay = "2s"
restart {
  attempts = 0
  mode     = "fail"
}
update {
  min_healthy_time  = "200ms"
  progress_deadline = "0"
}
migrate {
  min_healthy_time = "200ms"
  start_first      = %s
}
"""


@pytest.fixture(scope="module")
def agents(module_hosts):
    need_binary()
    return fleet.start(module_hosts(3))


class Customer(threading.Thread):
    """Looks up each service and sends a request to one of its instances, without retries."""

    def __init__(self, agents, names):
        super().__init__()
        self.server, self.names = agents[0], names
        self.hosts = {agent.host.address: agent.host for agent in agents}
        self.done = threading.Event()
        self.answers, self.failures = 0, []

    def request(self, name, turn):
        found = [s for s in self.server.get(f"/v1/service/{name}") if s["Status"] == "passing"]
        assert found, "no instance is registered"
        chosen = found[turn % len(found)]
        assert self.hosts[chosen["Address"]].http("GET", "/", port=chosen["Port"])[0] == 200

    def run(self):
        for turn in itertools.count():
            for name in self.names:
                try:
                    self.request(name, turn)
                    self.answers += 1
                except (AssertionError, OSError) as error:
                    self.failures.append(f"{name}: {error!r}")
            if self.done.wait(0.05):
                return


def submit(server, command, text):
    server.host.write("/tmp/job.hcl", text)
    return server.cli("job", command, "/tmp/job.hcl", check=False)


def web(script, count):
    return job("web", script, count=count, in_group=GROUP % ("web", "false"))


def healthy(server, name):
    allocs = [a for a in server.allocs(name) if a["DesiredStatus"] == "run"]
    return [a for a in allocs if (a.get("DeploymentStatus") or {}).get("Healthy")]


def maintain(server):
    for node in server.get("/v1/nodes"):
        server.cli("node", "drain", "-enable", "-yes", node["ID"])
        server.cli("node", "drain", "-disable", "-yes", node["ID"])


def restore(server):
    server.cli("operator", "snapshot", "save", "/tmp/state.snap")
    server.run_job(job("later"))
    server.wait_allocs("later")
    server.cli("operator", "snapshot", "restore", "/tmp/state.snap")


def test_no_request_fails_through_a_bad_update_scaling_a_fix_drains_and_a_restore(agents):
    server = agents[0]
    server.run_job(job("solo", SERVES % 0, in_group=GROUP % ("solo", "true")))
    assert submit(server, "run", web(SERVES % 0, 3)).returncode == 0
    wait_until(lambda: healthy(server, "solo"), what="the single instance")
    customer = Customer(agents, ["web", "solo"])
    customer.start()
    try:
        assert submit(server, "run", web("exit 1", 3)).returncode == 1
        wait_until(lambda: len(healthy(server, "web")) == 3, what="the working version's return")
        scaled = server.cli("job", "scale", "web", "2", check=False)
        assert "is held back" in scaled.stderr
        assert [a["JobVersion"] for a in healthy(server, "web")] == [0, 0]
        assert submit(server, "run", web(SERVES % 1, 2)).returncode == 0
        maintain(server)
        restore(server)
        wait_until(
            lambda: all(a.host.run("pgrep", "-x", "sleep", check=False).returncode for a in agents),
            what="the end of the job that the snapshot lacks",
        )
    finally:
        customer.done.set()
        customer.join()
    assert customer.failures == []
    assert customer.answers > 100


def test_a_drain_keeps_a_service_that_has_nowhere_to_go_until_its_deadline(agents):
    server = agents[0]
    pinned = 'constraint {\n attribute = "${node.unique.name}"\n value = "h2"\n}'
    server.cli("job", "stop", "-purge", "-yes", "web", "solo", check=False)
    server.run_job(job("pinned", in_group=pinned))
    node = server.wait_allocs("pinned")[0]["NodeID"]
    drained = server.cli("node", "drain", "-enable", "-yes", "-deadline", "4s", node, check=False)
    assert 'Service cannot be placed elsewhere: group "g" of job "pinned" is kept' in drained.stdout
    assert 'Service is down: group "g" of job "pinned"' in drained.stdout
    assert drained.returncode == 2
    server.cli("node", "drain", "-disable", "-yes", node)
    server.wait_allocs("pinned")

    drained = server.cli("node", "drain", "-enable", "-yes", "-allow-downtime", node)
    assert 'Service is down: group "g" of job "pinned"' in drained.stdout
    server.cli("node", "drain", "-disable", "-yes", node)
    server.wait_allocs("pinned")


def test_a_drain_moves_or_reports_the_old_group_of_a_failed_renaming(agents):
    server = agents[0]
    server.cli("job", "stop", "-purge", "-yes", "pinned", check=False)
    assert submit(server, "run", web(SERVES % 0, 1)).returncode == 0
    renamed = web("exit 1", 1).replace('group "g"', 'group "h"')
    assert submit(server, "run", renamed).returncode == 1
    first = healthy(server, "web")[0]["NodeID"]
    server.cli("node", "drain", "-enable", "-yes", first)
    (moved,) = wait_until(lambda: healthy(server, "web"), what="the old group on the other node")
    assert (moved["TaskGroup"], moved["JobVersion"]) == ("g", 0)
    drain = ("node", "drain", "-enable", "-yes", "-deadline", "2s")
    assert server.cli(*drain, "-dry-run", moved["NodeID"], check=False).returncode == 2
    drained = server.cli(*drain, moved["NodeID"], check=False)
    assert 'Service is down: group "g" of job "web"' in drained.stdout
    assert drained.returncode == 2
    for node in (first, moved["NodeID"]):
        server.cli("node", "drain", "-disable", "-yes", node)
    wait_until(lambda: healthy(server, "web"), what="the old group's return")
    server.cli("job", "stop", "-purge", "-yes", "web")


def test_a_misspelt_constraint_stops_no_system_job(agents):
    server = agents[0]
    server.run_job(job("ingress", kind="system"))
    before = {a["ID"] for a in server.wait_allocs("ingress", count=2)}
    typo = 'constraint {\n attribute = "${meta.rakc}"\n value = "a"\n}'
    text = job("ingress", kind="system", in_group=typo)
    planned, ran = submit(server, "plan", text), submit(server, "run", text)
    assert "meta.rakc" in planned.stdout and "destroy" not in planned.stdout
    assert "meta.rakc" in ran.stdout and ran.returncode == 2
    assert {a["ID"] for a in server.allocs("ingress") if a["DesiredStatus"] == "run"} == before
