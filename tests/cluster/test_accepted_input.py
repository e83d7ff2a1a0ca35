# SPDX-License-Identifier: Apache-2.0
"""Whatever a request carries has its effect, or is named in a warning or an error."""

import json
import re

import cluster
import pytest
from conftest import need_binary
from jobs import NO_RETRY, job, ready

READ_ROUTE = re.compile(r"^(/v1/(?!event|agent|client|operator/snap)\S+) +GET", re.M)
SOME_ID = "11111111-1111-1111-1111-111111111111"


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    one = cluster.Agent(host, args=["-dev", "-acl-enabled"], config="enable_debug = true").start()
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
        ("chown", {"User": "app", "Artifacts": [{"GetterSource": "http://a/b", "Chown": True}]}),
        ("mac_address", {"Config": {"image": "i", "mac_address": "02:00:00:00:00:01"}}),
    ],
)
def test_a_field_of_a_job_without_effect_is_named(agent, name, task):
    def warnings(fields):
        tasks = [{"Name": "t", "Driver": "docker", "Config": {"image": "i"}} | fields]
        group = {"Name": "g", "Networks": [{"Mode": "bridge"}], "Tasks": tasks}
        request = {"Job": {"ID": "w", "TaskGroups": [group]}}
        return agent.put("/v1/validate/job", request)["Warnings"]

    assert name in warnings(task) and name not in warnings({})


@pytest.mark.parametrize(
    "fields", [{"CSIPluginConfig": {"ID": "p"}}, {"Services": [{"Connect": {"Native": True}}]}]
)
def test_a_missing_feature_is_refused_in_json_too(agent, fields):
    parsed = agent.put("/v1/jobs/parse", {"JobHCL": job("missing", count=0)})
    parsed["TaskGroups"][0]["Tasks"][0] |= fields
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
