# SPDX-License-Identifier: Apache-2.0
"""Jobs that belong on every node; namespaces and node pools; forgetting what is over."""

import re

import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import job, purge, start_agent, wait_evals


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return start_agent(host)


def node_id(agent):
    return agent.get("/v1/nodes")[0]["ID"]


def test_a_system_job_is_there_whenever_its_node_may_be_used(agent):
    """It waits for an ineligible node, comes back when stopped, and outlasts a bad constraint."""
    agent.cli("node", "eligibility", "-disable", node_id(agent))
    agent.run_job(job("guard", kind="system"))
    wait_evals(agent, "guard")
    assert agent.allocs("guard") == []
    agent.cli("node", "eligibility", "-enable", node_id(agent))
    (first,) = agent.wait_allocs("guard")
    assert first["Name"] == "guard.g[0]" and first["JobType"] == "system"
    (seen,) = agent.get("/v1/jobs/statuses?per_page=1")
    assert (seen["ID"], seen["Allocs"][0]["ID"]) == ("guard", first["ID"])
    agent.cli("alloc", "stop", "-detach", first["ID"])
    wait_until(
        lambda: {a["ClientStatus"] for a in agent.allocs("guard")} == {"running", "complete"}
        and len(agent.allocs("guard")) == 2,
        60,
        "another one in its place",
    )
    elsewhere = 'constraint {\n attribute = "${meta.rack}"\n value = "r2"\n }'
    agent.run_job(job("guard", kind="system", in_job=elsewhere))
    wait_evals(agent, "guard")
    assert sorted(a["DesiredStatus"] for a in agent.allocs("guard")) == ["run", "stop"]
    assert agent.get("/v1/job/guard")["Status"] == "running"
    purge(agent, "guard")


def test_a_sysbatch_job_runs_once(agent):
    """What has run on the node is not run again by looking at the job or registering it anew."""
    text = job("sweep", "echo swept >> /run/swept", kind="sysbatch")
    agent.run_job(text)
    agent.wait_allocs("sweep", status="complete")
    agent.run_job(text)
    agent.cli("job", "eval", "-detach", "sweep")
    agent.cli("node", "eligibility", "-disable", node_id(agent))
    agent.cli("node", "eligibility", "-enable", node_id(agent))
    wait_evals(agent, "sweep")
    assert len(agent.allocs("sweep")) == 1
    assert agent.host.read("/run/swept") == "swept\n"
    assert agent.get("/v1/job/sweep")["Status"] == "dead"
    purge(agent, "sweep")


def test_system_gc_forgets_what_is_over_and_nothing_else(agent):
    agent.run_job(job("over", "exit 0", kind="batch"))
    agent.wait_allocs("over", status="complete")
    agent.run_job(job("alive"))
    agent.wait_allocs("alive")
    wait_until(lambda: agent.get("/v1/job/over")["Status"] == "dead", 60, "the job's end")
    agent.cli("system", "gc")
    wait_until(lambda: [j["ID"] for j in agent.get("/v1/jobs")] == ["alive"], 60, "one job")
    assert len(agent.allocs("alive")) == 1
    purge(agent, "alive")


def test_a_namespace_holds_its_jobs(agent):
    """Jobs need it, it needs no living jobs to go, and lists keep to it unless told otherwise."""
    text = job("there", in_job='namespace = "team"')
    refused = agent.cli("job", "run", "-", stdin=text, check=False)
    assert refused.returncode == 1 and 'nonexistent namespace "team"' in refused.stderr
    agent.cli("namespace", "apply", "-description", "The team", "team")
    agent.cli("job", "run", "-", stdin=text)
    agent.run_job(job("here"))
    assert "there" not in agent.cli("job", "status").stdout
    assert "there" in agent.cli("job", "status", "-namespace", "team").stdout
    everywhere = agent.cli("job", "status", "-namespace", "*").stdout
    assert "there" in everywhere and "here" in everywhere
    kept = agent.cli("namespace", "delete", "team", check=False)
    assert kept.returncode == 1 and "non-terminal job" in kept.stderr
    agent.cli("job", "stop", "-namespace", "team", "-purge", "there")
    wait_until(
        lambda: agent.cli("namespace", "delete", "team", check=False).returncode == 0, 60, "it goes"
    )
    purge(agent, "here")


QUOTA = """
name = "few"
limit {
  region = "global"
  region_limit {
    memory = 100
    storage { variables = "1 MiB" }
  }
}
"""


def test_a_job_waits_for_its_quota(agent):
    """Until another of its namespace gives something back; other namespaces have no part in it."""
    agent.cli("quota", "apply", "-", stdin=QUOTA)
    agent.cli("namespace", "apply", "-quota", "few", "team")
    in_team = 'namespace = "team"'
    first, second = (job(name, memory=64, in_job=in_team) for name in ("first", "second"))
    agent.cli("job", "run", "-", stdin=first)
    planned = agent.cli("job", "plan", "-", stdin=second, check=False)
    reason = 'Quota limit hit "memory exhausted (128 needed > 100 limit)"'
    assert reason in planned.stdout
    waits = agent.cli("job", "run", "-", stdin=second, check=False)
    assert waits.returncode == 2 and reason in waits.stdout
    assert reason in agent.cli("job", "status", "-namespace", "team", "second").stdout
    agent.run_job(job("free", memory=64))
    agent.wait_allocs("free")
    shown = agent.cli("quota", "status", "few").stdout
    assert re.search(r"^global +\d+ / - +0 / - +64 / 100 +64 / - +0 / 1$", shown, re.M)
    assert "64 / 100" in agent.cli("namespace", "status", "team").stdout

    agent.cli("job", "stop", "-namespace", "team", "-purge", "first")
    wait_until(
        lambda: agent.get("/v1/job/second/summary?namespace=team")["Summary"]["g"]["Running"] == 1,
        60,
        "the second one runs",
    )
    kept = agent.cli("quota", "delete", "few", check=False)
    assert kept.returncode == 1 and 'namespace "team"' in kept.stderr
    agent.cli("job", "stop", "-namespace", "team", "-purge", "second")
    wait_until(
        lambda: agent.cli("namespace", "delete", "team", check=False).returncode == 0, 60, "it goes"
    )
    agent.cli("quota", "delete", "few")
    purge(agent, "free")


def test_disk_has_a_quota_too(agent):
    """Of what groups ask for: 300 MB if they do not say."""
    limit = 'limit {\n region = "global"\n region_limit {\n  disk = 400\n }\n}'
    agent.cli("quota", "apply", "-", stdin=f'name = "disk"\n{limit}')
    agent.cli("namespace", "apply", "-quota", "disk", "disks")
    first, second = (job(name, in_job='namespace = "disks"') for name in ("first", "second"))
    agent.cli("job", "run", "-", stdin=first)
    planned = agent.cli("job", "plan", "-", stdin=second, check=False)
    assert 'Quota limit hit "disk exhausted (600 needed > 400 limit)"' in planned.stdout
    shown = agent.cli("quota", "status", "disk").stdout
    assert "Quota Disk Limits" in shown and "300 / 400" in shown
    agent.cli("job", "stop", "-namespace", "disks", "-purge", "first")
    wait_until(
        lambda: agent.cli("namespace", "delete", "disks", check=False).returncode == 0, 60, "it goes"
    )
    agent.cli("quota", "delete", "disk")


def test_variables_fill_their_quota(agent):
    """Until one is deleted."""
    agent.cli("quota", "apply", "-", stdin=QUOTA)
    agent.cli("namespace", "apply", "-quota", "few", "team")

    def put(n):
        name = f"v{n}"
        args = ("var", "put", "-namespace", "team", "-force", name, "k=" + "x" * 60_000)
        return agent.cli(*args, check=False)

    written = 0
    while written < 20 and (last := put(written)).returncode == 0:
        written += 1
    assert written == 17 and 'quota "few": variables exhausted' in last.stderr
    assert re.search(r"^global .* 1 / 1$", agent.cli("quota", "status", "few").stdout, re.M)
    agent.cli("var", "purge", "-namespace", "team", "v0")
    assert put(written).returncode == 0
    kept = agent.cli("namespace", "delete", "team", check=False)
    assert 'contains at least one variable "v1"' in kept.stderr
    for n in range(1, written + 1):
        agent.cli("var", "purge", "-namespace", "team", f"v{n}")
    agent.cli("namespace", "delete", "team")
    agent.cli("quota", "delete", "few")


def test_a_job_in_another_pool_waits_for_its_nodes(agent):
    agent.cli("node", "pool", "apply", "-", stdin='node_pool "gpu" {\n description = "Cards"\n}')
    agent.run_job(job("render", in_job='node_pool = "gpu"'))
    wait_evals(agent, "render")
    assert agent.allocs("render") == []
    assert "render" in agent.cli("node", "pool", "jobs", "gpu").stdout
    agent.run_job(job("render", in_job='node_pool = "all"'))
    agent.wait_allocs("render")
    purge(agent, "render")
    agent.cli("node", "pool", "delete", "gpu")
