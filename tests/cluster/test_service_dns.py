# SPDX-License-Identifier: Apache-2.0
"""Tests DNS lookups of services by ordinary programs on the node."""

import packages
import pytest
from cluster import wait_until
from conftest import boot, drop, need_binary
from jobs import CONFIG, job, purge, ready, restart_hard, start_agent
from test_networks import network_leftovers

RESOLVED = """
set -e
systemd-sysusers
systemd-tmpfiles --create systemd-resolve.conf
rm -f /etc/systemd/system/systemd-resolved.service /etc/resolv.conf
busctl call org.freedesktop.DBus /org/freedesktop/DBus org.freedesktop.DBus ReloadConfig
systemctl daemon-reload
systemctl enable --now systemd-resolved
echo nameserver 127.0.0.53 >/etc/resolv.conf
"""
SERVICE = """
network {
  port "http" {
    static = 8080
  }
}

service {
  name     = "api"
  port     = "http"
  provider = "nomad"
  tags     = ["v2"]

  check {
    type     = "http"
    path     = "/fine"
    interval = "1s"
    timeout  = "1s"
  }
}
"""
SERVER = "cd $NOMAD_TASK_DIR; echo hello >fine; exec python3 -m http.server 8080"
URL = "http://api.service.nomad:8080/fine"


@pytest.fixture(scope="module")
def agent():
    need_binary()
    host = boot("names")
    packages.unpack(host, "systemd-resolved")
    host.run("sh", "-c", RESOLVED)
    yield start_agent(host)
    drop(host)


def get(host):
    return host.run("curl", "-sf", "--max-time", "9", URL, check=False).stdout


def configure_resolved(host, settings):
    host.write("/etc/systemd/resolved.conf", "[Resolve]\n" + settings)
    host.run("systemctl", "restart", "systemd-resolved")


def is_routed(host):
    return "127.0.0.46" in host.run("resolvectl", "dns", "nomad", check=False).stdout


def test_the_dns_interface_takes_no_subnet_from_the_host(agent):
    wait_until(lambda: is_routed(agent.host))
    assert "172.26.64.0/20" not in agent.host.run("ip", "route").stdout


def test_resolved_keeps_its_fallback_servers(agent):
    configure_resolved(agent.host, "FallbackDNS=127.0.0.99")
    wait_until(lambda: "only its fallback servers" in agent.host.journal(), what="a warning")
    assert not is_routed(agent.host)
    configure_resolved(agent.host, "FallbackDNS=127.0.0.99\nDNS=127.0.0.98")
    wait_until(lambda: is_routed(agent.host))
    agent.stop()
    assert not is_routed(agent.host)
    ready(agent.start())
    # The other tests show that names resolve with these settings.
    configure_resolved(agent.host, "DNS=127.0.0.99\nDNSSEC=yes\nDNSOverTLS=yes")
    agent.host.run("resolvectl", "revert", "nomad")
    wait_until(lambda: is_routed(agent.host))


def test_a_service_resolves_while_it_is_healthy(agent):
    host = agent.host
    agent.run_job(job("api", SERVER, in_group=SERVICE, memory=64))
    (alloc,) = agent.wait_allocs("api")
    wait_until(lambda: get(host) == "hello\n", what="an answer by name")
    shown = host.run("resolvectl", "service", "_api._v2.service.nomad").stdout
    assert ":8080" in shown
    restart_hard(agent)
    wait_until(lambda: get(host) == "hello\n", what="an answer after the agent's death")
    page = f"{agent.data_dir}/alloc/{alloc['ID']}/t/local/fine"
    host.run("mv", page, page + "-not")
    wait_until(lambda: host.run("getent", "hosts", "api.service.nomad", check=False).returncode)
    host.run("mv", page + "-not", page)
    wait_until(lambda: get(host) == "hello\n", what="an answer once it is well again")
    purge(agent, "api")
    wait_until(lambda: host.run("getent", "hosts", "api.service.nomad", check=False).returncode)


NEVER_READS = """
import socket
question = b"\\0\\1\\1\\0\\0\\1" + bytes(6) + (b"\\74" + b"x" * 60) * 3 + b"\\5nomad\\0\\0\\1\\0\\1"
with socket.create_connection(("127.0.0.46", 53), timeout=8) as s:
    try:
        for _ in range(400):
            s.sendall((len(question).to_bytes(2, "big") + question) * 1000)
    except (ConnectionError, TimeoutError):
        print("stopped")
"""


def test_queries_are_not_read_from_a_peer_that_reads_no_responses(agent):
    assert agent.host.run("python3", "-c", NEVER_READS).stdout == "stopped\n"


def test_many_names_do_not_crowd_out_another(agent):
    names = [f"s{i}" for i in range(2100)]
    services = [{"Name": name, "Provider": "nomad", "Address": "192.0.2.1"} for name in names]
    many = agent.put("/v1/jobs/parse", {"JobHCL": job("many")})
    many["TaskGroups"][0]["Services"] = services
    agent.put("/v1/jobs", {"Job": many})
    listed = "/v1/services"
    wait_until(lambda: sum(len(x["Services"]) for x in agent.get(listed) or []) == len(names))
    found = agent.host.run("getent", "ahostsv4", *(f"{name}.service.nomad" for name in names))
    purge(agent, "many")
    assert found.stdout.count("STREAM") == len(names)


def test_a_mapping_of_port_53_spares_the_hosts_resolver(agent):
    network = 'network {\n mode = "bridge"\n port "dns" { static = 53 }\n}\n'
    service = 'service {\n name = "own"\n provider = "nomad"\n address = "192.0.2.9"\n}'
    agent.run_job(job("own", in_group=network + service))
    agent.wait_allocs("own")
    wait_until(lambda: "192.0.2.9" in agent.host.run("getent", "hosts", "own.service.nomad").stdout)


def test_dns_outlasts_the_agent_until_it_is_disabled(agent):
    host = agent.host
    agent.stop()
    assert "192.0.2.9" in host.run("getent", "hosts", "own.service.nomad").stdout
    agent.config = CONFIG.replace("meta {", 'names_address = ""\n meta {')
    ready(agent.start())
    wait_until(lambda: "~nomad" not in host.run("resolvectl", "domain", "nomad").stdout)
    assert "192.0.2.9" in host.run("dig", "+short", "@172.26.64.1", "own.service.nomad").stdout
    purge(agent, "own")
    wait_until(lambda: not network_leftovers(host), what="no network")
    restart_hard(agent)
    wait_until(lambda: "nomad_dns" not in host.run("nft", "list", "tables").stdout)
    wait_until(lambda: host.unit("nomad-dns", "MainPID")["MainPID"] == "0")
