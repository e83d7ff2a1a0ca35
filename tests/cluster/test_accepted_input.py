# SPDX-License-Identifier: Apache-2.0
"""Tests that every input of a request takes effect or is named in a warning or an error."""

import json
import re

import cluster
import pytest
from conftest import need_binary
from jobs import CONFIG, NO_RETRY, job, ready

READ_ROUTE = re.compile(r"^(/v1/(?!event|agent|client|operator/snap)\S+) +GET", re.M)
SOME_ID = "11111111-1111-1111-1111-111111111111"


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    args = ["-acl-enabled", "-consul-address=127.0.0.1:1"]
    args += ["-vault-enabled", "-vault-address=http://127.0.0.1:1"]
    one = cluster.Agent(host, args=args, config=CONFIG + "enable_debug = true").start()
    one.wait_leader()
    one.token = one.put("/v1/acl/bootstrap")["SecretID"]
    ready(one)
    return one


def warning(agent, method, path, body=None):
    status, headers, text = agent.http(method, path, body)
    assert status == 200, text
    return headers["X-Nomad-Warning"]


def test_unused_parameters_and_fields_are_named(agent):
    for _ in "computed", "cached":
        assert warning(agent, "GET", "/v1/jobs?prefx=a&pretty") == "ignored: parameter prefx"
    assert warning(agent, "GET", "/v1/volumes?type=host&stale&region=global&wait=1s") is None
    assert "parameter type" in warning(agent, "GET", "/v1/volumes?type=hots")
    assert "escaped parameter filter" in warning(agent, "GET", "/v1/jobs?filter=5%")
    assert "parameter a??b" in warning(agent, "GET", "/v1/jobs?a%0d%0ab")
    token = {"Type": "management", "ExpirationTLL": "1h"}
    assert 'did you mean "ExpirationTTL"' in warning(agent, "PUT", "/v1/acl/token", token)
    assert "parameter prefx" in agent.cli("operator", "api", "-X", "GET", "/v1/jobs?prefx=a").stderr


def test_every_list_applies_a_filter_and_a_prefix_or_warns(agent):
    agent.run_job(job("j", in_group='scaling { max = 1 }\nservice { provider = "nomad" }'))
    (alloc,) = agent.wait_allocs("j")
    names = ["j", "j-g", "default", alloc["NodeID"], alloc["EvalID"]]
    names.append(agent.get("/v1/job/j/deployment")["ID"])
    with open(f"{cluster.ROOT}/tests/unit/server/access.txt", encoding="utf-8") as table:
        routes = READ_ROUTE.findall(table.read())
    tried = 0
    for path in sorted({route.replace("*", name) for route in routes for name in names}):
        rows = agent.http("GET", path)[2]
        if not isinstance(rows, list) or not rows:
            continue
        tried += 1
        status, headers, _ = agent.http("GET", f"{path}?filter=((")
        assert (status == 400) != bool(headers["X-Nomad-Warning"]), path
        _, headers, rows = agent.http("GET", f"{path}?prefix={SOME_ID}")
        assert (not rows) != bool(headers["X-Nomad-Warning"]), path
    assert tried > 20


def test_parameters_are_read_whole(agent):
    assert agent.http("GET", "/v1/jobs?stale=junk")[0] == 400
    assert agent.http("GET", "/v1/jobs?stale=yes&reverse=no")[0] == 200
    assert warning(agent, "GET", "/v1/jobs?reverse=junk") == "ignored: parameter reverse"
    assert set(agent.get("/v1/agent/health?type=client&type=server")) == {"client", "server"}
    assert agent.http("GET", f"/v1/agent/host?node_id={SOME_ID}")[0] == 501
    other = {"DeploymentID": SOME_ID.replace("1", "2")}
    assert "does not match" in agent.http("PUT", f"/v1/deployment/fail/{SOME_ID}", other)[2]


def test_long_texts_are_complete_or_say_what_is_missing(agent):
    agent.host.run("sh", "-c", "seq -f '# %g' 9000 >>/etc/hosts")
    assert agent.get("/v1/agent/host")["Hosts"].endswith("# 9000\n")
    empty = {"ID": "e", "TaskGroups": [{"Name": f"group{i}"} for i in range(40)]}
    text = agent.http("PUT", "/v1/jobs", {"Job": empty})[2]
    assert f"and {40 - text.count('Missing tasks')} more, which `nomad job validate`" in text
    assert agent.http("PUT", "/v1/namespace", {"Name": "ü" * 900})[2].endswith("ü…")


@pytest.mark.parametrize(
    "name, task",
    [
        ("mbits", {"Resources": {"Networks": [{"MBits": 10}]}}),
        ("cidr", {"Resources": {"Networks": [{"CIDR": "10.0.0.0/8"}]}}),
        ("iops", {"Resources": {"IOPS": 5}}),
        ("disk of", {"Resources": {"DiskMB": 50}}),
        ("kind of", {"Kind": "connect-proxy:a"}),
        ("scaling of", {"ScalingPolicies": [{"Type": "vertical_cpu"}]}),
        ("service_name", {"Identities": [{"Name": "i", "Audience": ["a"], "ServiceName": "s"}]}),
        ("cluster of", {"Services": [{"Cluster": "other"}]}),
        ("enable_tag_override", {"Services": [{"Provider": "nomad", "EnableTagOverride": True}]}),
        ("advertise", {"Services": [{"Checks": [{"Advertise": "host"}]}]}),
        ("hostname", {"Resources": {"Networks": [{"Hostname": "h"}]}}),
        ("weights", {"Services": [{"Provider": "nomad", "Weights": {}}]}),
        ("check_restart", {"Services": [{"CheckRestart": {}}]}),
        ("path of", {"Services": [{"Checks": [{"Type": "tcp", "Path": "/"}]}]}),
        ("data of", {"Templates": [{"SourcePath": "a", "EmbeddedTmpl": "b"}]}),
        ("change_script", {"Templates": [{"ChangeScript": {}}]}),
        ("change_signal", {"Templates": [{"ChangeSignal": "SIGHUP"}]}),
        ("change_signal", {"Vault": {"ChangeSignal": "SIGUSR1"}}),
        ("dispatch_payload", {"DispatchPayload": {"File": "f"}}),
        ("chown", {"User": "app", "Artifacts": [{"GetterSource": "http://a/b", "Chown": True}]}),
        ("mac_address", {"Config": {"image": "i", "mac_address": "02:00:00:00:00:01"}}),
    ],
)
@pytest.mark.extended
def test_a_field_of_a_job_without_effect_is_named(agent, name, task):
    def warnings(fields):
        tasks = [{"Name": "t", "Driver": "docker", "Config": {"image": "i"}} | fields]
        group = {"Name": "g", "Networks": [{"Mode": "bridge"}], "Tasks": tasks}
        request = {"Job": {"ID": "w", "TaskGroups": [group]}}
        return agent.put("/v1/validate/job", request)["Warnings"]

    assert name in warnings(task) and name not in warnings({})


def test_a_missing_feature_is_refused_in_json_too(agent):
    parsed = agent.put("/v1/jobs/parse", {"JobHCL": job("missing", count=0)})
    parsed["TaskGroups"][0]["Tasks"][0]["Services"] = [{"Connect": {"Native": True}}]
    assert "not supported" in agent.http("PUT", "/v1/jobs", {"Job": parsed})[2]
    done = agent.cli("job", "run", "-detach", "-json", "-", stdin=json.dumps(parsed), check=False)
    assert "not supported" in done.stderr


def test_flags_that_another_input_overrides_are_named(agent):
    assert "-check-index" in agent.cli("var", "put", "-force", "-check-index=9", "v", "a=b").stderr
    assert "-out" in agent.cli("var", "get", "-item=a", "-out=json", "v").stderr
    text = json.dumps(agent.put("/v1/jobs/parse", {"JobHCL": job("j")}))
    assert "-var" in agent.cli("job", "validate", "-var=a=b", "-", stdin=text).stderr


def test_a_variable_that_the_kernel_would_refuse_is_named(agent):
    agent.run_job(job("large", in_group=NO_RETRY, in_task='env { BIG = "%s" }' % ("x" * 140000)))
    (alloc,) = agent.wait_allocs("large", "failed")
    assert "environment variable BIG is too large" in json.dumps(alloc["TaskStates"])


def test_removed_options_and_overridden_settings_are_named(agent):
    old = job("old", in_job='vault_token = "x"')
    assert "vault_token" in agent.cli("job", "validate", "-", stdin=old).stderr
    agent.host.write("/tmp/a.hcl", CONFIG + "log_rotate_bytes = 5")
    done = agent.cli("config", "validate", "/tmp/a.hcl")
    assert "log_rotate_bytes has no effect" in done.stdout + done.stderr


@pytest.mark.parametrize("command", ["node status", "operator api -X GET agent/self"])
def test_output_that_cannot_be_written_fails_the_command(agent, command):
    line = f"NOMAD_TOKEN={agent.token} nomad {command} >/dev/full"
    assert agent.host.run("sh", "-c", line, check=False).returncode == 1


def test_commands_take_the_forms_of_nomad(agent):
    def out(*args):
        return agent.cli(*args).stdout.strip()

    assert agent.get("/v1/agent/self")["config"]["Consul"]["Addr"] == "127.0.0.1:1"
    both = "{{.SchedulerConfig.SchedulerAlgorithm}} {{.SchedulerAlgorithm}}"
    assert out("operator", "scheduler", "get-config", "-t", both) == "binpack binpack"
    assert out("operator", "api", "-filter", 'Name == "a b"', "nodes") == "[]"
    agent.run_job(job("shown"))
    deployment = cluster.wait_until(lambda: agent.get("/v1/job/shown/deployment"))
    assert "shown" in out("status", deployment["ID"]) and "Default shared" in out("status", "defa")
    out("operator", "snapshot", "save", "-redact", "/tmp/s")
    assert json.loads(out("operator", "snapshot", "inspect", "-json", "/tmp/s"))["Meta"]["Index"]
    assert '"active"' not in out("operator", "snapshot", "state", "/tmp/s")


def test_the_subdirectory_of_an_artifact_may_be_a_pattern(agent):
    agent.host.run("sh", "-ec", "cd /srv; mkdir app-1.2; touch app-1.2/x; tar czf a.tgz app-1.2")
    agent.host.start_unit("files", "busybox", "httpd", "-f", "-p", "127.0.0.1:8099", "-h", "/srv")
    artifact = 'artifact { source = "http://127.0.0.1:8099/a.tgz//*" }'
    agent.run_job(job("glob", "test -f local/x", kind="batch", in_task=artifact))
    assert agent.wait_allocs("glob", "complete")


def test_status_commands_list_without_an_argument(agent):
    agent.run_job(job("listed"))
    (alloc,) = agent.wait_allocs("listed")
    ids = "{{range .}}{{.ID}} {{end}}"
    for command, wanted in (("alloc", "status"), alloc["ID"]), (("job", "inspect"), "listed"):
        assert wanted in agent.cli(*command, "-t", ids).stdout.split()
        assert wanted in [row["ID"] for row in json.loads(agent.cli(*command, "-json").stdout)]
        assert "takes one argument" in agent.cli(*command, check=False).stderr
    assert agent.cli("namespace", "inspect", "-t", "{{.Name}}", "default").stdout == "default\n"
    assert '"Name"' in agent.cli("namespace", "inspect", "-t", "", "default").stdout


@pytest.mark.parametrize("own, wanted", [("", "flag"), ('namespace = "own"', "own")])
def test_a_flag_gives_vault_blocks_their_default_namespace(agent, own, wanted):
    text = job("v", in_job=f"vault {{ {own} }}")
    flags = "-output", "-vault-namespace=flag", "-consul-namespace=c"
    done = agent.cli("job", "run", *flags, "-", stdin=text)
    (task,) = json.loads(done.stdout)["Job"]["TaskGroups"][0]["Tasks"]
    assert task["Vault"]["Namespace"] == wanted
    assert ("-vault-namespace has no effect" in done.stderr) == bool(own)
    assert "-consul-namespace has no effect" in done.stderr


def test_the_vault_namespace_of_a_job_is_stored_and_exported(agent):
    text = job("vns", count=0, in_job="vault {}")
    parsed = agent.put("/v1/jobs/parse", {"JobHCL": text})
    agent.put("/v1/jobs", {"Job": parsed | {"VaultNamespace": "api"}})
    assert '"api"' in agent.cli("job", "inspect", "-hcl", "vns").stdout
    agent.cli("job", "run", "-detach", "-vault-namespace=flag", "-", stdin=text)
    assert '"flag"' in agent.cli("job", "inspect", "-hcl", "vns").stdout
    unused = agent.cli("job", "plan", "-vault-namespace=flag", "-", stdin=job("x"), check=False)
    assert "-vault-namespace has no effect" in unused.stderr


def test_a_debug_archive_finds_the_leader_and_names_an_unknown_server(agent):
    debug = "operator", "debug", "-duration=100ms", "-output=/tmp/debug"
    assert "matches no server" in agent.cli(*debug, "-server-id=other").stderr
    agent.cli(*debug, "-server-id=leader")
    assert "server/leader/monitor.log" in agent.host.run("find", "/tmp/debug").stdout


def test_fileset_does_not_skip_deep_directories(agent):
    agent.host.run("mkdir", "-p", "/srv/deep" + "/d" * 40)
    text = job("deep", in_job='meta { n = length(fileset("/srv/deep", "**")) }')
    assert "nested deeper" in agent.cli("job", "validate", "-", stdin=text, check=False).stderr
