# SPDX-License-Identifier: Apache-2.0
"""Upgrades a cluster from the packages of earlier commits, one machine at a time.

Three servers and two clients use TLS for RPC and encrypted gossip. One server is also a client.
"""

import subprocess
from pathlib import Path

import deb
import pytest
from cluster import Agent, wait_until
from jobs import NO_RETRY, job, main_pid

COMMITS = {"0.1.0": "1be882c9", "e089994": "e0899944"}
ORDERS = {
    "servers-first": [0, 1, 2, 3, 4],
    "clients-first": [4, 3, 2, 1, 0],
    "mixed": [0, 3, 1, 4, 2],
}
SERVER = """
server {
  bootstrap_expect = 3
  encrypt          = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="
  server_join {
    retry_join     = ["10.99.0.1", "10.99.0.2", "10.99.0.3"]
    retry_interval = "1s"
  }
}
"""
CONFIG = """
bind_addr = "%(address)s"
addresses { http = "%(address)s 127.0.0.1" }
%(server)s
client {
  enabled           = %(client)s
  network_interface = "net0"
  servers           = ["10.99.0.1", "10.99.0.2", "10.99.0.3"]
}
plugin "raw_exec" {
  config { enabled = true }
}
tls {
  rpc                    = true
  verify_server_hostname = true
  ca_file                = "/etc/nomad.d/tls/nomad-agent-ca.pem"
  cert_file              = "/etc/nomad.d/tls/global-%(role)s-nomad.pem"
  key_file               = "/etc/nomad.d/tls/global-%(role)s-nomad-key.pem"
}
"""
CERTIFICATES = """
cd /root
nomad tls ca create
nomad tls cert create -server
nomad tls cert create -client
"""
COUNT = "n=0; while :; do echo $n; n=$((n+1)); sleep 0.5; done"
ONE_PER_NODE = "constraint { distinct_hosts = true }"
WEB_SERVER = f"busybox httpd -p 8080 -h /local; {COUNT}"
WEB_GROUP = """
network {
  mode = "bridge"
  port "http" { to = 8080 }
}
service {
  name     = "%s"
  provider = "nomad"
  port     = "http"
}
"""
WEB_TASK = """
template {
  destination = "local/index.html"
  data        = "{{ with nomadVar \\"nomad/jobs\\" }}{{ .word }}{{ end }}"
}
"""


def exec_job(*args, **options):
    return job(*args, **options).replace('"raw_exec"', '"exec"')


def old_package(commit):
    """Returns the path of that commit's package, which the first call builds."""
    build = [Path(__file__).with_name("old-package"), commit]
    return subprocess.check_output(build, text=True).strip()


class Cluster:
    def __init__(self, hosts, is_first_release):
        self.agents = [Agent(host) for host in hosts]
        self.servers, self.clients = self.agents[:3], self.agents[2:]
        # 0.1.0 has no ACLs, variables, templates, services or bridge networks.
        self.is_first_release = is_first_release
        self.nodes = {}  # The agent of each node ID.
        self.tasks = {}  # The process of each allocation ID, for each job.
        self.services = []
        self.upgraded = []

    def start(self, package):
        first = self.agents[0]
        for agent in self.agents:
            deb.install(agent.host, package)
        first.host.run("sh", "-ec", CERTIFICATES)
        for agent in self.agents:
            self.configure(agent)
            agent.host.run("systemctl", "enable", "--now", "nomad")
        first.wait_leader()
        if not self.is_first_release:
            token = wait_until(lambda: first.put("/v1/acl/bootstrap"))["SecretID"]
            for agent in self.agents:
                agent.token = token
            wait_until(lambda: first.put("/v1/var/nomad/jobs", {"Items": {"word": "horse"}}))
        self.wait_healthy()
        by_name = {agent.host.name: agent for agent in self.clients}
        self.nodes = {node["ID"]: by_name[node["Name"]] for node in first.get("/v1/nodes")}

    def configure(self, agent):
        role = "server" if agent in self.servers else "client"
        for name in "nomad-agent-ca", f"global-{role}-nomad", f"global-{role}-nomad-key":
            pem = self.agents[0].host.read(f"/root/{name}.pem")
            agent.host.write(f"/etc/nomad.d/tls/{name}.pem", pem, "0600")
        text = CONFIG % {
            "address": agent.host.address,
            "role": role,
            "server": SERVER if agent in self.servers else "server { enabled = false }",
            "client": str(agent in self.clients).lower(),
        }
        acl = "" if self.is_first_release else "acl { enabled = true }\n"
        agent.host.write("/etc/nomad.d/site.hcl", text + acl)

    def wait_healthy(self):
        health = "/v1/operator/autopilot/health"
        # 0.1.0 cannot decode a later leader's report, in which SerfStatus is a number as in Nomad.
        upgraded = [server for server in self.servers if server in self.upgraded]
        for server in upgraded if upgraded and self.is_first_release else self.servers:
            wait_until(lambda: server.get(health)["FailureTolerance"] == 1, what="healthy voters")
        for client in self.clients:
            client.wait_client()
        self.servers[0].wait_nodes(3)

    def make_leader(self, server):
        address = f"{server.host.address}:4647"

        def leads():
            if server.get("/v1/status/leader") != address:
                server.put(f"/v1/operator/raft/transfer-leadership?address={address}")
            return all(one.get("/v1/status/leader") == address for one in self.servers)

        wait_until(leads, what=f"{address} as the leader")
        self.wait_healthy()

    def cli(self, agent, *args, stdin=""):
        """Runs the command line of the host's own package."""
        token = f"NOMAD_TOKEN={agent.token or ''}"
        return agent.host.run("env", token, "nomad", *args, stdin=stdin).stdout

    def processes(self, name):
        allocs = self.servers[0].allocs(name)
        return {alloc["ID"]: main_pid(self.nodes[alloc["NodeID"]], alloc) for alloc in allocs}

    def run_everywhere(self, agent, name, text):
        self.cli(agent, "job", "run", "-detach", "-", stdin=text)
        agent.wait_allocs(name, count=3)
        self.tasks[name] = self.processes(name)
        assert all(self.tasks[name].values())

    def run_new_jobs(self, agent, stage):
        """Each node runs a batch task to its end, and starts a task that must outlive the rest."""
        name = f"batch-{stage}"
        text = job(name, f"echo {stage} >>/srv/runs", kind="sysbatch")
        self.cli(agent, "job", "run", "-detach", "-", stdin=text)
        agent.wait_allocs(name, "complete", count=3)
        for client in self.clients:
            assert client.host.read("/srv/runs").split() == [str(i) for i in range(stage + 1)]
        name, script, inner = f"service-{stage}", COUNT, {"in_group": NO_RETRY}
        if not self.is_first_release:
            script = WEB_SERVER
            inner = {"in_group": NO_RETRY + WEB_GROUP % name, "in_task": WEB_TASK}
            self.services.append(name)
        self.run_everywhere(agent, name, exec_job(name, script, 3, in_job=ONE_PER_NODE, **inner))

    def count_log_lines(self, agent, alloc):
        lines = self.cli(agent, "alloc", "logs", alloc).split()
        assert lines == [str(i) for i in range(len(lines))], "output was lost or repeated"
        return len(lines)

    def check_tasks(self, agent):
        counts = {a: self.count_log_lines(agent, a) for pids in self.tasks.values() for a in pids}
        for alloc, count in counts.items():
            wait_until(lambda: self.count_log_lines(agent, alloc) > count, what="more output")
        for name, pids in self.tasks.items():
            assert self.processes(name) == pids, name
            for alloc in agent.allocs(name):
                assert (alloc["DesiredStatus"], alloc["ClientStatus"]) == ("run", "running")
        for name in self.services:
            wait_until(lambda: len(agent.get(f"/v1/service/{name}")) == 3, what="three instances")
            urls = [f"http://{s['Address']}:{s['Port']}/" for s in agent.get(f"/v1/service/{name}")]
            assert self.servers[0].host.run("curl", "-sSm", "30", *urls).stdout == "horse" * 3

    def upgrade(self, agent, package):
        host = agent.host
        version, process = deb.installed_version(host), host.unit("nomad", "MainPID")
        deb.upload(host, package)
        host.run("apt-get", "install", "-y", "/root/nomad.deb")
        host.run("dpkg", "--compare-versions", deb.installed_version(host), "gt", version)
        assert host.unit("nomad", "MainPID") != process
        self.upgraded.append(agent)
        self.wait_healthy()


@pytest.mark.parametrize("order", ORDERS)
@pytest.mark.parametrize("release", COMMITS)
def test_tasks_outlive_the_upgrade(hosts, package, release, order):
    old = old_package(COMMITS[release])
    cluster = Cluster(hosts(5), is_first_release=release == "0.1.0")
    cluster.start(old)
    agents = [cluster.agents[i] for i in ORDERS[order]]
    last = agents[-1]
    # In the mixed order an old server leads upgraded ones. Otherwise it is the other way round.
    leader = [agent for agent in agents if agent in cluster.servers][-1 if order == "mixed" else 0]
    cluster.run_everywhere(last, "system", job("system", COUNT, kind="system"))
    cluster.run_new_jobs(last, 0)
    cluster.check_tasks(last)
    for stage, agent in enumerate(agents, 1):
        cluster.upgrade(agent, package)
        cluster.make_leader(leader)
        # Requests go alternately through an upgraded agent and through an old one.
        writer, reader = (agent, last) if stage % 2 else (last, agent)
        cluster.run_new_jobs(writer, stage)
        cluster.check_tasks(reader)

    for name in "system", "service-0":
        cluster.cli(last, "job", "stop", "-detach", name)
        last.wait_allocs(name, "complete", count=3)
        assert not any(cluster.processes(name).values())
    for agent in agents:
        assert agent.host.unit("nomad", "NRestarts") == {"NRestarts": "0"}, "the agent crashed"
    host = cluster.clients[-1].host
    host.run("dpkg", "--purge", "nomad")
    assert "nomad" not in host.run("sh", "-c", "nft list ruleset; ip link; ls /var/lib /run").stdout
