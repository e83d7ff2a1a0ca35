# SPDX-License-Identifier: Apache-2.0
"""Tests groups with their own network namespace, on two connected hosts."""

import threading

import pytest
from cluster import Agent, wait_until
from conftest import boot, drop, need_binary
from dockerd import containers, docker_host
from jobs import CONFIG, NO_RETRY, events, ready, restart_hard
from test_checks import check, wait_status

SERVER = """
import http.server, os, socket
class Answer(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        text = "|".join([os.environ["NOMAD_ALLOC_ID"], self.client_address[0]]).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)
    def log_message(self, *_): pass
http.server.ThreadingHTTPServer(("", int(os.environ["NOMAD_PORT_http"])), Answer).serve_forever()
"""

JOB = """
job "%(name)s" {
  group "g" {
    count = %(count)d
    network {
      mode = "bridge"
      port "http" { to = 8080 }
    }
    task "t" {
      driver = "%(driver)s"
      config {
        command = "/usr/bin/python3"
        args    = ["/usr/share/nomad-test/server.py"]
      }
      resources { memory = 64 }
    }
  }
}
"""


@pytest.fixture(scope="module")
def pair():
    """An agent on one host, and a second host on the same link."""
    need_binary()
    import cluster

    made = [boot(f"n{i}", f"{cluster.BRIDGE}=10.99.0.{i}/24") for i in (1, 2)]
    made[0].write("/usr/share/nomad-test/server.py", SERVER)
    agent = Agent(made[0]).start()
    agent.wait_nodes()
    wait_until(lambda: has_bridge(agent), what="bridge networks on the node")
    yield agent, made[1]
    for one in made:
        drop(one)


def has_bridge(agent):
    return has_network(agent, "bridge")


def has_network(agent, mode):
    node = agent.get("/v1/node/" + agent.get("/v1/nodes")[0]["ID"])
    return any(n["Mode"] == mode for n in node["NodeResources"]["Networks"])


def fetch(host, address, port, namespace=None):
    """Returns an allocation's response to a request from the host or one of its namespaces."""
    argv = ["curl", "-sS", "--max-time", "5", f"http://{address}:{port}/"]
    if namespace:
        argv = ["nsenter", f"--net={namespace}", *argv]
    return host.run(*argv).stdout.split("|")


def run_in(agent, alloc, *argv):
    return agent.cli("alloc", "exec", alloc["ID"], *argv).stdout


def network_leftovers(host):
    """Returns the namespaces, links and port mappings of allocations that remain on the host."""
    names = host.run("sh", "-c", "ls /run/nomad/netns 2>/dev/null || true").stdout.split()
    links = [line for line in host.read("/proc/net/dev").splitlines() if "nmd" in line]
    rules = host.run("nft", "list", "table", "inet", "nomad", check=False).stdout
    return names + links + [line for line in rules.splitlines() if "elements" in line]


def port_of(alloc):
    (port,) = alloc["AllocatedResources"]["Shared"]["Ports"]
    return port["Value"]


@pytest.mark.parametrize("driver", ["raw_exec", "exec"])
def test_a_mapped_port_is_reachable_from_everywhere(pair, driver):
    agent, other = pair
    agent.run_job(JOB % {"name": "web", "count": 2, "driver": driver})
    allocs = [agent.get(f"/v1/allocation/{a['ID']}") for a in agent.wait_allocs("web", count=2)]
    for i, alloc in enumerate(allocs):
        port, status = port_of(alloc), wait_until(
            lambda: agent.get(f"/v1/allocation/{alloc['ID']}")["NetworkStatus"]
        )
        assert status["InterfaceName"] == "eth0"
        wait_until(lambda: fetch(agent.host, status["Address"], 8080), what="the server")
        neighbour = f"/run/nomad/netns/{allocs[1 - i]['ID']}"
        assert fetch(other, agent.host.address, port) == [alloc["ID"], "10.99.0.2"]
        for address in ("127.0.0.1", agent.host.address):
            assert fetch(agent.host, address, port)[0] == alloc["ID"]
        assert fetch(agent.host, agent.host.address, port, neighbour)[0] == alloc["ID"]
        assert "nameserver 172.26.64.1" in run_in(agent, alloc, "cat", "/etc/resolv.conf")
        name = agent.host.run("hostname").stdout.strip()
        assert status["Address"] in run_in(agent, alloc, "getent", "ahostsv4", name)
        env = run_in(agent, alloc, "env")
        for line in (
            "NOMAD_PORT_http=8080",
            f"NOMAD_HOST_PORT_http={port}",
            f"NOMAD_IP_http={agent.host.address}",
            f"NOMAD_ADDR_http={agent.host.address}:{port}",
            f"NOMAD_ALLOC_ADDR_http={status['Address']}:8080",
        ):
            assert line in env.splitlines()
    agent.cli("job", "stop", "-purge", "web")
    wait_until(lambda: not network_leftovers(agent.host), what="nothing of the networks")


def test_checks_probe_the_addresses_that_callers_use(pair):
    """Checks probe the mapped port and the allocation's own port, and run inside its network."""
    agent, _ = pair
    inside = {"command": "/usr/bin/curl", "args": ["-sf", "http://127.0.0.1:8080/"]}
    checks = check("http", path="/") + check("tcp", address_mode="alloc")
    checks += check("script", **inside)
    service = f'service {{\n port = "http"\n provider = "nomad"\n {checks}\n}}\n'
    text = JOB % {"name": "checked", "count": 1, "driver": "exec"}
    agent.run_job(text.replace('task "t"', f'{service} task "t"'))
    (alloc,) = agent.wait_allocs("checked")
    wait_status(agent, alloc, http="success", tcp="success", script="success")
    agent.cli("job", "stop", "-purge", "checked")
    wait_until(lambda: not network_leftovers(agent.host), what="nothing of the networks")


def test_a_node_meets_the_constraints_that_nomad_adds_for_a_bridge(pair):
    agent, _ = pair
    job = agent.put("/v1/jobs/parse", {"JobHCL": JOB % {"name": "x", "count": 1, "driver": "exec"}})
    version = {"Operand": "semver", "RTarget": ">= 0.4.0"}
    job["TaskGroups"][0]["Constraints"] = [
        {"LTarget": f"${{attr.plugins.cni.version.{name}}}"} | version
        for name in ("bridge", "firewall", "host-local", "loopback", "portmap")
    ]
    assert not agent.put("/v1/job/x/plan", {"Job": job})["FailedTGAllocs"]


def test_flushed_firewall_rules_are_restored(pair):
    """The bridge itself is restored too. Mode "none" provides only a loopback interface."""
    agent, other = pair
    agent.run_job(JOB % {"name": "web", "count": 1, "driver": "exec"})
    alloc = agent.get("/v1/allocation/" + agent.wait_allocs("web")[0]["ID"])

    def is_reachable():
        return fetch(other, agent.host.address, port_of(alloc))[0] == alloc["ID"]

    wait_until(is_reachable, what="the server")
    for spoil in (["nft", "flush", "ruleset"], ["ip", "link", "delete", "nomad"]):
        agent.host.run(*spoil)
        wait_until(is_reachable, what="an answer after " + " ".join(spoil))
    alone = JOB.replace('"bridge"', '"none"').replace('port "http" { to = 8080 }', "")
    alone = alone.replace("/usr/bin/python3", "/bin/sleep")
    alone = alone.replace("/usr/share/nomad-test/server.py", "1h")
    agent.run_job(alone % {"name": "alone", "count": 1, "driver": "exec"})
    (alloc,) = agent.wait_allocs("alone")
    assert agent.cli("alloc", "exec", alloc["ID"], "ls", "/sys/class/net").stdout.split() == ["lo"]
    for name in ("web", "alone"):
        agent.cli("job", "stop", "-purge", name)
    wait_until(lambda: not network_leftovers(agent.host), what="nothing of the networks")


CNI = """{
  "cniVersion": "1.0.0", "name": "own",
  "plugins": [
    { "type": "bridge", "bridge": "own0", "isGateway": true, "ipMasq": true,
      "ipam": { "type": "host-local", "ranges": [[{ "subnet": "10.77.0.0/24" }]] } },
    { "type": "portmap", "capabilities": { "portMappings": true } },
    { "type": "moody" }
  ]
}"""
BROKEN = '{"cniVersion": "1.0.0", "name": "broken", "type": "bridge", "ipam": {"type": "no-such"}}'
MOODY = """#!/usr/bin/python3
import json, os, sys
if os.environ["CNI_COMMAND"] == "ADD":
    print(json.dumps(json.load(sys.stdin)["prevResult"]))
    open("/run/args", "w").write(os.environ["CNI_ARGS"])
elif os.path.exists("/run/moody"):
    sys.exit(print(json.dumps({"code": 11, "msg": "not now"})) or 1)
"""


CONTAINERS = """
job "mixed" {
  group "g" {
    network {
      mode     = "bridge"
      hostname = "box${NOMAD_ALLOC_INDEX}"
      dns {
        servers  = ["10.0.0.1${NOMAD_ALLOC_INDEX}"]
        searches = ["${meta.rack}.test", "${ZONE}"]
      }
      port "http" { to = 80 }
    }
    task "web" {
      driver = "docker"
      config {
        image   = "box:1"
        command = "/bin/sh"
        args    = ["-c", "hostname > /tmp/index.html; exec httpd -f -p 80 -h /tmp"]
        ports   = ["http"]
      }
    }
    task "beside" {
      driver = "exec"
      template {
        data        = "ZONE=own.test"
        destination = "local/env"
        env         = true
      }
      config {
        command = "/bin/sleep"
        args    = ["100000"]
      }
    }
  }
}
"""


@pytest.fixture(scope="module")
def docked():
    host = docker_host("nd")
    host.write("/usr/share/nomad-test/server.py", SERVER)
    host.write("/opt/cni/config/own.conflist", CNI)
    host.write("/opt/cni/config/broken.conf", BROKEN)
    host.write("/opt/cni/bin/moody", MOODY, "0755")
    agent = ready(Agent(host, args=[], config=CONFIG).start())
    wait_until(lambda: has_bridge(agent), what="bridge networks on the node")
    wait_until(lambda: agent.get("/v1/agent/self") and driver_is_healthy(agent, "docker"))
    yield agent
    drop(host)


def driver_is_healthy(agent, name):
    node = agent.get("/v1/node/" + agent.get("/v1/nodes")[0]["ID"])
    return node["Drivers"][name]["Healthy"]


def test_containers_and_processes_share_a_network(docked):
    agent, host = docked, docked.host
    agent.run_job(CONTAINERS)
    (alloc,) = agent.wait_allocs("mixed")
    alloc = agent.get(f"/v1/allocation/{alloc['ID']}")
    wait_until(lambda: fetch(host, "127.0.0.1", port_of(alloc)) == ["box0\n"], what="the container")
    words = ["curl", "-s", "localhost:80"]
    inside = agent.cli("alloc", "exec", "-task", "beside", alloc["ID"], *words)
    assert inside.stdout == "box0\n"
    for name, search in ("web", "r1.test"), ("beside", "r1.test own.test"):
        words = ["cat", "/etc/resolv.conf", "/etc/hosts"]
        files = agent.cli("alloc", "exec", "-task", name, alloc["ID"], *words).stdout
        assert f"nameserver 10.0.0.10\nsearch {search}\n" in files and " box0\n" in files
    assert '"${ZONE}" is left out' in str(agent.allocs("mixed")[0]["TaskStates"]["web"])
    restart_hard(agent)
    assert fetch(host, "127.0.0.1", port_of(alloc)) == ["box0\n"]
    agent.cli("job", "stop", "-purge", "mixed")
    wait_until(lambda: not network_leftovers(host) and not containers(host), what="nothing of them")
    assert host.run("test", "-e", f"/run/nomad/etc/{alloc['ID']}", check=False).returncode


def cni_responses(agent, count):
    """Queries all allocations of the CNI job, through the mapped port and at their own address."""
    for alloc in agent.wait_allocs("plugged", count=count):
        alloc = agent.get(f"/v1/allocation/{alloc['ID']}")
        address = alloc["NetworkStatus"]["Address"]
        assert address.startswith("10.77.0.")
        for at in ("127.0.0.1", port_of(alloc)), (address, 8080):
            wait_until(lambda: fetch(agent.host, *at)[0] == alloc["ID"], what=f"an answer of {at}")


def test_cni_plugins_create_a_network(docked):
    """The operator's CNI network survives an agent restart, and a failed CNI DEL is retried."""
    agent, host = docked, docked.host
    wait_until(lambda: has_network(agent, "cni/own"), what="the network on the node")
    args = '{ COLOUR = "${meta.rack}", AT = "${NOMAD_ALLOC_DIR}" }'
    text = JOB.replace('"bridge"', f'"cni/own"\n cni {{ args = {args} }}')
    agent.run_job(text % {"name": "plugged", "count": 2, "driver": "exec"})
    cni_responses(agent, 2)
    args = host.read("/run/args")
    directory = f"/var/lib/nomad/alloc/{args[-36:]}"
    assert f"IgnoreUnknown=true;AT={directory};COLOUR=r1;NOMAD_REGION=global;" in args
    restart_hard(agent)
    cni_responses(agent, 2)
    host.write("/run/moody", "")
    agent.cli("job", "stop", "-purge", "plugged")
    wait_until(lambda: "not now" in host.journal("nomad"), what="a plugin's refusal")
    assert network_leftovers(host)
    host.run("rm", "/run/moody")
    wait_until(lambda: not network_leftovers(host), what="nothing of the networks")
    assert not host.run("sh", "-c", "ls /var/lib/cni/networks/own | grep ^10 || true").stdout


PUBLISHED = """
job "published" {
  group "g" {
    network {
      port "http" { static = 7001 }
    }
    task "t" {
      driver = "docker"
      config {
        image   = "box:1"
        command = "/bin/sleep"
        args    = ["100000"]
        ports   = ["http"]
      }
    }
  }
}
"""


def test_plugins_and_dockerd_leave_a_port_of_the_host_alone(docked):
    agent, host = docked, docked.host
    host.start_unit("daemon", "/usr/bin/python3", "-m", "http.server", "7001")
    wait_until(lambda: fetch(host, "127.0.0.1", 7001), what="the host's server")
    plugged = JOB.replace('"bridge"', '"cni/own"').replace("to = 8080", "static = 7001")
    plugged %= {"name": "mapped", "count": 1, "driver": "exec"}
    for name, text, reason in (
        ("mapped", plugged, "override_host_ports"),
        ("published", PUBLISHED, ":7001: bind: address"),
    ):
        agent.run_job(text.replace("task", NO_RETRY + "task", 1))
        (failed,) = agent.wait_allocs(name, "failed")
        said = [event["DisplayMessage"] for event in events(agent, failed)]
        assert reason in str(said), said
        agent.cli("job", "stop", "-purge", "-detach", name)
    assert "Directory listing" in fetch(host, "127.0.0.1", 7001)[0]
    wait_until(lambda: not network_leftovers(host) and not containers(host), what="nothing of them")


def test_a_plugins_error_message_reaches_the_user(docked):
    agent = docked
    text = JOB.replace('"bridge"', '"cni/broken"')
    text = text.replace("task", "restart { attempts = 0 }\n task")
    agent.run_job(text % {"name": "broken", "count": 1, "driver": "exec"})
    (failed,) = agent.wait_allocs("broken", "failed")
    words = str(failed["TaskStates"])
    assert 'network cni/broken: CNI plugin "bridge": ' in words and "no-such" in words
    agent.cli("job", "stop", "-purge", "broken")
    wait_until(lambda: not network_leftovers(agent.host), what="nothing of the networks")


MANY = """
job "many" {
  type = "batch"
  group "g" {
    count = 250
    network {
      mode = "bridge"
      port "p" {}
    }
    restart { attempts = 0 }
    reschedule { attempts = 0 }
    ephemeral_disk { size = 12 }
    task "t" {
      driver = "raw_exec"
      config { command = "/bin/true" }
      logs {
        max_files     = 1
        max_file_size = 1
      }
      resources {
        cpu    = 1
        memory = 10
      }
    }
  }
}
"""


def count_links(host):
    return len(host.read("/proc/net/dev").splitlines())


@pytest.mark.extended
def test_nothing_leaks_when_the_helper_dies_all_the_time(pair):
    """Hundreds of networks are created and removed while the helper is killed at every stage."""
    agent, host = pair[0], pair[0].host
    agent.run_job(MANY.replace("250", "1").replace('"many"', '"one"'))
    agent.wait_allocs("one", "complete")
    wait_until(lambda: not network_leftovers(host), what="no network")
    before, deaths, end = count_links(host), [], threading.Event()
    # With its restart delay, the helper would be down at most kills instead of at work.
    host.write("/run/systemd/system/nomad-helper.service.d/test.conf", "[Service]\nRestartSec=0\n")
    host.run("systemctl", "daemon-reload")

    def kill():
        argv = ["systemctl", "kill", "--signal=KILL", "nomad-helper.service"]
        while not end.wait(0.3):
            deaths.append(host.run(*argv, check=False).returncode == 0)

    killer = threading.Thread(target=kill)
    killer.start()
    try:
        for i in range(2):  # 1,000 take two minutes
            agent.run_job(MANY.replace('"many"', f'"many-{i}"'))
            agent.wait_allocs(f"many-{i}", "complete", 250, 180)
    finally:
        end.set()
        killer.join()
    assert sum(deaths) > 20
    wait_until(lambda: not network_leftovers(host), what="no network")
    assert count_links(host) == before
