# SPDX-License-Identifier: Apache-2.0
"""Vulnerabilities that Nomad has had and that no other test covers. tests/README.md lists them."""

import json
import uuid

import pytest
from cluster import Agent, wait_until
from conftest import need_binary
from csi import WRITER, plugin_job, user_job
from jobs import CONFIG, NO_RETRY, alloc_path, events, job, purge, ready
from test_access import new_token
from test_boundaries import using
from test_events import listen
from test_volume_lifecycle import SPEC, volume_job
from test_volume_backends import path_exists

CANARY = "kaanary"
DENIED_VARIABLES = """
CONSUL_TOKEN CONSUL_HTTP_TOKEN CONSUL_HTTP_TOKEN_FILE NOMAD_TOKEN VAULT_TOKEN CONSUL_LICENSE
NOMAD_LICENSE VAULT_LICENSE CONSUL_LICENSE_PATH NOMAD_LICENSE_PATH VAULT_LICENSE_PATH
AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_SESSION_TOKEN AWS_METADATA_URL
GOOGLE_APPLICATION_CREDENTIALS GOOGLE_OAUTH_ACCESS_TOKEN
""".split()
SETTINGS = f"""
acl {{
  enabled           = true
  replication_token = "{CANARY}"
}}
consul {{
  address = ""
  token   = "{CANARY}"
}}
vault {{
  token = "{CANARY}"
}}
client {{
  host_volume_plugin_dir = "/srv/plugins"
}}
"""
IDENTITY = "identity {\n file = true\n}"
TEMPLATE = "template {\n data = %s\n destination = %s\n}"
VOLUMES_OF_A = """
namespace "a" {
  capabilities = ["host-volume-write", "host-volume-read", "host-volume-delete"]
}
"""


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    lines = [f"{name}={CANARY}\n" for name in DENIED_VARIABLES] + ["HARMLESS=yes\n"]
    host.write("/etc/nomad-test/env", "".join(lines), "0600")
    host.run("mkdir", "-p", "/srv/plugins")
    one = Agent(host, args=[], config=CONFIG + SETTINGS)
    one.properties += ["EnvironmentFile=/etc/nomad-test/env"]
    one.start().wait_leader()
    one.token = one.put("/v1/acl/bootstrap")["SecretID"]
    one.put("/v1/namespace/a", {"Name": "a"})
    return ready(one)


def run(agent, name, *script, **more):
    agent.run_job(job(name, *script, **more))
    return agent.wait_allocs(name)[0]


def identity_of(agent, alloc):
    return agent.host.read(alloc_path(agent, alloc, "t/secrets/nomad_token"))


def template(data, destination="local/out"):
    return TEMPLATE % (json.dumps(data), json.dumps(destination))


def test_a_task_inherits_no_credentials_of_the_agent(agent):
    alloc = run(agent, "env", "env >$NOMAD_ALLOC_DIR/env; exec sleep 100000")
    seen = wait_until(lambda: agent.host.read(alloc_path(agent, alloc, "alloc/env")))
    assert "HARMLESS=yes" in seen
    assert [line for line in seen.splitlines() if CANARY in line] == []


def test_neither_settings_nor_a_debug_archive_show_a_token(agent):
    assert CANARY not in json.dumps(agent.get("/v1/agent/self"))
    words = ["-duration=1s", "-interval=1s", "-output=/run/debug", f"-token={agent.token}"]
    agent.cli("operator", "debug", *words)
    text = agent.host.run("grep", "-rah", "", "/run/debug").stdout
    assert "ReplicationToken" in text and CANARY not in text and agent.token not in text


def test_no_reader_of_allocations_gets_a_signed_identity(agent):
    stream = listen(agent, "topic=Allocation:signed&index=1000000")
    alloc = run(agent, "signed", in_task=IDENTITY)
    signature = identity_of(agent, alloc).split(".")[2]
    node = f"node/{alloc['NodeID']}/allocations"
    for path in (f"allocation/{alloc['ID']}", "allocations", "job/signed/allocations", node):
        assert signature not in json.dumps(agent.get(f"/v1/{path}")), path
    for event in stream:
        assert signature not in json.dumps(event)
        if event["Payload"]["Allocation"]["ClientStatus"] == "running":
            break


def test_a_policy_of_a_job_is_not_for_jobs_whose_id_begins_alike(agent):
    policy = {"Name": "web", "Rules": 'node { policy = "read" }'}
    agent.put("/v1/acl/policy/web", policy | {"JobACL": {"Namespace": "default", "JobID": "web"}})
    for name, status in (("web", 200), ("web-2", 403), ("we", 403)):
        token = identity_of(agent, run(agent, name, in_task=IDENTITY))
        assert agent.http("GET", "/v1/nodes", headers=using(token))[0] == status, name
    purge(agent, "web", "web-2", "we")


def test_lists_and_searches_name_only_variables_that_may_be_listed(agent):
    for path in ("nomad/jobs/lists", "nomad/jobs/other"):
        agent.put(f"/v1/var/{path}", {"Items": {"a": "b"}})
    paths = template('{{ range nomadVarList "" }}{{ .Path }};{{ end }}')
    alloc = run(agent, "lists", in_task=paths)
    assert agent.host.read(alloc_path(agent, alloc, "t/local/out")) == "nomad/jobs/lists;"
    rules = 'namespace "default" {\n variables {\n path "*/lists" { capabilities = ["list"] }\n}\n}'
    headers = using(new_token(agent, "lists", rules))
    for context in ("vars", "all"):
        found = agent.put("/v1/search", {"Prefix": "nomad", "Context": context}, headers=headers)
        assert found["Matches"]["vars"] == ["nomad/jobs/lists"]


def test_csi_volumes_and_plugins_need_their_own_permissions(agent):
    agent.run_job(plugin_job(role="node", kind="service", count=0))
    modes = [{"AccessMode": WRITER, "AttachmentMode": "file-system"}]
    volume = {"ID": "db", "PluginID": "test", "RequestedCapabilities": modes}
    volume |= {"Secrets": {"key": CANARY}, "MountOptions": {"MountFlags": [CANARY]}}
    agent.put("/v1/namespace", {"Name": "a"})
    agent.put("/v1/volume/csi/db", {"Volumes": [volume | {"OnNodeLoss": "wait"}]})
    agent.put("/v1/volume/csi/db", {"Volumes": [volume]})
    stored = agent.get("/v1/volume/csi/db")
    assert stored["OnNodeLoss"] == "wait" and CANARY not in json.dumps(stored)

    writes_a = 'namespace "a" { policy = "write" }\n'
    headers = using(new_token(agent, "csi", writes_a + 'plugin { policy = "read" }'))
    for path in ("db?namespace=a", "db/create?namespace=a"):
        body = {"Volumes": [volume | {"Namespace": "default"}]}
        assert agent.http("PUT", f"/v1/volume/csi/{path}", body, headers=headers)[0] == 403
    own = volume | {"ExternalID": "own"}
    agent.put("/v1/volume/csi/db?namespace=a", {"Volumes": [own]}, headers=headers)
    listed = agent.get("/v1/volumes?type=csi&namespace=*", headers=headers)
    assert [v["Namespace"] for v in listed] == ["a"]
    assert "volume" in agent.cli("namespace", "delete", "a", check=False).stderr

    without_plugins = using(new_token(agent, "no-plugins", writes_a))
    for token, expected in ((headers, ["test"]), (without_plugins, [])):
        found = agent.put("/v1/search?namespace=a", {"Context": "all"}, headers=token)
        assert found["Matches"]["plugins"] == expected
    for token, text in ((headers, plugin_job()), (without_plugins, user_job("user", "db"))):
        parsed = agent.put("/v1/jobs/parse", {"JobHCL": text}) | {"Namespace": "a"}
        assert agent.http("PUT", "/v1/jobs", {"Job": parsed}, headers=token)[0] == 403
    agent.cli("volume", "deregister", "-namespace=a", "db")
    agent.cli("volume", "deregister", "db")


def test_volumes_and_claims_of_another_namespace_are_out_of_reach(agent):
    agent.host.write("/tmp/volume.hcl", SPEC % "data")
    agent.cli("volume", "create", "/tmp/volume.hcl")
    agent.run_job(volume_job("keeps", "data"))
    (claim,) = wait_until(lambda: agent.get("/v1/volumes/claims"), what="the claim")
    headers = using(new_token(agent, "volumes", VOLUMES_OF_A))
    stored = agent.get(f"/v1/volume/host/{claim['VolumeID']}")
    attempts = [
        ("DELETE", f"volumes/claim/{claim['ID']}", None),
        ("DELETE", f"volume/host/{stored['ID']}", None),
        ("PUT", "volume/host/create", {"Volume": stored | {"ID": "", "Name": "second"}}),
        ("PUT", "volume/host/create", {"Volume": stored | {"Namespace": "a"}}),
        ("PUT", "volume/host/register", {"Volume": stored | {"Namespace": "a"}}),
    ]
    for method, path, body in attempts:
        status = agent.http(method, f"/v1/{path}?namespace=a", body, headers=headers)[0]
        assert status in (400, 403, 404), (method, path, status)
    assert agent.get("/v1/volumes/claims") == [claim]
    listed = agent.get("/v1/volumes?type=host&namespace=*")
    assert [(one["ID"], one["Namespace"]) for one in listed] == [(stored["ID"], "default")]


@pytest.mark.parametrize("plugin", ["../outside", "/srv/outside"])
def test_a_volume_plugin_is_a_name_in_the_plugin_directory(agent, plugin):
    agent.host.write("/srv/outside", "#!/bin/sh\ntouch /srv/ran\n", "0755")
    node = agent.get("/v1/nodes")[0]["ID"]
    volume = {"Name": f"v{uuid.uuid4().hex}", "NodeID": node, "PluginID": plugin}
    assert agent.http("PUT", "/v1/volume/host/create", {"Volume": volume})[0] >= 400
    assert not path_exists(agent, "/srv/ran")


def test_no_task_is_named_like_the_shared_directory(agent):
    text = job("shares").replace('task "t"', 'task "alloc"')
    agent.host.write("/tmp/job.hcl", text)
    assert "reserved" in agent.cli("job", "run", "/tmp/job.hcl", check=False).stderr


def test_an_interpolated_destination_stays_in_the_allocation(agent):
    block = 'env {\n UP = "../../../../../.."\n}\n' + template("x", "${UP}/srv/written")
    agent.run_job(job("climbs", kind="batch", in_group=NO_RETRY, in_task=block))
    (alloc,) = agent.wait_allocs("climbs", "failed")
    assert "escapes" in str(events(agent, alloc))
    assert not path_exists(agent, "/srv/written")


def test_a_browser_shows_no_file_of_a_task_as_a_page(agent):
    page = "<html><script>alert(1)</script></html>"
    script = f"echo '{page}' | tee $NOMAD_ALLOC_DIR/x.html; exec sleep 100000"
    alloc = run(agent, "page", script)
    for verb in ("cat", "readat", "logs"):
        query = "path=alloc/x.html&offset=0&limit=99&task=t&type=stdout&plain=true"
        path = f"/v1/client/fs/{verb}/{alloc['ID']}?{query}"
        wait_until(lambda p=path: page in str(agent.http("GET", p)[2]), what="the file")
        headers = agent.http("GET", path)[1]
        assert headers["Content-Type"].startswith("text/plain"), verb
        assert headers["X-Content-Type-Options"] == "nosniff"


def test_a_template_reads_neither_the_agents_environment_nor_its_resolver(agent):
    alloc = run(agent, "reads", in_task=template('<{{ sprig_env "VAULT_TOKEN" }}>'))
    assert agent.host.read(alloc_path(agent, alloc, "t/local/out")) == "<>"
    for name in ("expandenv", "getHostByName"):
        block = template('{{ sprig_%s "localhost" }}' % name)
        agent.run_job(job(name, kind="batch", in_group=NO_RETRY, in_task=block))
        (alloc,) = agent.wait_allocs(name, "failed")
        assert "not supported" in str(events(agent, alloc))


@pytest.mark.parametrize("call", ['executeTemplate "t"', 'template "t"'])
def test_a_template_that_executes_itself_fails_only_its_task(agent, call):
    block = template('{{ define "t" }}{{ %s }}{{ end }}{{ %s }}' % (call, call))
    agent.run_job(job(call.split()[0], kind="batch", in_group=NO_RETRY, in_task=block))
    (alloc,) = agent.wait_allocs(call.split()[0], "failed")
    assert "Template failed" in str(events(agent, alloc))
