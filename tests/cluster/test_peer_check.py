# SPDX-License-Identifier: Apache-2.0
"""Tests the local peer check. With ACLs disabled, only root and one group may make changes from the
agent's machine, at any address and on both ports. Tasks may not, whatever their user and
network."""

import json
import os

import cluster
import pytest
import rpc
from cluster import Agent, wait_until
from conftest import boot, drop, need_binary
from jobs import CONFIG, alloc_path, events, job, purge, ready, restart_hard

HERE = "10.99.0.1"
HANGING_USERS = f"{cluster.ROOT}/build-san/tests/cluster/hanging_users.so"
ADDRESSES = ["127.0.0.1", "127.0.0.9", HERE, "[::ffff:127.0.0.1]"]
CHANGE = "curl -sS -m 20 -w '%%{http_code}' -X PUT http://%s:4646/v1/system/gc"
# This script makes one msgpack RPC call. Its result is the error message, or empty on success.
CALL = r"""
import socket, sys
s = socket.create_connection((sys.argv[1], 4647), 20)
text = lambda t: bytes([0xd9, len(t)]) + t
head = b"\x82" + text(b"ServiceMethod") + text(b"System.GarbageCollect") + text(b"Seq") + b"\x01"
s.sendall(b"\x01" + head + b"\x81" + text(b"Region") + text(b"global"))
print(s.recv(65536))
"""
AUDIT = """
audit {
  enabled = true
  sink "file" {
    path = "/var/log/nomad-audit/"
  }
  sink "journal" {
    type = "journal"
  }
  filter "looks" {
    operations = ["GET"]
  }
}
"""
TASK = """
job "%(name)s" {
  type = "batch"
  group "g" {
    %(network)s
    task "t" {
      driver = "%(driver)s"
      user   = "%(user)s"
      config {
        command = "/bin/sh"
        args    = ["-c", "{ %(script)s; } >$NOMAD_ALLOC_DIR/said 2>&1"]
      }
      resources { memory = 64 }
    }
  }
}
"""


@pytest.fixture(scope="module")
def agent():
    need_binary()
    host = boot("door", f"{cluster.BRIDGE}={HERE}/24")
    host.run("groupadd", "-f", "nomad")
    host.run("useradd", "-M", "-G", "nomad", "operator1")
    host.run("useradd", "-M", "stranger")
    host.write("/usr/share/nomad-test/call.py", CALL)
    host.run("mkdir", "-m", "0700", "/var/log/nomad-audit")
    config = CONFIG.replace('"127.0.0.1"', '"0.0.0.0"') + 'local_operators = "nomad"\n'
    config += 'addresses { http = "0.0.0.0 unix:///run/nomad.sock"\n http_socket_mode = "0666" }\n'
    yield ready(Agent(host, config=config + AUDIT).start())
    drop(host)


def run_as(agent, user, script):
    return agent.host.run("su", "-s", "/bin/sh", user, "-c", script).stdout


@pytest.mark.parametrize("address", ADDRESSES)
def test_only_root_and_group_members_may_make_changes(agent, address):
    assert run_as(agent, "root", CHANGE % address).endswith("200")
    assert run_as(agent, "operator1", CHANGE % address).endswith("200")
    said = run_as(agent, "stranger", CHANGE % address)
    assert said.endswith('run it as root or join the group "nomad"403')
    look = (CHANGE % address).replace("PUT", "GET").replace("system/gc", "jobs")
    assert run_as(agent, "stranger", look) == "[]200"


def test_a_unix_socket_has_the_same_peer_check(agent):
    change = "curl -sS -w '%{http_code}' --unix-socket /run/nomad.sock -X PUT http://nomad"
    change += "/v1/system/gc"
    assert [run_as(agent, user, change)[-3:] for user in ("root", "operator1", "stranger")] == [
        "200", "200", "403",
    ]  # fmt: skip


def test_variables_are_read_by_operators_and_by_tasks_that_prove_it(agent):
    wait_until(lambda: agent.cli("var", "put", "-force", "db", "password=horse"), 60, "a root key")
    read = "curl -sS -w '%{http_code}' http://127.0.0.1:4646/v1/var/db"
    assert "horse" in run_as(agent, "operator1", read)
    forged = f"{read} -H 'X-Nomad-Token: eyJhbGciOiJFZERTQSJ9.eyJzdWIiOiJ4In0.AAAA'"
    for attempt in (read, forged):
        said = run_as(agent, "stranger", attempt)
        assert said.endswith("403") and "horse" not in said, said
    listed = run_as(agent, "stranger", read.replace("var/db", "vars"))
    assert listed.endswith("200") and "horse" not in listed


@pytest.mark.parametrize("route", ["job/x/plan", "validate/job"])
def test_a_job_that_follows_a_variable_shows_it_to_operators_only(agent, route):
    wait_until(lambda: agent.cli("var", "put", "-force", "db", "password=horse"), 60, "a root key")

    def submit(user, source):
        task = {"Name": "t", "Driver": "exec", "Config": {"command": "/bin/true"}}
        task["Artifacts"] = [{"GetterSource": source}]
        job = {"ID": "x", "TaskGroups": [{"Name": "g", "Tasks": [task]}]}
        body = json.dumps({"Job": job, "Diff": True})
        url = f"http://127.0.0.1:4646/v1/{route}"
        return run_as(agent, user, f"curl -sS -w '%{{http_code}}' -X PUT {url} -d '{body}'")

    assert submit("operator1", "http://127.0.0.1:9/{{db}}").endswith("200")
    assert submit("stranger", "http://127.0.0.1:9/plain").endswith("200")
    said = submit("stranger", "http://127.0.0.1:9/{{db}}")
    assert said.endswith("403") and "horse" not in said, said


def test_the_rpc_port_is_restricted_to_root(agent):
    call = f"python3 /usr/share/nomad-test/call.py {HERE}"
    assert "Permission denied" not in run_as(agent, "root", call)
    assert "user" in run_as(agent, "stranger", call)
    assert "run it as root" in run_as(agent, "operator1", call)


@pytest.mark.parametrize(
    "driver, user, network",
    [
        ("raw_exec", "root", ""),
        ("raw_exec", "operator1", ""),
        ("exec", "nobody", ""),
        ("exec", "nobody", 'network { mode = "bridge" }'),
    ],
)
def test_no_task_changes_anything(agent, driver, user, network):
    script = "; ".join(CHANGE % address for address in ([HERE] if network else ADDRESSES))
    values = {"name": "task", "driver": driver, "user": user, "network": network}
    if network:
        node = agent.get("/v1/nodes")[0]["ID"]
        wait_until(lambda: "bridge" in str(agent.get(f"/v1/node/{node}")))
    agent.run_job(TASK % (values | {"script": script.replace("%{", "%%{")}))
    (alloc,) = agent.wait_allocs("task", "complete")
    said = agent.host.read(alloc_path(agent, alloc, "alloc/said"))
    assert said.count("403") == script.count("curl") and "200" not in said, said
    purge(agent, "task")


def test_remote_callers_are_not_checked(agent):
    """Only TLS or ACLs restrict remote callers. The agent warns at startup if it has neither."""
    other = boot("door2", f"{cluster.BRIDGE}=10.99.0.2/24")
    assert other.run("sh", "-c", CHANGE % HERE).stdout.endswith("200")
    assert "has no access control" in agent.host.journal(agent.unit)
    drop(other)


def payloads(agent, **wanted):
    """Returns the audit log payloads whose request has the given fields."""
    lines = agent.host.read("/var/log/nomad-audit/audit.log").splitlines()
    found = [json.loads(line)["payload"] for line in lines]
    return [p for p in found if all(p["request"].get(k) == v for k, v in wanted.items())]


def test_the_audit_log_says_who_did_what(agent):
    values = {"name": "kept", "driver": "raw_exec", "user": "root", "network": "", "script": ""}
    agent.run_job(TASK % values)
    received, complete = payloads(agent, method="Job.Register", object="kept")
    assert [received["stage"], complete["stage"]] == ["OperationReceived", "OperationComplete"]
    assert received["auth"]["uid"] == 0 and received["request"]["endpoint"] == "/v1/jobs"
    assert complete["response"] == {"status_code": 200, "allowed": True}
    uid = int(agent.host.run("id", "-u", "stranger").stdout)
    run_as(agent, "stranger", CHANGE % "127.0.0.1")
    refused = payloads(agent, method="System.GarbageCollect")[-1]
    assert refused["auth"]["uid"] == uid and not refused["response"]["allowed"]
    assert "run it as root" in refused["response"]["error"]
    assert not payloads(agent, operation="GET")
    fields = ["-o", "json", "SYSLOG_IDENTIFIER=nomad-audit", "NOMAD_OBJECT=kept"]
    told = agent.host.run("journalctl", *fields).stdout.splitlines()
    assert json.loads(json.loads(told[1])["MESSAGE"])["payload"]["response"] == complete["response"]
    assert agent.host.run("stat", "-c", "%a", "/var/log/nomad-audit/audit.log").stdout == "600\n"


def test_the_audit_log_cuts_long_texts(agent):
    rpc.call(agent.host, "System.GarbageCollect", {"Namespace": "x" * 100000})
    assert payloads(agent, operation="RPC")[-1]["request"]["namespace"]["id"] == "x" * 4096


def test_a_caller_cannot_claim_that_its_call_was_logged(agent):
    before = len(payloads(agent, operation="RPC"))
    assert rpc.call(agent.host, "System.GarbageCollect", {}, head={"Noted": True})[0] == ""
    assert len(payloads(agent, operation="RPC")) == before + 2


def test_a_conflict_shows_no_variable_to_the_audit_log(agent):
    url = "http://127.0.0.1:4646/v1/var/audited?cas=0"
    put = f"curl -sS -w '%{{http_code}}' -X PUT {url} -d '{{\"Items\":{{\"a\":\"kaanaryhorse\"}}}}'"
    wait_until(lambda: run_as(agent, "root", put).endswith("200"), what="a key for variables")
    assert run_as(agent, "root", put).endswith("409")
    assert payloads(agent, object="audited")[-1]["response"]["status_code"] == 409
    assert "kaanaryhorse" not in agent.host.read("/var/log/nomad-audit/audit.log")


def test_a_request_that_cannot_be_audited_is_refused(agent):
    """A reload reopens the audit log, which fails because its directory is missing."""
    agent.host.run("mv", "/var/log/nomad-audit", "/var/log/elsewhere")
    agent.host.run("systemctl", "kill", "--kill-whom=main", "--signal=HUP", agent.unit)
    change = CHANGE % "127.0.0.1"
    wait_until(lambda: run_as(agent, "root", change).endswith("so nothing was done500"))
    agent.host.run("mv", "/var/log/elsewhere", "/var/log/nomad-audit")
    assert run_as(agent, "root", change).endswith("200")


def test_a_user_database_that_hangs_delays_only_its_users(agent):
    assert os.access(HANGING_USERS, os.R_OK), "hanging_users.so is not built"
    host = agent.host

    def submit(name, user):
        template = 'template {\n data = "{{ env \\"CONSUL_HTTP_ADDR\\" }}"\n'
        template += 'destination = "local/consul"\n}'
        text = job(name, in_task=f'user = "{user}"\n{template}')
        agent.run_job(text.replace("raw_exec", "exec"))

    agent.stop()
    dev_args, agent.args = agent.args, []  # With -dev, a restart would forget the jobs.
    agent.properties.append(f"Environment=LD_PRELOAD={HANGING_USERS}")
    ready(agent.start())
    submit("before", "operator1")
    (before,) = agent.wait_allocs("before")
    assert host.read(alloc_path(agent, before, "t/local/consul")) == "127.0.0.1:8500"
    host.write("/run/hang-operator1", "")
    try:
        restart_hard(agent)
        submit("waits", "operator1")
        submit("other", "stranger")
        agent.wait_allocs("other")
        script = "id -un; echo ${CONSUL_HTTP_ADDR-unset}"
        inside = agent.cli("alloc", "exec", "-i=false", before["ID"], "/bin/sh", "-c", script)
        assert inside.stdout == "operator1\nunset\n"
        assert "has not said in time" in run_as(agent, "operator1", CHANGE % HERE)
        assert not events(agent, agent.allocs("waits")[0], "Started")
        agent.stop()
        assert host.unit(agent.unit, "Result")["Result"] == "success"
        ready(agent.start())
    finally:
        host.run("rm", "/run/hang-operator1")
    agent.wait_allocs("waits")
    assert run_as(agent, "operator1", CHANGE % HERE).endswith("200")
    purge(agent, "before", "waits", "other")
    agent.args = dev_args
    agent.properties.pop()


def test_with_access_control_tokens_decide(agent):
    """Bootstrapping is the exception, because the first token has all permissions."""
    agent.stop()
    agent.config += "acl { enabled = true }\n"
    agent.start()
    agent.wait_leader()
    url = "http://127.0.0.1:4646/v1"
    bootstrap = f"curl -sS -w '%{{http_code}}' -X PUT {url}/acl/bootstrap"
    assert "run it as root" in run_as(agent, "stranger", bootstrap)
    token = json.loads(run_as(agent, "root", bootstrap).removesuffix("200"))
    change = f"{CHANGE % '127.0.0.1'} -H 'X-Nomad-Token: {token['SecretID']}'"
    assert run_as(agent, "stranger", change).endswith("200")
    assert run_as(agent, "root", CHANGE % "127.0.0.1").endswith("403")
    owned, denied = payloads(agent, method="System.GarbageCollect")[-3::2]
    assert owned["auth"]["accessor_id"] == token["AccessorID"] and owned["response"]["allowed"]
    assert "accessor_id" not in denied["auth"] and not denied["response"]["allowed"]
    log = agent.host.read("/var/log/nomad-audit/audit.log")
    assert token["SecretID"] not in log + agent.host.journal()


def test_the_peer_check_applies_over_https(agent):
    """The thread that terminates TLS passes on the caller's identity. A client certificate grants
    the same access as root."""
    host = agent.host
    agent.stop()
    make = "mkdir -p /etc/nomad-tls; cd /etc/nomad-tls; {0} tls ca create; "
    make += "{0} tls cert create -server; chmod a+r *"
    host.run("sh", "-ec", make.format(cluster.NOMAD))
    own = "global-server-nomad"
    files = {"ca_file": "nomad-agent-ca", "cert_file": own, "key_file": f"{own}-key"}
    tls = "\n".join(f'{key} = "/etc/nomad-tls/{name}.pem"' for key, name in files.items())
    config = agent.config.replace("acl { enabled = true }\n", "")
    config += "tls {\n http = true\n rpc = true\n"
    change = "curl -sSk -w '%{http_code}' -X PUT https://127.0.0.1:4646/v1/system/gc"
    shows = " --cert {cert_file} --key {key_file}".format(
        **{key: f"/etc/nomad-tls/{name}.pem" for key, name in files.items()}
    )
    for verify, extra in (("false", ""), ("true", shows)):
        agent.config = f"{config} verify_https_client = {verify}\n{tls}\n}}\n"
        agent.start()
        wait_until(lambda: run_as(agent, "root", change + extra).endswith("200"), what="the agent")
        said = run_as(agent, "stranger", change + extra)
        assert said.endswith("200") if extra else "run it as root" in said
        agent.stop()
