# SPDX-License-Identifier: Apache-2.0
"""Tests updates that rename, split or merge groups with conflicting static ports."""

import re

import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import alloc_path, start_agent

GROUP = """
group "%(name)s" {
  network {
    %(ports)s
  }
  ephemeral_disk {
    sticky = true
  }
  restart {
    attempts = 0
    mode     = "fail"
  }
  update {
    min_healthy_time  = "500ms"
    progress_deadline = "0"
  }
  task "t" {
    driver = "raw_exec"
    config {
      command = "/bin/sh"
      args    = ["-c", "cd ../alloc/data; echo %(name)s >> runs; cat runs; %(script)s"]
    }
    resources {
      cpu    = 10
      memory = 16
    }
  }
}
"""
TASK = re.compile(r"^  task .*?^  }\n", re.DOTALL | re.MULTILINE)


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return start_agent(host)


def group(name, *ports, script="exec sleep 100000"):
    lines = "\n".join(f'port "p{port}" {{ static = {port} }}' for port in ports)
    return GROUP % {"name": name, "ports": lines, "script": script}


def run(agent, name, *groups, kind="service", command="run", flags=()):
    agent.host.write("/tmp/job.hcl", f'job "{name}" {{\ntype = "{kind}"\n{"".join(groups)}}}\n')
    return agent.cli("job", command, *flags, "/tmp/job.hcl", check=False)


def wanted(agent, name):
    """Returns the allocations that are to run and have not failed, by group."""
    allocs = [a for a in agent.allocs(name) if a["DesiredStatus"] == "run"]
    return {a["TaskGroup"]: a for a in allocs if a["ClientStatus"] != "failed"}


def is_healthy(alloc):
    return alloc and (alloc["DeploymentStatus"] or {}).get("Healthy")


@pytest.mark.extended
@pytest.mark.parametrize("kind, port", [("service", 7300), ("system", 7310)])
def test_nothing_stops_for_a_port_that_another_job_holds(agent, kind, port):
    assert run(agent, f"holder-{kind}", group("g", port + 1)).returncode == 0
    assert run(agent, kind, group("a", port), kind=kind).returncode == 0
    assert run(agent, kind, group("b", port + 1), kind=kind).returncode == 2
    assert list(wanted(agent, kind)) == ["a"]


def test_a_waiting_job_does_not_get_the_port_of_a_renamed_group(agent):
    assert run(agent, "first", group("a", 7320)).returncode == 0
    assert run(agent, "rival", group("g", 7320)).returncode == 2
    assert '"a" (1 destroy' in run(agent, "first", group("b", 7320), command="plan").stdout
    assert run(agent, "first", group("b", 7320)).returncode == 0
    assert list(wanted(agent, "first")) == ["b"]
    assert not agent.allocs("rival")


def test_groups_are_merged_and_split(agent):
    assert run(agent, "both", group("a", 7330), group("b", 7331)).returncode == 0
    assert run(agent, "both", group("c", 7330, 7331)).returncode == 0
    assert list(wanted(agent, "both")) == ["c"]
    run(agent, "both", group("d", 7330), group("e", 7331))
    wait_until(lambda: sorted(wanted(agent, "both")) == ["d", "e"], what="the two new groups")


def test_the_old_group_returns_with_its_disk_and_yields_to_the_fix(agent):
    def output(name):
        alloc = wanted(agent, "back").get(name)
        return alloc and agent.cli("alloc", "logs", alloc["ID"], check=False).stdout

    assert run(agent, "back", group("a", 7340)).returncode == 0
    assert run(agent, "back", group("b", 7340, script="exit 1")).returncode == 1
    assert wait_until(lambda: output("a"), what="the old group's return") == "a\na\n"
    assert run(agent, "back", group("b", 7340)).returncode == 0
    assert list(wanted(agent, "back")) == ["b"]


@pytest.mark.extended
@pytest.mark.parametrize("kind, port", [("service", 7350), ("system", 7360)])
def test_a_split_group_returns_if_one_half_fails(agent, kind, port):
    name = f"split-{kind}"
    other = group("other").replace('task "t"', 'task "u"')
    whole = group("whole", port, port + 1).replace("  task ", TASK.search(other)[0] + "  task ")
    assert run(agent, name, whole, kind=kind).returncode == 0
    script = "until test -e fail; do sleep 0.1; done; exit 1"
    bad = group("bad", port + 1, script=script).replace('task "t"', 'task "u"')
    bad = bad.replace('"500ms"', '"1m"')
    run(agent, name, group("good", port), bad, kind=kind, flags=["-detach"])
    wait_until(lambda: is_healthy(wanted(agent, name).get("good")), what="the half that works")
    agent.host.run("touch", alloc_path(agent, wanted(agent, name)["bad"], "alloc/data/fail"))
    wait_until(lambda: list(wanted(agent, name)) == ["whole"], what="the old group")
    wait_until(lambda: wanted(agent, name)["whole"]["ClientStatus"] == "running")


@pytest.mark.extended
def test_a_renamed_group_keeps_its_place_if_an_unrelated_group_fails(agent):
    assert run(agent, "extra", group("old", 7370)).returncode == 0
    script = "until test -e fail; do sleep 0.1; done; exit 1"
    bad = group("bad", script=script).replace('"500ms"', '"1m"')
    run(agent, "extra", group("new", 7370), bad, flags=["-detach"])
    wait_until(lambda: is_healthy(wanted(agent, "extra").get("new")), what="the renamed group")
    agent.host.run("touch", alloc_path(agent, wanted(agent, "extra")["bad"], "alloc/data/fail"))

    def is_unplaced():
        evaluations = agent.get("/v1/job/extra/evaluations")
        return any("old" in (e.get("FailedTGAllocs") or {}) for e in evaluations)

    wait_until(is_unplaced, what="the attempt to bring the old group back")
    assert "new" in wanted(agent, "extra")
