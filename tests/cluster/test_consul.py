# SPDX-License-Identifier: Apache-2.0
"""Services and agents in a real Consul."""

import cluster
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import job, purge, ready, start_agent
from peer_servers import Consul, make_certificate, require
from test_checks import SERVER, check, healthy, results
from test_network_privileges import ADDRESSED, run_bridged, start_daemon
from test_networks import has_bridge

SERVICE = """
service {
  name = "%s"
  port = "%d"
  tags = ["a", "b"]
  %s
}
"""


@pytest.fixture(scope="module")
def consul(host):
    """The first test starts it, later than the agent."""
    return Consul(host)


@pytest.fixture(scope="module")
def agent(host, consul):
    need_binary()
    return start_agent(host)


def wait_node(agent, version):
    def says():
        (node,) = agent.get("/v1/nodes")
        return agent.get(f"/v1/node/{node['ID']}")["Attributes"].get("consul.version") == version

    wait_until(says, what=f"a node with Consul {version}")


def test_a_service_is_in_consul_as_long_as_it_runs(agent, consul):
    """Consul comes late; what it has lost or was told wrongly, and what is left over, is mended."""
    soon = 'migrate {\n min_healthy_time = "1s"\n}'
    text = check("http", path="/fine") + check("script", command="/bin/true")
    service = SERVICE % ("web", 8111, text)
    agent.run_job(job("web", SERVER % 8111, in_group=service, in_job=soon, memory=64))
    alloc = agent.wait_allocs("web")[0]
    assert results(agent, alloc) == {}
    consul.start()
    (found,) = wait_until(lambda: consul.services("web"), what="the service in Consul")
    assert (found["Port"], found["Tags"]) == (8111, ["a", "b"])
    assert found["Meta"] == {"external-source": "nomad"}
    assert found["ID"].startswith(f"_nomad-task-{alloc['ID']}-group-")
    fine = {"http": "passing", "script": "passing"}
    wait_until(lambda: consul.check_states("web") == fine, what="passing checks")
    wait_until(lambda: {r["Status"] for r in results(agent, alloc).values()} == {"success"})
    wait_until(lambda: healthy(agent, alloc), what="a healthy allocation")
    wait_node(agent, consul.version())
    agent.kill()
    leftover = found["ID"].replace(alloc["ID"], "00000000-0000-0000-0000-000000000000")
    wrong = [{"ID": found["ID"], "Name": "web"}, {"ID": leftover, "Name": "old"}, {"Name": "x"}]
    for body in wrong:
        consul.call("PUT", "agent/service/register", body)
    agent.start()
    ready(agent)
    wait_until(lambda: [s["Port"] for s in consul.services("web")] == [8111], what="it is mended")
    wait_until(lambda: not consul.services("old"), what="the leftover to be gone")
    assert consul.services("x")
    purge(agent, "web")
    wait_until(lambda: not consul.services("web"), what="the service to be gone")


def test_consul_is_not_given_checks_that_reach_more_than_the_task(agent, consul):
    """The client runs those checks itself and reports their results to Consul."""
    if not agent.host.units("consul.service"):
        consul.start()
    start_daemon(agent.host, 7001)
    wait_until(lambda: has_bridge(agent), what="bridge networks on the node")
    checks = check("http", name="own", path="/to//") + check("tcp", name="port")
    checks += check("http", name="moved", path="/to/http://127.0.0.1:7001/")
    checks += check("tcp", name="direct", port="7001")
    run_bridged(agent, "isolated", services=ADDRESSED % ("isolated", "consul", "p", checks))

    def reported():
        found = consul.call("GET", "agent/checks").values()
        found = [c for c in found if c["ServiceName"] == "isolated"]
        return {c["Name"]: (c["Type"], c["Status"], "unrestricted_" in c["Output"]) for c in found}

    wanted = {"own": ("ttl", "passing", False), "port": ("tcp", "passing", False)}
    wanted |= dict.fromkeys(("moved", "direct"), ("ttl", "critical", True))
    wait_until(lambda: reported() == wanted, what=f"checks as {wanted}")
    purge(agent, "isolated")


def test_the_agent_itself_is_in_consul(agent, consul):
    if not agent.host.units("consul.service"):
        consul.start()

    def tags(name):
        return sorted(tag for s in consul.services(name) for tag in s["Tags"])

    wait_until(lambda: tags("nomad") == ["http", "rpc", "serf"], what="the server in Consul")
    wait_until(lambda: tags("nomad-client") == ["http"], what="the client in Consul")
    for name in ("nomad", "nomad-client"):
        wait_until(
            lambda n=name: set(consul.check_states(n).values()) == {"passing"}, what="fine checks"
        )
    agent.stop()
    assert not consul.services("nomad") and not consul.services("nomad-client")


JOINING = """
data_dir  = "/var/lib/nomad"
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
    require("consul")
    one, two, three = hosts(3)
    make_certificate(one, "/etc/consul")
    Consul(one).start(
        "secret",
        addresses={"http": "10.99.0.1 unix:///run/consul.sock", "https": "10.99.0.1"},
        ports={"https": 8501},
        cert_file="/etc/consul.crt",
        key_file="/etc/consul.key",
    )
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
