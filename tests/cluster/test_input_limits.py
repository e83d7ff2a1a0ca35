# SPDX-License-Identifier: Apache-2.0
"""Tests that requests beyond a limit get an error that names it, and the agent stays responsive."""

import json
from contextlib import closing
from http.client import HTTPConnection
from urllib.parse import quote

import pytest
import rpc
from cluster import PATIENCE, Agent, Namespace, wait_until
from conftest import need_binary
from jobs import CONFIG, peak_mib, purge, ready

NO_RETRY = {"RestartPolicy": {"Attempts": 0}, "ReschedulePolicy": {"Attempts": 0}}


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return ready(Agent(host, args=[], config=CONFIG.replace('"127.0.0.1"', '"0.0.0.0"')).start())


def small_job(**task):
    tasks = [{"Name": "t", "Driver": "exec", "Config": {"command": "/bin/true"}, **task}]
    group = {"Name": "g", "Count": 0, "Tasks": tasks}
    return {"ID": "small", "Datacenters": ["x", "y"], "TaskGroups": [group]}


def assert_refused(answer, words):
    status, _, text = answer
    assert status == 400 and words in text, str(text)[:500]


def test_a_filter_that_never_ends_is_refused(agent):
    agent.put("/v1/jobs", {"Job": small_job()})
    endless = "all Datacenters as a {" * 60 + 'ID != ""' + "}" * 60
    assert_refused(agent.http("GET", f"/v1/jobs?filter={quote(endless)}"), "too many steps")
    assert len(agent.get("/v1/jobs?filter=" + quote('"y" in Datacenters'))) == 1


def test_a_deeply_nested_template_is_refused(agent):
    nested = {"DestPath": "local/x", "EmbeddedTmpl": '{{block "a" 1}}' * 20000}
    answer = agent.http("PUT", "/v1/jobs", {"Job": small_job(Templates=[nested])})
    assert_refused(answer, "nested too deeply")


def test_a_long_search_text_is_refused(agent):
    answer = agent.http("PUT", "/v1/search/fuzzy", {"Text": "x" * 1025, "Context": "all"})
    assert_refused(answer, "the limit is 1024 bytes")
    answer = agent.http("PUT", "/v1/search", {"Prefix": "x" * 1025, "Context": "all"})
    assert_refused(answer, "the limit is 1024 bytes")


def test_a_policy_file_is_not_cut_at_a_nul_byte(agent):
    rules = 'namespace "*" { policy = "write" }\n# \0\nnamespace "prod" { policy = "deny" }\n'
    done = agent.cli("acl", "policy", "apply", "p", "-", stdin=rules, check=False)
    assert done.returncode == 1 and "NUL byte in line 2" in done.stderr


def test_the_body_of_operator_api_is_not_cut_at_a_nul_byte(agent):
    body = '{"Prefix": "x", "Context": "jobs"}\0 and more'
    done = agent.cli("operator", "api", "-X", "PUT", "/v1/search", stdin=body, check=False)
    assert done.returncode == 1 and "JSON: line 1" in done.stdout


@pytest.mark.parametrize("path", ["/v1/jobs", "/v1/job/small/plan", "/v1/validate/job"])
def test_a_job_with_too_many_ports_is_refused(agent, path):
    job = small_job()
    ports = [{"Label": f"p{i}"} for i in range(60000)]
    job["TaskGroups"][0]["Networks"] = [{"DynamicPorts": ports}]
    assert_refused(agent.http("PUT", path, {"Job": job}), "the limit is 10000")


def test_the_rules_of_a_job_count_once_for_each_group(agent):
    job = small_job()
    job["TaskGroups"] = [job["TaskGroups"][0] | {"Name": f"g{i}"} for i in range(1000)]
    rule = {"LTarget": "${attr.kernel.name}", "Operand": "regexp"}
    for count, status in ((20, 200), (200, 400)):
        job["Constraints"] = [rule | {"RTarget": f"x{i}"} for i in range(count)]
        answer = agent.http("PUT", "/v1/job/small/plan", {"Job": job})
        assert answer[0] == status
    assert_refused(answer, "too many steps")


def with_groups(job, count):
    return job | {"TaskGroups": [job["TaskGroups"][0] | {"Name": f"g{i}"} for i in range(count)]}


TARGETS = [{"Value": f"dc{i}", "Percent": 0} for i in range(1500)]
INHERITED = {
    "Datacenters": [f"dc{i}" for i in range(1500)],
    "Constraints": [{"LTarget": "${node.class}", "Operand": "=", "RTarget": "x" * 60000}],
    "Spreads": [{"Attribute": "${node.datacenter}", "Weight": 1, "SpreadTarget": TARGETS}],
}


@pytest.mark.parametrize("field", INHERITED)
def test_what_all_groups_inherit_counts_once_for_each(agent, field):
    job = small_job() | {field: INHERITED[field]}
    agent.put("/v1/job/small/plan", {"Job": with_groups(job, 10)})
    answer = agent.http("PUT", "/v1/job/small/plan", {"Job": with_groups(job, 1500)})
    assert_refused(answer, "too large for 1500 groups")


def test_a_diff_has_a_limited_size(agent):
    def plan(groups, diff):
        job = with_groups(small_job() | {"ID": "wide"}, groups)
        return agent.http("PUT", "/v1/job/wide/plan", {"Job": job, "Diff": diff})

    assert plan(1000, True)[0] == plan(9000, False)[0] == 200
    assert_refused(plan(9000, True), "the diff takes too much memory")
    for groups in (1, 9000):
        agent.put("/v1/jobs", {"Job": with_groups(small_job() | {"ID": "wide"}, groups)})
    answer = agent.http("GET", "/v1/job/wide/versions?diffs=true")
    agent.http("DELETE", "/v1/job/wide?purge=true")
    assert_refused(answer, "the diff takes too much memory")


def test_a_network_block_counts_once_for_each_allocation(agent):
    job = small_job()
    job["TaskGroups"][0]["Networks"] = [{"Device": "x" * 1000000}]
    for count, status in ((10, 200), (100, 400)):
        job["TaskGroups"][0]["Count"] = count
        answer = agent.http("PUT", "/v1/job/small/plan", {"Job": job})
        assert answer[0] == status
    assert_refused(answer, "each allocation has a copy")


def test_a_service_counts_once_for_each_allocation(agent):
    def plan(count, provider):
        service = {"Name": "s", "Provider": provider, "Tags": ["x" * 100] * 5000}
        job = small_job(Services=[service])
        job["TaskGroups"][0]["Count"] = count
        return agent.http("PUT", "/v1/job/small/plan", {"Job": job})

    assert plan(200, "nomad")[0] == plan(300, "consul")[0] == 200
    assert_refused(plan(300, "nomad"), "each allocation registers its own")
    assert_refused(plan(500, "consul"), "to set up for their groups' counts")


def run_with_services(agent, name, services, **task):
    job = small_job(Services=services, Config={"command": "sleep", "args": ["1000"]}, **task)
    job["TaskGroups"][0]["Count"] = 1
    agent.put("/v1/jobs", {"Job": job | {"ID": name, "Datacenters": ["*"]}})


def test_the_problems_of_many_services_are_one_event(agent):
    services = [{"Name": f"s{i}", "Provider": "nomad", "PortLabel": "none"} for i in range(5000)]
    run_with_services(agent, "faulty", services)
    wait_until(lambda: "is not registered" in str(agent.allocs("faulty")))
    events = agent.allocs("faulty")[0]["TaskStates"]["t"]["Events"]
    purge(agent, "faulty")
    problems = [e["DisplayMessage"] for e in events if "not registered" in e["DisplayMessage"]]
    assert len(problems) == 1 and "4999 more services" in problems[0]


def test_a_service_with_the_longest_id_is_registered_and_a_longer_one_is_reported(agent):
    longest = "x" * (480 - len("default\0_nomad-task--t--\0") - 36)
    services = [{"Name": name, "Provider": "nomad"} for name in ("${LONG}y", "${LONG}")]
    run_with_services(agent, "long", services, Env={"LONG": longest})
    (one,) = wait_until(lambda: agent.get("/v1/job/long/services"))
    assert one["ServiceName"] == longest
    wait_until(lambda: "481 bytes (the limit is 480)" in str(agent.allocs("long")))
    purge(agent, "long")


def test_references_do_not_multiply_the_services_of_a_job(agent):
    service = {"Provider": "nomad", "Address": "192.0.2.1"}
    services = [service | {"Name": f"s{i}", "Tags": ["${NOMAD_ALLOC_ID}"]} for i in range(127)]
    services.append(service | {"Name": "grown", "Tags": ["${LONG}"] * 9})
    run_with_services(agent, "grows", services, Env={"LONG": "x" * 100000})
    wait_until(lambda: len(agent.get("/v1/job/grows/services") or []) >= 127)
    assert not agent.get("/v1/service/grown")
    wait_until(lambda: "(the limit is 524288 bytes)" in str(agent.allocs("grows")))
    purge(agent, "grows")


def test_the_setup_of_tasks_is_limited(agent):
    def plan(count, tasks, variables, **task):
        job = small_job(**task) | {"Meta": {f"k{i}": "v" for i in range(variables)}}
        group = job["TaskGroups"][0]
        group["Tasks"] = [group["Tasks"][0] | {"Name": f"t{i}"} for i in range(tasks)]
        group["Count"] = count
        return agent.http("PUT", "/v1/job/small/plan", {"Job": job})

    assert plan(1, 2, 45000)[0] == plan(5000, 5, 500)[0] == plan(1, 1000, 50)[0] == 200
    assert_refused(plan(1, 100, 45000), "the limit is 250000")
    assert_refused(plan(100, 1, 45000), "the limit is 4000000")
    deep = {"Name": "i", "File": True, "Filepath": "local/" + "d/" * 2000 + "token"}
    assert_refused(plan(1, 4, 0, Identities=[deep]), "the limit is 250000")
    check = {"Type": "http", "Path": "/", "Interval": 10**9, "Timeout": 10**9}
    service = {"Name": "s", "Provider": "nomad", "PortLabel": "80", "AddressMode": "driver"}
    service["Checks"] = [check | {"AddressMode": "driver", "Header": {"X": ["y"] * 40000}}]
    assert_refused(plan(200, 1, 0, Services=[service]), "the limit is 4000000")


def test_volumes_and_their_mounts_are_limited(agent):
    job = small_job(VolumeMounts=[{"Volume": "v0", "Destination": f"/{i}"} for i in range(257)])
    job["TaskGroups"][0]["Volumes"] = {"v0": {"Type": "host", "Source": "data"}}
    assert_refused(agent.http("PUT", "/v1/jobs", {"Job": job}), "the limit is 256")
    job = small_job()
    volumes = {f"v{i}": {"Type": "host", "Source": "data"} for i in range(129)}
    job["TaskGroups"][0]["Volumes"] = volumes
    assert_refused(agent.http("PUT", "/v1/jobs", {"Job": job}), "the limit is 128")


def test_lock_ids_and_lists_of_jobs_are_limited(agent):
    lock = {"Path": "x", "Lock": {"ID": "x" * 513}}
    assert_refused(agent.http("PUT", "/v1/var/x?lock-acquire", lock), "the limit is 512 bytes")
    jobs = {"Jobs": [{"ID": "x", "Namespace": "default"}] * 1001}
    assert_refused(agent.http("POST", "/v1/jobs/statuses", jobs), "the limit is 1000")


def test_an_allocation_that_is_named_often_is_copied_once(agent):
    job = small_job(Config={"command": "/bin/sleep", "args": ["1000"]})
    job |= {"ID": "often", "Datacenters": ["*"], "Update": {"HealthCheck": "manual"}}
    job["TaskGroups"][0] |= {"Count": 1, "Networks": [{"Device": "x" * 500000}]}
    agent.put("/v1/jobs", {"Job": job})
    (alloc,) = agent.wait_allocs("often")
    deployment = agent.get("/v1/job/often/deployment")["ID"]
    peak_mib(agent)
    before = peak_mib(agent)
    health = {"DeploymentID": deployment, "HealthyAllocationIDs": [alloc["ID"]] * 1000}
    agent.put(f"/v1/deployment/allocation-health/{deployment}", health)
    assert peak_mib(agent) < before + 100
    assert agent.get(f"/v1/allocation/{alloc['ID']}")["DeploymentStatus"]["Healthy"]
    purge(agent, "often")


@pytest.mark.extended
def test_a_group_that_is_named_often_is_promoted(agent):
    """A search of the names for each group took longer than the watchdog allows."""
    job = with_groups(small_job(), 10000) | {"ID": "groups"}
    job["TaskGroups"] = [group | {"Count": 1} for group in job["TaskGroups"]]
    agent.put("/v1/jobs", {"Job": job})
    deployment = wait_until(lambda: agent.get("/v1/job/groups/deployment"))["ID"]
    names = {"DeploymentID": deployment, "Groups": ["g7", "g1"] * 25000}
    agent.put(f"/v1/deployment/promote/{deployment}", names)
    groups = agent.get(f"/v1/deployment/{deployment}")["TaskGroups"]
    purge(agent, "groups")
    assert {name for name, state in groups.items() if state["Promoted"]} == {"g1", "g7"}


def run_to_end(agent, name, **task):
    """Returns the events of a task that is not restarted."""
    job = small_job(**task) | {"ID": name, "Type": "batch", "Datacenters": ["*"]}
    job["TaskGroups"][0] |= {"Count": 1} | NO_RETRY
    agent.put("/v1/jobs", {"Job": job})
    (alloc,) = wait_until(
        lambda: [a for a in agent.allocs(name) if a["ClientStatus"] in ("failed", "complete")],
        what="the job's end",
    )
    return " ".join(event["DisplayMessage"] for event in alloc["TaskStates"]["t"]["Events"])


DOUBLING = {"V00": "x" * 16} | {f"V{i + 1:02}": f"${{V{i:02}}}" * 2 for i in range(20)}
LARGE = {"Env": {"V": "x" * 100000}}
EXPANDING = {
    "env": {"Env": DOUBLING},
    "meta": {"Meta": {k: v.replace("${", "${NOMAD_META_") for k, v in DOUBLING.items()}},
    "config": LARGE | {"Config": {"command": "/bin/true", "args": ["${V}"] * 100}},
    "artifact": LARGE | {"Artifacts": [{"GetterSource": "http://127.0.0.1:9/" + "${V}" * 100}]},
    "template": LARGE | {"Templates": [{"EmbeddedTmpl": "x", "DestPath": "${V}" * 100}]},
}


@pytest.mark.parametrize("place", EXPANDING)
def test_references_insert_a_limited_amount_of_text(agent, place):
    assert "insert too much text" in run_to_end(agent, place, **EXPANDING[place])


@pytest.mark.extended
def test_the_allocations_of_a_job_share_the_text_that_references_insert(agent):
    check = {"Type": "http", "Path": "/" + "${V}" * 39, "Interval": 10**12, "Timeout": 10**9}
    service = {"Name": "shared", "Provider": "nomad", "PortLabel": "9", "Checks": [check]}
    sleeps = {"Config": {"command": "sleep", "args": ["1000"]}}
    job = small_job(Services=[service], **LARGE, **sleeps) | {"ID": "share", "Datacenters": ["*"]}
    job["TaskGroups"][0]["Count"] = 20
    agent.put("/v1/jobs", {"Job": job})
    wait_until(lambda: "the number of the allocation" in str(agent.allocs("share")))
    wait_until(lambda: len(agent.get("/v1/service/shared") or []) == (64 << 20) // 3900000)
    purge(agent, "share")


@pytest.mark.parametrize("excess", ["labels", "optional", "canaries"])
def test_names_and_canaries_count_towards_the_setup(agent, excess):
    job = small_job(Env={f"V{i}": "" for i in range(10000)})
    group, names = job["TaskGroups"][0], [f"n{i}" + "x" * 10000 for i in range(50)]
    group["Count"] = 300
    assert agent.http("PUT", "/v1/job/small/plan", {"Job": job})[0] == 200
    if excess == "labels":
        group["Networks"] = [{"DynamicPorts": [{"Label": name} for name in names[:10]]}]
    elif excess == "optional":
        job |= {"Type": "batch", "ParameterizedJob": {"MetaOptional": names}}
    else:
        group["Update"] = {"Canary": 200}
    assert_refused(agent.http("PUT", "/v1/job/small/plan", {"Job": job}), "to set up")


@pytest.mark.parametrize("kind", ["service", "sysbatch"])
@pytest.mark.parametrize("part", ["text", "blocks"])
def test_a_group_counts_once_for_each_allocation(agent, kind, part):
    templates = [{"DestPath": f"local/{i}", "EmbeddedTmpl": "x"} for i in range(1700)]
    if part == "text":
        templates = [templates[0] | {"EmbeddedTmpl": "x" * 3000000}]
    job = small_job(Templates=templates) | {"ID": "twice", "Type": kind}
    job["TaskGroups"].append(small_job()["TaskGroups"][0] | {"Name": "small", "Count": 500})
    job["TaskGroups"][0]["Count"] = 200
    assert agent.http("PUT", "/v1/job/twice/plan", {"Job": job})[0] == 200
    job["TaskGroups"][0]["Count"] = 500
    assert_refused(agent.http("PUT", "/v1/job/twice/plan", {"Job": job}), "the limit is 1024 MiB")


def test_the_fields_of_a_job_count_once_for_each_group(agent):
    def plan(groups):
        job = with_groups(group_with(Count=1), groups)
        job["UI"] = {"Links": [{"Label": "l", "Url": "x" * 1000000}]}
        return agent.http("PUT", "/v1/job/small/plan", {"Job": job})

    assert plan(100)[0] == 200
    assert_refused(plan(200), "a node keeps them for each (the limit is 128 MiB)")


def test_a_node_keeps_only_the_group_that_it_runs(agent):
    """The other groups still count for the task's share of inserted text, which is 128 KiB."""
    job = with_groups(small_job(), 1000) | {"ID": "one", "Type": "batch", "Datacenters": ["*"]}
    group = small_job(Meta={"m": "x" * 1000}, Env={"V": "${NOMAD_META_m}" * 200})["TaskGroups"][0]
    job["TaskGroups"].append(group | {"Count": 1} | NO_RETRY)
    agent.put("/v1/jobs", {"Job": job})
    (alloc,) = wait_until(lambda: [a for a in agent.allocs("one") if a["ClientStatus"] == "failed"])
    assert "insert too much text" in str(alloc["TaskStates"])
    record = f"{agent.data_dir}/client/allocs/{alloc['ID']}"
    size = wait_until(lambda: agent.host.run("stat", "-c", "%s", record, check=False).stdout)
    assert int(size) < 16384
    assert len(agent.get(f"/v1/allocation/{alloc['ID']}")["Job"]["TaskGroups"]) == 1001
    purge(agent, "one")


def test_a_service_that_an_update_takes_beyond_the_limit_is_reported(agent):
    env = LARGE["Env"] | {f"W{i}": "${V}" for i in range(3)}
    run_with_services(agent, "shrinks", [{"Name": "shrinks", "Provider": "nomad"}], Env=env)
    wait_until(lambda: agent.get("/v1/service/shrinks"))
    job = agent.get("/v1/job/shrinks")
    job["TaskGroups"] += [small_job()["TaskGroups"][0] | {"Name": f"g{i}"} for i in range(300)]
    agent.put("/v1/jobs", {"Job": job})
    wait_until(lambda: "is not registered: references" in str(agent.allocs("shrinks")))
    purge(agent, "shrinks")


def test_services_count_the_ports_that_they_search(agent):
    job = small_job(Services=[{"Name": f"s{i}", "Provider": "nomad"} for i in range(9000)])
    assert agent.http("PUT", "/v1/job/small/plan", {"Job": job})[0] == 200
    job["TaskGroups"][0]["Networks"] = [{"DynamicPorts": [{"Label": f"p{i}"} for i in range(999)]}]
    assert_refused(agent.http("PUT", "/v1/job/small/plan", {"Job": job}), "to set up")


def template(text, **more):
    return {"Templates": [{"EmbeddedTmpl": text, "DestPath": "local/x"} | more]}


def test_templates_write_no_more_secrets_than_the_task_has_memory(agent):
    large = template("{{ range loop 11000 }}%s{{ end }}" % ("x" * 1000), DestPath="secrets/x")
    events = run_to_end(agent, "secrets", Resources={"MemoryMB": 10}, **large)
    assert "would hold more than the task's 10 MB" in events
    own_mount = {"MemoryMB": 10, "SecretsMB": 1000}
    assert "the task's 10 MB" in run_to_end(agent, "mounted", Resources=own_mount, **large)


def test_a_mount_for_secrets_is_no_larger_than_the_tasks_memory(agent):
    script = "exit $(df -m --output=size $NOMAD_SECRETS_DIR | tail -1)"
    config = {"command": "/bin/sh", "args": ["-c", script]}
    own_mount = {"MemoryMB": 20, "SecretsMB": 100}
    assert "Exit Code: 20" in run_to_end(agent, "capped", Resources=own_mount, Config=config)


@pytest.mark.parametrize("name, top", [("plain", "secrets"), ("referred", "${TOP}")])
def test_the_directories_of_templates_count_as_secrets(agent, name, top):
    deep = [{"EmbeddedTmpl": "x", "DestPath": f"{top}/{i}/{'d/' * 1000}f"} for i in range(11)]
    small = {"Resources": {"MemoryMB": 10}, "Env": {"TOP": "secrets"}}
    assert "No space left" in run_to_end(agent, name, Templates=deep, **small)


CALLS = "".join(f"(?{i})" for i in range(1, 10))
PATTERNS = {
    "calls": (f"(?:{CALLS}){{1900}}" + "()" * 9, 1, False),
    "calls with blanks": (f"(?x)(?:{CALLS}) {{1900}}" + "()" * 9, 1, False),
    "copies": ("(?:(?:ab){60}){60}", 1000, False),
    "caseless ranges": ("(?i)" + "[ -\u07ff]" * 200, 200, False),
    "address": (r"^(\d{1,3}\.){3}\d{1,3}$", 1000, True),
    "uuid": (r"(?i)^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$", 1000, True),
}


@pytest.mark.parametrize("name", PATTERNS)
def test_a_pattern_is_charged_for_what_it_expands_to(agent, name):
    pattern, count, is_valid = PATTERNS[name]
    rule = {"LTarget": "${node.class}", "Operand": "regexp", "RTarget": pattern}
    answer = agent.put("/v1/validate/job", {"Job": small_job() | {"Constraints": [rule] * count}})
    assert not answer["Error"] if is_valid else "steps" in answer["Error"]


MATCHES = {
    "graphemes": (r"\X+\d", "\U0001F1E6", 4000),
    "script run": (r"^(*sr:.+)\d", "a", 300000),
    "comment": (r"\pL{60000}(?#{)|\d$", "a" * 59999 + "1", 16),
    "lookbehind": (r"(?<=b\pL{9000}|\pL{9000}b)|\d", "a", 900000),
    "groups": (r"a{0,200}?\d(?:x" + "()" * 2000 + ")?", "a", 12000),
    "skipped alternatives": ("(?:" + "|" * 5000 + r")\b\B|1", "a", 300),
    "wide class": ("[^" + r"\H" * 200 + r"]+\d|1", "\u3000", 4000),
}


@pytest.mark.parametrize("name", MATCHES)
@pytest.mark.extended
def test_a_match_is_charged_for_work_that_does_not_advance(agent, name):
    pattern, unit, count = MATCHES[name]
    path = "/v1/jobs?prefix=matched&filter=" + quote(f"Meta.text matches `{pattern}`")
    for text, status in ((unit[0] + "1", 200), (unit * count, 400)):
        job = small_job() | {"ID": "matched", "Meta": {"text": text}}
        job["TaskGroups"][0]["Count"] = 0
        agent.put("/v1/jobs", {"Job": job})
        assert agent.http("GET", path)[0] == status
    purge(agent, "matched")


LARGE_PATTERNS = {
    "assertions": "(?:|){13}" + r"\B" * 14000 + r"\b|$",
    "alternatives": "(?:" + "|" * 20000 + r")\b\B|$|N",
}


@pytest.mark.parametrize("name", LARGE_PATTERNS)
def test_the_match_of_a_large_pattern_is_interrupted(agent, name):
    rule = {"LTarget": "a" * 16, "Operand": "regexp", "RTarget": LARGE_PATTERNS[name]}
    job = small_job() | {"ID": "large", "Datacenters": ["*"]}
    job["TaskGroups"][0] |= {"Count": 1, "Affinities": [rule | {"Weight": 1}] * 12}
    status, _, body = agent.http("PUT", "/v1/job/large/plan", {"Job": job})
    assert status == 400 and "scheduling the job takes too many steps" in str(body)


def test_comparisons_are_charged_for_their_text(agent):
    rule = {"LTarget": "${node.unique.name}", "Operand": "<", "RTarget": "1" * 30000, "Weight": 1}
    job = small_job() | {"Datacenters": ["*"], "Affinities": [rule] * 100}
    job["TaskGroups"][0]["Count"] = 1
    answer = agent.http("PUT", "/v1/job/small/plan", {"Job": with_groups(job, 5)})
    assert_refused(answer, "too many steps")


def test_the_datacenters_of_a_job_have_a_total_size(agent):
    job = small_job() | {"Datacenters": ["*" * 500] * 40}
    assert_refused(agent.http("PUT", "/v1/jobs", {"Job": job}), "the limit is 16 KiB")


def test_a_volume_has_a_small_budget_for_its_constraints(agent):
    """They are checked on the event loop."""
    rule = {"LTarget": "a" * 1000, "Operand": "regexp", "RTarget": r"a{0,99}?(?=1)|$"}
    volume = {"Name": "costly", "PluginID": "mkdir", "Constraints": [rule] * 60}
    answer = agent.http("PUT", "/v1/volume/host/create", {"Volume": volume})
    assert_refused(answer, "the limit is 3000000")


def test_a_pattern_is_refused_before_it_expands(agent):
    pattern = "(?:" + "a{0}" * 1000 + "){9000}"
    rule = {"LTarget": "a", "Operand": "regexp", "RTarget": pattern}
    answer = agent.put("/v1/validate/job", {"Job": small_job() | {"Constraints": [rule]}})
    assert "too large when compiled (the limit is 1536 KiB)" in answer["Error"]


@pytest.mark.parametrize(
    "start, error",
    [("a" * 5000, "the limit is 96 KiB"), ("a[[:<:]]{45000}", "too many steps")],
    ids=["literal", "word boundaries"],
)
def test_a_pattern_with_references_has_a_smaller_size_limit(agent, start, error):
    """PCRE2 scans the whole compiled pattern for each reference, and cannot be interrupted."""
    rule = {"LTarget": "a", "Operand": "regexp", "RTarget": start + r"(b)\1"}
    answer = agent.put("/v1/validate/job", {"Job": small_job() | {"Constraints": [rule]}})
    assert error in answer["Error"]


@pytest.mark.parametrize("pattern", [r"(?<=b)b", r"[(*]", r"\\group", r"\177"])
def test_a_pattern_that_only_looks_costly_reads_a_long_text(agent, pattern):
    job = small_job() | {"ID": "read", "Meta": {"text": "ab" * 10000}}
    job["TaskGroups"][0]["Count"] = 0
    agent.put("/v1/jobs", {"Job": job})
    condition = quote(f"Meta.text matches `aa|{pattern}|b$`")
    assert len(agent.get(f"/v1/jobs?prefix=read&filter={condition}")) == 1
    purge(agent, "read")


def test_only_the_first_errors_of_a_rendering_get_an_event(agent):
    text = '{{ with nomadVar "nomad/jobs/errors" }}{{ .n.Value | parseInt }}{{ end }}'
    templates = [{"EmbeddedTmpl": text, "DestPath": f"local/{i}"} for i in range(50)]
    job = small_job(Config={"command": "/bin/sleep", "args": ["1000"]}, Templates=templates)
    job["TaskGroups"][0]["Count"] = 1
    agent.put("/v1/var/nomad/jobs/errors", {"Items": {"n": "1"}})
    agent.put("/v1/jobs", {"Job": job | {"ID": "errors", "Datacenters": ["*"]}})
    agent.wait_allocs("errors")
    agent.put("/v1/var/nomad/jobs/errors", {"Items": {"n": "one"}})
    last = "47 more files stay as they were"
    wait_until(lambda: last in str(agent.allocs("errors")), what="the count of the other errors")
    assert "stays as it was" in str(agent.allocs("errors"))
    purge(agent, "errors")


def test_env_templates_have_a_limited_number_of_variables(agent):
    many = template("{{ range $i := loop 200001 }}V{{ $i }}=\n{{ end }}", Envvars=True)
    assert "too many variables (the limit is 200000)" in run_to_end(agent, "variables", **many)


@pytest.mark.extended
def test_watched_values_take_a_limited_amount_of_memory(agent):
    service = {"Name": "big", "Provider": "nomad", "Address": "192.0.2.1", "Tags": ["x" * 900000]}
    job = small_job(Config={"command": "/bin/sleep", "args": ["1000"]}, Services=[service])
    job["TaskGroups"][0]["Count"] = 1
    agent.put("/v1/jobs", {"Job": job | {"ID": "big", "Datacenters": ["*"]}})
    wait_until(lambda: agent.get("/v1/service/big"), what="the registration")
    # Each task reads 36 MB, which is within its own limit and counts twice for the namespace.
    text = '{{ range $i := loop 40 }}{{ len (nomadService 1 (print "%d-" $i) "big") }}{{ end }}'
    group = job["TaskGroups"][0]
    task = group["Tasks"][0] | {"Services": []}
    tasks = [task | {"Name": f"t{i}"} | template(text % i) for i in range(5)]
    job |= {"ID": "watches", "Datacenters": ["*"]}
    agent.put("/v1/jobs", {"Job": job | {"TaskGroups": [group | NO_RETRY | {"Tasks": tasks}]}})
    wait_until(lambda: "(the limit is 256 MiB)" in str(agent.allocs("watches")), what="the refusal")
    purge(agent, "big", "watches")


def test_references_that_are_never_closed_take_linear_time(agent):
    """A search for the end from each of them took longer than the watchdog allows."""
    assert "V is too large" in run_to_end(agent, "unclosed", Env={"V": "${" * 1900000 + "}"})


def test_a_dispatch_is_limited_like_a_job(agent):
    job = small_job() | {"ID": "parent", "Type": "batch"}
    job["ParameterizedJob"] = {"MetaOptional": ["m"]}
    group = job["TaskGroups"][0]
    group["Networks"] = [{"Device": "x" * 1000000}]
    group["Tasks"] = [group["Tasks"][0] | {"Name": f"t{i}"} for i in range(100)]
    agent.put("/v1/jobs", {"Job": job})
    path = "/v1/job/parent/dispatch"
    assert_refused(agent.http("PUT", path, {"Count": 100}), "each allocation has a copy")
    assert_refused(agent.http("PUT", path, {"Meta": {"m": "x" * 1000000}}), "the limit is 250000")


def test_many_forbidden_drivers_are_refused_with_the_reason(agent):
    rules = {"Name": "strict", "Capabilities": {"EnabledTaskDrivers": ["exec"]}}
    agent.put("/v1/namespace/strict", rules)
    job = small_job(Driver="x" * 300) | {"Namespace": "strict"}
    group = job["TaskGroups"][0]
    group["Tasks"] = [group["Tasks"][0] | {"Name": f"t{i}"} for i in range(100)]
    _, _, text = agent.http("PUT", "/v1/jobs", {"Job": with_groups(job, 5)})
    assert 'are not allowed in namespace "strict"' in text


def test_a_long_constraint_is_shortened_in_metrics(agent):
    racks = ",".join(f"rack-{i}" for i in range(700))
    rule = {"LTarget": "${meta.rack}", "Operand": "set_contains_any", "RTarget": racks}
    job = with_groups(small_job(), 1000) | {"ID": "racks", "Datacenters": ["*"]}
    job["TaskGroups"] = [group | {"Count": 1} for group in job["TaskGroups"]]
    job["Constraints"] = [rule]
    path = "/v1/evaluation/" + agent.put("/v1/jobs", {"Job": job})["EvalID"]
    failed = wait_until(lambda: agent.get(path)["FailedTGAllocs"], what="the evaluation's end")
    purge(agent, "racks")
    (reason,) = failed["g999"]["ConstraintFiltered"]
    assert reason.startswith("${meta.rack} set_contains_any rack-0,") and len(reason) == 515


@pytest.mark.extended
def test_large_allocations_are_planned_and_streamed_in_parts(agent):
    """Twelve of them exceed an entry of the log, and their events exceed a line."""
    job = small_job(User="there-is-none", Resources={"CPU": 1, "MemoryMB": 10})
    job |= {"ID": "large", "Type": "batch", "Datacenters": ["*"]}
    network = {"Device": "\1" * 500000}
    later = {"ReschedulePolicy": {"Attempts": 1, "Delay": 3000 * 10**9, "Interval": 10**14}}
    job["TaskGroups"][0] |= NO_RETRY | later | {"Count": 12, "Networks": [network]}
    index = agent.put("/v1/jobs", {"Job": job})["Index"]
    wait_until(lambda: len(agent.allocs("large")) == 12, what="the allocations")
    planned = {a["ID"] for a in agent.allocs("large")}
    with closing(HTTPConnection("127.0.0.1", agent.port, timeout=PATIENCE)) as connection:
        with Namespace(agent.host.leader):
            connection.request("GET", f"/v1/event/stream?topic=Allocation:large&index={index}")
        stream = connection.getresponse()
        while planned:
            line = stream.readline()
            assert len(line) < 13 << 20  # The limit, and one event of 3 MB or a little more.
            assert b"Events" not in line or len(line) > 3000000
            planned -= {event["Key"] for event in json.loads(line).get("Events", [])}
    purge(agent, "large")


def test_a_large_service_keeps_no_other_from_being_registered_or_reported(agent):
    def service(name, tags):
        return {"Name": name, "Provider": "nomad", "Address": "192.0.2.1", "Tags": tags}

    value = "${NOMAD_META_x}"
    services = [service("huge", [value] * 30), service(value * 30, []), service("plain", [])]
    task = {"Config": {"command": "/bin/sleep", "args": ["1000"]}, "Meta": {"x": "x" * 50000}}
    job = small_job(Services=services, **task) | {"ID": "services", "Datacenters": ["*"]}
    job["TaskGroups"][0]["Count"] = 3
    agent.put("/v1/jobs", {"Job": job})
    wait_until(lambda: len(agent.get("/v1/service/plain") or []) == 3, what="the registrations")
    alloc, *_ = agent.wait_allocs("services", count=3)
    events = agent.get(f"/v1/allocation/{alloc['ID']}")["TaskStates"]["t"]["Events"]
    purge(agent, "services")
    reason = 'service "huge" is not registered: it is too large (the limit is 1 MiB)'
    assert f"{reason} (1 more service is affected)" in [e["DisplayMessage"] for e in events]


def test_dynamic_ports_are_found_among_many_static_ones(agent):
    static = [{"Label": f"s{i}", "Value": 20000 + i} for i in range(10000)]
    dynamic = [{"Label": f"d{i}"} for i in range(1500)]
    job = small_job() | {"Datacenters": ["*"]}
    network = {"ReservedPorts": static, "DynamicPorts": dynamic}
    job["TaskGroups"][0] |= {"Count": 1, "Networks": [network]}
    assert not agent.put("/v1/job/small/plan", {"Job": job})["FailedTGAllocs"]


def test_texts_that_the_servers_keep_are_limited(agent):
    agent.put("/v1/jobs", {"Job": small_job()})
    answer = agent.http("PUT", f"/v1/job/small/versions/{'x' * 513}/tag", {"Version": 0})
    assert_refused(answer, "the limit is 512 bytes")
    for more in ({"Message": "x" * 70000}, {"Meta": {"key": "x" * 70000}}):
        answer = agent.http("PUT", "/v1/job/small/scale", {"Target": {"Group": "g"}} | more)
        assert_refused(answer, "the limit is 64 KiB")
    begin = {"AuthMethodName": "m", "RedirectURI": "http://localhost/", "ClientNonce": "x" * 2049}
    assert_refused(agent.http("PUT", "/v1/acl/oidc/auth-url", begin), "the limit is 2048 bytes")


def test_the_variables_that_a_job_follows_are_limited(agent):
    def submit(source):
        job = small_job(Artifacts=[{"GetterSource": f"http://127.0.0.1:9/{source}"}])
        return agent.http("PUT", "/v1/jobs", {"Job": job})

    items = {"Items": {"short": "x", "long": "x" * 4097}}
    wait_until(lambda: agent.http("PUT", "/v1/var/v", items)[0] == 200, what="a root key")
    assert submit("{{v/short}}" * 1000)[0] == 200
    assert_refused(submit("{{v/short}}" * 1001), "the limit is 1000")
    assert_refused(submit("{{v/long}}"), "the limit is 4096 bytes")
    for i in range(140):
        agent.put(f"/v1/var/w{i}", {"Items": {"value": "x", "other": "x" * 65000}})
    assert submit("{{w0}}" * 1000)[0] == 200
    assert_refused(submit("".join(f"{{{{w{i}}}}}" for i in range(140))), "the limit is 8 MiB")


def test_a_region_that_is_listed_twice_is_refused(agent):
    job = small_job() | {"Multiregion": {"Regions": [{"Name": "global"}] * 2}}
    assert_refused(agent.http("PUT", "/v1/jobs", {"Job": job}), "listed twice")


def test_an_event_stream_has_a_limited_number_of_keys(agent):
    topics = {"Job": [str(i) for i in range(2001)]}
    error = rpc.open_stream(agent.host, "Event.Stream", {"Topics": topics}, None)
    assert "the limit is 2000" in error


def test_services_with_many_tags_are_listed(agent):
    def service(i):
        tags = [f"{i}-{k}" for k in range(49000)] + ["shared"]
        return {"Name": "tagged", "Provider": "nomad", "PortLabel": f"p{i}", "Tags": tags}

    job = small_job(Driver="raw_exec", Config={"command": "/bin/sleep", "args": ["1000"]})
    ports = [{"Label": f"p{i}"} for i in range(4)]
    group = {"Count": 1, "Networks": [{"DynamicPorts": ports}]}
    job["TaskGroups"][0] |= group | {"Services": [service(i) for i in range(4)]}
    agent.put("/v1/jobs", {"Job": job | {"ID": "tagged", "Datacenters": ["*"]}})
    wait_until(lambda: len(agent.get("/v1/service/tagged")) == 4, what="the services")
    assert len(agent.get("/v1/services")[0]["Services"][0]["Tags"]) == 4 * 49000 + 1


def group_with(**fields):
    job = small_job()
    job["TaskGroups"][0] |= fields
    return job


DISTINCT = {"Operand": "distinct_property", "LTarget": "${node.datacenter}"}
SPREAD = {"Attribute": "${node.datacenter}", "Weight": 1}
REPEATED_FOR_EACH_PLACEMENT = {
    "spreads": (group_with(Spreads=[SPREAD] * 65), 64),
    "spread attribute": (group_with(Spreads=[SPREAD | {"Attribute": "x" * 513}]), 512),
    "distinct": (group_with(Constraints=[DISTINCT] * 33) | {"Constraints": [DISTINCT] * 32}, 64),
    "distinct attribute": (group_with(Constraints=[DISTINCT | {"LTarget": "x" * 513}]), 512),
    "volume": (group_with(Volumes={"v": {"Type": "host", "Source": "x" * 513}}), 512),
    "datacenter": (small_job() | {"Datacenters": ["*" * 513]}, 512),
    "canaries": (group_with(Update={"Canary": 10**9}), 50000),
    "groups": (with_groups(group_with(Count=10), 4000), 100),
    "identities": (small_job(Identities=[{"Name": f"i{i}"} for i in range(65)]), 64),
}


@pytest.mark.parametrize("name", REPEATED_FOR_EACH_PLACEMENT)
def test_what_each_placement_repeats_is_limited(agent, name):
    job, limit = REPEATED_FOR_EACH_PLACEMENT[name]
    assert_refused(agent.http("PUT", "/v1/job/small/plan", {"Job": job}), f"the limit is {limit}")


def test_missing_volumes_take_limited_work_and_explanation(agent):
    def plan(volumes):
        volume = {"Type": "host", "Source": "x" * 400, "PerAlloc": True}
        job = group_with(Count=20000, Volumes={f"v{i}": volume for i in range(volumes)})
        return agent.http("PUT", "/v1/job/small/plan", {"Job": job | {"Datacenters": ["*"]}})

    failed = plan(1)[2]["FailedTGAllocs"]["g"]
    assert failed["CoalescedFailures"] == 19999 and json.dumps(failed).count("is not there") == 100
    assert_refused(plan(16), "too many steps")


def test_an_identity_has_a_limited_size(agent):
    job = small_job(Identities=[{"Name": "i", "Audience": ["x" * 70000], "File": True}])
    job["TaskGroups"][0]["Count"] = 1
    agent.put("/v1/jobs", {"Job": job | {"ID": "signed", "Datacenters": ["*"]}})
    wait_until(lambda: "(the limit is 64 KiB)" in str(agent.allocs("signed")), what="the refusal")
    purge(agent, "signed")
