# SPDX-License-Identifier: Apache-2.0
"""The bridge beside ufw and dockerd: their defaults let it through, and their rules still hold."""

import dockerd
import packages
import pytest
from cluster import wait_until
from jobs import purge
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


def wait_for_task(host, agent, reaches, misses=()):
    def is_so():
        seen = {line.split()[1] for line in matrix(host) if line.startswith("task ")}
        return set(reaches) <= seen and not set(misses) & seen

    host.ends = [end for end in host.ends if end.startswith(("lan=", "wan="))] + [agent.end]
    wait_until(is_so, what=f"a way to {reaches} and none to {misses}")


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
    purge(agent, "app")
