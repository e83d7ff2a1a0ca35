# SPDX-License-Identifier: Apache-2.0
"""Requests beyond a limit are refused with its name, and the agent goes on answering."""

from urllib.parse import quote

import pytest
from cluster import Agent
from conftest import need_binary
from jobs import CONFIG, ready


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return ready(Agent(host, args=[], config=CONFIG).start())


def small_job(**task):
    tasks = [{"Name": "t", "Driver": "exec", "Config": {"command": "/bin/true"}, **task}]
    group = {"Name": "g", "Count": 0, "Tasks": tasks}
    return {"ID": "small", "Datacenters": ["x", "y"], "TaskGroups": [group]}


def assert_refused(answer, words):
    status, _, text = answer
    assert status == 400 and words in text, str(text)[:500]


def test_a_filter_that_never_ends_is_refused(agent):
    agent.put("/v1/jobs", {"Job": small_job()})
    endless = "all Datacenters as a {" * 60 + 'ID != ""' + "}" * 60
    assert_refused(agent.http("GET", f"/v1/jobs?filter={quote(endless)}"), "too many steps")
    assert len(agent.get("/v1/jobs?filter=" + quote('"y" in Datacenters'))) == 1


def test_a_deeply_nested_template_is_refused(agent):
    nested = {"DestPath": "local/x", "EmbeddedTmpl": '{{block "a" 1}}' * 20000}
    answer = agent.http("PUT", "/v1/jobs", {"Job": small_job(Templates=[nested])})
    assert_refused(answer, "nested too deeply")


def test_a_long_search_text_is_refused(agent):
    answer = agent.http("PUT", "/v1/search/fuzzy", {"Text": "x" * 1025, "Context": "all"})
    assert_refused(answer, "the limit is 1024 bytes")
    answer = agent.http("PUT", "/v1/search", {"Prefix": "x" * 1025, "Context": "all"})
    assert_refused(answer, "the limit is 1024 bytes")


def test_a_policy_file_is_not_cut_at_a_nul_byte(agent):
    rules = 'namespace "*" { policy = "write" }\n# \0\nnamespace "prod" { policy = "deny" }\n'
    done = agent.cli("acl", "policy", "apply", "p", "-", stdin=rules, check=False)
    assert done.returncode == 1 and "NUL byte in line 2" in done.stderr


def test_the_body_of_operator_api_is_not_cut_at_a_nul_byte(agent):
    body = '{"Prefix": "x", "Context": "jobs"}\0 and more'
    done = agent.cli("operator", "api", "-X", "PUT", "/v1/search", stdin=body, check=False)
    assert done.returncode == 1 and "JSON: line 1" in done.stdout


@pytest.mark.parametrize("path", ["/v1/jobs", "/v1/job/small/plan", "/v1/validate/job"])
def test_a_job_with_too_many_ports_is_refused(agent, path):
    job = small_job()
    ports = [{"Label": f"p{i}"} for i in range(60000)]
    job["TaskGroups"][0]["Networks"] = [{"DynamicPorts": ports}]
    assert_refused(agent.http("PUT", path, {"Job": job}), "the limit is 10000")
