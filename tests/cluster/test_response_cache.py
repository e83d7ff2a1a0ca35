# SPDX-License-Identifier: Apache-2.0
"""Tests that the HTTP response cache never serves stale data or another caller's response."""

import json
import time

import pytest
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import job, wait_evals


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    one = Agent(host, ["-dev"], "acl { enabled = true }").start()
    one.wait_leader()
    one.token = wait_until(lambda: one.put("/v1/acl/bootstrap"))["SecretID"]
    one.cli("namespace", "apply", "team")
    for name in ("default", "team"):
        one.run_job(job(name, count=0, in_job=f'namespace = "{name}"'))
    return one


def test_each_read_sees_the_previous_write_in_every_encoding(agent):
    for number in range(3):
        agent.run_job(job("default", count=0, in_job=f"meta {{ n = {number} }}"))
        for coding in ("gzip", "zstd", "identity") * 2:
            done = agent.host.run(
                "curl", "-sv", "--compressed", "-H", f"Accept-Encoding: {coding}",
                "-H", f"X-Nomad-Token: {agent.token}", "http://127.0.0.1:4646/v1/job/default")
            assert json.loads(done.stdout)["Meta"] == {"n": str(number)}
            assert (f"Content-Encoding: {coding}" in done.stderr) == (coding != "identity")


def test_each_token_gets_its_own_response(agent):
    def allow(name):
        agent.put("/v1/acl/policy/p",
                  {"Name": "p", "Rules": f'namespace "{name}" {{ policy = "read" }}'})

    def seen(token):
        jobs = agent.get("/v1/jobs?namespace=*", headers={"X-Nomad-Token": token})
        return [j["ID"] for j in jobs]

    allow("team")
    token = agent.put("/v1/acl/token", {"Type": "client", "Policies": ["p"]})["SecretID"]
    assert [seen(t) for t in (agent.token, token) * 2] == [["default", "team"], ["team"]] * 2
    assert agent.host.http("GET", "/v1/jobs?namespace=*")[0] == 403
    allow("default")
    assert seen(token) == ["default"]


def test_a_repeated_request_still_paginates_and_blocks(agent):
    for _ in range(2):
        headers = agent.http("GET", "/v1/jobs?namespace=*&per_page=1")[1]
        assert headers["X-Nomad-NextToken"] == "team.team"
        began = time.monotonic()
        agent.get("/v1/jobs?index=1000000&wait=300ms")
        assert time.monotonic() - began > 0.2


def test_a_list_built_from_cached_rows_equals_an_uncached_one(agent):
    """With `pretty`, no cached row is reused."""
    paths = [
        f"/v1/{kind}?namespace=*{more}"
        for kind in ("jobs", "allocations", "evaluations", "deployments", "nodes")
        for more in ("", "&reverse=true", "&per_page=2", "&resources=true&meta=true")
    ] + ["/v1/job/b/allocations?all=true", "/v1/jobs?prefix=b"]

    def of_one_state(path):
        whole, made, again = (agent.get(path + p) for p in ("&pretty", "", "&pretty"))
        return whole == again and (whole, made)

    def compare():
        for path in paths:
            whole, made = wait_until(lambda path=path: of_one_state(path))
            assert made == whole, path
        for row in agent.get("/v1/jobs?namespace=*&reverse=true"):
            summary = row["JobSummary"]
            assert (summary["Namespace"], summary["JobID"]) == (row["Namespace"], row["ID"])

    def running(name, count):
        allocs = agent.get(f"/v1/job/{name}/allocations")
        return sum(a["ClientStatus"] == "running" for a in allocs) == count

    for name, count in ("b", 2), ("c", 1), ("a", 1), ("b", 1):
        agent.run_job(job(name, count=count))
        wait_until(lambda name=name, count=count: running(name, count))
        compare()
    agent.cli("job", "stop", "-purge", "-detach", "a")
    agent.cli("node", "eligibility", "-disable", "-self")
    compare()


def test_a_new_query_takes_only_its_own_rows_from_a_similar_list(agent):
    for name in ("row-a", "row-b", "row-c"):
        agent.run_job(job(name, count=0, in_job='meta { n = "1" }'))
        wait_evals(agent, name)
    queries = ["", "b", "&meta=true", "c&meta=true", "&per_page=2", "&next_token=default.row-b"]
    queries += ['&filter=ID!="row-b"', "&reverse=true", "&namespace=team", "&namespace=*"]
    for path in [f"/v1/jobs?prefix=row-{query}" for query in queries] * 2:
        assert agent.get(path) == agent.get(f"{path}&pretty"), path


def test_a_blocking_query_shares_the_cache_but_still_blocks(agent):
    index = int(agent.http("GET", "/v1/job/team?namespace=team")[1]["X-Nomad-Index"])
    assert agent.get(f"/v1/job/team?index={index - 1}&namespace=team&wait=1m")["ID"] == "team"
    began = time.monotonic()
    assert agent.get(f"/v1/job/team?wait=300ms&namespace=team&index={index}")["ID"] == "team"
    assert time.monotonic() - began > 0.2
    assert agent.http("GET", f"/v1/job/team?index={index - 1}&wait=1ms")[0] == 404


def test_a_mistyped_url_does_not_poison_the_cache(agent):
    assert agent.get("/v1/jobs?namespace=team?meta=true") == []
    assert [j["ID"] for j in agent.get("/v1/jobs?namespace=team&meta=true")] == ["team"]
