# SPDX-License-Identifier: Apache-2.0
"""Answers that are written once for many are never old, and never somebody else's."""

import json
import time

import pytest
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import job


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


def test_each_read_has_the_write_before_it_in_every_coding(agent):
    for number in range(3):
        agent.run_job(job("default", count=0, in_job=f"meta {{ n = {number} }}"))
        for coding in ("gzip", "zstd", "identity") * 2:
            done = agent.host.run(
                "curl", "-sv", "--compressed", "-H", f"Accept-Encoding: {coding}",
                "-H", f"X-Nomad-Token: {agent.token}", "http://127.0.0.1:4646/v1/job/default")
            assert json.loads(done.stdout)["Meta"] == {"n": str(number)}
            assert (f"Content-Encoding: {coding}" in done.stderr) == (coding != "identity")


def test_each_token_sees_its_own(agent):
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


def test_who_asks_again_gets_the_next_page_and_waits_again(agent):
    for _ in range(2):
        headers = agent.http("GET", "/v1/jobs?namespace=*&per_page=1")[1]
        assert headers["X-Nomad-NextToken"] == "team.team"
        began = time.monotonic()
        agent.get("/v1/jobs?index=1000000&wait=300ms")
        assert time.monotonic() - began > 0.2
