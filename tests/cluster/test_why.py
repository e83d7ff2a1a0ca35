# SPDX-License-Identifier: Apache-2.0
"""Breaks one cluster in all the ways of breakages.py, and compares every view of the diagnoses."""

import json
import re
import shlex

import fleet
import pytest
from breakages import JOBS, NODES, PORT, SECRET, on
from browser import Browser
from cluster import wait_until
from conftest import need_binary
from jobs import commands, put

ACL = "acl { enabled = true }\n"
HEARTBEAT = 'heartbeat_grace = "10s"\n min_heartbeat_ttl = "1s"'
CLIENT = 'memory_total_mb = 8000\n cpu_total_compute = 8000\n host_volume "%s" { path = "/srv" }\n'
QUOTA = 'name = "small"\nlimit {\n region = "global"\n region_limit { memory = 100 }\n}'
S390X = b"\x7fELF\2\2\1" + bytes(9) + b"\0\2\0\x16" + bytes(200)
HEALTH = ["inactive", "healthy", "progressing", "degraded", "failing"]


def namespace_of(name):
    return "team" if name == "greedy" else "default"


def diagnose(server, name):
    return server.get(f"/v1/jobs/diagnosis?job={name}&namespace={namespace_of(name)}")[0]


def submit(server, name, text):
    server.cli("job", "run", "-detach", "-", stdin=text.replace("NAME", name))


def why(server, *args):
    return server.cli("job", "why", *args).stdout


def start_cluster(hosts):
    server = fleet.server(hosts[0], HEARTBEAT, ACL).start()
    clients = {}
    for host in hosts[1:]:
        settings = CLIENT % host.label + ('node_pool = "gpu"' if host.label == "h5" else "")
        clients[host.label] = fleet.client(host, hosts[:1], settings, ACL).start()
    server.wait_leader()
    server.token = server.put("/v1/acl/bootstrap")["SecretID"]
    server.wait_nodes(len(clients))
    put(hosts[1], "/srv/foreign", S390X)
    hosts[1].run("chmod", "755", "/srv/foreign")
    hosts[1].start_unit("files", "busybox", "httpd", "-f", "-p", "127.0.0.1:7300", "-h", "/srv")
    server.cli("quota", "apply", "-", stdin=QUOTA)
    server.cli("namespace", "apply", "-quota=small", "team")
    for name in ("typo", "chatty", "forgetful"):
        server.cli("var", "put", f"nomad/jobs/{name}", f"password={SECRET}")
    return server, clients


@pytest.fixture(scope="module")
def agents(module_hosts):
    need_binary()
    return start_cluster(module_hosts(5))


@pytest.fixture(scope="module")
def server(agents):
    server, clients = agents
    healthy = [name for name, breakage in JOBS.items() if breakage.first]
    for name in healthy:
        submit(server, name, JOBS[name].first)
    wait_until(lambda: all(diagnose(server, name)["Health"] == "healthy" for name in healthy))
    clients["h3"].host.cut()
    server.cli("node", "drain", "-enable", "-yes", "-detach", "-m", "new disks", "h4")
    for name, breakage in JOBS.items():
        if breakage.text:
            submit(server, name, breakage.text)
        if breakage.command:
            server.cli(*breakage.command.replace("NAME", name).split())
    return server


@pytest.fixture(scope="module")
def page(server):
    with Browser(server) as browser:
        browser.screen(400, "light")
        token = server.put("/v1/acl/token/onetime")["OneTimeToken"]["OneTimeSecretID"]
        browser.open(f"/ui/jobs?ott={token}")
        browser.see("latecomer")
        yield browser
        assert browser.complaints() == []


def check_first_screen(page, path, breakage):
    page.open(path)
    page.wait_for(f"#diagnosis[data-health={breakage.health}]")
    heading = "document.querySelector('#diagnosis h2')"
    assert re.search(breakage.cause, page.evaluate(f"{heading}.textContent"))
    assert page.evaluate(f"{heading}.getBoundingClientRect().bottom < innerHeight")
    green = page.count("#diagnosis.good, .title .good, .bar .good")
    assert bool(green) == (breakage.health == "healthy")


def await_diagnosis(read, breakage):
    def matching():
        found = read()
        assert (found["Health"], found.get("Kind")) == breakage[:2], found
        assert re.search(breakage.cause, found["Summary"]), found["Summary"]
        return found

    return wait_until(matching, what=breakage.cause)


def await_job(server, name):
    return await_diagnosis(lambda: diagnose(server, name), JOBS[name])


@pytest.mark.parametrize("name", JOBS)
def test_every_view_of_a_job_names_the_cause(server, page, name):
    breakage, namespace = JOBS[name], namespace_of(name)
    found = await_job(server, name)
    headline = f'Job "{name}" is {breakage.health}: .*{breakage.cause}'
    shown = why(server, f"-namespace={namespace}", name)
    assert re.match(headline, shown), shown
    assert "\n  Next:  nomad " in shown and SECRET not in shown + json.dumps(found)
    status = server.cli("job", "status", f"-namespace={namespace}", name).stdout
    assert re.search(f"Health += {breakage.health}\n", status)
    assert breakage.health == "healthy" or re.search(headline, status)
    check_first_screen(page, f"/ui/jobs/{name}@{namespace}", breakage)


@pytest.mark.parametrize("name", NODES)
def test_every_view_of_a_node_names_the_cause(server, page, name):
    breakage = NODES[name]
    (node,) = [n["ID"] for n in server.get("/v1/nodes") if n["Name"] == name]
    await_diagnosis(lambda: server.get(f"/v1/nodes/diagnosis?node={node}")[0], breakage)
    shown = server.cli("node", "why", name).stdout
    assert re.match(f'Node "{name}" is {breakage.health}: .*{breakage.cause}', shown), shown
    check_first_screen(page, f"/ui/clients/{node}", breakage)


def test_the_list_and_the_metrics_agree(server):
    for name in JOBS:
        await_job(server, name)
    listed = {row["ID"]: row for row in server.get("/v1/jobs/diagnosis?namespace=*")}
    table = server.cli("job", "status", "-namespace=*").stdout
    gauges = {
        (gauge["Name"], gauge["Labels"].get("job")): gauge
        for gauge in server.get("/v1/metrics")["Gauges"]
    }
    assert re.search("^backup/periodic.* failing$", table, re.M)
    assert listed.keys() == JOBS.keys()
    for name, breakage in JOBS.items():
        assert re.search(breakage.cause, listed[name]["Summary"])
        assert re.search(f"^{name} .* {breakage.health}$", table, re.M)
        assert gauges["nomad.nomad.job_health", name]["Value"] == HEALTH.index(breakage.health)
        problem = gauges.get(("nomad.nomad.job_problem", name), {"Labels": {}})["Labels"]
        assert problem.get("cause") == (breakage.kind if breakage.health in HEALTH[3:] else None)


@pytest.mark.parametrize(
    ("name", "evidence"),
    [
        ("crash", r"next restart is due (5\dm|1h).*\| cannot open the database"),
        ("segfault", "No restart is left.*next reschedule is due 5.m"),
        ("sick", "Its output is: .*Not Found"),
        ("report", "No reschedule attempt is left"),
        ("candidate", "Next:  nomad job promote candidate\n"),
        ("halted", "Next:  nomad job revert halted 0\n"),
        ("evacuated", 'started by token "Bootstrap Token" with the message: new disks'),
    ],
)
def test_the_evidence_is_shown(server, name, evidence):
    await_job(server, name)
    assert re.search(evidence, why(server, name), re.S), why(server, name)


def test_the_suggested_commands_and_the_manual_run_as_printed(server):
    suggested = {await_job(server, name)["Causes"][0]["Command"] for name in JOBS}
    for command in suggested:
        if not re.match("nomad (job (start|promote|revert)|var put)", command):
            server.cli(*shlex.split(command)[1:])
    address = f"NOMAD_ADDR=http://{server.host.address}:4646"
    script = commands("diagnosis.md", "why", "script")
    settings = [address, f"NOMAD_TOKEN={server.token}", "JOB=crash", "NODE=h4"]
    assert server.host.run("env", *settings, "sh", "-ec", script).stdout.endswith("\nfailing\n")


def test_a_plan_names_the_node_of_a_configured_volume(server):
    await_job(server, "database")
    plan = server.cli("job", "plan", "-", stdin=JOBS["database"].first, check=False).stdout
    assert 'waits for host volume "h3" on node h3, which is down' in plan


def test_job_run_prints_the_diagnosis(server):
    text = JOBS["latecomer"].text.replace("NAME", "latecomer")
    done = server.cli("job", "run", "-", stdin=text, check=False)
    assert done.returncode == 2 and JOBS["latecomer"].cause in done.stdout
    server.host.write("/tmp/candidate.hcl", JOBS["candidate"].text.replace("NAME", "candidate"))
    flags = [f"-address=http://{server.host.address}:4646", f"-token={server.token}"]
    server.host.start_unit("follow", "nomad", "job", "run", *flags, "/tmp/candidate.hcl")
    wait_until(lambda: "nomad job promote candidate" in server.host.journal("follow"))
    server.host.run("systemctl", "stop", "follow")


def make_token(server, name, rules):
    server.put(f"/v1/acl/policy/{name}", {"Name": name, "Rules": rules})
    token = server.put("/v1/acl/token", {"Type": "client", "Policies": [name]})
    return "-token=" + token["SecretID"]


def test_a_diagnosis_shows_only_what_the_token_may_read(server):
    team = make_token(server, "team", 'namespace "team" { policy = "read" }')
    jobs = make_token(server, "jobs", 'namespace "default" { capabilities = ["read-job"] }')
    nodes = make_token(server, "nodes", 'node { policy = "read" }')
    submit(server, "rival", on("h2", in_job='namespace = "team"', in_group=PORT % 7301))
    taken = "port 7301 on a node is taken by a job that this token may not read"
    wait_until(lambda: taken in why(server, team, "-namespace=team", "rival"))
    assert "sick" not in why(server, team, "-namespace=team", "-json", "rival")
    visible = json.loads(why(server, team, "-namespace=*", "-json"))
    assert [row["ID"] for row in visible] == ["greedy", "rival"]
    for args in (("job", "why", team, "crash"), ("node", "why", jobs)):
        assert "403" in server.cli(*args, check=False).stderr
    assert "code 3" in why(server, jobs, "crash") and "database" not in why(server, jobs, "crash")
    assert "short by" not in why(server, jobs, "huge")
    assert "new disks" not in why(server, jobs, "-json", "evacuated")
    shown = server.cli("node", "why", nodes, "-json", "h4").stdout
    assert "drain-blocked" in shown and "archive" not in shown


def test_causes_outlive_garbage_collection_and_a_restart(server):
    names = ["reverted", "halted", "retired", "evacuated", "survivor", "backup", "report"]
    for name in names:
        await_job(server, name)
    server.cli("system", "gc")
    assert len(server.allocs("reverted")) == len(server.allocs("evacuated")) == 1
    assert not [j for j in server.get("/v1/jobs") if re.match("report|retired|backup/", j["ID"])]
    server.stop()
    server.start().wait_leader()
    for name in names:
        await_job(server, name)
    assert re.match(r'.*node "h3", which went down and was removed', why(server, "database"))


@pytest.mark.extended
def test_a_node_that_fails_together_with_the_leader_is_not_healthy(server, agents):
    def is_healthy():
        return diagnose(server, "bystander")["Health"] == "healthy"

    host = agents[1]["h5"].host
    submit(server, "bystander", on("h5", in_job='node_pool = "gpu"'))
    wait_until(is_healthy)
    server.stop()
    host.cut()
    server.start().wait_leader()
    wait_until(lambda: 'failing: Node "h5" is not responding' in why(server, "bystander"))
    assert "failing: The node is not responding" in server.cli("node", "why", "h5").stdout
    host.heal()
    wait_until(is_healthy)
    assert len(server.allocs("bystander")) == 1
