# SPDX-License-Identifier: Apache-2.0
"""Outgoing traffic of a bridge uses no port or address that somebody else owns."""

import uuid

import cluster
import pytest
from cluster import Agent, wait_until
from conftest import boot, drop, need_binary
from jobs import CONFIG, NO_RETRY, job, purge, ready
from test_network_privileges import restart_with
from test_networks import has_bridge, network_leftovers

SETTINGS = CONFIG.replace("client {", 'client {\n bridge_network_subnet_ipv6 = "fd00:a::/64"\n')
PEERS = ["::ffff:10.99.0.2", "fd99::2"]
TCP, UDP = 1, 2
# This server responds with the source port that it sees.
MIRROR = """
import socket, sys
s = socket.socket(socket.AF_INET6, int(sys.argv[1]))
s.bind(("", 9000))
while s.type == socket.SOCK_DGRAM:
    sender = s.recvfrom(1)[1]
    s.sendto(b"%d" % sender[1], sender)
s.listen()
while True:
    connection, sender = s.accept()
    connection.recv(1)
    connection.send(b"%d" % sender[1])
    connection.close()
"""
ASK = """
import socket, sys
kind, port, address, to = sys.argv[1:]
s = socket.socket(socket.AF_INET6, int(kind))
s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
s.settimeout(3 if to != "9001" else 60)
s.bind(("", int(port)))
s.connect((address, int(to)))
s.send(b"1")
print(s.recv(9).decode())
"""
# No capability is needed to send from another's IPv6 address. The last datagram is genuine.
FORGE = """
import socket, sys
for source in [*sys.argv[2:], "::"]:
    s = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
    s.setsockopt(socket.SOL_IP, 15, 1)  # IP_FREEBIND
    s.bind((source, 0))
    s.sendto(source.encode(), socket.getaddrinfo(sys.argv[1], 9002)[0][4])
"""
RECORD = """
import socket, sys
s = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
s.bind(("", 9002))
with open(sys.argv[1], "w") as log:
    while True:
        print(s.recv(99).decode(), file=log, flush=True)
"""
FIREWALL = """
table ip closed {
  chain input {
    type filter hook input priority 0
    tcp dport 9001 ct state new counter drop
  }
}
"""


@pytest.fixture(scope="module")
def pair():
    need_binary()
    node, peer = hosts = [boot(f"s{i}", f"{cluster.BRIDGE}=10.99.0.{i}/24") for i in (1, 2)]
    node.address = "127.0.0.1"
    for i, host in enumerate(hosts, 1):
        host.run("ip", "address", "add", f"fd99::{i}/64", "dev", "net0", "nodad")
    for kind in TCP, UDP:
        peer.start_unit(f"mirror{kind}", "/usr/bin/python3", "-c", MIRROR, str(kind))
    agent = ready(Agent(node, args=[], config=SETTINGS).start())
    wait_until(lambda: has_bridge(agent), what="bridge networks on the node")
    yield agent, peer
    for host in hosts:
        drop(host)


def start(agent, name, port=""):
    """Runs a bridge job, and returns the arguments that run ASK in its network."""
    agent.run_job(job(name, in_group=NO_RETRY + f'network {{\n mode = "bridge"\n{port}\n}}\n'))
    (alloc,) = agent.wait_allocs(name)
    network = f"--net=/run/nomad/netns/{alloc['ID']}"
    return "/usr/bin/nsenter", network, "/usr/bin/python3", "-c", ASK


def seen_port(agent, ask, kind, port, address=PEERS[0]):
    argv = *ask, str(kind), str(port), address, "9000"
    return int(wait_until(lambda: agent.host.run(*argv, check=False).stdout, what="the mirror"))


def test_a_task_sends_only_from_the_source_ports_and_from_its_own(pair):
    agent, _ = pair
    owner, other = start(agent, "owner", 'port "p" { static = 7002 }'), start(agent, "other")
    for address in PEERS:
        for kind in TCP, UDP:
            for port in 53, 4646, 7002, 65000:
                assert 32768 <= seen_port(agent, other, kind, port, address) <= 60999
        assert seen_port(agent, owner, UDP, 7002, address) == 7002
    purge(agent, "owner", "other")
    wait_until(lambda: not network_leftovers(agent.host), what="the removal of all elements")


def test_a_pending_connection_does_not_receive_one_for_the_node(pair):
    agent, peer = pair
    agent.host.start_unit("mirror", "/usr/bin/python3", "-c", MIRROR, str(TCP))
    peer.run("nft", "-f", "-", stdin=FIREWALL)
    agent.host.start_unit("pending", *start(agent, "open"), str(TCP), "9000", PEERS[0], "9001")
    wait_until(lambda: "packets 0" not in peer.run("nft", "list", "ruleset").stdout, what="a SYN")
    argv = "/usr/bin/python3", "-c", ASK, str(TCP), "9001", "::ffff:10.99.0.1", "9000"
    assert wait_until(lambda: peer.run(*argv, check=False).stdout).strip() == "9001"
    agent.host.run("systemctl", "stop", "pending")
    purge(agent, "open")


def ipv6_address(host, device, scope, prefix=()):
    argv = *prefix, "ip", "-6", "-br", "address", "show", device, "scope", scope, "-tentative"
    return wait_until(lambda: host.run(*argv).stdout.split()[2:])[0].split("/")[0]


def received_sources(agent, sender, receiver, address, forged, prefix=()):
    """Sends FORGE's datagrams until three genuine ones have arrived, and returns all sources."""
    unit = f"record-{uuid.uuid4()}"
    receiver.write(f"/run/{unit}", "")
    receiver.start_unit(unit, *prefix, "/usr/bin/python3", "-c", RECORD, f"/run/{unit}")

    def send():
        agent.host.run(*sender[:-1], FORGE, address, *forged, check=False)
        seen = receiver.read(f"/run/{unit}").split()
        return seen.count("::") >= 3 and set(seen)

    try:
        return wait_until(send, what="genuine datagrams")
    finally:
        receiver.run("systemctl", "stop", unit)


def test_a_task_sends_only_from_its_own_ipv6_address(pair):
    agent, peer = pair
    node, sender, victim = agent.host, start(agent, "forger"), start(agent, "victim")[:2]
    inside = ipv6_address(node, "eth0", "global", victim)
    forged = ["fd99::1", "fd99::7", inside]

    def count_links():
        return node.run("nft", "list", "set", "bridge", "nomad", "links").stdout.count("nmd")

    for _ in "as made", "as restored":
        assert received_sources(agent, sender, peer, "fd99::2", forged) == {"::"}
        assert received_sources(agent, sender, node, "fd99::1", forged) == {"::"}
        assert received_sources(agent, sender, node, inside, forged, victim) == {"::"}
        node.run("nft", "flush", "ruleset")
        wait_until(lambda: count_links() == 2, what="the restored rules")
    purge(agent, "forger", "victim")
    wait_until(lambda: count_links() == 0, what="the removal")


def test_the_host_receives_no_forged_source_without_an_ipv6_subnet(pair):
    agent, _ = pair
    restart_with(agent, CONFIG)
    sender = start(agent, "local")
    for filtered in 1, 0:  # Without br_netfilter, multicast also arrives on the bridge's idle port.
        agent.host.run("sysctl", "-e", f"net.bridge.bridge-nf-call-ip6tables={filtered}")
        for address in ipv6_address(agent.host, "nomad", "link"), "ff02::1":
            forged = ["fd99::1", "fd99::2"]
            assert received_sources(agent, sender, agent.host, f"{address}%eth0", forged) == {"::"}
    purge(agent, "local")


def test_the_bridge_accepts_no_router_advertisements(pair):
    agent, _ = pair
    start(agent, "any")
    assert agent.host.read("/proc/sys/net/ipv6/conf/nomad/accept_ra").strip() == "0"
    purge(agent, "any")


def test_the_operator_chooses_the_source_ports(pair):
    agent, _ = pair
    ask = start(agent, "low")
    setting = 'client {\n bridge_network_source_ports = "1-65535"\n'
    restart_with(agent, SETTINGS.replace("client {", setting))
    assert "overlap client.bridge_network_source_ports" in agent.host.journal()
    ports = iter(range(100, 1000))
    wait_until(lambda: seen_port(agent, ask, TCP, next(ports)) < 1000, what="a privileged port")
    purge(agent, "low")
