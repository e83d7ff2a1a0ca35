# SPDX-License-Identifier: Apache-2.0
"""Responses and phrases that Nomad's Go library, Terraform and scripts depend on."""

import json

import cluster
import pytest
import rpc
import signed
from cluster import wait_until
from conftest import need_binary
from jobs import CONFIG, NO_RETRY, events, job, ready

ZEROS = "00000000-0000-0000-0000-000000000000"
SECOND = 10**9
SLOW_TO_STOP = "trap 'sleep 1; exit' INT; touch local/up; while sleep .1; do :; done"


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    one = cluster.Agent(host, args=[], config=CONFIG + "acl { enabled = true }\n").start()
    one.wait_leader()
    # The start script of Terraform's provider chooses this secret.
    one.token = one.put("/v1/acl/bootstrap", {"BootstrapSecret": ZEROS})["SecretID"]
    ready(one)
    return one


def parse(agent, text):
    return agent.put("/v1/jobs/parse", {"JobHCL": text})


def refusal(agent, path, body, method="PUT", status=400):
    found, _, text = agent.http(method, path, body)
    assert found == status, text
    return text


def node_id(agent):
    return agent.get("/v1/nodes")[0]["ID"]


def read_file(agent, alloc, path):
    return wait_until(lambda: agent.get(f"/v1/client/fs/cat/{alloc['ID']}?path=t/{path}"))


def wait_for_event(agent, name, text):
    def messages():
        return [event["DisplayMessage"] for event in events(agent, agent.allocs(name)[0])]

    return wait_until(lambda: [m for m in messages() if text in m], what=text)[0]


def test_empty_lists_have_an_index_to_wait_for(agent):
    lists = "acl/policies acl/roles acl/auth-methods acl/binding-rules services vars"
    for path in [*lists.split(), "scaling/policies", "volumes?type=host", "volumes/claims"]:
        assert agent.http("GET", f"/v1/{path}")[1]["X-Nomad-Index"] == "1", path


def test_the_secret_of_zeros_is_a_secret_like_any_other(agent):
    assert agent.get("/v1/acl/token/self")["SecretID"] == ZEROS
    assert agent.http("GET", "/v1/acl/tokens", headers={"X-Nomad-Token": ""})[0] == 403
    assert refusal(agent, "/v1/acl/bootstrap", {"BootstrapSecret": "x"}) == "invalid acl token"


def test_the_agent_reports_all_of_its_configuration_and_one_version(agent):
    own = agent.get("/v1/agent/self")
    assert own["config"]["DevMode"] is False and "Vault" in own["config"]
    versions = {own["config"]["Version"]["Version"], own["member"]["Tags"]["build"]}
    assert versions | {agent.get("/v1/nodes")[0]["Version"]} == {"2.0.5"}
    assert "2.0.5" not in agent.cli("server", "members").stdout


def test_statuses_that_libraries_tell_apart(agent):
    assert agent.http("GET", "/v1/operator/license")[0] == 204
    assert agent.get("/v1/node/nope/allocations") == []
    for path in "scaling/policy", "acl/role", "acl/binding-rule", "volume/host":
        assert agent.http("GET", f"/v1/{path}/nope")[0] == 404
    assert "missing task group" in refusal(agent, "/v1/job/nope/scale", {"Count": 1})
    assert "Invalid key value pair" in refusal(agent, "/v1/event/stream?topic=a:b:c", None, "GET")
    assert agent.http("PUT", "/v1/agent/force-leave?node=nope")[0] == 200
    assert "no server is called" in agent.cli("server", "force-leave", "nope", check=False).stderr


def test_a_denial_never_looks_like_a_deletion(agent):
    status, _, text = agent.http("GET", "/v1/var/pages/404", headers={"X-Nomad-Token": ""})
    assert status == 403 and "404" not in text


def test_the_life_of_a_token_is_limited_and_fixed(agent):
    token = {"Type": "management"}
    for ttl, phrase in ("1s", "less than 1m0s in the"), ("99h", "more than 24h0m0s in the"):
        assert phrase in refusal(agent, "/v1/acl/token", token | {"ExpirationTTL": ttl})
    token = agent.put("/v1/acl/token", token | {"ExpirationTTL": "1h"})
    path = f"/v1/acl/token/{token['AccessorID']}"
    for change in {"ExpirationTTL": "2h"}, {"ExpirationTime": "2040-01-01T00:00:00Z"}:
        assert "cannot update expiration" in refusal(agent, path, token | change)
    assert "SecretID" in refusal(agent, path, token | {"SecretID": token["AccessorID"]})
    for same in {}, {"ExpirationTTL": None, "ExpirationTime": None}:
        assert agent.put(path, token | same)["ExpirationTime"] == token["ExpirationTime"]


def test_an_auth_method_shows_its_defaults_and_that_it_has_a_secret(agent):
    config = {"OIDCDiscoveryURL": "https://127.0.0.1:1", "OIDCClientID": "c"}
    config |= {"OIDCClientSecret": "hunter2", "AllowedRedirectURIs": ["http://127.0.0.1/"]}
    config["OIDCClientAssertion"] = {"KeySource": "nomad"}
    method = {"Name": "m", "Type": "OIDC", "TokenLocality": "local", "MaxTokenTTL": "1h"}
    written = agent.put("/v1/acl/auth-method", method | {"Config": config})
    for shown in written, agent.get("/v1/acl/auth-method/m"):
        assert shown["Config"]["OIDCClientSecret"] == "redacted"
        defaults = {"Audience": [config["OIDCDiscoveryURL"]], "KeyAlgorithm": "RS256"}
        assert defaults.items() <= shown["Config"]["OIDCClientAssertion"].items()


def test_a_policy_comes_with_its_parsed_rules(agent):
    variables = {"path": {"x": {"capabilities": ["read"]}}}
    spaces = {"a": {"policy": "deny"}, "b": {"capabilities": ["read-fs"], "variables": variables}}
    rules = json.dumps({"namespace": spaces, "node": {"policy": "read"}})
    agent.put("/v1/acl/policy/p", {"Name": "p", "Rules": rules})
    policy = agent.get("/v1/acl/policy/p")
    a, b = policy["RulesJSON"]["Namespaces"]
    assert a == {"Name": "a", "Policy": "deny", "Capabilities": ["deny"], "Variables": None}
    assert b["Capabilities"] == ["read-fs"] and b["Variables"]["Paths"][0]["PathSpec"] == "x"
    assert policy["RulesJSON"]["Node"] == {"Policy": "read"} and not policy["RulesJSON"]["Agent"]
    agent.cli("acl", "policy", "apply", "copy", "-", stdin=json.dumps(policy))
    assert agent.get("/v1/acl/policy/copy")["Rules"] == rules


def test_parsing_adds_no_defaults_and_submitting_does(agent):
    text = job("p", count=0, in_group='network { port "a" {} }\nservice {}\nscaling { max = 1 }')
    parsed = parse(agent, text)
    (group,) = parsed["TaskGroups"]
    assert (parsed["Type"], parsed["Priority"], parsed["Status"]) == ("service", None, None)
    assert (group["Tasks"][0]["KillTimeout"], group["Services"][0]["Provider"]) == (None, "")
    group["Scaling"]["Type"] = ""
    agent.put("/v1/jobs", {"Job": parsed})
    agent.run_job(text)
    assert agent.get("/v1/job/p")["Version"] == 0
    complete = agent.put("/v1/jobs/parse", {"JobHCL": text, "Canonicalize": True})
    assert complete["Update"] == complete["TaskGroups"][0]["Update"]
    complete["Update"]["MaxParallel"] = 5
    assert "every group overrides it" in agent.put("/v1/jobs", {"Job": complete})["Warnings"]


@pytest.mark.parametrize(
    "kind, block, expected",
    [
        ("service", "", (1, 30)),
        ("service", "update { max_parallel = 0 }", (0, 30)),
        ("system", 'update {\n max_parallel = 2\n stagger = "7s"\n}', (2, 7)),
        ("batch", "", (0, 0)),
    ],
)
def test_a_job_shows_its_update_and_can_be_sent_back(agent, kind, block, expected):
    name = f"{kind}{expected[0]}"
    agent.run_job(job(name, kind=kind, count=0, in_job=block))
    shown = agent.get(f"/v1/job/{name}")
    assert (shown["Update"]["MaxParallel"], shown["Update"]["Stagger"] / SECOND) == expected
    shown["TaskGroups"].append(shown["TaskGroups"][0] | {"Name": "new", "Update": None})
    agent.put("/v1/jobs", {"Job": shown})
    newest = agent.get(f"/v1/job/{name}/versions")["Versions"][0]
    old, new = newest["TaskGroups"]
    assert newest["Update"] == shown["Update"] and new["Update"] == old["Update"]


def test_a_group_names_its_scaling_policy(agent):
    for name in "one", "two":
        agent.run_job(job(name, count=0, in_group="scaling { max = 1 }"))
    shown = agent.get("/v1/job/two")
    policy = shown["TaskGroups"][0]["Scaling"]
    assert policy["Target"] == {"Namespace": "default", "Job": "two", "Group": "g"}
    assert "Job:two" in agent.cli("scaling", "policy", "info", policy["ID"][:8]).stdout
    agent.put("/v1/jobs", {"Job": shown})
    assert agent.get("/v1/job/two")["Version"] == 0


def test_errors_keep_the_phrases_that_programs_match(agent):
    large = parse(agent, job("x", count=3, in_group="scaling {\n min = 1\n max = 2\n}"))
    assert "must not be greater than maximum count" in refusal(agent, "/v1/jobs", {"Job": large})
    system = {"Job": parse(agent, job("s", kind="system", count=0))}
    system["Submission"] = {"Source": "#" * 2000400, "Format": "hcl2"}
    assert "size of 2.0 MB exceeds maximum of 1.0 MB" in agent.put("/v1/jobs", system)["Warnings"]
    scale = {"Count": 3, "Target": {"Group": "g"}}
    assert "can only be scaled between 0 and 1" in refusal(agent, "/v1/job/s/scale", scale)
    assert 'invalid name "*".' in refusal(agent, "/v1/namespace", {"Name": "*"})
    assert "couldn't find key" in refusal(agent, "/v1/jobs?filter=Nme==a", None, "GET")
    missing = agent.cli("job", "status", "nope", check=False)
    assert missing.stderr == 'No job(s) with prefix or ID "nope" found\n'
    command = f"NOMAD_TOKEN={agent.token} nomad job status nope"
    assert "looks in all" in agent.host.run("script", "-qc", command, "/dev/null").stdout


def test_events_keep_the_phrases_that_programs_match(agent):
    template = 'template {\n destination = "local/x"\n %s\n}'
    agent.run_job(job("waits", in_task=template % 'data = "{{ nomadVar `nomad/jobs` }}"'))
    agent.run_job(job("leaves", in_group=NO_RETRY, in_task=template % 'source = "/etc/passwd"'))
    waiting = wait_for_event(agent, "waits", "waiting for")
    assert waiting.startswith("Missing: nomad.var.block(nomad/jobs@default.global); waiting for")
    assert "source path escapes alloc directory" in wait_for_event(agent, "leaves", "passwd")
    (failed,) = agent.wait_allocs("leaves", "failed")
    restart = f"/v1/client/allocation/{failed['ID']}/restart"
    assert "restart of an alloc that should not run" in refusal(agent, restart, {})


def test_a_check_of_a_group_restarts_all_of_its_tasks(agent):
    parsed = parse(agent, job("both", in_group='restart { delay = "0s" }'))
    (group,) = parsed["TaskGroups"]
    check = {"Type": "script", "Command": "false", "TaskName": "t", "CheckRestart": {"Limit": 1}}
    check |= {"Interval": SECOND, "Timeout": SECOND}
    group["Services"] = [{"Name": "s", "Provider": "nomad", "Checks": [check]}]
    group["Tasks"].append(group["Tasks"][0] | {"Name": "other"})
    agent.put("/v1/jobs", {"Job": parsed})
    wait_until(lambda: agent.allocs("both")[-1]["TaskStates"]["other"]["Restarts"])
    agent.cli("job", "stop", "-purge", "-detach", "both")


def run_and_purge(agent, name, namespace="default", **more):
    query = f"?namespace={namespace}"
    agent.put(f"/v1/jobs{query}", {"Job": parse(agent, job(name, SLOW_TO_STOP, **more))})
    (alloc,) = wait_until(lambda: agent.get(f"/v1/job/{name}/allocations{query}"))
    wait_until(lambda: agent.get(f"/v1/client/fs/stat/{alloc['ID']}?path=t/local/up"))
    if namespace != "default":
        text = refusal(agent, f"/v1/namespace/{namespace}", None, "DELETE", 409)
        assert "has non-terminal jobs" in text
    agent.http("DELETE", f"/v1/job/{name}{query}&purge=true")
    return alloc


def test_a_namespace_can_be_deleted_right_after_a_purge(agent):
    agent.put("/v1/namespace/team", {"Name": "team"})
    alloc = run_and_purge(agent, "last", "team")
    agent.cli("namespace", "delete", "team")
    assert agent.host.units(f"*{alloc['ID'][:8]}*.service") == []


def test_a_volume_can_be_registered_again_and_deleted_right_after_a_purge(agent):
    volume = {"Name": "v", "NodeID": node_id(agent), "HostPath": "/srv", "CapacityBytes": 12 << 30}
    volume["ID"] = agent.put("/v1/volume/host/register", {"Volume": volume})["Volume"]["ID"]
    change = {"CapacityBytes": 15 << 30, "HostPath": "/opt"}
    agent.put("/v1/volume/host/register", {"Volume": volume | change})
    assert change.items() <= agent.get(f"/v1/volume/host/{volume['ID']}").items()
    alloc = run_and_purge(agent, "user", in_group='volume "v" {\n type = "host"\n source = "v"\n}')
    assert agent.http("DELETE", f"/v1/volume/host/{volume['ID']}/delete")[0] == 200
    assert agent.get(f"/v1/allocation/{alloc['ID']}")["ClientStatus"] == "complete"


def test_a_new_job_does_not_inherit_the_history_of_a_purged_one(agent):
    alloc = run_and_purge(agent, "again")
    wait_until(lambda: agent.get(f"/v1/allocation/{alloc['ID']}")["ClientStatus"] == "complete")
    agent.run_job(job("again", kind="batch", count=0))
    for part in "allocations?all=true", "deployments", "deployment":
        assert not agent.get(f"/v1/job/again/{part}"), part
    assert "again" not in [deployment["JobID"] for deployment in agent.get("/v1/deployments")]


def test_each_root_key_has_one_public_key_that_verifies_the_tokens_of_tasks(agent):
    agent.cli("operator", "root", "keyring", "rotate", "-now")
    script = "printf %s $NOMAD_TOKEN >local/jwt; exec sleep 1000"
    agent.run_job(job("signed", script, in_task="identity { env = true }"))
    token = read_file(agent, agent.wait_allocs("signed")[0], "local/jwt")
    published = agent.get("/.well-known/jwks.json")["keys"]
    roots = sorted(key["KeyID"] for key in agent.get("/v1/operator/keyring/keys"))
    assert sorted(key["kid"] for key in published) == roots
    assert signed.is_signed(token, published)
    assert agent.http("GET", "/v1/services", headers={"X-Nomad-Token": token})[0] == 200


def test_the_event_stream_shows_drains_and_ends_cleanly(agent):
    url = "http://127.0.0.1:4646/v1/event/stream?topic=Node&index=1"
    script = f"curl -sN -H 'X-Nomad-Token: {agent.token}' '{url}' >/tmp/events; echo $? >/tmp/end"
    agent.host.start_unit("watcher", "sh", "-c", script)
    wait_until(lambda: agent.host.read("/tmp/events"))
    agent.put(f"/v1/node/{node_id(agent)}/drain", {"DrainSpec": {"Deadline": -1}})
    wait_until(lambda: '"DrainStrategy":{' in agent.host.read("/tmp/events"))
    agent.stop()
    ended = wait_until(lambda: agent.host.read("/tmp/end"))
    agent.start().wait_leader()
    assert ended == "0\n" and '"Drain":true' in agent.host.read("/tmp/events")


def test_a_pool_sets_the_life_of_its_nodes_identities(agent):
    assert "at least" in refusal(agent, "/v1/node/pools", {"Name": "p", "NodeIdentityTTL": "1s"})
    agent.put("/v1/node/pools", {"Name": "p", "NodeIdentityTTL": ""})
    assert {pool["NodeIdentityTTL"] for pool in agent.get("/v1/node/pools")} == {86400 * SECOND}
    agent.cli("node", "pool", "apply", "-", stdin='node_pool "p" { node_identity_ttl = "2h" }')
    agent.stop()
    agent.config += 'client { node_pool = "p" }'
    agent.start().wait_client()
    claims = agent.get("/v1/client/identity")["Claims"]
    assert claims["exp"] - claims["iat"] == 7200 and len(claims) == 9


def test_another_region_can_copy_namespaces_by_name(agent):
    agent.put("/v1/namespace", {"Name": "copied", "Description": "text"})
    args = {"Namespaces": ["copied", "unknown"]}
    assert "Permission denied" in rpc.call(agent.host, "Namespace.GetNamespaces", args)[0]
    _, reply = rpc.call(agent.host, "Namespace.GetNamespaces", args | {"AuthToken": agent.token})
    assert {k: v["Description"] for k, v in reply["Namespaces"].items()} == {"copied": "text"}
