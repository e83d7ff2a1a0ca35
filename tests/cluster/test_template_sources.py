# SPDX-License-Identifier: Apache-2.0
"""Tests the data sources of templates, with ACLs enabled in the agent and in a real Consul."""

import json
import signal

import peers
import pytest
from cluster import NOMAD, Agent, wait_until
from conftest import need_binary
from jobs import CONFIG, alloc_path, job, purge, ready, restart_hard, said
from peer_servers import Consul

CLOSED = """
acl {
  enabled = true
}

consul {
  token       = "root"
  follow_keys = "deployments/"

  task_identity {
    aud = ["consul.io"]
    ttl = "1h"
  }
}
"""
TEMPLATE = """
template {
  destination = "local/%s"
  change_mode = "noop"
  data        = <<END
%s
END
}
"""


@pytest.fixture(scope="module")
def consul(host):
    server = Consul(host).start("root")
    server.enable_login()
    return server


@pytest.fixture(scope="module")
def agent(host, request):
    """Starts after Consul where that is installed; the test of variables also runs without it."""
    need_binary()
    if peers.find("consul"):
        request.getfixturevalue("consul")
    agent = Agent(host, args=[], config=CONFIG + CLOSED).start()
    agent.wait_leader()
    agent.token = agent.put("/v1/acl/bootstrap")["SecretID"]
    return ready(agent)


def template(name, text):
    return TEMPLATE % (name, text)


def put_variable(agent, path, **items):
    """A new region briefly has no key to encrypt variables with."""
    body = {"Path": path, "Items": items}
    wait_until(lambda: agent.http("PUT", f"/v1/var/{path}", body)[0] == 200, what="a variable")


def wait_text(agent, alloc, name, text):
    path = alloc_path(agent, alloc, f"t/local/{name}")
    wait_until(lambda: agent.host.read(path).strip() == text, what=f"{name} with {text}")


def test_variables_and_services_are_read_with_the_tasks_permissions(agent):
    own, other = "nomad/jobs/reads", "nomad/jobs/other"
    put_variable(agent, other, user="hidden")
    texts = {
        "own": '{{ with nomadVar "%s" }}{{ .user }}{{ end }}' % own,
        "list": "{{ range nomadVarList }}{{ .Path }} {{ end }}",
        "services": '{{ range nomadService "reads" }}{{ .Name }}:{{ .Port }}{{ end }}',
    }
    service = 'service {\n name = "reads"\n port = "8123"\n provider = "nomad"\n}'
    blocks = "".join(template(name, text) for name, text in texts.items())
    agent.run_job(job("reads", in_task=blocks, in_group=service))

    def says():
        (alloc,) = agent.allocs("reads")
        events = (alloc["TaskStates"] or {}).get("t", {}).get("Events") or []
        return f"waiting for nomadVar {own}" in " ".join(e["DisplayMessage"] for e in events)

    wait_until(says, what="the task to say what it waits for")
    put_variable(agent, own, user="one")
    (alloc,) = agent.wait_allocs("reads")
    wait_text(agent, alloc, "own", "one")
    wait_text(agent, alloc, "list", own)
    wait_text(agent, alloc, "services", "reads:8123")
    put_variable(agent, own, user="two")
    wait_text(agent, alloc, "own", "two")
    purge(agent, "reads")


def test_consul_is_queried_with_the_tasks_own_token(agent, consul):
    texts = {
        "key": '{{ key "app/a" }} {{ keyOrDefault "app/none" "preset" }}',
        "tree": '{{ range tree "app" }}{{ .Key }}={{ .Value }} {{ end }}',
        "service": '{{ range service "nomad|any" }}{{ .Name }} {{ end }}',
        "node": '{{ with node }}{{ .Node.Node }}{{ end }} {{ datacenters | join "," }}',
        "root": '{{ key "app//a" }} {{ range ls "/" }}{{ .Key }} {{ end }}',
        "address": '{{ sockaddr "GetAllInterfaces | include `network` `127.0.0.0/8`"'
        ' "| attr `name`" }}',
    }
    consul.put_key("app/a", "1")
    consul.put_key("top", "1")
    blocks = "consul {}" + "".join(template(name, text) for name, text in texts.items())
    agent.run_job(job("asks", "test $CONSUL_HTTP_TOKEN && exec sleep 100000", in_task=blocks))
    (alloc,) = agent.wait_allocs("asks")
    wait_text(agent, alloc, "key", "1 preset")
    wait_text(agent, alloc, "tree", "a=1")
    wait_text(agent, alloc, "service", "nomad nomad nomad")
    wait_text(agent, alloc, "node", f"{Consul.NODE} dc1")
    wait_text(agent, alloc, "root", "1 top")
    wait_text(agent, alloc, "address", "lo")
    token = agent.host.read(alloc_path(agent, alloc, "t/secrets/consul_token"))
    restart_hard(agent)
    consul.put_key("app/a", "2")
    wait_text(agent, alloc, "key", "2 preset")
    wait_text(agent, alloc, "tree", "a=2")
    assert agent.host.read(alloc_path(agent, alloc, "t/secrets/consul_token")) == token
    assert token != consul.root_token and consul.token_is_valid(token)
    consul.request("POST", "acl/logout", token=token)
    consul.put_key("app/a", "3")
    wait_until(lambda: said(agent, alloc, "new Consul token acquired"), what="the task's restart")
    token = agent.host.read(alloc_path(agent, alloc, "t/secrets/consul_token"))
    assert consul.token_is_valid(token)
    purge(agent, "asks")
    wait_until(lambda: not consul.token_is_valid(token), what="the token to be gone")


@pytest.mark.extended
def test_many_keys_leave_connections_to_consul_for_other_jobs(agent, consul):
    """Consul accepts 200 connections from one address."""
    keys = '{{ range $i := loop 400 }}{{ keyOrDefault (print "app/k" $i) "" }}{{ end }}'
    consul.put_key("app/one", "1")
    for name, text in (("many", keys), ("one", '{{ key "app/one" }}')):
        agent.run_job(job(name, in_task="consul {}" + template("out", text)))
        (alloc,) = agent.wait_allocs(name)
    consul.put_key("app/one", "2")
    wait_text(agent, alloc, "out", "2")
    purge(agent, "many", "one")


def test_services_that_consul_has_lost_count_as_deregistered(agent, consul):
    """With ACLs, Consul 1.7 reports an unknown service with status 500. Eight deregistrations that
    were retried for ever would use up the requests that the client sends at a time."""
    assert consul.root_token
    service = 'service {\n name = "%s"\n port = "8120"\n}\n'
    names = [f"lost-{i}" for i in range(8)]
    agent.run_job(job("lost", in_group="".join(service % name for name in names)))
    for name in names:
        (found,) = wait_until(lambda: consul.services(name), what="the service in Consul")
        consul.call("PUT", f"agent/service/deregister/{found['ID']}")
    purge(agent, "lost")
    agent.run_job(job("next", in_group=service % "next"))
    wait_until(lambda: consul.services("next"), what="the next service in Consul")
    purge(agent, "next")


def test_the_last_value_stays_while_consul_is_away(agent, consul):
    """The new Consul agent has lost all keys, and accepts queries without a token."""
    consul.stop()
    consul.start()
    consul.put_key("app/a", "1")
    agent.run_job(job("stays", in_task=template("key", '{{ key "app/a" }}')))
    (alloc,) = agent.wait_allocs("stays")
    wait_text(agent, alloc, "key", "1")
    consul.stop()
    consul.start()
    wait_text(agent, alloc, "key", "1")
    consul.put_key("app/a", "2")
    wait_text(agent, alloc, "key", "2")
    purge(agent, "stays")


def test_a_new_agent_waits_for_the_services_of_a_consul_that_is_empty(agent, consul):
    """The file of the key shows that the agent has read the new Consul."""

    def register(*ports):
        for port in ports:
            body = {"ID": f"db{port}", "Name": "db", "Port": port}
            consul.call("PUT", "agent/service/register", body)

    register(1, 2, 3, 4, 5)
    blocks = template("db", '{{ range service "db" }}{{ .Port }}{{ end }}')
    agent.run_job(job("refill", in_task=blocks + template("key", '{{ keyOrDefault "k" "" }}')))
    (alloc,) = agent.wait_allocs("refill")
    wait_text(agent, alloc, "db", "12345")
    agent.stop()
    consul.stop()
    consul.start()
    ready(agent.start())
    for port in (1, 2, 3, 4):
        register(port)
        consul.put_key("k", str(port))
        wait_text(agent, alloc, "key", str(port))
        assert agent.host.read(alloc_path(agent, alloc, "t/local/db")) == "12345\n"
    agent.cli("alloc", "restart", alloc["ID"])
    wait_until(lambda: len(said(agent, alloc, "Task started")) == 2, what="the restart")
    assert agent.host.read(alloc_path(agent, alloc, "t/local/db")) == "12345\n"
    register(6)
    wait_text(agent, alloc, "db", "12346")
    purge(agent, "refill")


FOLLOWS = """
artifact {
  source = "http://127.0.0.1:8124/{{ deployments/web }}"
}
"""


def test_a_job_follows_a_key_of_consul(agent, consul):
    """Each value is deployed once, even if the leader is killed."""
    host = agent.host
    for name in ("1.0", "2.0"):
        host.write(f"/srv/files/{name}", "x\n")
    files = ["python3", "-m", "http.server", "8124", "-b", "127.0.0.1", "-d", "/srv/files"]
    host.start_unit("files", *files, properties=["StandardError=null"])

    def version():
        return agent.get("/v1/job/web")["TaskGroups"][0]["Tasks"][0]["Artifacts"][0][
            "GetterSource"
        ][-3:]

    consul.put_key("deployments/web", "1.0")
    wait_until(lambda: agent.http("GET", "/v1/var/deployments/web")[0] == 200, what="the variable")
    agent.run_job(job("web", in_task=FOLLOWS))
    assert version() == "1.0"
    consul.put_key("deployments/web", "2.0")
    wait_until(lambda: version() == "2.0", what="the second version")
    restart_hard(agent)
    consul.put_key("deployments/other", "1")
    wait_until(
        lambda: agent.http("GET", "/v1/var/deployments/other")[0] == 200, what="the other key"
    )
    assert agent.get("/v1/job/web")["Version"] == 1
    purge(agent, "web")


def test_a_key_that_cannot_be_a_variable_disturbs_no_other(agent, consul):
    unfit = {"a.b": "1", "nul": "a\0b", "large": "x" * 70000}
    for name, value in unfit.items():
        consul.put_key(f"deployments/{name}", value)
    for value in ("1", "2"):
        consul.put_key("deployments/fit", value)
        wait_until(
            lambda v=value: agent.get("/v1/var/deployments/fit")["Items"]["value"] == v,
            what="the other key",
        )
    journal = agent.host.journal()
    for name in unfit:
        assert journal.count(f"deployments/{name} is not followed") == 1
        assert agent.http("GET", f"/v1/var/deployments/{name}")[0] != 200
        consul.call("DELETE", f"kv/deployments/{name}")


def test_a_key_is_copied_although_its_variable_has_the_same_index(agent, consul):
    """A Consul that was rebuilt or restored can give another value the index of an earlier one."""

    def items():
        return agent.get("/v1/var/deployments/same")["Items"]

    consul.put_key("deployments/same", "new")
    copied = wait_until(items, what="the variable")
    put_variable(agent, "deployments/same", **copied | {"value": "from an earlier Consul"})
    restart_hard(agent)
    wait_until(lambda: items() == copied, what="the value of the key")


def test_keys_are_followed_in_a_consul_whose_index_went_back(agent, consul):
    """This simulates a snapshot restore in Consul while the agent has no query in flight."""

    def index():
        return consul.call("GET", "kv/deployments/back")[0]["ModifyIndex"]

    def copied(value):
        consul.put_key("deployments/back", value)
        path = "/v1/var/deployments/back"
        wait_until(lambda: agent.get(path)["Items"]["value"] == value, what=f"the value {value}")

    for i in range(50):
        consul.put_key("app/a", str(i))
    put_variable(agent, "deployments/back", value="none")
    copied("before")
    before = index()
    agent.send(signal.SIGSTOP)
    try:
        consul.stop()
        consul.start()
        consul.put_key("app/a", "0")
    finally:
        agent.send(signal.SIGCONT)
    copied("after")
    assert index() < before


SERVER_IN_DC2 = """
data_dir  = "/var/lib/nomad"
bind_addr = "127.0.0.1"

addresses {
  rpc  = "127.0.0.2"
  serf = "127.0.0.3"
}

advertise {
  http = "127.0.0.1:5646"
}

server {
  enabled          = true
  bootstrap_expect = 1
}

consul {
  address = "127.0.0.1:9500"
}
"""
CLIENT_WITHOUT_SERVERS = """
data_dir  = "/var/lib/nomad-client"
bind_addr = "127.0.0.1"

ports {
  http = 4656
}

client {
  enabled = true
}
"""


@pytest.mark.extended
def test_a_client_finds_a_server_in_another_datacenter_of_consul(fresh_host):
    """The server listens on several addresses, and Consul must check each port where it listens."""
    need_binary()
    host = fresh_host
    consul = Consul(host).start()
    ports = {"http": 9500, "server": 9300, "serf_lan": 9301, "serf_wan": 9302, "dns": -1}
    dc2 = {"datacenter": "dc2", "ports": ports | {"grpc": -1}, "disable_update_check": True}
    host.write("/etc/peers/dc2.json", json.dumps(dc2 | {"retry_join_wan": ["127.0.0.1:8302"]}))
    host.start_unit("dc2", consul.program, "agent", "-dev", "-config-file=/etc/peers/dc2.json")
    wait_until(lambda: consul.call("GET", "catalog/nodes?dc=dc2"), what="the second datacenter")
    server = Agent(host, args=[], config=SERVER_IN_DC2).start()
    wait_until(
        lambda: consul.call("GET", "catalog/service/nomad?dc=dc2&tag=rpc"), what="the server"
    )
    host.write("/etc/client.hcl", CLIENT_WITHOUT_SERVERS)
    host.start_unit("client", NOMAD, "agent", "-config=/etc/client.hcl")

    def states():
        return [check["Status"] for check in consul.call("GET", "health/checks/nomad?dc=dc2")]

    wait_until(lambda: server.get("/v1/nodes"), what="the client")
    wait_until(lambda: states() == ["passing"] * 3, what="the checks of the server")
