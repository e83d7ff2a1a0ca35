# SPDX-License-Identifier: Apache-2.0
"""Tests the web UI with ACLs: their administration, and tokens with few capabilities."""

import json

import pytest
from browser import Browser
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import job, ready

HOSTILE = "<img src=x onerror=alert(1)>"


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    one = Agent(host, ["-dev"], "acl { enabled = true }").start()
    one.token = wait_until(lambda: one.put("/v1/acl/bootstrap"))["SecretID"]
    ready(one).put("/v1/namespace/other", {"Name": "other"})
    one.run_job(job("loop", "echo private >&2; exit 7", in_group='restart { delay = "10m" }'))
    one.run_job(job("quiet", in_job='namespace = "other"'))
    return one


@pytest.fixture(scope="module")
def browser(agent):
    with Browser(agent) as one:
        yield one


@pytest.fixture
def page(browser):
    browser.fresh()
    yield browser
    assert browser.complaints() == []


def sign_in(page, secret):
    page.open("/ui")
    page.follow("Sign in")
    page.fill("Secret ID", secret)
    page.press("Sign in")
    page.see("quiet")


def create_token(agent, name, capabilities):
    """Returns the secret of a token with the given capabilities by namespace."""
    rules = {"namespace": {ns: {"capabilities": some} for ns, some in capabilities.items()}}
    agent.put(f"/v1/acl/policy/{name}", {"Name": name, "Rules": json.dumps(rules)})
    return agent.put("/v1/acl/token", {"Type": "client", "Policies": [name]})["SecretID"]


def test_policies_roles_and_tokens_are_created_edited_and_deleted(agent, page):
    sign_in(page, agent.token)
    page.open("/ui/administration/policies/new")
    page.fill("Name", "readers")
    page.fill("Description", HOSTILE)
    page.press("Create policy")
    page.follow("New policy")
    page.fill("Name", "readers")
    page.press("Create policy")
    page.see("already exists")
    page.follow("Policies")
    page.follow("readers")
    page.edit('node { policy = "write" }')
    page.check_layout("policy")
    page.press("Save")

    page.follow("Roles")
    page.follow("New role")
    page.fill("Name", "staff")
    page.check("readers")
    page.press("Create role")
    page.follow("staff")
    page.fill("Name", "operators")
    page.press("Save")

    page.follow("Tokens")
    page.follow("New token")
    page.fill("Name", HOSTILE)
    page.fill("Time to live", "8h")
    page.check("operators")
    page.check_layout("token")
    page.press("Create token")
    page.wait_for("dialog code")
    secret = {"X-Nomad-Token": page.evaluate("document.querySelector('dialog code').textContent")}
    page.press("Done")
    page.follow(HOSTILE)
    page.check("readers")
    page.press("Save")
    page.see("New token")
    page.check_layout("tokens")

    token = agent.get("/v1/acl/token/self", headers=secret)
    assert token["Policies"] == ["readers"] and token["ExpirationTime"]
    assert [role["Name"] for role in token["Roles"]] == ["operators"]
    policy = agent.get("/v1/acl/policy/readers")
    assert (policy["Rules"], policy["Description"]) == ('node { policy = "write" }', HOSTILE)
    for tab, name, kind in (("Tokens", HOSTILE, "token"), ("Roles", "operators", "role"),
                            ("Policies", "readers", "policy")):
        page.follow(tab)
        page.follow(name)
        page.confirm(f"Delete {kind}")
        assert name not in [row["Name"] for row in agent.get(f"/v1/acl/{tab.lower()}")]


def test_jobs_that_may_only_be_listed_have_unknown_health(agent, page):
    sign_in(page, create_token(agent, "list", {"*": ["list-jobs"]}))
    for name, text in (("Overview", "2 unknown"), ("Jobs", "health of 2 jobs is unknown"),
                       ("quiet", "needs the read-job capability")):
        page.follow(name)
        page.see(text)
        assert not page.count(".good, [role=alert]")


def test_a_cause_is_shown_without_access_to_nodes_and_logs(agent, page):
    sign_in(page, create_token(agent, "read", {"default": ["read-job"], "other": ["list-jobs"]}))
    page.follow("Overview")
    page.see("may not list nodes")
    page.follow("loop")
    page.wait_for("#diagnosis[data-health=failing]")
    page.see("code 7")
    page.miss("private")
    assert not page.count("[role=alert]")


def test_a_token_for_another_namespace_plans_a_job(agent, page):
    capabilities = ["list-jobs", "read-job", "parse-job", "submit-job"]
    sign_in(page, create_token(agent, "submit", {"other": capabilities}))
    page.follow("Run a job")
    page.press("Plan")
    page.wait_for("section, [role=alert]")
    assert not page.count("[role=alert]")


def test_saving_does_not_overwrite_a_concurrent_acl_change(agent, page):
    for name in ("first", "new"):
        create_token(agent, name, {"default": ["read-job"]})
    role = agent.put("/v1/acl/role", {"Name": "team", "Policies": [{"Name": "first"}]})
    token = agent.put("/v1/acl/token", {"Name": "ci", "Type": "client", "Policies": ["first"]})
    sign_in(page, agent.token)
    for tab, name, path, change in (
        ("roles", "team", f"role/{role['ID']}", {"Policies": [{"Name": "new"}]}),
        ("tokens", "ci", f"token/{token['AccessorID']}", {"Policies": ["new"]}),
        ("policies", "new", "policy/new", {"Rules": 'node { policy = "deny" }'}),
    ):
        page.open(f"/ui/administration/{tab}")
        page.follow(name)
        page.see("Save")
        agent.put(f"/v1/acl/{path}", agent.get(f"/v1/acl/{path}") | change)
        page.press("Save")
        page.wait_for("table, [role=alert]")
        assert change.items() <= agent.get(f"/v1/acl/{path}").items()
        page.see("changed since you opened it")
