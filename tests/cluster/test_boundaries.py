# SPDX-License-Identifier: Apache-2.0
"""Tests the authorization of restricted tokens, nodes and certificates, over RPC and HTTP."""

import base64
import json
import re
import ssl
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import cluster
import fleet
import pytest
import rpc
from cluster import wait_until
from jobs import job
from test_access import new_token
from test_tls import TLS, Authority

ACL = 'acl {\n enabled = true\n token_ttl = "1s"\n}\n'
CLOSED = TLS.replace("http                   = true", "") + ACL
DEFAULT = 'namespace "default" { policy = "%s" }'
WRITE_A = 'namespace "a" { policy = "write" }'
TICKS = "while :; do echo tick; sleep 0.1; done"
IN_ARTIFACT = 'artifact {\n source = "http://127.0.0.1:9/%s"\n}'


class Cluster:
    """Two servers and a client with TLS between them. The job "web" runs in "default"."""

    def __init__(self, machines, path):
        self.ca = Authority(path / "ca")
        for host, role in zip(machines, ("server", "server", "client")):
            self.ca.install(host, role)
        servers = [fleet.server(host, self.joined(machines), CLOSED) for host in machines[:2]]
        self.client = fleet.client(machines[2], machines[:2], more=CLOSED)
        self.agents = [*servers, self.client]
        for agent in self.agents:
            agent.start()
        self.leader = fleet.wait_leader(servers)
        self.follower = next(one for one in servers if one is not self.leader)
        self.root = self.leader.put("/v1/acl/bootstrap")["SecretID"]
        for agent in self.agents:
            agent.token = self.root
        self.leader.wait_nodes()
        self.leader.put("/v1/namespace/a", {"Name": "a"})
        self.leader.run_job(job("web", TICKS))
        self.alloc = self.leader.wait_allocs("web")[0]
        self.writer = new_token(self.leader, "writer", WRITE_A)
        self.node_tls = self.certificate("client")

    @staticmethod
    def joined(machines):
        return f'bootstrap_expect = 2\nserver_join {{\n retry_join = ["{machines[0].address}"]\n}}'

    def certificate(self, role, region="global"):
        stem = self.ca.path / f"{region}-{role}-nomad"
        self.ca.issue(role, region)
        context = ssl.create_default_context(cafile=self.ca.path / "nomad-agent-ca.pem")
        context.load_cert_chain(f"{stem}.pem", f"{stem}-key.pem")
        return context

    def call(self, method, token, at=None, tls=None, **args):
        host = (at or self.leader).host
        return rpc.call(host, method, {"AuthToken": token} | args, tls or self.node_tls)

    def parse(self, text):
        return self.leader.put("/v1/jobs/parse", {"JobHCL": text, "Canonicalize": True})

    def register_node(self, **more):
        """Returns the error and the secret of a made-up node."""
        node = {"ID": str(uuid.uuid4()), "SecretID": str(uuid.uuid4()), "Name": "made-up"}
        node |= {"Datacenter": "nowhere", "Attributes": {"a": "b"}}
        return self.call("Node.Register", "", Node=node, **more)[0], node["SecretID"]


@pytest.fixture(name="c", scope="module")
def closed_cluster(module_hosts, tmp_path_factory):
    return Cluster(module_hosts(3), tmp_path_factory.mktemp("boundaries"))


def using(token):
    return {"X-Nomad-Token": token}


def matrix():
    """Yields each method of access.txt that the authorization check decides, with its marks."""
    with open(f"{cluster.ROOT}/tests/unit/server/access.txt", encoding="utf-8") as table:
        for line in table:
            if found := re.match(r"(\w+\.\w+) .*?((?: [+-]){9})", line):
                yield found[1], found[2].split()


def test_the_access_matrix_holds_over_rpc(c):
    """The calls go to the follower, which must not lend them its own certificate."""
    about = {"AllocID": c.alloc["ID"], "EvalID": c.alloc["EvalID"], "NodeID": c.alloc["NodeID"]}
    about |= {"DeploymentID": c.leader.get("/v1/job/web/deployment")["ID"], "Namespace": "default"}
    about |= {"Name": "default", "Names": ["default"]}
    only_http = {"Server.Join", "Server.ForceLeave", "Server.Keyring"}
    tried = 0
    for method, marks in matrix():
        for token, mark in (("", marks[0]), (c.writer, marks[3])):
            if mark == "+" or method in only_http:
                continue
            error, _ = c.call(method, token, at=c.follower, **about)
            if "can't find method" in error or "not supported yet" in error:
                args = {"AuthToken": token} | about
                error = rpc.open_stream(c.follower.host, method, args, c.node_tls)
            assert "Permission denied" in error, (method, error)
            tried += 1
    assert tried > 250


def test_only_agents_of_the_region_are_let_in(c):
    assert c.call("Status.Ping", "")[0] == ""
    for role, region in (("cli", "global"), ("client", "other")):
        assert c.call("Status.Ping", "", tls=c.certificate(role, region))[0] == "connection closed"
    abroad = c.certificate("server", "other")
    assert c.call("Status.Ping", "", tls=abroad)[0] == ""
    assert "certificate for client.global.nomad" in c.register_node(tls=abroad)[0]


def test_a_node_gets_no_secret_and_nothing_of_other_nodes(c):
    node = c.alloc["NodeID"]
    real = c.client.host.read(f"{c.client.data_dir}/client/secret-id").strip()
    for token in (c.root, real):
        error, reply = c.call("Node.GetNode", token, NodeID=node)
        assert not error and reply["Node"]["ID"] == node and not reply["Node"].get("SecretID")
    error, made_up = c.register_node()
    assert not error
    assert "Permission denied" in c.call("Node.GetNode", made_up, NodeID=node)[0]
    events = {node: [{"Message": "forged"}]}
    for token in ("", made_up):
        assert "Permission denied" in c.call("Node.EmitEvents", token, NodeEvents=events)[0]
    assert "Permission denied" in c.call("Node.UpdateAlloc", "", Alloc=[{"ID": node}])[0]
    assert c.call("Node.EmitEvents", real, NodeEvents=events)[0] == ""


@pytest.mark.parametrize("path", ["/v1/client/stats", "/v1/agent/monitor"])
def test_a_node_does_not_get_the_token_of_a_forwarded_call(c, path):
    node = {"ID": str(uuid.uuid4()), "SecretID": str(uuid.uuid4()), "Name": "listens"}
    node |= {"Datacenter": "nowhere", "Attributes": {"a": "b"}}
    with closing(rpc.Session(c.leader.host, c.node_tls)) as session, ThreadPoolExecutor() as pool:
        assert session.call("Node.Register", {"Node": node})[0] == ""
        pool.submit(c.leader.http, "GET", f"{path}?node_id={node['ID']}")
        token = session.reject_request()["AuthToken"]
        assert "Permission denied" in session.call("ACL.ListTokens", {"AuthToken": token})[0]
        # Nomad's client checks the token in this way. It must be of no use at another node.
        _, reply = session.call("ACL.WhoAmI", {"AuthToken": token})
        assert reply["Identity"]["ACLToken"]["Type"] == "management" and c.root not in str(reply)
        assert "Permission denied" in c.call("ACL.WhoAmI", token)[0]
        forged = {"AuthToken": token[:-8] + "A" * 8}
        assert "Permission denied" in session.call("ACL.WhoAmI", forged)[0]


def test_a_node_has_a_limited_number_of_identities_signed(c):
    secret = c.client.host.read(f"{c.client.data_dir}/client/secret-id").strip()
    one = {"AllocID": c.alloc["ID"], "WorkloadIdentifier": "t", "IdentityName": "default"}
    assert c.call("Alloc.SignIdentities", secret, Identities=[one] * 1000)[0] == ""
    assert "limit is 1000)" in c.call("Alloc.SignIdentities", secret, Identities=[one] * 1001)[0]


def test_a_denied_volume_is_not_reached_by_the_name_of_one_allocation(c):
    rules = '\nhost_volume "*" { policy = "write" }\nhost_volume "db" { policy = "deny" }'
    token = new_token(c.leader, "mounts", WRITE_A + rules)
    for source, status in (("db[0]", 403), ("other[0]", 200)):
        volume = f'volume "v" {{\n type = "host"\n source = "{source}"\n}}'
        body = {"Job": c.parse(job("m", count=0, in_job='namespace = "a"', in_group=volume))}
        assert c.leader.http("PUT", "/v1/jobs", body, headers=using(token))[0] == status


def test_a_node_gets_each_allocation_once_and_names_no_invalid_pool(c):
    secret = c.client.host.read(f"{c.client.data_dir}/client/secret-id").strip()
    assert len(c.call("Alloc.GetAllocs", secret, AllocIDs=[c.alloc["ID"]] * 3)[1]["Allocs"]) == 1
    node = {"ID": str(uuid.uuid4()), "SecretID": str(uuid.uuid4()), "Name": "n", "NodePool": "a/*"}
    node |= {"Datacenter": "nowhere", "Attributes": {"a": "b"}}
    assert "invalid node pool" in c.call("Node.Register", "", Node=node)[0]


def test_a_namespace_does_not_reach_a_denied_pool_by_all_or_by_a_volume(c):
    c.leader.put("/v1/node/pool/only", {"Name": "only"})
    pools = {"Default": "only", "Denied": ["default"]}
    c.leader.put("/v1/namespace/p", {"Name": "p", "NodePoolConfiguration": pools})
    sent = c.parse(job("everywhere")) | {"Namespace": "p", "NodePool": "all"}
    assert "includes the pools" in c.leader.http("PUT", "/v1/jobs", {"Job": sent})[2]
    for more in ({}, {"NodeID": c.alloc["NodeID"]}):
        volume = {"Name": "v", "Namespace": "p", "PluginID": "mkdir"} | more
        assert c.leader.http("PUT", "/v1/volume/host/create", {"Volume": volume})[0] == 400
    volume["Namespace"] = "a"
    made = c.leader.put("/v1/volume/host/create", {"Volume": volume})["Volume"]
    changed = c.leader.http("PUT", "/v1/volume/host/create", {"Volume": made | {"PluginID": "x"}})
    assert "plugin cannot be updated" in changed[2]


@pytest.mark.parametrize(("pattern", "status"), [("a*", 400), ("all", 200), ("*", 200)])
def test_a_pattern_does_not_allow_all_pools_by_accident(c, pattern, status):
    c.leader.put("/v1/namespace/g", {"Name": "g", "NodePoolConfiguration": {"Allowed": [pattern]}})
    sent = c.parse(job("glob")) | {"Namespace": "g", "NodePool": "all", "Datacenters": ["none"]}
    assert c.leader.http("PUT", "/v1/jobs", {"Job": sent})[0] == status


def test_a_quota_is_not_avoided_by_large_or_unlimited_values(c):
    limit = {"MemoryMaxMB": 200, "Storage": {"HostVolumesMB": 100}}
    limits = [{"Region": c.leader.get("/v1/regions")[0], "RegionLimit": limit}]
    c.leader.put("/v1/quota/q", {"Name": "q", "Limits": limits})
    c.leader.put("/v1/namespace/q", {"Name": "q", "Quota": "q"})
    sent = c.parse(job("unlimited")) | {"Namespace": "q"}
    sent["TaskGroups"][0]["Tasks"][0]["Resources"]["MemoryMaxMB"] = -1
    assert "limits memory_max" in c.leader.http("PUT", "/v1/jobs", {"Job": sent})[2]
    for hard in (5000, "5000", "${meta.x}", 8192 - 2**44):
        config = {"image": "none", "memory_hard_limit": hard}
        task = {"Driver": "docker", "Config": config, "Resources": {"MemoryMB": 50}}
        sent["TaskGroups"][0]["Tasks"][0] |= task
        assert "limits memory_max" in c.leader.http("PUT", "/v1/jobs", {"Job": sent})[2]

    def create(volume, size):
        body = {"Volume": volume | {"RequestedCapacityMaxBytes": size}}
        return c.leader.http("PUT", "/v1/volume/host/create", body)

    volume = {"Name": "small", "Namespace": "q", "PluginID": "mkdir"}
    made = create(volume, 50 << 20)[2]["Volume"]
    assert "the limit is 8 PiB" in create(volume | {"Name": "huge"}, 2**63 - 1)[2]
    c.client.host.run("rmdir", made["HostPath"])  # The plugin would make it again.
    assert "exhausted" in create(made, 500 << 20)[2]
    c.client.host.run("test", "!", "-e", made["HostPath"])


@pytest.mark.extended
def test_a_node_fetches_allocations_whose_jobs_exceed_one_response(c):
    """Each allocation comes with its job of 3.9 MB."""
    sent = c.parse(job("heavy")) | {"Namespace": "a"}
    group = sent["TaskGroups"][0]
    group["Count"], group["Tasks"][0]["Resources"] = 70, {"CPU": 1, "MemoryMB": 10}
    group["EphemeralDisk"] = {"SizeMB": 10}
    group["Tasks"][0]["LogConfig"] = {"MaxFiles": 1, "MaxFileSizeMB": 1}
    group["Tasks"][0]["Templates"] = [{"DestPath": "local/x", "EmbeddedTmpl": "x" * 3900000}]
    group["Tasks"][0]["User"] = "there-is-none"
    group["RestartPolicy"] = {"Attempts": 0, "Mode": "fail"}
    group["Tasks"][0]["RestartPolicy"] = None
    group["ReschedulePolicy"] = {"Attempts": 0, "Unlimited": False}
    c.leader.put("/v1/jobs", {"Job": sent})

    def all_failed():
        allocs = c.leader.get("/v1/job/heavy/allocations?namespace=a")
        return [a["ClientStatus"] for a in allocs] == ["failed"] * 70

    wait_until(all_failed, what="the node's reports")
    status, _, text = c.leader.http("GET", f"/v1/node/{c.alloc['NodeID']}/allocations")
    c.leader.http("DELETE", "/v1/job/heavy?namespace=a&purge=true")
    assert status == 400 and "the limit is 256 MiB" in text


def test_a_job_is_registered_where_it_was_checked(c):
    sent = {"ID": "web", "Name": "web", "Namespace": "", "Type": "batch", "Datacenters": ["none"]}
    task = {"Name": "t", "Driver": "raw_exec", "Config": {"command": "/bin/true"}}
    sent["TaskGroups"] = [{"Name": "g", "Tasks": [task]}]
    error, plan = c.call("Job.Plan", c.writer, Namespace="a", Job=sent, Diff=True)
    assert not error and plan["Diff"]["Type"] == "Added"
    forged = {"ParentID": "bank", "Dispatched": True, "Stable": True, "Version": 77}
    forged["Region"] = "global:b:bank"
    assert c.call("Job.Register", c.writer, Namespace="a", Job=sent | forged)[0] == ""
    assert c.leader.get("/v1/job/web")["Type"] == "service"
    other = sent | forged | {"ID": "other", "Namespace": "a", "Region": ""}
    body = {"Job": other, "ThisRegion": True}
    c.client.put("/v1/jobs", body, headers=using(c.writer))
    for name in ("web", "other"):
        stored = c.leader.get(f"/v1/job/{name}?namespace=a")
        assert [stored[key] for key in forged] == ["", False, False, 0, "global"]


def test_a_launched_job_keeps_its_parent_only_while_it_is_unchanged(c):
    text = job("cron", kind="batch", in_job='periodic {\n crons = ["@yearly"]\n}\nnamespace = "a"')
    c.leader.put("/v1/jobs", {"Job": c.parse(text) | {"Datacenters": ["none"]}})
    c.leader.put("/v1/job/cron/periodic/force?namespace=a")
    path = f"/v1/job/{c.leader.get('/v1/jobs?namespace=a&prefix=cron/')[0]['ID']}?namespace=a"
    c.leader.put(path, {"Job": c.leader.get(path) | {"Stop": True}})
    assert c.leader.get(path)["ParentID"] == "cron"
    c.leader.put(path, {"Job": c.leader.get(path) | {"Meta": {"changed": "yes"}}})
    assert c.leader.get(path)["ParentID"] == ""


def test_a_job_follows_only_variables_that_its_submitter_may_read(c):
    rules = 'namespace "a" {\n policy = "write"\n variables {\n path "mine/*" {\n'
    token = new_token(c.leader, "mine", rules + ' capabilities = ["read", "write"]\n}\n}\n}')
    for path in ("ops/root", "mine/x"):
        c.leader.put(f"/v1/var/{path}?namespace=a", {"Items": {"value": path[-1]}})

    def submit(source, **more):
        sent = c.parse(job("follows", in_task=IN_ARTIFACT % source))
        sent |= {"Namespace": "a", "Datacenters": ["none"]} | more
        return c.leader.http("PUT", "/v1/jobs", {"Job": sent}, headers=using(token))[0]

    def follows():
        return c.leader.get("/v1/job/follows?namespace=a").get("Follows")

    forged = {"g/t artifact 1": "http://127.0.0.1:9/{{ops/root}}/{{mine/x}}"}
    assert submit("t/x", Follows=forged) == 200
    assert not follows()
    assert submit("{{ops/root}}") == submit("{{ops/none}}") == 400
    assert submit("{{mine/x}}") == 200
    written = follows()
    assert submit("x", Follows=written) == 200 and follows() == written
    # Once mine/x is deleted, {{mine/x}} is the item x of "mine", which only root may read.
    witness = c.leader.get("/v1/job/follows?namespace=a") | {"ID": "witness", "Name": "witness"}
    witness["TaskGroups"][0]["Tasks"][0]["Artifacts"][0]["GetterSource"] = "http://x/{{mine/x}}"
    c.leader.put("/v1/jobs", {"Job": witness})

    def history(name):
        return str(c.leader.get(f"/v1/job/{name}/versions?namespace=a"))

    c.leader.http("DELETE", "/v1/var/mine/x?namespace=a")
    c.leader.put("/v1/var/mine?namespace=a", {"Items": {"x": "horse"}})
    wait_until(lambda: "horse" in history("witness"), what="the job of root to follow")
    assert submit("{{mine/x}}") == 400
    c.leader.put("/v1/var/mine/x?namespace=a", {"Items": {"value": "own"}})
    wait_until(lambda: "9/own" in history("follows"), what="the job to follow")
    assert "horse" not in history("follows")


def test_exec_on_the_machine_itself_needs_its_own_capability(c):
    rules = 'namespace "default" { capabilities = ["read-job", "alloc-exec"%s] }'
    for more, allowed in (("", False), (', "alloc-node-exec"', True)):
        token = new_token(c.leader, f"exec-{allowed}", rules % more)
        for agent in (c.leader, c.client):
            words = ["alloc", "exec", f"-token={token}", "-t=false", "-i=false", c.alloc["ID"]]
            done = agent.cli(*words, "id", "-u", check=False)
            assert done.stdout == "0\n" if allowed else "alloc-node-exec" in done.stderr


def response_to_headers(agent, path, length, token=None):
    """Returns the response that the agent sends before it has received any of the body."""
    head = f"PUT {path} HTTP/1.1\r\nHost: x\r\n{length}\r\n"
    head += f"X-Nomad-Token: {token}\r\n" if token else ""
    with rpc.connect(agent.host, 4646) as line:
        line.settimeout(20)
        line.sendall(f"{head}\r\n".encode())
        return b"".join(iter(lambda: line.recv(65536), b"")).decode()


def test_the_token_is_checked_before_the_body_is_read(c):
    huge = "Content-Length: 900000000000000"
    for agent in c.agents:
        for length in (huge, "Transfer-Encoding: chunked"):
            for token in (None, c.writer, str(uuid.uuid4())):
                assert " 403 " in response_to_headers(agent, "/v1/operator/snapshot", length, token)
        assert " 403 " in response_to_headers(agent, "/v1/jobs", "Content-Length: 10")
        assert "larger than" in response_to_headers(agent, "/v1/operator/snapshot", huge, c.root)
        # A caller that writes its whole body before it reads still gets the response.
        assert agent.http("PUT", "/v1/jobs", "x" * 4_000_000, headers=using(""))[0] == 403


def test_a_new_policy_counts_at_once_for_a_body(c):
    token = new_token(c.leader, "growing", 'node { policy = "read" }')
    body = {"Job": c.parse(job("x"))}
    for agent in c.agents:
        assert agent.http("PUT", "/v1/validate/job", body, headers=using(token))[0] == 403
    c.leader.put("/v1/acl/policy/growing", {"Name": "growing", "Rules": DEFAULT % "read"})
    for agent in c.agents:
        assert agent.http("PUT", "/v1/validate/job", body, headers=using(token))[0] == 200


def test_a_blocking_read_of_a_variable_ends_with_its_permission(c):
    rules = 'namespace "default" {\n variables {\n path "w/*" {\n capabilities = ["%s"]\n}\n}\n}'
    token = new_token(c.leader, "waits", rules % "read")
    index = c.leader.put("/v1/var/w/x", {"Items": {"k": "old"}})["ModifyIndex"]
    request = f"GET /v1/var/w/x?index={index} HTTP/1.1\r\nHost: x\r\nX-Nomad-Token: {token}\r\n\r\n"
    with rpc.connect(c.leader.host, 4646) as line:
        line.sendall(request.encode())
        assert c.leader.get("/v1/var/w/x", headers=using(token))["Items"] == {"k": "old"}
        c.leader.put("/v1/acl/policy/waits", {"Name": "waits", "Rules": rules % "deny"})
        c.leader.put("/v1/var/w/x", {"Items": {"k": "new"}})
        assert b" 403 " in line.recv(65536)


def test_a_followed_log_ends_with_its_token(c):
    c.leader.put("/v1/acl/policy/logs", {"Name": "logs", "Rules": DEFAULT % "write"})
    path = f"/v1/client/fs/logs/{c.alloc['ID']}?task=t&type=stdout&plain=true&follow=true"

    def follow(agent):
        token = c.leader.put("/v1/acl/token", {"Type": "client", "Policies": ["logs"]})
        headers = using(token["SecretID"])
        wait_until(lambda: c.follower.get("/v1/acl/token/self?stale", headers=headers))
        with rpc.connect(agent.host, 4646) as line:
            head = f"GET {path} HTTP/1.1\r\nHost: x\r\nX-Nomad-Token: {token['SecretID']}\r\n\r\n"
            line.sendall(head.encode())
            assert b" 200 " in line.recv(65536)
            c.leader.http("DELETE", f"/v1/acl/token/{token['AccessorID']}")
            wait_until(lambda: not line.recv(65536), what="the end of the stream")

    with ThreadPoolExecutor() as pool:
        list(pool.map(follow, c.agents))


def test_the_nodes_and_jobs_of_a_pool_need_read_permission(c):
    rules = 'node { policy = "read" }\nnamespace "*" { policy = "read" }\n'
    rules += 'node_pool "*" { policy = "%s" }'
    for policy, status in (("deny", 403), ("read", 200)):
        token = new_token(c.leader, f"pool-{policy}", rules % policy)
        for what in ("nodes", "jobs"):
            path = f"/v1/node/pool/default/{what}"
            assert c.leader.http("GET", path, headers=using(token))[0] == status


def test_a_management_token_registers_jobs_while_others_are_rejected(c):
    body = {"Job": c.parse(job("late")) | {"Namespace": "a", "Datacenters": ["none"]}}
    c.leader.put("/v1/operator/scheduler/configuration", {"RejectJobRegistration": True})
    tokens = (c.writer, c.root)
    statuses = [c.leader.http("PUT", "/v1/jobs", body, headers=using(t))[0] for t in tokens]
    c.leader.put("/v1/operator/scheduler/configuration", {"RejectJobRegistration": False})
    assert statuses == [403, 200]


def test_each_published_key_has_its_own_id(c):
    token = c.leader.put("/v1/acl/identity/client-introduction-token", {})["JWT"]
    keys = c.leader.get("/.well-known/jwks.json")["keys"]
    head = json.loads(base64.urlsafe_b64decode(token.split(".")[0] + "=="))
    assert len(keys) == 1
    assert [key["alg"] for key in keys if key["kid"] == head["kid"]] == [head["alg"]]


def test_snapshots_and_exported_keys_are_private(c):
    c.leader.host.write("/tmp/state.snap.tmp", "left behind")
    c.leader.cli("operator", "snapshot", "save", "/tmp/state.snap")
    address = f"http://{c.leader.host.address}:4646"
    export = f"{cluster.NOMAD} operator root keyring export -address={address}"
    c.leader.host.run("sh", "-c", f"umask 022; {export} -token={c.root} >/tmp/outer.key")
    modes = c.leader.host.run("stat", "-c%a", "/tmp/state.snap", "/tmp/outer.key").stdout
    assert modes == "600\n600\n"


def test_a_request_with_many_parameters_is_answered(c):
    for count in (320, 1000):
        query = "&".join(f"topic=Job:j{i}" for i in range(count))
        assert c.leader.http("GET", f"/v1/jobs?{query}", timeout=20)[0] == 200
    many = {f"h{i}": "1" for i in range(1000)}
    assert c.leader.http("GET", "/v1/jobs", headers=many, timeout=20)[0] in (200, 431)


def test_a_node_drains_itself_at_shutdown(c):
    """The tests from here on are the last ones, because the job "web" does not run afterwards."""
    c.client.stop()
    drains = 'client {\n drain_on_shutdown {\n deadline = "1s"\n force = true\n}'
    c.client.config = c.client.config.replace("client {", drains, 1) + "leave_on_interrupt = true\n"
    c.client.start().wait_client()
    stats = f"/v1/client/allocation/{c.alloc['ID']}/stats"
    wait_until(lambda: c.leader.get(stats), what="the node")
    c.client.host.run("systemctl", "stop", "--no-block", c.client.unit)
    wait_until(lambda: c.leader.get(f"/v1/node/{c.alloc['NodeID']}")["LastDrain"], what="the drain")


def test_a_node_does_not_replace_the_operators_drain(c):
    node = c.alloc["NodeID"]
    c.client.stop()
    c.client.start().wait_client()
    c.leader.run_job(job("lasting", kind="batch"))  # It keeps the drain from completing.
    c.leader.wait_allocs("lasting")
    hour = 3600 * 10**9
    c.leader.put(f"/v1/node/{node}/drain", {"DrainSpec": {"Deadline": hour}})
    secret = c.client.host.read(f"{c.client.data_dir}/client/secret-id").strip()
    error, _ = c.call("Node.UpdateDrain", secret, NodeID=node, DrainStrategy={"Deadline": 9 * hour})
    assert not error
    assert c.leader.get(f"/v1/node/{node}")["DrainStrategy"]["Deadline"] == hour
    c.leader.put(f"/v1/node/{node}/drain", {"DrainSpec": {"Deadline": -1}})


def test_a_report_names_each_allocation_once(c):
    secret = c.client.host.read(f"{c.client.data_dir}/client/secret-id").strip()
    report = {"ID": c.alloc["ID"], "NodeID": c.alloc["NodeID"], "ClientStatus": "running"}
    assert "more than once" in c.call("Node.UpdateAlloc", secret, Alloc=[report] * 2)[0]


def test_a_full_job_id_needs_no_permission_to_list_jobs(c):
    reader = new_token(c.leader, "reads", 'namespace "default" { capabilities = ["read-job"] }')
    assert "web" in c.leader.cli("job", "status", f"-token={reader}", "web").stdout
    done = c.leader.cli("job", "status", f"-token={reader}", "we", check=False)
    assert "No job(s) with prefix" in done.stderr
    rules = 'namespace "default" { capabilities = ["scale-job", "read-job-scaling"] }'
    scaler = new_token(c.leader, "scales", rules)
    c.leader.cli("job", "scale", f"-token={scaler}", "-detach", "web", "1")
    done = c.leader.cli("job", "status", f"-token={scaler}", "web", check=False)
    assert "Permission denied" in done.stderr
