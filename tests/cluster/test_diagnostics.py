# SPDX-License-Identifier: Apache-2.0
"""Exporting the logs of agents, and inspecting their stored data, in a cluster with ACLs."""

import base64
import contextlib
import http.client
import json
import os
import re

import cluster
import fleet
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import job

ACL = "acl { enabled = true }\n"
AUDIT = 'audit {\n  enabled = true\n  sink "journal" { type = "journal" }\n}\n'
DATA = "/var/lib/nomad"
EXPORT = "/v1/agent/monitor/export"
JOURNAL = ("monitor", "export", "-service-name=nomad")


@pytest.fixture(scope="module")
def agents(module_hosts):
    need_binary()
    hosts = module_hosts(2)
    server = fleet.server(hosts[0], more=ACL + AUDIT).start()
    server.wait_leader()
    wait_until(lambda: server.get("/.well-known/jwks.json")["keys"])
    client = fleet.client(hosts[1], hosts[:1], more=ACL + 'log_file = "/var/log/"').start()
    server.token = client.token = wait_until(lambda: server.put("/v1/acl/bootstrap"))["SecretID"]
    node = server.wait_nodes()[0]["ID"]
    server.run_job(job("web"))
    server.wait_allocs("web")
    return server, client, node


def error_of(agent, *args):
    done = agent.cli(*args, check=False)
    assert done.returncode == 1, done.stdout
    return done.stderr


def pid_of(agent):
    return agent.host.unit("nomad", "MainPID")["MainPID"]


def has_journal_open(agent):
    return ".journal" in agent.host.run("ls", "-l", f"/proc/{pid_of(agent)}/fd").stdout


def test_the_journal_of_the_chosen_agent_is_exported_and_nothing_else(agents):
    server, client, node = agents
    forged = "MESSAGE=forged\nUNIT=nomad.service\nSYSLOG_IDENTIFIER=nomad\n"
    server.host.run("logger", "--journald", stdin=forged)
    wait_until(lambda: "forged" in server.host.journal())
    assert "nomad-audit" in server.host.journal("nomad")
    assert "unknown Nomad server" in error_of(server, *JOURNAL, "-server-id=other")
    of_server = client.cli(*JOURNAL, "-server-id=leader").stdout
    assert "[INFO] systemd[1]: Started" in of_server and "key-encryption key" in of_server
    assert "forged" not in of_server and "nomad-audit" not in of_server
    of_client = server.cli(*JOURNAL, f"-node-id={node[:8]}").stdout
    assert f"nomad[{pid_of(client)}]" in of_client and "key-encryption key" not in of_client
    assert client.cli(*JOURNAL).stdout.startswith(of_client)
    assert "Returned no data" in error_of(client, *JOURNAL, "-logs-since=1us")
    for unit in client.host.units("nomad-*.service"):
        query = f"{EXPORT}?node_id={node}&service_name={unit}"
        assert "only the agent's own service" in server.http("GET", query)[2]


def test_bad_exports_are_refused(agents):
    server, _, node = agents
    for query, code, text in [
        ("", 400, "Either -service-name or -on-disk"),
        ("on_disk=true", 400, "No nomad log file defined"),
        ("on_disk=true&follow=true", 400, "Cannot follow"),
        ("on_disk=true&service_name=nomad", 400, "simultaneously"),
        (f"on_disk=true&server_id=leader&node_id={node}", 400, "simultaneously"),
        ("service_name=nomad&logs_since=-1h", 400, "logs-since"),
        ("service_name=ssh", 422, "must include"),
        ("service_name=nomad.slice", 422, "invalid suffix"),
        ("service_name=nomad*", 422, "conventions"),
    ]:
        status, _, body = server.http("GET", f"{EXPORT}?{query}")
        assert status == code and text in body, query
    assert "-logs-since" in error_of(server, "monitor", "export", "-on-disk", "-logs-since=1h")


@pytest.mark.parametrize(("rule", "status"), [("agent", 200), ("node", 403)])
def test_an_export_needs_agent_read(agents, rule, status):
    server, client, node = agents
    server.put(f"/v1/acl/policy/{rule}", {"Name": rule, "Rules": f'{rule} {{ policy = "read" }}'})
    token = server.put("/v1/acl/token", {"Type": "client", "Policies": [rule]})["SecretID"]
    for agent, target in (server, ""), (server, node), (client, ""):
        query = f"{EXPORT}?plain=true&service_name=nomad.service&node_id={target}"
        assert agent.http("GET", query, headers={"X-Nomad-Token": token})[0] == status


def test_a_large_log_file_arrives_whole_in_the_frames_that_nomads_library_reads(agents):
    server, client, node = agents
    client.host.run("sh", "-c", "seq 1500000 >>/var/log/nomad.log")
    stored = client.host.read("/var/log/nomad.log")
    query = f"follow=false&logs_since=72h0m0s&node_id={node}&on_disk=true&server_id=&service_name="
    frames = re.findall(r"{.*?}", server.cli("operator", "api", f"{EXPORT}?{query}").stdout)
    data = b"".join(base64.b64decode(json.loads(frame).get("Data", "")) for frame in frames)
    is_whole = data.decode().startswith(stored)
    assert is_whole
    os.truncate(f"/proc/{client.host.leader}/root/var/log/nomad.log", 1000)


def follow(server, node):
    server.host.run("rm", "-f", "/tmp/followed")
    flags = [f"-address=http://{server.host.address}:4646", f"-token={server.token}"]
    argv = [cluster.NOMAD, *JOURNAL, *flags, "-follow", "-logs-since=0s", f"-node-id={node}"]
    server.host.start_unit("follow", *argv, properties=["StandardOutput=file:/tmp/followed"])


def test_following_survives_a_rotation_and_a_restart_and_ends_with_its_reader(agents):
    server, client, node = agents
    follow(server, node)
    wait_until(lambda: has_journal_open(client))
    client.host.run("journalctl", "--rotate")
    client.host.run("systemctl", "reload", "nomad")
    wait_until(lambda: "Reloaded" in server.host.read("/tmp/followed"))
    assert "Started" not in server.host.read("/tmp/followed")
    server.host.run("systemctl", "stop", "follow")
    wait_until(lambda: not has_journal_open(client))
    follow(server, node)
    wait_until(lambda: has_journal_open(client))
    client.stop()
    assert client.host.unit("nomad", "Result")["Result"] == "success"
    client.start().wait_client()
    wait_until(lambda: has_journal_open(client), what="the next request")
    client.host.run("systemctl", "reload", "nomad")
    wait_until(lambda: "Reloaded" in server.host.read("/tmp/followed"))
    server.host.run("systemctl", "stop", "follow")


def test_the_number_of_exports_is_limited(agents):
    server, _, _ = agents
    query = f"{EXPORT}?service_name=nomad&plain=true"
    with contextlib.ExitStack() as connections, cluster.Namespace(server.host.leader):
        for status in [200] * 16 + [429]:
            connection = http.client.HTTPConnection(server.host.address, 4646, cluster.PATIENCE)
            connections.callback(connection.close)
            connection.request("GET", f"{query}&follow=1", headers={"X-Nomad-Token": server.token})
            assert connection.getresponse().status == status
    wait_until(lambda: not has_journal_open(server) and server.get(query))


def test_a_debug_archive_includes_past_logs(agents):
    server, _, _ = agents
    debug = ("operator", "debug", "-duration=100ms")

    def exported(output, kind):
        return server.host.run("sh", "-c", f"cat {output}/*/{kind}/*/monitor_export.log").stdout

    server.cli(*debug, "-output=/tmp/journal", "-log-lookback=1h")
    assert "key-encryption key" in exported("/tmp/journal", "server")
    assert "No nomad log file" in server.cli(*debug, "-output=/tmp/file", "-log-file-export").stderr
    assert "[INFO]" in exported("/tmp/file", "client")
    assert "together" in error_of(server, *debug, "-log-lookback=1h", "-log-file-export")


def test_client_state_shows_allocations_and_leaves_a_damaged_record_alone(agents):
    server, client, _ = agents
    alloc = server.allocs("web")[0]["ID"]
    state = json.loads(client.cli("operator", "client-state", DATA).stdout)
    assert state["NodeIdentity"].count(".") == 2
    assert state["Allocations"][alloc]["Alloc"]["Job"]["ID"] == "web"
    task = state["Allocations"][alloc]["Tasks"]["t"]
    assert task["RemoteState"]["State"] == "running"
    assert task["LocalState"]["Unit"] in client.host.units("nomad-*")
    damaged = f"{DATA}/client/allocs/00000000-0000-0000-0000-000000000001"
    client.host.write(damaged, "damaged")
    done = client.cli("operator", "client-state", f"{DATA}/client", check=False)
    assert done.returncode == 1 and damaged in done.stderr
    assert list(json.loads(done.stdout)["Allocations"]) == [alloc]
    client.host.run("rm", damaged)


def test_a_redacted_snapshot_has_no_keys_and_its_restore_is_replayed_offline(agents):
    server, _, _ = agents

    def operator(*args):
        return server.cli("operator", *args).stdout

    def file_bytes(path):
        return base64.b64decode(server.host.run("base64", path).stdout)

    server.cli("var", "put", "old", "key=value")
    operator("snapshot", "save", "/tmp/saved")
    state = json.loads(operator("snapshot", "state", '-filter=JobID == "web"', "/tmp/saved"))
    assert [a["JobID"] for a in state["Allocs"]] == ["web"] and state["Nodes"] == []
    assert state["SnapshotMeta"][0]["Size"] == len(original := file_bytes("/tmp/saved"))
    assert '"Allocs": []' in operator("snapshot", "state", "-filter=JobID == db", "/tmp/saved")
    server.host.run("ln", "-s", "saved", "/tmp/link")
    assert operator("snapshot", "redact", "/tmp/link") == "Snapshot redacted\n"
    assert "is redacted" in error_of(server, "operator", "snapshot", "restore", "/tmp/saved")
    operator("snapshot", "restore", "-without-keys", "/tmp/saved")
    wait_until(lambda: server.cli("var", "put", "new", "key=value"))
    index = server.get("/v1/var/new")["ModifyIndex"]

    assert "in use" in error_of(server, "operator", "raft", "info", DATA)
    server.stop()
    server.host.run("mount", "--bind", "-o", "ro", DATA, "/mnt")
    entries = [json.loads(line) for line in operator("raft", "logs", "/mnt").splitlines()]
    assert f"length:      {len(entries)}\n" in operator("raft", "info", "/mnt")
    assert '    "LogType": "LogCommand"' in operator("raft", "logs", "-pretty", "/mnt")
    state = json.loads(operator("raft", "state", "/mnt"))
    assert {v["Path"]: v["ModifyIndex"] for v in state["Variables"]}["new"] == index
    assert "Data" not in state["RootKeys"][0]
    first_key = next(e for e in entries if e.get("CommandType") == "root-keys")
    material = base64.b64decode(first_key["Body"]["RootKeys"][0]["Data"])
    assert material in original and material not in file_bytes("/tmp/saved")
    server.start().wait_leader()
    assert server.get("/v1/var/new")["Items"] == {"key": "value"}
    assert server.http("GET", "/v1/var/old")[0] == 500
    server.run_job(job("later", in_task="identity { env = true }"))
    server.wait_allocs("later")
