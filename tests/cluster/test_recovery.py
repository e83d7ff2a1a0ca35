# SPDX-License-Identifier: Apache-2.0
"""Disaster recovery as docs/servers.md describes it, with ACLs, TLS, variables and volumes."""

import fleet
import pytest
from cluster import NOMAD, wait_until
from conftest import need_binary
from jobs import blocks_of, commands, job

TOKEN = "11111111-2222-4333-8444-555555555555"
SECURE = """
acl {
  enabled = true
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
mkdir -p /etc/nomad.d/tls; cd /etc/nomad.d/tls
$0 tls ca create; $0 tls cert create -server; $0 tls cert create -client
"""
VOLUME = """
    volume "v" {
      type        = "host"
      source      = "%s"
      access_mode = "single-node-single-writer"
    }
"""
MOUNT = """
      volume_mount {
        volume      = "v"
        destination = "data"
      }
"""
SERVICE = """
    network {
      port "sql" {}
    }
    service {
      name     = "db"
      port     = "sql"
      provider = "nomad"
    }
"""
TEMPLATE = """
      template {
        destination = "local/settings"
        splay       = "0s"
        data        = <<EOF
{{ with nomadVar "nomad/jobs/web" }}{{ .password }}{{ end }}
{{ range nomadService "db" }}{{ .Port }}{{ end }}
EOF
      }
"""
# The lock shows a second writer, and the slow exit gives it the time to appear.
WRITER = """
exec 9>data/lock; flock -n 9 || touch data/two-writers
echo started >>data/starts
trap 'sleep 2; exit' INT TERM
sleep 300001 9>&- & wait
"""


@pytest.fixture(scope="module")
def agents(module_hosts):
    need_binary()
    first, *others = module_hosts(3)
    first.run("sh", "-ec", CERTIFICATES, NOMAD)
    for name in ("nomad-agent-ca.pem", "global-client-nomad.pem", "global-client-nomad-key.pem"):
        for host in others:
            host.write(f"/etc/nomad.d/tls/{name}", first.read(f"/etc/nomad.d/tls/{name}"), "0600")
    schedule = blocks_of("servers.md", "Scheduled snapshots")[0].replace('"1h"', '"1s"')
    server = fleet.server(first, more=SECURE % {"role": "server"} + schedule).start()
    clients = [fleet.client(h, [first], more=SECURE % {"role": "client"}).start() for h in others]
    server.wait_leader()
    server.cli("acl", "bootstrap", "-", stdin=TOKEN)
    for agent in (server, *clients):
        agent.token = TOKEN
    server.wait_nodes(2)
    wait_until(lambda: "no snapshot is saved" in first.journal(), what="the first attempt")
    return server, *clients


def node_of(server, client):
    (node,) = [n["ID"] for n in server.get("/v1/nodes") if n["Name"] == client.host.label]
    return node


def create_volume(server, name, client):
    mode = {"AccessMode": "single-node-single-writer", "AttachmentMode": "file-system"}
    spec = {"Name": name, "NodeID": node_of(server, client), "RequestedCapabilities": [mode]}
    return server.put("/v1/volume/host/create", {"Volume": spec})["Volume"]


def tasks(clients):
    """The process IDs of all tasks, by host."""
    return [c.host.run("pgrep", "-xf", "sleep 30000.", check=False).stdout.split() for c in clients]


def status_of(agent):
    return agent.host.unit(agent.unit, "StatusText")["StatusText"]


def type_in(agent, script):
    env = [f"NOMAD_ADDR=http://{agent.host.address}:4646", f"NOMAD_TOKEN={TOKEN}"]
    return agent.host.run("env", "-C", "/root", *env, "sh", "-ec", script)


def wait_rendered(server, allocs, password):
    for alloc in allocs:
        read = ("alloc", "fs", alloc["ID"], "t/local/settings")
        wait_until(lambda r=read: password in server.cli(*r).stdout, what="the template")


def listed_volumes(server):
    return {(v["ID"], v["NodeID"], v["State"]) for v in server.get("/v1/volumes?type=host")}


def wait_starts(client, path, count):
    wait_until(lambda: client.host.read(f"{path}/starts").count("started") == count, what="a start")


def saved_snapshots(server):
    return sorted(server.host.run("find", "/var/backups/nomad", "-name", "*.snap").stdout.split())


def lose_state(server, clients):
    """Restarts the clients, too, and returns when they have noticed the loss."""
    server.stop()
    server.host.run("rm", "-rf", server.data_dir)
    server.start().wait_leader()
    for client in clients:
        client.kill()
        client.start()
    for client in clients:
        wait_until(lambda c=client: "nomad node stop-orphans" in status_of(c), what="a warning")


def test_the_manual_recovers_a_cluster_without_restarting_a_task(agents):
    server, *clients = agents
    create_volume(server, "data", clients[0])
    server.cli("var", "put", "nomad/jobs/web", "password=first")
    server.run_job(job("db", WRITER, in_group=VOLUME % "data" + SERVICE, in_task=MOUNT))
    wait_until(lambda: server.get("/v1/service/db"))
    clients[1].stop()  # Its task is to get its identity from a key that the snapshot lacks.
    apart = "constraint {\n distinct_hosts = true\n}"
    server.run_job(job("web", "exec sleep 300002", count=2, in_job=apart, in_task=TEMPLATE))
    wait_until(lambda: len(server.allocs("web")) == 2)
    type_in(server, "nomad operator root keyring export > outer.key")
    older = wait_until(lambda: saved_snapshots(server))[-1]
    wait_until(lambda: len([s for s in saved_snapshots(server) if s > older]) > 1)
    server.host.run("cp", "-p", saved_snapshots(server)[-1], "/root/backup.snap")
    assert server.host.run("stat", "-c", "%a", "/root/backup.snap").stdout == "600\n"
    gauges = {g["Name"]: g["Value"] for g in server.get("/v1/metrics")["Gauges"]}
    assert gauges["nomad.nomad.snapshot.age_seconds"] < 60
    server.cli("operator", "root", "keyring", "rotate", "-now")
    clients[1].start()
    web = server.wait_allocs("web", count=2)
    before = wait_until(lambda: [len(t) for t in tasks(clients)] == [2, 1] and tasks(clients))

    lose_state(server, clients)
    assert server.host.journal().count("no snapshot is saved") == 2
    refused = server.cli("operator", "snapshot", "restore", "/root/backup.snap", check=False)
    assert "nomad acl bootstrap" in refused.stderr
    type_in(server, commands("servers.md", "restore"))

    for client in clients:
        wait_until(lambda c=client: "WARNING" not in status_of(c), what="the end of the warning")
    wait_until(lambda: [v["State"] for v in server.get("/v1/volumes?type=host")] == ["ready"])
    assert len(server.get("/v1/service/db")) == 1
    wait_rendered(server, web, "first")
    assert tasks(clients) == before
    server.cli("var", "put", "-force", "nomad/jobs/web", "password=second")
    wait_rendered(server, web, "second")
    server.cli("job", "stop", "-detach", "-purge", "web")


def test_a_restore_finds_volumes_where_they_are(agents):
    server, old, new = agents
    (data,) = server.get("/v1/volumes?type=host")
    path = server.get(f"/v1/volume/host/{data['ID']}")["HostPath"]
    deleted = create_volume(server, "deleted", new)
    server.cli("operator", "snapshot", "save", "/root/before.snap")
    server.cli("volume", "delete", "-type", "host", deleted["ID"])
    created = create_volume(server, "created", old)
    server.cli("node", "drain", "-enable", "-yes", node_of(server, old))
    wait_starts(new, path, 2)
    wait_until(lambda: old.host.run("test", "!", "-e", path))

    server.cli("operator", "snapshot", "restore", "/root/before.snap")
    wait_starts(new, path, 3)
    wanted = {(v["ID"], node_of(server, c), "ready") for v, c in ((data, new), (created, old))}
    wait_until(lambda: listed_volumes(server) == wanted, what="the volumes that the nodes hold")
    shown = server.get(f"/v1/volume/host/{created['ID']}")
    assert shown["RequestedCapabilities"] == created["RequestedCapabilities"]

    server.cli("node", "drain", "-enable", "-yes", node_of(server, new))
    wait_starts(old, path, 4)
    old.host.run("test", "!", "-e", f"{path}/two-writers")


def test_without_a_snapshot_the_operator_registers_volumes_and_stops_orphans(agents):
    server, old, new = agents
    (data,) = [v for v in server.get("/v1/volumes?type=host") if v["Name"] == "data"]
    path = server.get(f"/v1/volume/host/{data['ID']}")["HostPath"]
    lose_state(server, [old])
    server.cli("acl", "bootstrap", "-", stdin=TOKEN)
    assert len(tasks([old])[0]) == 1
    wait_until(lambda: node_of(server, old) in [n["ID"] for n in server.wait_nodes()])
    spec = {"type": "host", "name": "data", "node_id": node_of(server, old), "host_path": path}
    server.host.write("/root/data.hcl", "".join(f'{k} = "{v}"\n' for k, v in spec.items()))
    server.cli("volume", "register", "/root/data.hcl")
    assert server.get(f"/v1/volume/host/{data['ID']}")["PluginID"] == "mkdir"

    # The servers do not know that the orphan writes to the volume, so its node refuses the move.
    wait_until(lambda: len(server.wait_nodes()) == 2)
    server.cli("node", "eligibility", "-disable", node_of(server, old))
    server.run_job(job("db", WRITER, in_group=VOLUME % "data", in_task=MOUNT))
    node = f"/v1/node/{node_of(server, old)}"
    wait_until(lambda: "unique.has_orphans" in server.get(node)["Attributes"])
    drain = server.cli("node", "drain", "-enable", "-detach", "-yes", node_of(server, old))
    assert "nomad node stop-orphans" in drain.stderr
    status = ("volume", "status", "-type", "host", data["ID"])
    wait_until(lambda: "is in use by allocation" in server.cli(*status).stdout, what="a refusal")
    assert [len(t) for t in tasks([old, new])] == [1, 0]

    type_in(server, commands("servers.md", "stop-orphans"))
    wait_until(lambda: tasks([old]) == [[]] and "WARNING" not in status_of(old))
    wait_until(lambda: "unique.has_orphans" not in server.get(node)["Attributes"])
    wait_starts(new, path, 5)
