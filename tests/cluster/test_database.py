# SPDX-License-Identifier: Apache-2.0
"""Tests the database of docs/volumes.md under constant writes. Whatever is killed, no acknowledged
row may be lost, and two database servers may never share a directory.

NOMAD_TEST_ROUNDS sets how often each disruption occurs; 1 is enough for routine runs.
"""

import os
import shutil

import fleet
import pytest
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import CONFIG, commands, example, main_pid, purge, ready, restart_hard

ROUNDS = int(os.environ.get("NOMAD_TEST_ROUNDS", "1"))
# The writer records acknowledged rows, and each time that two servers are running.
WRITER = """
n=$(tail -n 1 /srv/acknowledged || echo 0)
while :; do
  n=$((n+1))
  psql -h /srv/db -qc "insert into t values ($n)" postgres &&
    echo $n >>/srv/acknowledged || sleep .1
  [ $(pgrep -fc '^./postgres -D') -lt 2 ] || date >>/srv/two
done 2>/dev/null
"""
AGAIN = """
restart {
  attempts = 1000
  interval = "24h"
  delay    = "1s"
}
"""


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    if not shutil.which("pg_createcluster"):
        pytest.skip("PostgreSQL is not installed (dist/deps test)")
    volume = example("volumes.md", "client {", {})
    return ready(Agent(host, args=[], config=CONFIG + volume).start())


def acknowledged(host):
    return [int(n) for n in host.read("/srv/acknowledged").split()]


def write(host):
    host.run("sh", "-c", "touch /srv/acknowledged; chown postgres /srv/acknowledged")
    host.start_unit("writer", "sh", "-c", WRITER.replace("$", "$$"), properties=["User=postgres"])


def kill_the_server(agent, text, i):
    (alloc,) = agent.wait_allocs("db")
    agent.host.run("kill", "-9", str(wait_until(lambda: main_pid(agent, alloc))))


def kill_the_agent(agent, text, i):
    restart_hard(agent)


def update_the_job(agent, text, i):
    agent.run_job(text.replace("memory = 512", f"memory = {513 + i}"))


def reboot(agent, text, i):
    agent.host.restart()
    ready(agent.start())
    write(agent.host)


def test_acknowledged_rows_are_never_lost(agent):
    host = agent.host
    text = example("volumes.md", 'job "db"', {'group "db" {\n': 'group "db" {\n' + AGAIN})
    host.write("/tmp/db.nomad.hcl", text)
    run, create_table = commands("volumes.md", "database").splitlines()
    host.run("env", "-C", "/tmp", "sh", "-c", run)
    wait_until(lambda: host.run("sh", "-c", create_table), what="the database")
    write(host)
    for i in range(ROUNDS):
        for happens in (kill_the_server, kill_the_agent, update_the_job, reboot):
            enough = len(acknowledged(host)) + 20
            wait_until(lambda n=enough: len(acknowledged(host)) >= n, what=f"rows before {happens}")
            happens(agent, text, i)
    enough = len(acknowledged(host)) + 20
    wait_until(lambda: len(acknowledged(host)) >= enough, what="rows at the end")
    told = acknowledged(host)
    rows = ["psql", "-h", "/srv/db", "-Atc", "select i from t", "postgres"]
    found = host.run("runuser", "-u", "postgres", "--", *rows).stdout.split()
    assert not set(told) - {int(n) for n in found}
    assert host.run("cat", "/srv/two", check=False).stdout == ""
    host.run("systemctl", "stop", "writer")
    purge(agent, "db")


VOLUME = """
type      = "host"
name      = "db"
plugin_id = "mkdir"

capability {
  access_mode     = "single-node-single-writer"
  attachment_mode = "file-system"
}

parameters {
  uid = "%s"
}
"""
# Each host inserts its own sequence of numbers.
REMOTE = """
while :; do
  n=$((n+1))
  psql -h 127.0.0.1 -qc "insert into t values ('$(hostname)-$n')" postgres &&
    echo $(hostname)-$n >>/srv/acknowledged || sleep .1
done 2>/dev/null
"""


def test_a_database_moves_when_its_node_is_drained(hosts):
    """The database uses a dynamic host volume, and writes continue throughout."""
    need_binary()
    if not shutil.which("pg_createcluster"):
        pytest.skip("PostgreSQL is not installed (dist/deps test)")
    server, *clients = fleet.start(hosts(3))
    uid = server.host.run("id", "-u", "postgres").stdout.strip()
    server.host.write("/tmp/db.hcl", VOLUME % uid)
    server.cli("volume", "create", "/tmp/db.hcl")
    soon = {'group "db" {\n': 'group "db" {\nmigrate {\n min_healthy_time = "0s"\n}\n' + AGAIN}
    server.run_job(example("volumes.md", 'job "db"', soon))

    def current_node():
        (alloc,) = [a for a in server.allocs("db") if a["ClientStatus"] == "running"]
        return next(c for c in clients if c.host.label == alloc["NodeName"]), alloc["NodeID"]

    def run_query(query):
        command = ["runuser", "-u", "postgres", "--", "psql", "-h", "127.0.0.1", "-Atc", query]
        return current_node()[0].host.run(*command, "postgres").stdout.split()

    wait_until(lambda: run_query("create table t (i text)"), what="the database")
    for client in clients:
        client.host.run("sh", "-c", "touch /srv/acknowledged; chown postgres /srv/acknowledged")
        script = REMOTE.replace("$", "$$")
        client.host.start_unit("writer", "sh", "-c", script, properties=["User=postgres"])

    def all_acknowledged():
        return [row for c in clients for row in c.host.read("/srv/acknowledged").split()]

    for _ in range(ROUNDS):
        enough = len(all_acknowledged()) + 20
        wait_until(lambda n=enough: len(all_acknowledged()) >= n, what="rows before the drain")
        before, node = current_node()
        server.cli("node", "drain", "-enable", "-yes", node)
        after = wait_until(current_node, what="the database elsewhere")[0]
        assert after is not before
        server.cli("node", "drain", "-disable", "-yes", node)
    enough = len(all_acknowledged()) + 20
    wait_until(lambda: len(all_acknowledged()) >= enough, what="rows at the end")
    acknowledged_rows = all_acknowledged()
    assert not set(acknowledged_rows) - set(wait_until(lambda: run_query("select i from t")))
