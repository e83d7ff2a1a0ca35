# SPDX-License-Identifier: Apache-2.0
"""A host routes the same before the first job, while it runs, and after the package is removed."""

import json

import cluster
import dockerd
import pytest
from cluster import Agent, wait_until
from conftest import boot, drop, need_binary
from jobs import CONFIG, job, purge, ready
from test_networks import network_leftovers

DUAL_STACK = CONFIG.replace("meta {", 'bridge_network_subnet_ipv6 = "fd00:a::/64"\n meta {')
# Each namespace has the addresses 10.N.0.2 and fd00:N::2. The VPN is a tunnel through "wan", and
# "guest" shares a bridge with "neighbour".
TOPOLOGY = """
echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad
gateway() { ip addr add 10.$2.0.1/24 dev $1; ip addr add fd00:$2::1/64 dev $1; ip link set $1 up; }
configure() {
    ip -n $1 addr add 10.$2.0.$3/24 dev $4; ip -n $1 addr add fd00:$2::$3/64 dev $4 nodad
    ip -n $1 link set $4 up
    ip -n $1 route add default via 10.$2.0.1; ip -n $1 route add default via fd00:$2::1
}
plug() { ip netns add $1; ip link add $1 up type veth peer eth0 netns $1; configure $1 $2 $3 eth0; }
plug lan 1 2; gateway lan 1
plug wan 2 2; gateway wan 2
ip link add br0 type bridge; gateway br0 3
plug guest 3 2; plug neighbour 3 3; ip link set guest master br0; ip link set neighbour master br0
ip link add vpn type vxlan id 1 remote 10.2.0.2 dstport 4789; gateway vpn 4
ip netns add remote
ip -n wan link add tunnel netns remote type vxlan id 1 remote 10.2.0.1 dstport 4789
configure remote 4 2 tunnel
"""
ENDS = {"lan": (1, 2), "wan": (2, 2), "guest": (3, 2), "neighbour": (3, 3), "remote": (4, 2)}
PTP = {
    "cniVersion": "1.0.0",
    "name": "routed",
    "type": "ptp",
    "ipam": {"type": "host-local", "subnet": "10.5.0.0/24", "routes": [{"dst": "0.0.0.0/0"}]},
}
ADD_PTP = f"""
ip netns add plugged
echo '{json.dumps(PTP)}' | CNI_COMMAND=ADD CNI_CONTAINERID=x CNI_IFNAME=eth0 \\
    CNI_PATH=/usr/lib/cni CNI_NETNS=/run/netns/plugged /usr/lib/cni/ptp
"""
IPV4 = "echo 1 >/proc/sys/net/ipv4/ip_forward"
IPV6 = "echo 1 >/proc/sys/net/ipv6/conf/all/forwarding"
SETTINGS = "grep -r . /proc/sys/net/ipv[46]/conf --include='*forwarding' --include=accept_ra | sort"
# The steps of `dpkg --purge`, for the files that installation.py has copied.
PURGE = f"""
rm -f /usr/sbin/policy-rc.d
sh {cluster.ROOT}/dist/debian/nomad.prerm remove
rm -rf /usr/libexec/nomad
sh {cluster.ROOT}/dist/debian/nomad.postrm remove
sh {cluster.ROOT}/dist/debian/nomad.postrm purge
"""


@pytest.fixture
def gateway(request):
    need_binary()
    host = dockerd.docker_host("gw") if getattr(request, "param", "") else boot("gw")
    host.run("sh", "-ec", TOPOLOGY)
    host.ends = [f"{n}=/run/netns/{n}=10.{i}.0.{k},fd00:{i}::{k}" for n, (i, k) in ENDS.items()]
    host.ends.append("host=/proc/1/ns/net=10.1.0.1,fd00:1::1")
    yield host
    drop(host)


def matrix(host):
    argv = ["python3", "-B", f"{cluster.ROOT}/tests/cluster/reachability.py", *host.ends]
    return set(host.run(*argv).stdout.splitlines())


def settled_matrix(host):
    """Interfaces that have just come up may lose their first packets."""
    seen = [None]

    def is_repeated():
        seen.append(matrix(host))
        return seen[-1] == seen[-2] and {"remote fd00:1::1", "guest fd00:3::3"} <= seen[-1]

    wait_until(is_repeated, what="a matrix that stays")
    return seen[-1]


def run_bridged(host, config=DUAL_STACK):
    agent = ready(Agent(host, args=[], config=config).start())
    network = 'network {\n mode = "bridge"\n port "p" { static = 7998 }\n}'
    agent.run_job(job("app", in_group=network))
    (alloc,) = agent.wait_allocs("app")
    status = agent.get(f"/v1/allocation/{alloc['ID']}")["NetworkStatus"]
    addresses = ",".join(filter(None, [status["Address"], status["AddressIPv6"]]))
    agent.netns = f"/run/nomad/netns/{alloc['ID']}"
    agent.end = f"task={agent.netns}={addresses}"
    agent.address = status["Address"]
    return agent


def assert_task_reaches(host, agent, *addresses):
    host.ends.append(agent.end)
    wanted = {f"task {address}" for address in addresses} | {f"wan {agent.address}"}
    wait_until(lambda: wanted <= matrix(host))
    host.ends.pop()


def check_whole_life(host, config=DUAL_STACK):
    before, settings = settled_matrix(host), host.run("sh", "-c", SETTINGS).stdout
    agent = run_bridged(host, config)
    assert matrix(host) == before
    assert_task_reaches(host, agent, "10.2.0.2", *["fd00:4::2"] * (config == DUAL_STACK))
    host.run("sh", "-ec", PURGE)
    assert matrix(host) == before
    assert host.run("sh", "-c", SETTINGS).stdout == settings
    assert "nomad" not in host.run("sh", "-c", "nft list ruleset; ip link").stdout
    return before


@pytest.mark.parametrize(
    "setup, config, routed",
    [
        ("true", DUAL_STACK, set()),
        pytest.param(
            IPV4, DUAL_STACK, {"lan 10.2.0.2", "wan 10.1.0.2"}, marks=pytest.mark.extended
        ),
        pytest.param(IPV6, CONFIG, {"lan fd00:2::2"}, marks=pytest.mark.extended),
        pytest.param(
            "echo 1 >/proc/sys/net/ipv4/conf/lan/forwarding",
            CONFIG,
            {"lan 10.2.0.2"},
            marks=pytest.mark.extended,
        ),
        pytest.param(
            IPV4 + "; echo 0 >/proc/sys/net/ipv4/conf/wan/forwarding",
            CONFIG,
            {"lan 10.2.0.2"},
            marks=pytest.mark.extended,
        ),
    ],
    ids=["no router", "IPv4 router", "IPv6 router", "one interface", "all but one"],
)
def test_a_host_routes_what_it_did_before(gateway, setup, config, routed):
    gateway.run("sh", "-ec", setup)
    before = check_whole_life(gateway, config)
    assert before & {"lan 10.2.0.2", "wan 10.1.0.2", "lan fd00:2::2"} == routed


@pytest.mark.extended
@pytest.mark.parametrize("gateway", ["docker"], indirect=True)
def test_dockers_network_keeps_its_traffic(gateway):
    body = {"Image": "box:1", "Cmd": ["/bin/sleep", "1000"]}
    dockerd.api(gateway, "/containers/create?name=other", "POST", body)
    dockerd.api(gateway, "/containers/other/start", "POST")
    other = dockerd.api(gateway, "/containers/other/json")
    address = other["NetworkSettings"]["Networks"]["bridge"]["IPAddress"]
    gateway.ends.append(f"container=/proc/{other['State']['Pid']}/ns/net={address}")
    assert "container 10.2.0.2" in check_whole_life(gateway)


@pytest.mark.extended
def test_what_others_set_up_later_works_and_stays(gateway):
    """A CNI plugin turns on forwarding for IPv4, and the administrator for IPv6."""
    agent = run_bridged(gateway)
    gateway.run("sh", "-ec", ADD_PTP + IPV6)
    gateway.ends.append("plugged=/run/netns/plugged=10.5.0.2")
    wanted = {"plugged 10.2.0.2", "wan 10.5.0.2", "lan 10.2.0.2", "lan fd00:2::2"}
    wait_until(lambda: wanted <= matrix(gateway), what="routing")
    purge(agent, "app")
    gateway.run("sh", "-ec", PURGE)
    assert wanted <= matrix(gateway)


def test_a_saved_rule_set_brings_back_no_old_rule(gateway):
    agent = run_bridged(gateway)
    saved = "flush ruleset\n" + gateway.run("nft", "list", "ruleset").stdout
    purge(agent, "app")
    wait_until(lambda: not network_leftovers(gateway), what="no network")
    gateway.run("nft", "-f", "-", stdin=saved)
    wait_until(lambda: not network_leftovers(gateway), what="no mapping")
    gateway.restart()
    gateway.run("nft", "-f", "-", stdin=saved)
    ready(agent.start())
    wait_until(lambda: "inet nomad" not in gateway.run("nft", "list", "tables").stdout)


def test_an_interface_that_comes_later_serves_the_bridge_alone(gateway):
    agent = run_bridged(gateway)
    agent.stop()
    gateway.run("sh", "-ec", TOPOLOGY.split("plug lan")[0] + "plug late 6 2; gateway late 6")
    gateway.ends.append("late=/run/netns/late=10.6.0.2,fd00:6::2")
    gateway.ends.append(agent.end)
    wait_until(lambda: f"late {agent.address}" in matrix(gateway), what="a way to the task")
    assert not {"late 10.2.0.2", "late fd00:2::2"} & matrix(gateway)


@pytest.mark.extended
def test_an_interface_that_its_owner_turns_on_later_forwards_and_stays_on(gateway):
    run_bridged(gateway)
    gateway.run("sh", "-ec", "echo 1 | tee /proc/sys/net/ipv4/conf/[lw]an/forwarding")
    wait_until(lambda: "lan 10.2.0.2" in matrix(gateway), what="routing")
    gateway.run("sh", "-ec", PURGE)
    assert "lan 10.2.0.2" in matrix(gateway)


@pytest.mark.extended
def test_another_subnet_waits_for_the_running_allocations(gateway):
    agent = run_bridged(gateway, CONFIG)
    agent.stop()
    agent.config = CONFIG.replace("meta {", 'bridge_network_subnet = "172.27.0.0/20"\n meta {')
    ready(agent.start())
    assert "the bridge keeps the subnet 172.26.64.0/20" in gateway.journal()
    agent.run_job(job("new", in_group='network { mode = "bridge" }'))
    agent.wait_allocs("new")
    assert_task_reaches(gateway, agent, "10.2.0.2")
    purge(agent, "app", "new")
    wait_until(lambda: not network_leftovers(gateway), what="no network")
    agent.stop()
    assert "=172.27." in run_bridged(gateway, agent.config).end


@pytest.mark.extended
def test_links_and_routes_that_others_take_from_the_bridge_come_back(gateway):
    agent = run_bridged(gateway)
    agent.stop()
    ports = gateway.run("ls", "/sys/class/net/nomad/brif").stdout
    each = f"for port in {' '.join(ports.split())}; do ip link set $port %s; done"
    routes = "ip route del 172.26.64.0/20; ip route del fd00:a::/64"
    for damage in each % "nomaster", each % "down", routes:
        gateway.run("sh", "-ec", damage)
        assert_task_reaches(gateway, agent, "10.2.0.2", "fd00:2::2")
        assert gateway.run("ls", "/sys/class/net/nomad/brif").stdout == ports
    gateway.write("/etc/systemd/network/20-all.network", "[Match]\nName=nm*\n[Network]\n")
    gateway.run("systemctl", "unmask", "systemd-networkd", "systemd-networkd.socket")
    gateway.run("systemctl", "start", "systemd-networkd")
    wait_until(lambda: gateway.run("networkctl", "list", "nm*").stdout.count("unmanaged") == 3)


def test_a_helper_that_stops_without_networks_leaves_no_router(gateway):
    before = settled_matrix(gateway)
    agent = run_bridged(gateway, CONFIG)
    purge(agent, "app")
    wait_until(lambda: not network_leftovers(gateway), what="no network")
    agent.stop()
    gateway.run("sh", "-ec", "systemctl stop nomad-helper; nft flush ruleset")
    assert matrix(gateway) == before
    assert_task_reaches(gateway, run_bridged(gateway, CONFIG), "10.2.0.2")
