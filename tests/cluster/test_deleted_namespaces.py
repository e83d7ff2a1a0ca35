# SPDX-License-Identifier: Apache-2.0
"""Tests that leftovers of a deleted namespace neither run nor leak to a new one of that name."""

import fleet
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import NO_RETRY, job
from test_access import CLOSED, new_token


@pytest.fixture(scope="module")
def agents(module_hosts):
    need_binary()
    one, two = module_hosts(2)
    agent = fleet.server(one, "bootstrap_expect = 1", CLOSED).start()
    agent.wait_leader()
    agent.token = agent.put("/v1/acl/bootstrap")["SecretID"]
    client = fleet.client(two, [one], more=CLOSED).start()
    agent.wait_nodes()
    return agent, client


@pytest.fixture
def server(agents):
    return agents[0]


def fail_and_delete(server, namespace):
    """Runs the job `old` in a new namespace until it has failed, and deletes the namespace."""
    server.put(f"/v1/namespace/{namespace}", {"Name": namespace})
    place = f'namespace = "{namespace}"'
    server.run_job(job("old", "exit 1", kind="batch", in_job=place, in_group=NO_RETRY))
    wait_until(lambda: server.http("DELETE", f"/v1/namespace/{namespace}")[0] == 200)


def test_a_job_of_a_deleted_namespace_is_not_scheduled(server):
    fail_and_delete(server, "gone")
    force = {"EvalOptions": {"ForceReschedule": True}}
    created = server.put("/v1/job/old/evaluate?namespace=gone", force)["EvalID"]
    path = f"/v1/evaluation/{created}?namespace=gone"
    wait_until(lambda: server.get(path)["Status"] != "pending", what="the evaluation")
    assert len(server.get("/v1/job/old/allocations?namespace=gone")) == 1
    assert "namespace does not exist" in server.get(path)["StatusDescription"]


def test_events_of_a_deleted_namespace_are_hidden_from_its_successor(server):
    fail_and_delete(server, "shop")
    server.http("DELETE", "/v1/job/old?namespace=shop&purge=true")
    server.put("/v1/namespace/shop", {"Name": "shop"})
    server.run_job(job("new", in_job='namespace = "shop"'))
    reader = new_token(server, "shop", 'namespace "shop" { policy = "read" }')
    url = f"http://{server.host.address}:4646/v1/event/stream?namespace=shop&index=1&topic=Job"

    def first_event(token):
        read = f"curl -sN -H 'X-Nomad-Token: {token}' '{url}'"
        return server.host.run("bash", "-c", f"grep -m1 Events <({read}); kill $!").stdout

    assert '"Key":"old"' in first_event(server.token)
    assert '"Key":"new"' in first_event(reader)


def test_a_node_shows_no_task_that_the_servers_have_forgotten(agents):
    """The task takes long to stop, and its namespace may have another owner by then."""
    server, client = agents
    script = "trap '' INT; echo begun; while :; do sleep 1; done"
    server.run_job(job("slow", script, in_task='kill_timeout = "30s"'))
    (alloc,) = server.wait_allocs("slow")
    client.token = server.token
    log = f"/v1/client/fs/cat/{alloc['ID']}?path=alloc/logs/t.stdout.0"
    wait_until(lambda: client.get(log), what="the task's output")
    client.stop()
    server.put(f"/v1/node/{alloc['NodeID']}/purge")
    server.wait_allocs("slow", "lost")
    server.http("DELETE", "/v1/job/slow?purge=true")
    wait_until(
        lambda: not server.cli("system", "gc").returncode
        and server.http("GET", f"/v1/allocation/{alloc['ID']}")[0] == 404
    )
    client.start()
    wait_until(lambda: "the servers do not know it" in client.host.journal(), what="the stop")
    assert client.http("GET", log)[0] == 404
