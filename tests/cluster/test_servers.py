# SPDX-License-Identifier: Apache-2.0
"""Several servers: each leads to whatever is asked for."""

import os
import subprocess

import chaos
import cluster
import fleet
import pytest
from cluster import wait_until
from jobs import blocks_of, commands

pool = fleet.pool_fixture()


@pytest.fixture
def servers(pool):
    """Three servers and a client agent that are ready, the client last."""
    return fleet.start_servers(pool.hosts(4), 3, 'min_heartbeat_ttl = "1s"')


def test_any_server_leads_to_a_client_agent(servers):
    """The client keeps its connection to one server; the others find it there. If that one falls
    silent without resetting the connection, the client turns to another before it is missed."""
    *agents, client = servers
    agents[0].put("/v1/jobs", chaos.job("hello", "true", "batch"))
    alloc = agents[0].wait_allocs("hello", "complete")[0]
    for agent in agents:
        files = agent.get(f"/v1/client/fs/ls/{alloc['ID']}?path=/")
        assert "alloc" in {f["Name"] for f in files}, agent.host.label

    def connected():
        found = client.host.run("ss", "-tnH", "state", "established", "dport = 4647").stdout
        return {a for a in agents if f"{a.host.address}:4647" in found}

    def on_a_follower():
        client.stop()
        client.start().wait_client()
        return connected() - {leader}

    leader = fleet.wait_leader(agents)
    (silent,) = wait_until(on_a_follower, what="a connection to a follower")
    silent.host.cut()
    wait_until(lambda: connected() - {silent}, what="a connection to another server")
    wait_until(lambda: leader.get(f"/v1/client/fs/ls/{alloc['ID']}?path=/"))
    assert "Node heartbeat missed" not in leader.host.journal()


LINE = "[INFO]  agent: caught SIGHUP"
WHO = [
    ("h2", "-server-id=h2", LINE),
    ("h4", "-node-id={node}", LINE),
    ("h1", "-json", '"@level":"info","@message":"caught SIGHUP: reloading the configuration","@module"'),
]


def test_any_agents_log_can_be_followed_through_any_other(servers, tmp_path):
    asked = servers[0]
    node = asked.get("/v1/nodes")[0]["ID"]
    for label, flag, line in WHO:
        agent = next(a for a in servers if a.host.label == label)
        words = ["env", f"NOMAD_ADDR=http://{asked.host.address}:4646", cluster.NOMAD, "monitor"]
        seen = tmp_path / label
        with seen.open("w") as out:
            follower = subprocess.Popen(
                [cluster.DIST_HOST, "exec", asked.host.name, *words, flag.format(node=node[:8])],
                stdout=out,
            )

        def told():
            """It is asked until it is heard: the follower may not have begun."""
            agent.host.run("systemctl", "kill", "-s", "HUP", agent.unit)
            return line in seen.read_text()

        wait_until(told, 60, f"the log of {label}")
        follower.kill()
        follower.wait(60)
    refused = asked.cli("monitor", "-server-id=nobody", check=False)
    assert refused.returncode == 1 and "unknown Nomad server" in refused.stderr


@pytest.mark.extended
def test_the_guide_begins_a_cluster(pool):
    """File and commands of docs/servers.md, as they are typed there."""
    machines = pool.fresh_hosts(3)
    (config,) = blocks_of("servers.md", "Bootstrapping a cluster")
    start, look = commands("servers.md", "agent"), commands("servers.md", "status")
    typed = f"export PATH={os.path.dirname(cluster.NOMAD)}:$PATH; "
    for host in machines:
        own = config.replace('"10.0.0.1"\n', f'"{host.address}"\n', 1)
        host.write("/root/server.hcl", own.replace("10.0.0.", "10.99.0."))
        host.start_unit("nomad", "sh", "-c", f"{typed}cd /root; exec {start}")

    def healthy():
        said = machines[1].run("sh", "-ec", typed + look).stdout
        return said.count("alive") >= 3 and "Healthy: true" in said

    wait_until(healthy, 180, "a cluster that answers")


@pytest.mark.extended
def test_the_guide_puts_two_clients_behind_a_server(pool):
    """Files and commands of docs/servers.md, over the configuration of the package."""
    machines = pool.fresh_hosts(3)
    look = commands("servers.md", "nodes")
    server, client = blocks_of("servers.md", "One server and several clients")
    typed = f"export PATH={os.path.dirname(cluster.NOMAD)}:$PATH; "
    with open(f"{cluster.ROOT}/units/nomad.hcl", encoding="utf-8") as text:
        packaged = text.read()
    for host in machines:
        host.run("groupadd", "--system", "--force", "nomad")
        host.run("mkdir", "/run/nomad")  # as nomad-relay.socket does
        host.write("/etc/nomad.d/nomad.hcl", packaged)
        own = server if host is machines[0] else client
        host.write("/etc/nomad.d/site.hcl", own.replace("10.0.0.", "10.99.0."))
        host.run("sh", "-ec", f"{typed}nomad config validate /etc/nomad.d")
        host.start_unit("nomad", "sh", "-c", f"{typed}exec nomad agent -config /etc/nomad.d")
    for host in machines:
        ready = lambda: host.run("sh", "-ec", typed + look, check=False).stdout.count("ready") == 2
        wait_until(ready, 180, f"two nodes, seen from {host.label}")
