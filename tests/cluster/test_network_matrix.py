# SPDX-License-Identifier: Apache-2.0
"""Tests that ports and DNS survive each disruption, for each driver and network mode.

By default each disruption runs once; with NOMAD_TEST_SCALE above 1, it runs on both IP stacks.
"""

import json
import os
from itertools import product

import cluster
import dockerd
import pytest
from cluster import Agent, wait_until
from conftest import boot, drop
from jobs import CONFIG, ready, task
from test_dns import DNSMASQ
from test_networks import driver_is_healthy, has_network

pytestmark = pytest.mark.extended

NODE, PEER, NODE6, PEER6 = "10.99.0.1", "10.99.0.2", "fd99::1", "fd99::2"
COMBINATIONS = list(product(["exec", "raw_exec", "docker"], ["host", "bridge", "cni/own"]))
JOB = """
job "%(name)s" {
  type = "system"
  group "g" {
    network {
      mode = "%(mode)s"
      port "http" { static = %(port)d }
    }
    restart { delay = "1s" }
    %(task)s
  }
}
"""
# Each request makes the task resolve the peer's name and fetch a page from there.
SERVER = """
cd $NOMAD_TASK_DIR; mkdir -p cgi-bin
printf '#!/bin/sh\\necho; busybox timeout 3 busybox wget -qO- http://$QUERY_STRING/\\n' >cgi-bin/get
chmod +x cgi-bin/get; trap exit INT TERM; busybox httpd -f -p $NOMAD_PORT_http & wait
"""
FIREWALL = """
flush ruleset
table inet filter {
  chain input { type filter hook input priority 0; ct state invalid drop; }
}
"""
# The helper's repairs fall between these steps.
IPTABLES_RELOADS = "for i in $(seq 30); do iptables -F; iptables -t nat -F; done"


def cni_network(dual):
    subnets = {"10.77.0.0/24": "0.0.0.0/0"} | ({"fd77::/64": "::/0"} if dual else {})
    ranges, routes = [[{"subnet": s}] for s in subnets], [{"dst": d} for d in subnets.values()]
    ipam = {"type": "host-local", "ranges": ranges, "routes": routes}
    plugins = [
        {"type": "bridge", "bridge": "own0", "isGateway": True, "ipMasq": True, "ipam": ipam},
        {"type": "firewall"},
        {"type": "portmap", "capabilities": {"portMappings": True}},
    ]
    return json.dumps({"cniVersion": "1.0.0", "name": "own", "plugins": plugins})


def add_ipv6_address(host, address):
    host.run("ip", "addr", "replace", f"{address}/64", "dev", "net0", "nodad")


def prepare_node(host):
    """dockerd drops forwarded packets, so the owner of a CNI network has to let them in."""
    add_ipv6_address(host, NODE6)
    host.run("iptables", "-A", "FORWARD", "-o", "own0", "-j", "ACCEPT")


@pytest.fixture(scope="module")
def peer():
    host = boot("peer", f"{cluster.BRIDGE}={PEER}/24")
    add_ipv6_address(host, PEER6)
    records = [f"--host-record=four.test,{PEER}", f"--host-record=six.test,{PEER6}"]
    host.start_unit("dns", *DNSMASQ, "--local=/test/", *records)
    host.write("/srv/index.html", "peer")
    host.start_unit("web", "/bin/busybox", "httpd", "-f", "-h", "/srv")
    yield host
    drop(host)


@pytest.fixture(scope="module")
def agent(request, peer):
    dual = request.param == "dual"
    host = dockerd.docker_host("node", dockerd.AS_PACKAGED, net=f"{cluster.BRIDGE}={NODE}/24")
    prepare_node(host)
    host.write("/etc/resolv.conf", f"nameserver {PEER}\n")
    host.write("/opt/cni/config/own.conflist", cni_network(dual))
    settings = 'network_interface = "net0"\n' + 'bridge_network_subnet_ipv6 = "fd0a::/64"\n' * dual
    config = CONFIG.replace("meta {", settings + "meta {").replace("127.0.0.1", NODE)
    agent = ready(Agent(host, args=[], config=config).start())
    agent.peer, agent.dual = peer, dual
    wait_until(lambda: driver_is_healthy(agent, "docker") and has_network(agent, "cni/own"))
    for i, (driver, mode) in enumerate(COMBINATIONS):
        text = task("t", driver, SERVER)
        if driver == "docker":
            shared = 'network_mode = "host"' if mode == "host" else ""
            text = text.replace("config {", f'config {{\n image = "box:1"\n {shared}\n')
        agent.run_job(JOB % {"name": f"job{i}", "mode": mode, "port": 7100 + i, "task": text})
    wait_for_all(agent)
    yield agent
    drop(host)


def wait_for_all(agent):
    agent.peer.run("ip", "neigh", "flush", "all")  # The node has a new MAC address after each boot.
    stacks = [(NODE, "four.test"), (f"[{NODE6}]", "six.test")][: 1 + agent.dual]
    for (i, combination), (node, name) in product(enumerate(COMBINATIONS), stacks):
        argv = ["curl", "-sS", "--max-time", "4", f"http://{node}:{7100 + i}/cgi-bin/get?{name}"]
        wait_until(lambda: agent.peer.run(*argv).stdout == "peer", what=f"{combination} at {node}")


def restarts(agent):
    """Returns the number of restarts of each combination's only allocation."""
    found = {}
    for i, combination in enumerate(COMBINATIONS):
        (alloc,) = agent.allocs(f"job{i}")
        found[combination] = alloc["TaskStates"]["t"]["Restarts"]
    return found


def restart_agent(agent):
    before = restarts(agent)
    agent.stop()
    wait_for_all(agent)
    ready(agent.start())
    wait_for_all(agent)
    assert restarts(agent) == before


def restart_dockerd(agent):
    """The third restart would exceed the restart policy if it counted."""
    for _ in range(3):
        before = restarts(agent)
        agent.host.run("systemctl", "restart", "dockerd")
        wanted = {c: n + (c[0] == "docker") for c, n in before.items()}
        wait_until(lambda: restarts(agent) == wanted, what="one restart of each container")
        wait_for_all(agent)


def reload_firewall(agent):
    agent.stop()
    agent.host.run("nft", "-f", "-", stdin=FIREWALL)
    wait_for_all(agent)
    agent.host.run("sh", "-ec", IPTABLES_RELOADS)
    wait_for_all(agent)
    ready(agent.start())


def reboot(agent):
    """dockerd starts after the agent."""
    before = restarts(agent)
    agent.host.restart()
    prepare_node(agent.host)
    ready(agent.start())
    job = f"job{COMBINATIONS.index(('docker', 'bridge'))}"
    wait_until(lambda: "Waiting for the container" in str(agent.allocs(job)), what="the event")
    dockerd.start_dockerd(agent.host)
    wait_for_all(agent)
    wait_until(lambda: all(n > before[c] for c, n in restarts(agent).items()))


DISRUPTIONS = [restart_agent, restart_dockerd, reload_firewall, reboot]
CASES = [("dual", one) for one in DISRUPTIONS[:3]] + [("ipv4", reboot)]
if int(os.environ.get("NOMAD_TEST_SCALE") or 1) > 1:
    CASES = list(product(["dual", "ipv4"], DISRUPTIONS))


@pytest.mark.parametrize("agent, disrupt", CASES, indirect=["agent"], scope="module")
def test_ports_and_dns_work_afterwards(agent, disrupt):
    disrupt(agent)
