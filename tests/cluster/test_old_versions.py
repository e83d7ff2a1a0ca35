# SPDX-License-Identifier: Apache-2.0
"""Tests that an old job version is restored only if submitting it would be allowed."""

from concurrent.futures import ThreadPoolExecutor

import fleet
import pytest
from cluster import Agent, wait_until
from jobs import CONFIG, NO_RETRY, job
from test_access import new_token
from test_boundaries import ACL, IN_ARTIFACT, WRITE_A, using

REVERTS = "update {\n auto_revert = true\n}"
VOLUME = 'volume "v" {\n type = "host"\n source = "private"\n}'
FOLLOWS = IN_ARTIFACT % "{{ops/root}}"


@pytest.fixture(name="server", scope="module")
def closed_server(host):
    """The server has no node, so its deployments stay open. `writer` may write jobs in "a"."""
    config = CONFIG.replace("client {\n  enabled = true", "client {\n  enabled = false") + ACL
    server = Agent(host, args=[], config=config).start()
    server.wait_leader()
    server.token = server.put("/v1/acl/bootstrap")["SecretID"]
    server.put("/v1/namespace/a", {"Name": "a"})
    server.put("/v1/var/ops/root?namespace=a", {"Items": {"value": "horse"}})
    server.writer = new_token(server, "writer", WRITE_A)
    return server


def submit(server, name, namespace="a", driver="exec", **options):
    text = job(name, **options).replace('"raw_exec"', f'"{driver}"')
    parsed = server.put("/v1/jobs/parse", {"JobHCL": text, "Canonicalize": True})
    server.put(f"/v1/jobs?namespace={namespace}", {"Job": parsed | {"Namespace": namespace}})


def as_writer(server, name, action, **body):
    """Returns the status and the text of the response."""
    path = f"/v1/job/{name}{action}?namespace=a"
    status, _, text = server.http("PUT", path, {"JobID": name} | body, headers=using(server.writer))
    return status, str(text)


def mark_stable(server, name, version, namespace="a"):
    body = {"JobID": name, "JobVersion": version, "Stable": True}
    server.put(f"/v1/job/{name}/stable?namespace={namespace}", body)


@pytest.mark.parametrize(
    ("name", "rules", "reason"),
    [
        ("driver", {"DisabledTaskDrivers": ["raw_exec"]}, 'task driver "raw_exec" is not allowed'),
        ("network", {"DisabledNetworkModes": ["host"]}, 'uses network mode "host"'),
    ],
)
def test_auto_revert_obeys_the_rules_of_the_namespace(server, name, rules, reason):
    def get(suffix=""):
        return server.get(f"/v1/job/web{suffix}?namespace={name}")

    server.put(f"/v1/namespace/{name}", {"Name": name})
    submit(server, "web", name, driver="raw_exec")
    mark_stable(server, "web", 0, name)
    server.put(f"/v1/namespace/{name}", {"Name": name, "Capabilities": rules})
    submit(server, "web", name, in_group=REVERTS + '\nnetwork { mode = "bridge" }')
    wait_until(lambda: (get("/deployment") or {}).get("JobVersion") == 1, what="the deployment")
    deployment = get("/deployment")["ID"]
    server.put(f"/v1/deployment/fail/{deployment}?namespace={name}", {"DeploymentID": deployment})
    assert get()["Version"] == 1
    description = get("/deployment")["StatusDescription"]
    assert "not rolling back to stable job version 0" in description and reason in description


@pytest.mark.parametrize(
    ("name", "options", "reason"),
    [
        ("mounts", {"in_group": VOLUME}, "host_volume"),
        ("reads", {"in_task": FOLLOWS}, "ops/root"),
    ],
)
def test_a_token_cannot_aim_auto_revert_at_what_it_may_not_submit(server, name, options, reason):
    submit(server, name, **options)
    submit(server, name)
    status, text = as_writer(server, name, "/stable", JobVersion=0, Stable=True)
    assert status == 403 and reason in text
    for version in (0, 1):
        mark_stable(server, name, version)
    status, text = as_writer(server, name, "/stable", JobVersion=1, Stable=False)
    assert status == 403 and "version 0" in text and reason in text
    for version in (0, 1):
        assert as_writer(server, name, "/stable", JobVersion=version, Stable=False)[0] == 200


def test_following_a_variable_again_needs_read_permission(server):
    def resubmit(**changes):
        stored = server.get("/v1/job/follows?namespace=a")
        return as_writer(server, "follows", "", Job=stored | changes)

    submit(server, "follows", in_task=FOLLOWS)
    # The job follows the variable already, so its readers learn nothing new.
    assert resubmit(Meta={"changed": "yes"})[0] == 200
    assert as_writer(server, "follows", "/revert", JobVersion=0)[0] == 200
    assert resubmit(Stop=True)[0] == 200
    status, text = resubmit(Stop=False)
    assert status == 400 and "ops/root" in text and "permission denied" in text
    submit(server, "follows")
    status, text = as_writer(server, "follows", "/revert", JobVersion=0)
    assert status == 400 and "ops/root" in text and "permission denied" in text
    server.put("/v1/job/follows/revert?namespace=a", {"JobID": "follows", "JobVersion": 0})
    assert server.get("/v1/job/follows?namespace=a")["Follows"]


@pytest.mark.parametrize("purge", ["false", "true"])
def test_a_submission_that_races_with_a_stop_does_not_keep_following(server, purge):
    """It was checked against the running job, so it must not be applied after the stop."""
    path = f"/v1/job/races-{purge}?namespace=a"
    for _ in range(10):
        submit(server, f"races-{purge}", in_task=FOLLOWS)
        stored = server.get(path)
        sends = [stored | {"Meta": {"n": str(n)}} for n in range(12)]
        with ThreadPoolExecutor(7) as pool:
            for n, sent in enumerate(sends):
                pool.submit(as_writer, server, stored["ID"], "", Job=sent)
                if n == 4:
                    stop = pool.submit(server.http, "DELETE", f"{path}&purge={purge}")
        assert stop.result()[0] == 200
        status, _, now = server.http("GET", path)
        assert status == 404 or now["Stop"] or not now.get("Follows")


def test_scaling_does_not_hide_a_change_of_the_variable(server):
    submit(server, "scales", in_task=FOLLOWS)
    for n in range(40):
        value = {"Items": {"value": f"release-{n}"}}
        scale = {"Count": 2 + n % 2, "Target": {"Group": "g"}}
        with ThreadPoolExecutor(2) as pool:
            calls = [pool.submit(server.put, "/v1/var/ops/root?namespace=a", value)]
            calls.append(pool.submit(server.put, "/v1/job/scales/scale?namespace=a", scale))
        assert all(call.result() for call in calls)
        wait_until(lambda n=n: f"release-{n}" in str(server.get("/v1/job/scales?namespace=a")))


def test_a_replacement_does_not_keep_a_version_that_the_namespace_forbids(hosts):
    """While canaries wait, a failed allocation is otherwise replaced by one of its own version."""
    server, _ = fleet.start(hosts(2))

    def allocs():
        return server.get("/v1/job/web/allocations")

    script = "test $NOMAD_ALLOC_INDEX = 0 || exit 1; exec sleep 600"
    submit(server, "web", "default", "raw_exec", script=script, count=2, in_group=NO_RETRY)
    (failed,) = wait_until(lambda: [a for a in allocs() if a["ClientStatus"] == "failed"])
    rules = {"DisabledTaskDrivers": ["raw_exec"]}
    server.put("/v1/namespace/default", {"Name": "default", "Capabilities": rules})
    submit(server, "web", "default", count=2, in_group=NO_RETRY + "update {\n canary = 1\n}")
    wait_until(lambda: [a for a in allocs() if a["JobVersion"] == 1], what="the canary")
    server.cli("job", "eval", "-detach", "-force-reschedule", "web")
    successor = wait_until(lambda: server.get(f"/v1/allocation/{failed['ID']}")["NextAllocation"])
    assert server.get(f"/v1/allocation/{successor}")["Job"]["Version"] == 1
