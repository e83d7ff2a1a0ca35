# SPDX-License-Identifier: Apache-2.0
"""Runs the database of docs/csi.md under constant writes, with the test plugin in place of NFS."""

import shutil

import cluster
import csi
import fleet
import pytest
from cluster import wait_until
from conftest import boot, drop, need_binary
from csi_storage import Storage
from jobs import commands, example, main_pid

HEARTBEATS = 'min_heartbeat_ttl = "2s"\n heartbeat_grace = "6s"'
AT_ONCE = 'migrate {\n min_healthy_time = "0s"\n}\n' + csi.QUICKLY
# The list of acknowledged rows is outside of the hosts, so that it survives them.
WRITER = f"""
while :; do
  n=$((n+1))
  psql -U postgres -h 127.0.0.1 -qc "insert into t values ('$(hostname)-$n')" &&
    echo $(hostname)-$n >>{csi.STORAGE}/acknowledged || sleep .3
done 2>/dev/null
"""


@pytest.fixture
def storage(tmp_path):
    return Storage(tmp_path)


@pytest.fixture
def agents(storage):
    need_binary()
    if not shutil.which("pg_createcluster"):
        pytest.skip("PostgreSQL is not installed (dist/deps test)")
    binds = csi.host_binds(storage)
    hosts = [boot(f"h{i}", f"{cluster.BRIDGE}=10.99.0.{i}/24", binds) for i in (1, 2, 3)]
    yield fleet.start_servers(hosts, 1, HEARTBEATS)
    for host in hosts:
        drop(host)


def start_database(server):
    text = example("volumes.md", 'job "db"', {})
    host_volume = text[text.index('volume "data"'):text.index('task "postgres"')]
    volume = example("csi.md", 'volume "data"', {})
    server.host.write("/tmp/db.nomad.hcl", text.replace(host_volume, volume + AT_ONCE))
    server.host.write("/tmp/db.volume.hcl", example("csi.md", "type ", {}))
    server.host.write("/tmp/nfs.nomad.hcl", csi.plugin_job("nfs"))
    address = f"NOMAD_ADDR=http://{server.host.address}:4646"
    server.host.run("env", "-C", "/tmp", address, "sh", "-ec", commands("csi.md", "csi"))


def test_no_acknowledged_row_is_lost_and_there_is_one_writer(agents, storage):
    server, *clients = agents
    rows = storage.root / "acknowledged"
    rows.touch()
    start_database(server)

    def locate():
        (alloc,) = server.wait_allocs("db")
        return next(c for c in clients if c.host.label == alloc["NodeName"]), alloc

    def run_query(client, query):
        return client.host.run("psql", "-U", "postgres", "-h", "127.0.0.1", "-Atc", query).stdout

    def wait_rows(client):
        enough = rows.read_text().count(client.host.label) + 10
        wait_until(lambda: rows.read_text().count(client.host.label) >= enough, what="new rows")

    first, alloc = locate()
    (second,) = set(clients) - {first}
    wait_until(lambda: run_query(first, "create table t (i text)"), what="the database")
    for client in clients:
        client.host.start_unit("writer", "sh", "-c", WRITER.replace("$", "$$"))
    wait_rows(first)

    pid = main_pid(first, alloc)
    (plugin,) = [a for a in server.allocs("nfs-monolith") if a["NodeID"] == alloc["NodeID"]]
    first.host.run("kill", "-9", str(main_pid(first, plugin)))
    wait_rows(first)
    first.kill()
    first.start().wait_client()
    wait_rows(first)
    assert main_pid(first, alloc) == pid

    server.cli("node", "drain", "-enable", "-yes", alloc["NodeID"])
    wait_rows(second)
    server.cli("node", "drain", "-disable", "-yes", alloc["NodeID"])
    csi.wait_plugin(server, "nfs", nodes=2, controllers=2)
    assert not [call for call in storage.calls() if "forced" in call]

    # The test plugin cannot stop a node's writes, so the replacement must wait during a partition.
    volume = example("csi.md", "type ", {})
    server.cli("volume", "register", "-", stdin='on_node_loss = "wait"\n' + volume)
    second.host.cut()
    csi.wait_claim(server, "db", "waiting", "is down and may still use it")
    assert "nomad volume detach db" in server.cli("job", "why", "db", check=False).stdout
    wait_rows(second)
    assert storage.attachments("vol-db") == [second.host.label]

    second.host.down()
    server.cli("volume", "register", "-", stdin='on_node_loss = "auto"\n' + volume)
    wait_rows(first)
    acknowledged = set(rows.read_text().split())
    assert not acknowledged - set(run_query(first, "select i from t").split())
    assert storage.attachments("vol-db") == [first.host.label] and storage.violations() == []
