# SPDX-License-Identifier: Apache-2.0
"""Tests a chain of services that find each other by DNS on three nodes that are drained or fail."""

import json
import threading

import fleet
import pytest
from cluster import wait_until
from conftest import need_binary

pytestmark = pytest.mark.extended

BOTH = """
client {
  enabled = true
}

plugin "raw_exec" {
  config {
    enabled = true
  }
}
"""
# This server responds with its own identity and the response of the next service.
SERVER = """
import http.server, json, os, urllib.request
class Answer(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        said = [os.environ["NODE"]]
        if self.path == "/" and os.environ["NEXT"]:
            said += json.load(urllib.request.urlopen(os.environ["NEXT"], timeout=5))
        text = json.dumps(said).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)
    def log_message(self, *_): pass
http.server.ThreadingHTTPServer(("", 80), Answer).serve_forever()
"""
GROUP = """
  group "%(name)s" {
    count          = 2
    shutdown_delay = "3s"

    constraint {
      operator = "distinct_hosts"
      value    = "true"
    }

    migrate {
      min_healthy_time = "1s"
    }

    network {
      mode = "bridge"
      port "http" {
        static = %(port)d
        to     = 80
      }
    }

    service {
      name     = "%(name)s"
      port     = "http"
      provider = "nomad"

      check {
        type     = "http"
        path     = "/well"
        interval = "1s"
        timeout  = "1s"
      }
    }

    task "server" {
      driver = "raw_exec"

      config {
        command = "/usr/bin/python3"
        args    = ["/usr/share/nomad-test/server.py"]
      }

      env {
        NODE = "${node.unique.name}"
        NEXT = "%(next)s"
      }

      resources {
        memory = 64
      }
    }
  }
"""
CHAIN = [("front", 8081), ("middle", 8082), ("back", 8083)]


def chain():
    after = [f"http://{name}.service.nomad:{port}/" for name, port in CHAIN[1:]] + [""]
    groups = [GROUP % {"name": n, "port": p, "next": a} for (n, p), a in zip(CHAIN, after)]
    return f'job "chain" {{\n{"".join(groups)}\n}}\n'


class Caller:
    """Sends requests to the DNS name of the first group in a loop."""

    def __init__(self, host):
        self.host = host
        self.answers, self.failures = [], []
        self.over = threading.Event()
        self.thread = threading.Thread(target=self.run)

    def call(self):
        argv = ["curl", "-sS", "--max-time", "9", "http://front.service.nomad:8081/"]
        done = self.host.run(*argv, check=False)
        if done.returncode == 0:
            self.answers.append(json.loads(done.stdout))
        else:
            self.failures.append(done.stderr)
        return done.returncode == 0

    def run(self):
        while not self.over.is_set():
            self.call()

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.over.set()
        self.thread.join()


@pytest.fixture
def agents(hosts):
    need_binary()
    made = hosts(3)
    for host in made:
        host.write("/usr/share/nomad-test/server.py", SERVER)
        host.write("/etc/resolv.conf", "nameserver 127.0.0.46\n")
    agents = [fleet.server(made[0], "bootstrap_expect = 1", BOTH).start()]
    agents[0].wait_leader()
    agents += [fleet.client(host, made[:1]).start() for host in made[1:]]
    agents[0].wait_nodes(3)
    return agents


def node_id(server, agent):
    return next(n["ID"] for n in server.get("/v1/nodes") if n["Name"] == agent.host.label)


def has_bridges(server):
    nodes = [server.get(f"/v1/node/{n['ID']}") for n in server.get("/v1/nodes")]
    return all(any(w["Mode"] == "bridge" for w in n["NodeResources"]["Networks"]) for n in nodes)


def resolve_service(host, name):
    found = host.run("getent", "ahostsv4", f"{name}.service.nomad", check=False).stdout
    return {line.split()[0] for line in found.splitlines()}


def test_dns_callers_survive_a_drain_and_recover_from_a_node_failure(agents):
    server, two, three = agents
    wait_until(lambda: has_bridges(server), what="bridges on all nodes")
    server.run_job(chain(), "chain")
    caller = Caller(server.host)
    wait_until(
        lambda: all(len(resolve_service(server.host, name)) == 2 for name, _ in CHAIN), what="names"
    )
    wait_until(caller.call, what="an answer through all groups")
    caller.failures.clear()
    with caller:
        server.cli("node", "drain", "-enable", "-yes", node_id(server, two))
        before = len(caller.answers)
        wait_until(lambda: len(caller.answers) > before + 5, what="answers without that node")
        assert caller.failures == []
        assert {node for said in caller.answers[before + 1 :] for node in said} == {"h1", "h3"}
    three.host.cut()
    wait_until(
        lambda: resolve_service(server.host, "front") == {server.host.address}, what="the survivor"
    )
    wait_until(caller.call, what="an answer after a node's death")
    assert caller.answers[-1] == ["h1"] * 3
