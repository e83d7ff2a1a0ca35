# SPDX-License-Identifier: Apache-2.0
"""Tests enabling ACLs in a running cluster, and the permissions of each kind of caller."""

import json

import fleet
import jobs
import pytest
from cluster import NOMAD, wait_until

CLOSED = "acl {\n  enabled = true\n}\n"
JOB = """
job "%(name)s" {
  namespace = "%(namespace)s"
  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "echo begun; exec sleep 900"]
      }
      resources {
        cpu    = 50
        memory = 32
      }
    }
  }
}
"""
DEVELOPER = """
namespace "default" {
  policy       = "write"
  capabilities = ["alloc-node-exec"]
}
"""


def pid_of(agent, alloc):
    units = agent.host.units(f"nomad-task-{alloc}*")
    return [agent.host.unit(unit, "MainPID")["MainPID"] for unit in units]


def enable_acls(agents):
    """Enables ACLs as in docs/access.md: configures and restarts each agent, then bootstraps."""
    for agent in agents:
        agent.stop()
        agent.config += CLOSED
        agent.start()
        agent.wait_leader()
    token = agents[0].put("/v1/acl/bootstrap")["SecretID"]
    for agent in agents:
        agent.token = token


def new_token(agent, name, rules):
    agent.put(f"/v1/acl/policy/{name}", {"Name": name, "Rules": rules})
    token = {"Name": name, "Type": "client", "Policies": [name]}
    return agent.put("/v1/acl/token", token)["SecretID"]


def assert_forbidden(agent, method, path, body=None):
    status, _, text = agent.http(method, path, body)
    assert status == 403, (path, status, text)
    assert "Permission denied" in text
    return text


@pytest.fixture(name="closed", scope="module")
def closed_cluster(module_hosts):
    """A server and two clients on which ACLs were enabled while a job was running."""
    agents = fleet.start(module_hosts(3))
    agents[0].run_job(JOB % {"name": "web", "namespace": "default"})
    alloc = agents[0].wait_allocs("web")[0]
    home = next(a for a in agents[1:] if a.host.label == alloc["NodeName"])
    before = pid_of(home, alloc["ID"])
    enable_acls(agents)
    agents[0].wait_nodes(2)
    assert pid_of(home, alloc["ID"]) == before
    return agents


def test_an_anonymous_caller_reads_and_changes_nothing(closed):
    for agent in closed:
        agent.token, token = None, agent.token
        assert_forbidden(agent, "GET", "/v1/jobs")
        assert_forbidden(agent, "PUT", "/v1/jobs", {"Job": {"ID": "x"}})
        assert_forbidden(agent, "GET", "/v1/nodes")
        assert_forbidden(agent, "GET", "/v1/agent/self")
        assert_forbidden(agent, "PUT", "/v1/jobs/parse", {"JobHCL": 'job "x" {}'})
        agent.token = token


def test_a_developer_has_one_namespace(closed):
    """This holds at every agent, including clients, which resolve the token through a server."""
    server = closed[0]
    server.put("/v1/namespace/ops", {"Name": "ops"})
    server.run_job(JOB % {"name": "backup", "namespace": "ops"})
    secret = new_token(server, "developer", DEVELOPER)
    backup = wait_until(lambda: server.get("/v1/job/backup/allocations?namespace=ops"))[0]["ID"]
    web = server.wait_allocs("web")[0]["ID"]
    managers = [agent.token for agent in closed]
    for agent in closed:
        agent.token = secret
        assert [j["ID"] for j in agent.get("/v1/jobs?namespace=*")] == ["web"]
        assert agent.cli("alloc", "logs", web).stdout == "begun\n"
        said = agent.cli("alloc", "exec", "-t=false", "-i=false", web, "echo", "hi").stdout
        assert said == "hi\n"
        assert_forbidden(agent, "GET", "/v1/jobs?namespace=ops")
        assert_forbidden(agent, "GET", f"/v1/client/fs/logs/{backup}?task=t&type=stdout&plain=true")
        assert_forbidden(agent, "GET", "/v1/nodes")
        found = agent.put("/v1/search", {"Prefix": backup[:8], "Context": "all"})
        assert not any(found["Matches"].values())
    for agent, token in zip(closed, managers):
        agent.token = token


def test_a_task_has_the_permissions_of_its_identity(closed):
    """The task uses its own API socket, at an agent that stores no policies."""
    server = closed[0]
    for job in ("own", "other"):
        path = f"nomad/jobs/{job}"
        server.put(f"/v1/var/{path}", {"Path": path, "Items": {"word": job}})
    text = JOB % {"name": "own", "namespace": "default"}
    identity = "identity {\n        file = true\n      }\n      resources {"
    server.run_job(text.replace("resources {", identity))
    alloc = server.wait_allocs("own")[0]
    home = next(a for a in closed[1:] if a.host.label == alloc["NodeName"])
    secrets = f"{home.data_dir}/alloc/{alloc['ID']}/t/secrets"
    token = home.host.read(f"{secrets}/nomad_token")

    def call_task_api(path):
        words = ["curl", "-s", "-w", "%{http_code}", "--unix-socket", f"{secrets}/api.sock"]
        return home.host.run(*words, "-H", f"X-Nomad-Token: {token}", f"http://x{path}").stdout

    assert '"word":"own"' in call_task_api("/v1/var/nomad/jobs/own")
    assert call_task_api("/v1/services").endswith("200")
    logs = f"/v1/client/fs/logs/{alloc['ID']}?task=t&type=stdout&plain=true"
    for path in ("/v1/var/nomad/jobs/other", "/v1/jobs", "/v1/nodes", logs):
        assert call_task_api(path).endswith("403"), path
    attached = {"Namespace": "default", "JobID": "own"}
    server.put("/v1/acl/policy/own", {"Name": "own", "Rules": DEVELOPER, "JobACL": attached})
    assert call_task_api("/v1/jobs").endswith("200")
    wait_until(
        lambda: call_task_api(logs) == "begun\n200", what="what the agent remembers to be over"
    )
    server.cli("job", "stop", "own")
    shown = {"X-Nomad-Token": token}
    wait_until(lambda: server.http("GET", "/v1/services", headers=shown)[0] == 403, what="its end")


def test_a_node_migrates_a_disk_with_a_token_from_the_servers(closed):
    """The node uses a token from the servers; a user's token is not accepted."""
    script = "cat $NOMAD_ALLOC_DIR/data/x || echo kept > $NOMAD_ALLOC_DIR/data/x; exec sleep 100000"
    disk = 'migrate {\n min_healthy_time = "0s"\n}\nephemeral_disk {\n migrate = true\n}'
    closed[0].run_job(jobs.job("moves", script, in_group=disk), "moves")
    alloc = closed[0].wait_allocs("moves")[0]
    home = next(a for a in closed[1:] if a.host.label == alloc["NodeName"])
    path = f"/v1/client/allocation/{alloc['ID']}/snapshot"
    assert_forbidden(home, "GET", path)
    strategy = {"DrainSpec": {"Deadline": 10**11}, "MarkEligible": True}
    closed[0].put(f"/v1/node/{alloc['NodeID']}/drain", strategy)
    after = wait_until(
        lambda: [a for a in closed[0].wait_allocs("moves") if a["NodeID"] != alloc["NodeID"]],
        what="its replacement",
    )[0]
    log = f"/v1/client/fs/logs/{after['ID']}?task=t&type=stdout&plain=true"
    wait_until(lambda: closed[0].http("GET", log)[2] == "kept\n", what="the data")
    # The read permission has ended, so the task must not wait for it again after a reboot.
    new_home = next(a for a in closed[1:] if a is not home)
    new_home.stop()
    new_home.host.restart()
    new_home.start()
    wait_until(lambda: closed[0].http("GET", log)[2] == "kept\n" * 2, what="the task's return")
    closed[0].put(f"/v1/node/{alloc['NodeID']}/drain", {"DrainSpec": None, "MarkEligible": True})


def test_a_lost_bootstrap_token_is_replaced(closed):
    server = closed[0]
    status, _, text = server.http("PUT", "/v1/acl/bootstrap")
    assert status == 400 and "reset index:" in text
    index = text.rsplit(" ", 1)[1].strip(")\n")
    server.host.write(f"{server.data_dir}/server/acl-bootstrap-reset", index + "\n")
    assert server.put("/v1/acl/bootstrap")["Type"] == "management"
    assert server.http("PUT", "/v1/acl/bootstrap")[0] == 400


def test_a_browser_is_signed_in_by_a_one_time_token(closed):
    server = closed[0]
    url = server.cli("ui", "-show-url", "-authenticate").stdout.split()[-1]
    secret = {"OneTimeSecretID": url.split("?ott=")[1]}
    exchange = "/v1/acl/token/onetime/exchange"
    nobody = {"X-Nomad-Token": ""}
    status, _, answer = server.http("PUT", exchange, secret, headers=nobody)
    assert (status, answer["Token"]["SecretID"]) == (200, server.token)
    assert server.http("PUT", exchange, secret, headers=nobody)[0] == 403


def test_a_client_stops_while_a_write_waits_for_its_token_check(closed):
    server, client = closed[:2]
    token = new_token(server, "late", 'namespace "default" { policy = "write" }')
    client.host.cut()
    try:
        put = ["var", "put", f"-address=http://{client.host.address}:4646", f"-token={token}"]
        client.host.start_unit("writer", NOMAD, *put, "-force", "x", "a=b")
        wait_until(lambda: client.host.run("ss", "-Htn", "dport = :4646").stdout)
        client.stop()
        assert client.host.unit("nomad", "Result")["Result"] == "success"
    finally:
        client.host.heal()
        client.start()


def test_a_new_node_is_introduced(closed):
    """This test uses the cluster last, because afterwards the servers admit no other node."""
    server, client = closed[0], closed[2]
    server.stop()
    strict = '\n  client_introduction {\n    enforcement = "strict"\n  }\n}\n'
    server.config = server.config.replace("\n}\n", strict, 1)
    server.start()
    server.wait_leader()
    server.wait_nodes(2)  # the nodes that are already registered
    old = next(n["ID"] for n in server.get("/v1/nodes") if n["Name"] == client.host.label)

    def identity():
        """Returns None until the node has reconnected to its server."""
        said = server.cli("node", "identity", "get", "-json", old, check=False)
        return json.loads(said.stdout) if said.returncode == 0 else None

    claims = wait_until(identity, what="the node's connection")
    assert claims["nomad_node_id"] == old and claims["nomad_node_pool"] == "default"
    server.cli("node", "identity", "renew", old)
    wait_until(
        lambda: (now := identity()) and now["jti"] != claims["jti"], what="another identity"
    )
    client.stop()
    server.put(f"/v1/node/{old}/purge")
    right = client.config
    client.config = right.replace("client {", 'client {\n  node_pool = "wrong"', 1)
    client.start()
    wait_until(lambda: "error registering node" in client.host.journal(client.unit, 5))
    client.stop()
    client.config = right
    client.start()
    wait_until(lambda: server.get(f"/v1/node/{old}"), what="the node's return with its identity")
    client.stop()
    state = f"{client.data_dir}/client"
    client.host.run("rm", "-f", *(f"{state}/{f}" for f in ("client-id", "secret-id", "identity")))
    client.start()
    refusal = "has no introduction token. Make a token with `nomad node intro create`"
    wait_until(lambda: refusal in client.host.journal(client.unit), what="the refusal")
    client.stop()
    token = server.cli("node", "intro", "create", "-t", "{{.JWT}}").stdout.strip()
    client.host.write(f"{state}/intro_token.jwt", token, "0600")
    client.start()

    def there():
        return [n for n in server.get("/v1/nodes") if n["Name"] == client.host.label]

    wait_until(lambda: any(n["ID"] != old and n["Status"] == "ready" for n in there()))


def region(host, name, more="", in_acl="", beside=""):
    in_server = "bootstrap_expect = 1\n" + more
    closed = f'region = "{name}"\nacl {{\n  enabled = true\n  {in_acl}\n}}\n{beside}'
    agent = fleet.server(host, in_server, closed)
    agent.start().wait_leader()
    return agent


@pytest.mark.extended
def test_a_region_catches_up_on_more_than_one_log_entry_holds(hosts):
    one, two = hosts(2)
    home = region(one, "eu", 'authoritative_region = "eu"')
    home.token = home.put("/v1/acl/bootstrap")["SecretID"]
    rules = f"# {'x' * 900000}\n{DEVELOPER}"
    for i in range(6):
        home.put(f"/v1/acl/policy/p{i}", {"Name": f"p{i}", "Rules": rules})
    joins = 'authoritative_region = "eu"\nserver_join {\n retry_join = ["10.99.0.1:4648"]\n}'
    there = region(two, "us", joins, f'replication_token = "{home.token}"')
    there.token = home.token
    wait_until(lambda: len(there.get("/v1/acl/policies")) == 6, what="all policies")


def test_a_conflict_does_not_stop_replication(hosts):
    def role(name, role_id=None):
        body = {"ID": role_id, "Name": name, "Policies": [{"Name": "dev"}]}
        return home.put(f"/v1/acl/role/{role_id}" if role_id else "/v1/acl/role", body)["ID"]

    def roles(agent):
        return {r["Name"]: r["ID"] for r in agent.get("/v1/acl/roles")}

    one, two = hosts(2)
    home = region(one, "eu", 'authoritative_region = "eu"')
    home.token = home.put("/v1/acl/bootstrap")["SecretID"]
    home.put("/v1/acl/policy/dev", {"Name": "dev", "Rules": DEVELOPER})
    for name in ("used", "unused", "secrets"):
        home.put(f"/v1/namespace/{name}", {"Name": name})
    ids = {name: role(name) for name in ("recreated", "revoked", "left", "right")}
    joins = 'authoritative_region = "eu"\nserver_join {\n retry_join = ["10.99.0.1:4648"]\n}'
    there = region(
        two, "us", joins, f'replication_token = "{home.token}"', "leave_on_terminate = true"
    )
    there.token = home.token
    wait_until(lambda: roles(there) == ids and there.get("/v1/namespace/used"), what="the copies")
    there.run_job(jobs.job("stays", in_job='namespace = "used"\nregion = "us"'))
    there.put("/v1/var/db?namespace=secrets", {"Items": {"password": "x"}})
    for name, cause in (("used", 'job "stays"'), ("secrets", 'variable "db"')):
        refusal = home.cli("namespace", "delete", name, check=False).stderr
        assert 'in region "us"' in refusal and cause in refusal
    home.put("/v1/namespace/brief", {"Name": "brief"})
    home.cli("namespace", "delete", "brief")
    there.stop()
    wait_until(lambda: home.get("/v1/regions") == ["eu"], what="the region to have left")
    for name in ("recreated", "revoked"):
        home.http("DELETE", f"/v1/acl/role/{ids[name]}")
    role("recreated")
    for name, old in (("spare", "left"), ("left", "right"), ("right", "left")):
        role(name, ids[old])
    for name in ("used", "unused", "secrets"):
        home.cli("namespace", "delete", name)
    home.put("/v1/namespace/new", {"Name": "new"})
    there.start()
    wait_until(lambda: roles(there) == roles(home), what="the same roles")
    remaining = {"default", "new", "secrets", "used"}
    wait_until(
        lambda: {n["Name"] for n in there.get("/v1/namespaces")} == remaining,
        what="the changes that are possible",
    )
    wait_until(lambda: 'namespace "used" has non-terminal' in two.journal(), what="the warning")

    def postponed():
        return {g["Labels"]["kind"]: g["Value"] for g in there.get("/v1/metrics")["Gauges"]
                if g["Name"].endswith("replication.postponed")}

    wait_until(lambda: postponed().get("namespaces") == 2, what="the metric")


def test_global_objects_are_replicated_from_the_authoritative_region(hosts):
    """Policies, roles, global tokens and namespaces are replicated from the authoritative region.
    Local tokens are not."""
    one, two = hosts(2)
    home = region(one, "eu", 'authoritative_region = "eu"', beside="audit {\n  enabled = true\n}\n")
    token = home.put("/v1/acl/bootstrap")["SecretID"]
    home.token = token
    there = region(
        two,
        "us",
        'authoritative_region = "eu"\nserver_join {\n retry_join = ["10.99.0.1:4648"]\n}',
        f'replication_token = "{token}"',
    )
    there.token = token
    wait_until(lambda: there.get("/v1/acl/token/self"), what="the first token in the other region")
    # The request is forwarded to the authoritative region, and the policy is replicated back.
    there.put("/v1/acl/policy/dev", {"Name": "dev", "Rules": DEVELOPER})
    limit = {"Region": "us", "RegionLimit": {"CPU": 1000}}
    there.put("/v1/quota", {"Name": "few", "Limits": [limit]})
    there.put("/v1/namespace/ops", {"Name": "ops", "Quota": "few"})
    dev = {"Name": "dev", "Type": "client", "Policies": ["dev"]}
    shared = there.put("/v1/acl/token", dev | {"Global": True})
    everywhere = shared["SecretID"]
    local = home.put("/v1/acl/token", dev)["SecretID"]
    assert {p["Name"] for p in home.get("/v1/acl/policies")} == {"dev"}

    def headers(secret):
        return {"X-Nomad-Token": secret}

    wait_until(lambda: there.get("/v1/jobs", headers=headers(everywhere)) == [], what="the copy")
    wait_until(lambda: there.get("/v1/namespace/ops"), 60, "the namespace, after its quota")
    assert there.http("GET", "/v1/jobs", headers=headers(local))[0] == 403
    assert home.get("/v1/jobs", headers=headers(local)) == []
    method = {"Name": "corp", "Type": "OIDC", "TokenLocality": "local", "MaxTokenTTL": "1h"}
    client = {"OIDCDiscoveryURL": "https://idp.example", "OIDCClientID": "nomad",
              "OIDCClientSecret": "correct-horse",
              "AllowedRedirectURIs": ["http://localhost:4649/oidc/callback"]}
    there.put("/v1/acl/auth-method", method | {"Config": client})
    there.put("/v1/acl/binding-rule", {"AuthMethod": "corp", "BindType": "management"})
    wait_until(lambda: there.get("/v1/acl/auth-methods"), what="how people sign in")
    # A request from an agent without an audit log is logged once, by the server that receives it.
    lines = home.host.read(f"{home.data_dir}/audit/audit.log").splitlines()
    asked = [json.loads(line)["payload"]["request"] for line in lines]
    how = [(r.get("method"), r["operation"], r.get("object")) for r in asked]
    # There is one entry for the request and one for the response.
    assert [h for h in how if h[0] == "ACL.UpsertPolicies"] == [
        ("ACL.UpsertPolicies", "RPC", "dev")] * 2
    assert ("ACL.Bootstrap", "RPC", None) not in how  # It arrived over HTTP.
    for agent in (home, there):  # Each region has encrypted it with its own key.
        kept = agent.host.run("grep", "-rlF", "https://idp.example", agent.data_dir).stdout
        assert kept and not agent.host.run(
            "grep", "-rlF", "correct-horse", agent.data_dir, check=False).stdout
    wait_until(lambda: there.get("/v1/acl/binding-rules"), what="what they may do")
    home.http("DELETE", "/v1/acl/policy/dev")
    wait_until(lambda: there.get("/v1/acl/policies") == [], what="the policy to go")
    assert there.http("GET", "/v1/jobs", headers=headers(everywhere))[0] == 403
    own = f"/v1/acl/token/{shared['AccessorID']}"
    assert there.http("DELETE", own)[0] == 200
    assert home.http("GET", own)[0] == 404
    wait_until(lambda: there.http("GET", own)[0] == 404, what="the token to go")
