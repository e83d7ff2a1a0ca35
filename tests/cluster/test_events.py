# SPDX-License-Identifier: Apache-2.0
"""Tests the event stream with ACLs, at a server and through a client."""

import http.client
import json

import fleet
import pytest
from cluster import NOMAD, PATIENCE, Namespace, wait_until
from conftest import need_binary
from jobs import job, purge

ACL = "acl { enabled = true }"


@pytest.fixture(scope="module")
def agents(module_hosts):
    need_binary()
    one, two = module_hosts(2)
    server, client = fleet.server(one, more=ACL).start(), fleet.client(two, [one], more=ACL).start()
    server.wait_leader()
    server.token = client.token = wait_until(lambda: server.put("/v1/acl/bootstrap"))["SecretID"]
    server.wait_nodes()
    return server, client


def listen(agent, query, token=None):
    """Opens the stream and returns an iterator over its events."""
    connection = http.client.HTTPConnection(agent.host.address, agent.port, timeout=PATIENCE)
    with Namespace(agent.host.leader):
        connection.request("GET", f"/v1/event/stream?{query}",
                           headers={"X-Nomad-Token": token or agent.token})
    answer = connection.getresponse()
    assert (answer.status, answer.readline()) == (200, b"{}\n")

    def events():
        beats = 0
        for line in answer:
            beats += line == b"{}\n"
            assert beats < 9, "only heartbeats come"
            yield from json.loads(line).get("Events", [])

    return events()


@pytest.mark.parametrize("where", [0, 1])
def test_a_jobs_events_are_streamed_and_can_be_replayed(agents, where):
    agent, name = agents[where], f"web{where}"
    topics = "&".join(f"topic={t}:{name}" for t in ("Job", "Evaluation", "Allocation"))
    stream, seen = listen(agent, topics), []
    agent.run_job(job("other"))
    agent.run_job(job(name))
    while not seen or seen[-1]["Payload"].get("Allocation", {}).get("ClientStatus") != "running":
        seen.append(next(stream))
    assert {("Job", "JobRegistered"), ("Evaluation", "JobRegistered"), ("Allocation", "PlanResult"),
            ("Allocation", "AllocationUpdated")} <= {(e["Topic"], e["Type"]) for e in seen}
    assert all(name in [e["Key"], *e["FilterKeys"]] for e in seen)
    assert [e["Index"] for e in seen] == sorted(e["Index"] for e in seen)
    later = [e for e in seen if e["Index"] > seen[0]["Index"]]
    again = listen(agent, f"{topics}&index={seen[0]['Index'] + 1}")
    assert [next(again) for _ in later] == later
    agent.cli("job", "stop", "-purge", "-detach", name)
    assert next(e for e in stream if e["Payload"].get("Deleted"))["Type"] == "JobDeregistered"


@pytest.mark.parametrize("where", [0, 1])
def test_a_token_receives_permitted_events_while_it_is_valid(agents, where):
    agent, name = agents[where], f"job{where}"
    agent.cli("namespace", "apply", "team")
    agent.cli("acl", "policy", "apply", "team", "-", stdin='namespace "team" { policy = "read" }')
    token = agent.put("/v1/acl/token", {"Type": "client", "Policies": ["team"]})
    theirs = {"X-Nomad-Token": token["SecretID"]}
    for query in ("", "topic=Job", "topic=Node", "topic=ACLToken&namespace=team"):
        assert agent.http("GET", f"/v1/event/stream?{query}", headers=theirs)[0] == 403, query
    stream = listen(agent, f"topic=Job:{name}&namespace=*", token["SecretID"])
    agent.run_job(job(name, count=0))
    agent.run_job(job(name, count=0, in_job='namespace = "team"'))
    assert next(stream)["Namespace"] == "team"
    agent.cli("acl", "token", "delete", token["AccessorID"])
    agent.cli("job", "stop", "-detach", "-namespace=team", name)
    assert not [e for e in stream if e["Type"] == "JobDeregistered"]


def test_no_event_has_a_secret(agents):
    server, client = agents
    stream = listen(server, "index=1000000")
    secrets = [server.put("/v1/acl/token", {"Type": "management"})["SecretID"], "hunter2"]
    secrets += [server.put("/v1/var/held?lock-acquire",
                           {"Items": {"a": "hunter2"}, "Lock": {"TTL": "1m"}})["Lock"]["ID"]]
    server.cli("acl", "auth-method", "create", "-name=corp", "-type=oidc", "-max-token-ttl=1h",
               "-token-locality=local", "-config=-", stdin=json.dumps({
                   "OIDCDiscoveryURL": "http://127.0.0.1:1", "OIDCClientID": "nomad",
                   "OIDCClientSecret": "hunter2", "AllowedRedirectURIs": ["http://127.0.0.1:1"]}))
    client.cli("node", "meta", "apply", "a=b")
    awaited = {"ACLToken", "Variable", "ACLAuthMethod", "Node"}
    while awaited:
        event = next(stream)
        awaited.discard(event["Topic"])
        assert not [secret for secret in secrets if secret in json.dumps(event)]
        assert not event["Payload"].get("Node", {}).get("SecretID")


def test_status_commands_watch_across_a_restart(agents):
    server, client = agents
    host = server.host
    server.run_job(job("seen"))
    for kind, rest in (("job", "seen"), ("node", "")):
        flags = f"-address=http://{host.address}:4646 -token={server.token} -watch"
        host.start_unit(kind, "sh", "-c", f"{NOMAD} {kind} status {flags} {rest} >/run/{kind}")
    wait_until(lambda: "running" in host.read("/run/job") and "ready" in host.read("/run/node"))
    server.cli("job", "stop", "-detach", "seen")
    wait_until(lambda: "dead (stopped)" in host.read("/run/job"))
    purge(client, "seen")
    server.stop()
    server.start().wait_leader()
    server.cli("node", "eligibility", "-disable", server.get("/v1/nodes")[0]["ID"])
    wait_until(lambda: "ineligible" in host.read("/run/node"))
