# SPDX-License-Identifier: Apache-2.0
"""Tests bridges with host firewalls: default policies let traffic pass, explicit rules apply."""


import dockerd
import packages
import pytest
from cluster import ROOT, wait_until
from jobs import blocks_of, commands, job, purge, said
from test_host_traffic import PURGE, gateway, matrix, run_bridged  # noqa: F401

UFW = """
set -e
for name in before after user; do cp /usr/share/ufw/iptables/$name*.rules /etc/ufw/; done
cp /usr/share/ufw/ufw.conf /etc/ufw/
sed -i /icmp/d /etc/ufw/before.rules
ufw default allow incoming
ufw --force enable
"""
LEGACY = """
set -e
systemctl stop dockerd
nft flush ruleset
update-alternatives --set iptables /usr/sbin/iptables-legacy
"""
RELOAD_AFTER_EACH_REPAIR = """
for i in 1 2 3; do
    $0-save | grep -v nomad | $0-restore
    timeout 60 sh -c "until $0-save | grep -q 'o nomad'; do sleep 0.01; done"
done
"""
BLOCKLIST = """
flush ruleset
define addresses = { %s }
table inet own {
  set listed { type ipv4_addr; flags interval; elements = $addresses }
  chain input { type filter hook input priority filter; ip saddr @listed drop; }
}
""" % ",".join(f"198.{18 + i // 32768}.{i // 128 % 256}.{i % 128 * 2}" for i in range(50000))
CHANGES = "while sleep 0.02; do nft add chain inet own changing; done"
FIREWALLD = """
set -e
ldconfig
rm -f /usr/share/dbus-1/system-services/*PolicyKit*  # Without polkit, firewalld serves root.
systemctl daemon-reload
systemctl try-reload-or-restart dbus
systemctl start firewalld
firewall-cmd --state
"""
CLOSED_INPUT = """
table inet own {
  chain input {
    type filter hook input priority filter; policy drop;
    iif lo accept
    ct state established,related accept
  }
}
"""
# One connection goes to the mapped port, and one comes from the task. The helper is stopped, so
# both carry data before the bridge's rules are back.
ACROSS_A_RELOAD = """
import socket, subprocess, sys
from cluster import Namespace
task, wan, pairs = sys.argv[1], "/run/netns/wan", []
for server, client, address in (task, wan, "10.2.0.1"), (wan, task, "10.2.0.2"):
    Namespace.enter(server)
    listener = socket.create_server(("", 7998))
    Namespace.enter(client)
    pairs.append((socket.create_connection((address, 7998)), listener.accept()[0]))
Namespace.enter("/proc/1/ns/net")
subprocess.run(["systemctl", "kill", "--signal=STOP", "nomad-helper"], check=True)
subprocess.run(["nft", "-f", "-"], check=True)
for sender, receiver in pairs + [pair[::-1] for pair in pairs]:
    receiver.settimeout(30)
    sender.send(b"x")
    print(receiver.recv(1).decode(), end="")
"""


def from_manual(word):
    """Returns the example of the manual that contains the word."""
    blocks = blocks_of("networking.md", "Forwarding and firewalls")
    (block,) = [block for block in blocks if word in block]
    return block


def task_resolves(host, agent):
    query = ["dig", "+tries=1", "+time=1", "+short", "@172.26.64.1", "SOA", "nomad"]
    return "hostmaster" in host.run("nsenter", f"--net={agent.netns}", *query, check=False).stdout


def wait_for_task(host, agent, reaches, misses=()):
    def has_expected_reach():
        seen = {line.split()[1] for line in matrix(host) if line.startswith("task ")}
        return set(reaches) <= seen and not set(misses) & seen

    host.ends = [end for end in host.ends if end.startswith(("lan=", "wan="))] + [agent.end]
    wait_until(has_expected_reach, what=f"a way to {reaches} and none to {misses}")


def test_ufw_reloads_and_its_denials_hold(gateway):  # noqa: F811
    packages.unpack(gateway, "ufw")
    gateway.run("sh", "-c", UFW)
    agent = run_bridged(gateway)
    for direction in "to", "from":  # ufw would take one probe for the reply to the other.
        gateway.run("ufw", "route", "deny", direction, "10.2.0.2")
    gateway.run("ufw", "default", "reject", "routed")
    for _ in range(2):
        gateway.run("ufw", "reload")
        assert "Status: active" in gateway.run("ufw", "status").stdout
    wait_for_task(gateway, agent, ["10.1.0.2"], misses=["10.2.0.2"])
    rules = gateway.run("iptables", "-S", "FORWARD").stdout
    assert "-o nomad -m conntrack --ctstate RELATED,ESTABLISHED,DNAT -m comment" in rules
    gateway.run("sh", "-ec", PURGE)
    assert "nomad" not in gateway.run("sh", "-c", "iptables-save; ip6tables-save").stdout


@pytest.mark.parametrize("backend", ["nft", "legacy"])
@pytest.mark.parametrize("gateway", ["docker"], indirect=True)
def test_dockers_default_is_overruled_and_docker_user_is_not(gateway, backend):  # noqa: F811
    if backend == "legacy":
        gateway.run("sh", "-c", LEGACY)
        dockerd.start_dockerd(gateway)
        gateway.run("update-alternatives", "--set", "iptables", "/usr/sbin/iptables-nft")
    iptables = f"iptables-{backend}"
    gateway.run(iptables, "-P", "FORWARD", "DROP")
    gateway.run(iptables, "-I", "DOCKER-USER", "-d", "10.2.0.2", "-j", "DROP")
    agent = run_bridged(gateway)
    wait_for_task(gateway, agent, ["10.1.0.2"], misses=["10.2.0.2"])
    gateway.run("sh", "-ec", f"{iptables} -F; {iptables} -A FORWARD -d 10.1.0.2 -j DROP")
    wait_for_task(gateway, agent, ["10.2.0.2"], misses=["10.1.0.2"])
    gateway.run("sh", "-ec", RELOAD_AFTER_EACH_REPAIR, iptables)
    purge(agent, "app")


@pytest.mark.extended
def test_firewalld_lets_the_bridge_through_until_it_has_a_zone(gateway):  # noqa: F811
    packages.unpack(gateway, "firewalld")
    gateway.run("sh", "-c", FIREWALLD)
    agent = run_bridged(gateway)
    assert not said(agent, agent.allocs("app")[0], "may be dropped")
    agent.stop()
    for binding in "interface=nomad", "source=172.26.64.0/20":
        wait_until(lambda: task_resolves(gateway, agent), what="a response")
        gateway.run("firewall-cmd", "--zone=drop", f"--add-{binding}")
        wait_until(lambda: not task_resolves(gateway, agent), what="the zone's verdict")
        gateway.run("firewall-cmd", "--zone=drop", f"--remove-{binding}")
    gateway.run("firewall-cmd", "--reload")
    wait_for_task(gateway, agent, ["10.2.0.2", "fd00:2::2"])
    wait_until(lambda: task_resolves(gateway, agent), what="a response")
    gateway.run("sh", "-ec", PURGE)
    assert "nomad" not in gateway.run("nft", "list", "ruleset").stdout
    gateway.run("sh", "-ec", commands("networking.md", "firewalld"))
    assert gateway.run("firewall-cmd", "--get-zone-of-interface=nomad").stdout == "trusted\n"


def test_the_manuals_rules_let_queries_and_connections_through(gateway):  # noqa: F811
    gateway.run("nft", "-f", "-", stdin=CLOSED_INPUT)
    agent = run_bridged(gateway)
    assert not task_resolves(gateway, agent)
    assert said(agent, agent.allocs("app")[0], "DNS queries of allocations may be dropped")
    gateway.run("nft", "add rule inet own input " + from_manual("th dport 53"))
    wait_until(lambda: task_resolves(gateway, agent), what="a response")
    python = ["env", f"PYTHONPATH={ROOT}/tests/cluster", "python3", "-Bc", ACROSS_A_RELOAD]
    rules = "flush ruleset\n" + from_manual("keep_nat")
    assert gateway.run(*python, agent.netns, stdin=rules).stdout == "xxxx"


@pytest.mark.extended
def test_networks_come_back_and_start_beside_a_busy_firewall(gateway):  # noqa: F811
    agent = run_bridged(gateway)
    bridged = 'network {\n mode = "bridge"\n port "p" {}\n}'
    gateway.start_unit("flushes", "sh", "-c", "while sleep 0.03; do nft flush ruleset; done")
    agent.run_job(job("during", in_group=bridged, count=20))
    wait_until(lambda: sum(a["ClientStatus"] != "pending" for a in agent.allocs("during")) >= 20)
    gateway.run("systemctl", "stop", "flushes")
    assert {alloc["ClientStatus"] for alloc in agent.allocs("during")} == {"running"}
    gateway.start_unit("changes", "sh", "-c", CHANGES)
    for name, match in ("named", "@listed"), ("anonymous", "$addresses"):
        gateway.run("nft", "-f", "-", stdin=BLOCKLIST.replace("@listed", match))
        agent.run_job(job(name, in_group=bridged))
        agent.wait_allocs(name)
        wait_until(lambda: "7998" in gateway.run("nft", "list map inet nomad ports4").stdout)
