# SPDX-License-Identifier: Apache-2.0
"""Services by name, as any program on the node asks for them."""

import packages
import pytest
from cluster import wait_until
from conftest import boot, drop, need_binary
from jobs import job, purge, restart_hard, start_agent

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
    package = packages.find("systemd-resolved")
    host = boot("names")
    packages.unpack(host, package)
    host.run("sh", "-c", RESOLVED)
    yield start_agent(host)
    drop(host)


def get(host):
    return host.run("curl", "-sf", "--max-time", "9", URL, check=False).stdout


def test_a_service_is_called_by_its_name_while_it_is_well(agent):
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


def test_questions_are_not_taken_from_a_peer_that_reads_no_answers(agent):
    assert agent.host.run("python3", "-c", NEVER_READS).stdout == "stopped\n"


def test_many_names_leave_room_for_another(agent):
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


def test_the_domain_is_routed_as_long_as_the_agent_runs(agent):
    def routed():
        return "~nomad" in agent.host.run("resolvectl", "domain", "nomad").stdout

    wait_until(routed, what="the domain")
    agent.stop()
    assert not routed()
    agent.start()
    wait_until(routed, what="the domain again")
