# SPDX-License-Identifier: Apache-2.0
"""Services in Consul, with a stand-in of its agent (consul_agent.py)."""

import os
import shutil
import subprocess
import sys

import cluster
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import job, purge, ready, start_agent
from test_checks import SERVER, check, healthy, results

STAND_IN = f"{cluster.ROOT}/tests/cluster/consul_agent.py"
LIBRARIES = f"{cluster.ROOT}/tests/cluster/consul_client"
SERVICE = """
service {
  name = "%s"
  port = "%d"
  tags = ["a", "b"]
  %s
}
"""


def start_consul(host, address="127.0.0.1:8500", *options):
    host.start_unit("consul", "/usr/bin/python3", STAND_IN, address, *options)


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return start_agent(host)


def ask(agent, path):
    status, _, body = agent.host.http("GET", path, port=8500)
    assert status == 200, body
    return body


def services(agent, name):
    return [s for s in ask(agent, "/v1/agent/services").values() if s["Service"] == name]


def send(agent, path, body=None):
    assert agent.host.http("PUT", path, body, port=8500)[0] == 200


def states(agent, name):
    return {c["Name"]: c["Status"] for c in ask(agent, f"/v1/health/checks/{name}")}


def wait_node(agent, version):
    def says():
        (node,) = agent.get("/v1/nodes")
        return agent.get(f"/v1/node/{node['ID']}")["Attributes"].get("consul.version") == version

    wait_until(says, what=f"a node with Consul {version}")


def test_a_service_is_in_consul_as_long_as_it_runs(agent):
    """Consul comes late; what it has lost or was told wrongly, and what is left over, is mended."""
    soon = 'migrate {\n min_healthy_time = "1s"\n}'
    text = check("http", path="/fine") + check("script", command="/bin/true")
    service = SERVICE % ("web", 8111, text)
    agent.run_job(job("web", SERVER % 8111, in_group=service, in_job=soon, memory=64))
    alloc = agent.wait_allocs("web")[0]
    assert results(agent, alloc) == {}
    start_consul(agent.host)
    (found,) = wait_until(lambda: services(agent, "web"), what="the service in Consul")
    assert (found["Port"], found["Tags"]) == (8111, ["a", "b"])
    assert found["Meta"] == {"external-source": "nomad"}
    assert found["ID"].startswith(f"_nomad-task-{alloc['ID']}-group-")
    fine = {"http": "passing", "script": "passing"}
    wait_until(lambda: states(agent, "web") == fine, what="passing checks")
    wait_until(lambda: {r["Status"] for r in results(agent, alloc).values()} == {"success"})
    wait_until(lambda: healthy(agent, alloc), what="a healthy allocation")
    wait_node(agent, "1.15.0")
    agent.kill()
    leftover = found["ID"].replace(alloc["ID"], "00000000-0000-0000-0000-000000000000")
    register = "/v1/agent/service/register"
    wrong = [{"ID": found["ID"], "Name": "web"}, {"ID": leftover, "Name": "old"}, {"Name": "x"}]
    for body in wrong:
        send(agent, register, body)
    agent.start()
    ready(agent)
    wait_until(lambda: [s["Port"] for s in services(agent, "web")] == [8111], what="it is mended")
    wait_until(lambda: not services(agent, "old"), what="the leftover to be gone")
    assert services(agent, "x")
    purge(agent, "web")
    wait_until(lambda: not services(agent, "web"), what="the service to be gone")


def fetched(what, argv, **more):
    """Client libraries come from their registries, for this test alone."""
    done = subprocess.run(argv, capture_output=True, text=True, timeout=300, **more)
    if done.returncode != 0:
        pytest.skip(f"{what} cannot be had here: {done.stderr.strip()[-300:]}")


def go_client(tmp):
    go = shutil.which("go") or "/usr/local/go/bin/go"
    if not os.access(go, os.X_OK):
        pytest.skip("Go is not installed")
    fetched("Consul's library", [go, "build", "-o", f"{tmp}/client", "."], cwd=LIBRARIES)
    return [f"{tmp}/client"]


def python_client(tmp):
    pip = [sys.executable, "-m", "pip", "install", "-q", "--target", f"{tmp}/lib"]
    fetched("py-consul", [*pip, "py-consul==1.8.0"])
    return ["env", f"PYTHONPATH={tmp}/lib", sys.executable, f"{LIBRARIES}/client.py"]


@pytest.mark.parametrize("client", [go_client, python_client])
def test_client_libraries_of_consul_take_the_stand_in_for_consul(client, tmp_path):
    """Else the tests above would say nothing of Consul. On loopback, at a port of its own."""
    argv = client(tmp_path)
    with subprocess.Popen(
        [sys.executable, STAND_IN, "127.0.0.1:0"], stdout=subprocess.PIPE, text=True
    ) as stand_in:
        try:
            env = os.environ | {"CONSUL_HTTP_ADDR": stand_in.stdout.readline().strip()}
            done = subprocess.run(argv, capture_output=True, text=True, timeout=60, env=env)
            assert done.stdout == "ok\n", done.stdout + done.stderr
        finally:
            stand_in.kill()


def test_the_agent_itself_is_in_consul(agent):
    def tags(name):
        return sorted(tag for s in services(agent, name) for tag in s["Tags"])

    wait_until(lambda: tags("nomad") == ["http", "rpc", "serf"], what="the server in Consul")
    wait_until(lambda: tags("nomad-client") == ["http"], what="the client in Consul")
    for name in ("nomad", "nomad-client"):
        wait_until(lambda n=name: set(states(agent, n).values()) == {"passing"}, what="fine checks")
    agent.stop()
    assert not services(agent, "nomad") and not services(agent, "nomad-client")


JOINING = """
data_dir  = "/var/lib/nomad-test"
bind_addr = "%s"

%s {
  enabled = true
  %s
}

consul {
  address    = "%s"
  token      = "secret"
  verify_ssl = false
}
"""


def test_agents_find_each_other_in_consul(hosts):
    """Servers and a client that know nothing else; over a Unix socket, TCP and TLS."""
    need_binary()
    one, two, three = hosts(3)
    one.run("sh", "-c", "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=c -out /c -keyout /k")
    more = ["--socket", "/run/consul.sock", "--tls", "10.99.0.1:8501", "/c", "/k"]
    start_consul(one, "10.99.0.1:8500", "--token", "secret", *more)
    expect = "bootstrap_expect = 2"
    places = {
        one: ("server", expect, "unix:///run/consul.sock"),
        two: ("server", expect, "10.99.0.1:8500"),
        three: ("client", "", "https://10.99.0.1:8501"),
    }
    agents = []
    for host, rest in places.items():
        config = JOINING % (host.address, *rest)
        agents.append(cluster.Agent(host, args=[], config=config).start())
    agents[0].wait_leader()
    (node,) = agents[0].wait_nodes()
    assert node["Address"] == three.address
    assert len(agents[1].get("/v1/status/peers")) == 2
