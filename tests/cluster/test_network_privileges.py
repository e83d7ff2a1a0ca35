# SPDX-License-Identifier: Apache-2.0
"""Port mappings and health checks give a job no more access than its tasks have."""

import re

import pytest
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import CONFIG, NO_RETRY, events, job, main_pid, purge, ready
from test_checks import check, results, wait_status
from test_networks import has_bridge

# Responds with its name. A request for /to/URL is redirected to that URL with its method kept.
SERVER = """
import http.server, sys
name, address, port = sys.argv[1:]
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        redirect = self.path.startswith("/to/")
        self.send_response(307 if redirect else 200)
        if redirect:
            self.send_header("Location", self.path[len("/to/"):])
        self.send_header("Content-Length", str(len(name)))
        self.end_headers()
        self.wfile.write(name.encode())
    do_DELETE = do_GET
http.server.ThreadingHTTPServer((address, int(port)), Handler).serve_forever()
"""
PROGRAM = "/usr/share/nomad-test/redirect.py"
PORTS = """client {
  override_host_ports = "22, 7002-7003"
  max_kill_timeout    = "2s"
  reserved {
    reserved_ports = "7003, 7004 7005"
  }
"""
SETTINGS = 'local_operators = "*"\n' + CONFIG.replace("client {", PORTS)
# A restart of the agent ends a delay that has begun, but not a poststop task.
LINGERING = """
shutdown_delay = "1h"
task "after" {
  driver = "raw_exec"
  lifecycle { hook = "poststop" }
  config {
    command = "/bin/sleep"
    args    = ["1h"]
  }
}
"""
ADDRESSED = """
service {
  name     = "%s"
  provider = "%s"
  address  = "127.0.0.1"
  port     = "%s"
  %s
}
"""


def start_daemon(host, port):
    """Starts a server that belongs to the host and listens on its loopback address."""
    host.write(PROGRAM, SERVER)
    host.start_unit(f"daemon{port}", "/usr/bin/python3", PROGRAM, "host", "127.0.0.1", str(port))
    wait_until(lambda: responder(host, port) == "host", what="the host's server")


def responder(host, port):
    return host.run("curl", "-sS", "--max-time", "5", f"http://127.0.0.1:{port}/").stdout


def run_bridged(agent, name, port="", services=""):
    """Submits a job in bridge mode whose server responds with the job's name."""
    network = f'network {{\n mode = "bridge"\n port "p" {{\n to = 8000\n {port}\n}}\n}}\n'
    script = f"exec /usr/bin/python3 {PROGRAM} {name} 0.0.0.0 8000"
    agent.run_job(job(name, script, in_group=NO_RETRY + network + services, memory=64))


def setup_failure(agent, name):
    (alloc,) = agent.wait_allocs(name, "failed")
    return events(agent, alloc, "Setup Failure")[0]["DisplayMessage"]


def restart_with(agent, config, port=4646):
    agent.kill()
    agent.config, agent.port = config, port
    ready(agent.start())


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    started = ready(Agent(host, args=[], config=SETTINGS).start())
    for port in (7001, 7002):
        start_daemon(host, port)
    wait_until(lambda: has_bridge(started), what="bridge networks on the node")
    return started


def test_a_port_of_the_host_is_mapped_only_if_the_operator_allows_it(agent):
    run_bridged(agent, "refused", "static = 7001")
    run_bridged(agent, "allowed", "static = 7002")
    wait_until(lambda: responder(agent.host, 7002) == "allowed", what="the allowed mapping")
    message = setup_failure(agent, "refused")
    assert "port 7001" in message and "client.override_host_ports" in message
    assert responder(agent.host, 7001) == "host"
    purge(agent, "refused", "allowed")


def test_a_mapped_port_is_not_taken_from_another_allocation(agent):
    run_bridged(agent, "first", "static = 7010")
    wait_until(lambda: responder(agent.host, 7010) == "first", what="the first mapping")
    run_bridged(agent, "second", "static = 7010\n ignore_collision = true")
    assert "another allocation" in setup_failure(agent, "second")
    assert responder(agent.host, 7010) == "first"
    network = 'network {\n port "p" {\n static = 7010\n ignore_collision = true\n}\n}\n'
    agent.run_job(job("hidden", in_group=NO_RETRY + network))
    assert "another allocation" in setup_failure(agent, "hidden")
    purge(agent, "first", "second", "hidden")


def test_a_reserved_port_is_mapped_only_if_the_operator_allows_it(agent):
    run_bridged(agent, "reserved", "static = 7004\n ignore_collision = true")
    run_bridged(agent, "overridden", "static = 7003\n ignore_collision = true")
    message = setup_failure(agent, "reserved")
    assert "port 7004 is reserved" in message and "client.override_host_ports" in message
    wait_until(lambda: responder(agent.host, 7003) == "overridden", what="the allowed mapping")
    purge(agent, "reserved", "overridden")


def test_a_port_that_a_host_network_reserves_is_not_mapped_on_its_address(agent):
    networks = 'client {\n host_network "%s" {\n cidr = "127.0.0.1/32"\n reserved_ports = "%s"\n}\n'
    config = SETTINGS.replace("client {", networks % ("one", 7006))
    restart_with(agent, config.replace("client {", networks % ("alias", 7007)))
    try:
        port = 'static = 7006\n ignore_collision = true\n host_network = "alias"'
        run_bridged(agent, "aliased", port)
        assert "port 7006 is reserved" in setup_failure(agent, "aliased")
    finally:
        purge(agent, "aliased")
        restart_with(agent, SETTINGS)


@pytest.mark.extended
def test_thousands_of_mappings_are_removed_together(agent):
    """Removing them one by one kept the helper from all other allocations for minutes."""

    def mappings():
        return agent.host.run("nft", "list", "table", "inet", "nomad").stdout.count("udp . ")

    run_bridged(agent, "stays", "static = 7011")
    wait_until(lambda: responder(agent.host, 7011) == "stays", what="the other mapping")
    ports = "".join(f'port "p{i}" {{}}\n' for i in range(4000))
    agent.run_job(job("many", in_group=f'network {{\n mode = "bridge"\n{ports}}}'))
    wait_until(lambda: mappings() > 4000, what="the mappings")
    agent.cli("job", "stop", "-detach", "many")
    wait_until(lambda: mappings() == 1, what="their removal")
    assert responder(agent.host, 7011) == "stays"
    purge(agent, "many", "stays")


def test_a_lost_allocation_gives_its_port_up_before_the_next_owner_starts(agent):
    run_bridged(agent, "lost", "static = 7012", LINGERING)
    wait_until(lambda: responder(agent.host, 7012) == "lost", what="the mapping")
    agent.put("/v1/namespace/other", {"Name": "other"})
    agent.put(f"/v1/node/{agent.allocs('lost')[0]['NodeID']}/purge", {})
    agent.cli("job", "stop", "-detach", "lost")
    # The mapping is for all addresses, so it also holds the port on a new address of the node.
    agent.host.run("ip", "link", "add", "moved0", "up", "type", "bridge")
    agent.host.run("ip", "address", "add", "10.98.0.1/24", "dev", "moved0")
    restart_with(agent, SETTINGS.replace("client {", 'client {\n network_interface = "moved0"'))
    script = f"exec /usr/bin/python3 {PROGRAM} next 0.0.0.0 7012"
    text = job("next", script, in_group='network {\n port "p" { static = 7012 }\n}\n', memory=64)
    agent.run_job(text.replace("{", '{\n namespace = "other"\n', 1))
    path = "/v1/job/next/allocations?namespace=other"
    wait_until(lambda: "'Started'" in str(agent.get(path)), what="the next owner")
    assert wait_until(lambda: responder(agent.host, 7012), what="an answer") == "next"
    assert "to release port 7012" in str(agent.get(path))
    agent.cli("job", "stop", "-detach", "-purge", "-namespace=other", "next")
    agent.host.run("ip", "link", "delete", "moved0")
    restart_with(agent, SETTINGS)


def test_a_stalled_helper_does_not_take_the_thread_pool(agent):
    def count_ended():
        return len(re.findall(r'job "bridged", group \S+ ended', agent.host.journal()))

    agent.run_job(job("bridged", count=6, in_group='network {\n mode = "bridge"\n}\n'))
    agent.wait_allocs("bridged", count=6)
    agent.host.run("systemctl", "kill", "--signal=STOP", "nomad-helper.service")
    try:
        agent.cli("job", "stop", "-detach", "bridged")
        wait_until(lambda: count_ended() == 6, what="the tasks' end")
        agent.run_job(job("plain"))
        agent.wait_allocs("plain")
    finally:
        agent.host.run("systemctl", "kill", "--signal=CONT", "nomad-helper.service")
    purge(agent, "bridged", "plain")


def test_a_check_does_not_change_anything_through_the_agents_api(agent):
    agent.run_job(job("target"))
    (target,) = agent.wait_allocs("target")
    path = "/v1/job/target"
    direct = check("http", name="direct", path=path, method="DELETE")
    direct += check("http", name="read", path="/v1/status/leader")
    moved = check("http", name="moved", path=f"/to/http://127.0.0.1:4646{path}", method="DELETE")
    services = ADDRESSED % ("api", "nomad", 4646, direct)
    services += ADDRESSED % ("daemon", "nomad", 7001, moved)
    agent.run_job(job("checked", in_group=services))
    (alloc,) = agent.wait_allocs("checked")
    wait_status(agent, alloc, direct="failure", moved="failure", read="success")
    found = results(agent, alloc)
    assert found["direct"]["StatusCode"] == found["moved"]["StatusCode"] == 403
    assert not agent.get(path)["Stop"] and main_pid(agent, target)
    purge(agent, "checked", "target")


def test_a_check_of_a_bridge_network_stays_off_the_hosts_loopback(agent):
    own = check("http", name="own", path="/to//")
    own += check("http", name="moved", path="/to/http://localhost:7001/")
    direct = check("http", name="direct", path="/") + check("tcp")
    services = ADDRESSED % ("own", "nomad", "p", own)
    services += ADDRESSED % ("daemon", "nomad", 7001, direct)
    run_bridged(agent, "isolated", services=services)
    (alloc,) = agent.wait_allocs("isolated")
    wait_status(agent, alloc, own="success", moved="failure", direct="failure", tcp="failure")
    assert "client.unrestricted_checks" in results(agent, alloc)["direct"]["Output"]
    restart_with(agent, SETTINGS.replace("client {", "client {\n unrestricted_checks = true"))
    wait_status(agent, alloc, own="success", moved="success", direct="success", tcp="success")
    purge(agent, "isolated")


def test_the_agents_ports_are_reserved(agent):
    run_bridged(agent, "placed", "static = 4648")
    wait_until(
        lambda: "collision p=4648" in str(agent.get("/v1/job/placed/evaluations")),
        what="a port collision",
    )
    run_bridged(agent, "forced", "static = 4646\n ignore_collision = true")
    assert "ports.http" in setup_failure(agent, "forced")
    assert not agent.allocs("placed")
    purge(agent, "placed", "forced")


def test_a_restarted_agent_keeps_mappings_but_takes_its_own_port_back(agent):
    """An earlier release could map the agent's port. Moving the API gives the same state."""
    allocs = []
    for name, port in ("kept", 7020), ("shadow", 7021):
        run_bridged(agent, name, f"static = {port}")
        wait_until(lambda n=name, p=port: responder(agent.host, p) == n, what="the mapping")
        allocs += agent.wait_allocs(name)
    pids = [main_pid(agent, alloc) for alloc in allocs]
    agent.host.start_unit("late", "/usr/bin/python3", PROGRAM, "host", "127.0.0.1", "7020")
    wait_until(lambda: agent.host.run("ss", "-Htln", "sport = 7020").stdout, what="a late listener")
    restart_with(agent, SETTINGS + "ports {\n http = 7021\n}\n", port=7021)
    assert [main_pid(agent, alloc) for alloc in allocs] == pids
    assert responder(agent.host, 7020) == "kept"
    warning = "port 7020 stays mapped"
    wait_until(lambda: warning in agent.host.journal("nomad-helper"), what="a warning")
