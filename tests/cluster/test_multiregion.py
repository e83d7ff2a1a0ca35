# SPDX-License-Identifier: Apache-2.0
"""Tests multi-region deployments in two regions with ACLs and TLS: order and failure handling."""

import fleet
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import job
from test_tls import TLS, Authority

TOKEN = "7d1c6136-0000-4000-8000-000000000001"
AGENT = """
region = "%s"
acl {
  enabled           = true
  replication_token = "%s"
}
server {
  enabled              = true
  bootstrap_expect     = 1
  authoritative_region = "west"
  server_join {
    retry_join = ["10.99.0.1:4648"]
  }
}
"""
REGIONS = """
multiregion {
  strategy {
    max_parallel = 1
    on_failure   = "%s"
  }
  region "west" {
    count = 2
  }
  region "%s" {
    meta {
      shore = "atlantic"
    }
  }
}
update {
  min_healthy_time  = "2s"
  health_check      = "task_states"
  progress_deadline = "0"
  %s
}
"""
NO_RESTART = 'restart {\n  attempts = 0\n  mode = "fail"\n}'
FAILS_EAST = '[ -z "$NOMAD_META_shore" ] || { echo no harbour; exit 1; }'


@pytest.fixture(scope="module")
def regions(module_hosts, tmp_path_factory):
    need_binary()
    made = list(zip(module_hosts(2), ("west", "east")))
    ca = Authority(tmp_path_factory.mktemp("regions") / "ca")
    for host, name in made:
        ca.install(host, "server", name)
    tls = TLS.replace("http                   = true", "")
    west, east = (fleet.client(h, [h], more=AGENT % (name, TOKEN) + tls) for h, name in made)
    west.start().wait_leader()
    west.put("/v1/acl/bootstrap", {"BootstrapSecret": TOKEN})
    east.start().wait_leader()
    for agent in (west, east):
        agent.token = TOKEN
        wait_until(lambda a=agent: a.get("/v1/acl/token/self"), what="the token")
        agent.wait_nodes()
    return west, east


def run(agent, name, script, *flags, on_failure="", update="", second="east", verb="run"):
    inner = {"in_job": REGIONS % (on_failure, second, update), "in_group": NO_RESTART}
    text = job(name, f"{script}; exec sleep 100000", 0, **inner)
    return agent.cli("job", verb, *flags, "-", stdin=text, check=False)


def versions(agent, name):
    return sorted(a["JobVersion"] for a in agent.allocs(name) if a["DesiredStatus"] == "run")


def wait_status(agent, name, version, status):
    def has_status():
        found = agent.get(f"/v1/job/{name}/deployments")
        return [d for d in found if (d["JobVersion"], d["Status"]) == (version, status)]

    return wait_until(has_status, 60, f"version {version} of {name}: {status}")[0]


def wait_canary(agent, name):
    def healthy():
        groups = agent.get(f"/v1/job/{name}/deployment")["TaskGroups"]
        return groups and groups["g"]["HealthyAllocs"]

    wait_until(healthy, 60, "a healthy canary")


def test_regions_deploy_in_order_and_finish_together(regions):
    west, east = regions
    done = run(east, "web", "echo 1")
    assert done.returncode == 0, done.stdout + done.stderr
    assert 'Region "east": Deployment completed successfully' in done.stdout
    assert (versions(west, "web"), versions(east, "web")) == ([0, 0], [0])
    assert run(west, "web", "echo 1").returncode == 0
    assert run(west, "web", "echo 2", verb="plan").stdout.count('+/- Job: "web"') == 2

    east.cli("job", "scale", "web", "3")
    assert (versions(west, "web"), versions(east, "web")) == ([0, 0], [1, 1, 1])
    assert run(west, "web", "echo 2", "-detach", update="canary = 1").returncode == 0
    wait_canary(west, "web")
    wait_status(east, "web", 2, "pending")
    assert versions(east, "web") == [1, 1, 1], "neither replaced nor scaled down before its turn"

    east.kill()
    west.cli("job", "promote", "web")
    wait_status(west, "web", 2, "blocked")
    east.start().wait_leader()
    wait_canary(east, "web")
    east.cli("job", "promote", "web")
    for agent in regions:
        wait_status(agent, "web", 2, "successful")
    assert (versions(west, "web"), versions(east, "web")) == ([2, 2], [2])

    west.cli("job", "stop", "-global", "web")
    assert east.get("/v1/job/web")["Stop"]


def test_fail_all_also_reverts_a_finished_region(regions):
    west, _ = regions
    how = {"on_failure": "fail_all", "update": "auto_revert = true"}
    assert run(west, "all", "true", **how).returncode == 0
    done = run(west, "all", FAILS_EAST, **how)
    assert done.returncode == 1 and "Failed due to unhealthy allocations" in done.stdout
    failed = wait_status(west, "all", 1, "failed")
    assert failed["StatusDescription"].endswith("peer region - rolling back to job version 0")
    for agent in regions:
        assert not wait_status(agent, "all", 2, "successful")["IsMultiregion"]


def test_a_region_before_the_one_that_failed_waits_to_be_unblocked(regions):
    west, _ = regions
    assert run(west, "some", FAILS_EAST).returncode == 1
    blocked = wait_status(west, "some", 0, "blocked")["ID"]
    refused = west.cli("deployment", "pause", blocked, check=False)
    assert "can't pause blocked deployment" in refused.stderr
    west.cli("deployment", "unblock", blocked)
    assert west.get("/v1/job/some")["Stable"]


def test_no_region_changes_unless_all_accept_the_job(regions):
    west, _ = regions
    done = run(west, "none", "true", second="moon")
    assert 'No region was changed. Region "moon": No path to region' in done.stderr
    assert "listed twice" in run(west, "none", "true", second="west").stderr
    assert 'not "fail_some"' in run(west, "none", "true", on_failure="fail_some").stderr
    assert not west.get("/v1/jobs?prefix=none")
