# SPDX-License-Identifier: Apache-2.0
"""Tests deployments: rolling updates, canaries and automatic reverts."""

import ast
from datetime import UTC, datetime

import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import blocks_of, job, purge, restart_hard, start_agent
from test_drain import ASKS, VOLUME

FAST = """
update {
  max_parallel     = 1
  min_healthy_time = "100ms"
  health_check     = "task_states"
  %s
}
restart {
  attempts = 0
  mode     = "fail"
}
"""
BAD = "echo no database; sleep 0.3; exit 1"
SERVICE = """
shutdown_delay = "3s"

network {
  port "http" {}
}

service {
  name     = "api"
  port     = "http"
  provider = "nomad"

  check {
    type     = "http"
    path     = "/"
    interval = "1s"
    timeout  = "1s"
  }
}
"""
# As docs/services.md advises, this exceeds the load balancer's DNS refresh interval of one second.
SLOW = FAST.replace("100ms", "3s").replace("task_states", "checks")
SERVES = "cd $NOMAD_TASK_DIR; echo %s >index.html; exec python3 -m http.server $NOMAD_PORT_http"
# This client sends requests continuously, and records each responding version and each failure.
# The pause only sets the rate of the requests.
VISITOR = """
import collections, time, urllib.request
seen = collections.Counter()
while True:
    time.sleep(0.01)
    try:
        with urllib.request.urlopen("http://127.0.0.1/", timeout=10) as page:
            answer = page.read().decode().strip()
    except OSError as error:
        answer = f"failed: {error}"
    seen[answer] += 1
    if seen[answer] == 1 or seen.total() % 50 == 0:
        with open("/tmp/seen.new", "w") as file:
            file.write(repr(dict(seen)))
        __import__("os").rename("/tmp/seen.new", "/tmp/seen")
"""


def good(word):
    return f"echo {word}; exec sleep 100000"


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return start_agent(host)


def run(agent, name, script, update="", count=3, **more):
    agent.run_job(job(name, script, count, in_group=FAST % update, **more), name)
    return agent.get(f"/v1/job/{name}")["Version"]


def latest(agent, name):
    return agent.get(f"/v1/job/{name}/deployment")


def wait_status(agent, name, version, status):
    def has_status():
        found = latest(agent, name)
        return found and found["JobVersion"] == version and found["Status"] == status and found

    return wait_until(has_status, 60, f"deployment of version {version} of {name}: {status}")


def running(agent, name):
    """Returns the job versions of the allocations that should run, by name. A star marks a
    canary."""
    found = [a for a in agent.allocs(name) if a["DesiredStatus"] == "run"]
    star = [(a.get("DeploymentStatus") or {}).get("Canary") for a in found]
    return sorted(f"{a['Name'][-2]}:{a['JobVersion']}{'*' * bool(c)}" for a, c in zip(found, star))


def test_a_version_with_a_tag_is_kept_and_found_by_it(agent):
    for number in range(8):
        run(agent, "kept", good(number), count=1)
        if number == 0:
            agent.cli("job", "tag", "apply", "-name", "gold", "-description", "it works", "kept")
    history = agent.cli("job", "history", "kept").stdout
    assert "Tag Name    = gold\nDescription = it works" in history
    assert [v["Version"] for v in agent.get("/v1/job/kept/versions")["Versions"]][-1] == 0
    again = agent.cli("job", "tag", "apply", "-name", "gold", "kept", check=False)
    assert 'tag "gold" already exists on a different version of job "kept"' in again.stderr
    agent.cli("job", "revert", "-detach", "kept", "gold")
    assert "echo 0;" in str(agent.get("/v1/job/kept"))
    history = agent.cli("job", "history", "-p", "-diff-tag", "gold", "kept").stdout
    reverted, *others, tagged = ["Diff" in part for part in history.split("Version  ")[1:]]
    assert (reverted, set(others), tagged) == (False, {True}, False)
    missing = agent.cli("job", "history", "-p", "-diff-version", "9", "kept", check=False)
    assert "version 9 not found" in missing.stderr
    agent.cli("job", "tag", "unset", "-name", "gold", "kept")
    assert "gold" not in agent.cli("job", "history", "kept").stdout


def test_canaries_wait_for_their_promotion(agent):
    first = wait_status(agent, "can", run(agent, "can", good("one")), "successful")
    assert first["StatusDescription"] == "Deployment completed successfully"
    group = first["TaskGroups"]["g"]
    assert (group["DesiredTotal"], group["PlacedAllocs"], group["HealthyAllocs"]) == (3, 3, 3)
    version = run(agent, "can", good("two"), "canary = 1")
    wait_until(lambda: running(agent, "can") == ["0:0", "0:1*", "1:0", "2:0"], 60, "a canary")
    found = latest(agent, "can")
    assert found["StatusDescription"] == "Deployment is running but requires manual promotion"
    wait_until(lambda: latest(agent, "can")["TaskGroups"]["g"]["HealthyAllocs"] == 1, 60, "health")
    answer = agent.put(f"/v1/deployment/promote/{found['ID']}", {"All": True})
    assert answer["EvalID"]
    wait_status(agent, "can", version, "successful")
    assert running(agent, "can") == ["0:1", "1:1", "2:1"]
    assert agent.get("/v1/job/can")["Stable"]


@pytest.mark.extended
def test_a_deployment_names_both_capacity_and_its_promotion(agent):
    wait_status(agent, "both", run(agent, "both", good("one"), count=1), "successful")
    huge = job("both", memory=1 << 20)
    huge = huge[huge.index('group "g"') : huge.rindex("}")].replace('"g"', '"h"')
    run(agent, "both", good("two"), "canary = 1", count=1, in_job=huge)
    wanted = "waits for a node with capacity, and for the promotion"
    wait_until(lambda: wanted in agent.cli("job", "status", "both").stdout, what="both reasons")
    purge(agent, "both")


def test_a_bad_version_is_reverted_automatically(agent):
    wait_status(agent, "back", run(agent, "back", good("one")), "successful")
    version = run(agent, "back", BAD, 'auto_revert = true\nprogress_deadline = "0"')
    wait_status(agent, "back", version + 1, "successful")
    failed = [d for d in agent.get("/v1/job/back/deployments") if d["JobVersion"] == version]
    assert failed[0]["Status"] == "failed"
    text = "Failed due to unhealthy allocations - rolling back to job version 0"
    assert failed[0]["StatusDescription"] == text
    assert running(agent, "back") == ["0:2", "1:2", "2:2"]
    origin = "Reverted automatically from version 1 to version 0: Failed due to unhealthy"
    assert origin in agent.cli("job", "status", "back").stdout
    assert origin in agent.cli("job", "history", "back").stdout
    newest, bad, _ = agent.get("/v1/job/back/versions")["Versions"]
    assert newest["SubmitTime"] > bad["SubmitTime"]
    assert f'job=back version=1 reason="{text}"' in agent.host.journal("nomad.service")


def test_a_reverted_release_of_a_followed_variable_does_not_return(agent):
    def release(name, value, **others):
        agent.put(f"/v1/var/{name}", {"Items": {"value": value, **others}})

    def version(name):
        return agent.get(f"/v1/job/{name}")["Version"]

    for value, script in (("1", good("one")), ("2", "exit 1"), ("3", good("three"))):
        agent.host.write(f"/srv/releases/{value}/run", script)
    agent.host.start_unit("releases", "python3", "-m", "http.server", "-d", "/srv/releases", "8099")
    wait_until(lambda: agent.host.http("GET", "/", port=8099))
    policy = FAST.replace("100ms", "2s") % 'auto_revert = true\nprogress_deadline = "0"'
    for name, count in (("follows", 1), ("witness", 0)):
        release(name, "1")
        artifact = 'artifact {\n source = "http://127.0.0.1:8099/{{ %s }}/run"\n}' % name
        agent.run_job(job(name, ". local/run", count, in_group=policy, in_task=artifact))
    wait_until(lambda: agent.get("/v1/job/follows")["Stable"])
    earlier = agent.get("/v1/job/follows")
    release("follows", "2")
    wait_until(lambda: version("follows") >= 2, what="the revert")
    release("follows", "2", other="item")
    # One pass of the leader examines both jobs.
    release("witness", "3")
    wait_until(lambda: version("witness") == 1)
    assert version("follows") == 2
    release("follows", "3")
    wait_until(lambda: version("follows") == 3, what="the next release")
    agent.cli("job", "revert", "-detach", "follows", "0")
    release("follows", "3", other="item")
    release("witness", "1")
    wait_until(lambda: version("witness") == 2)
    assert version("follows") == 4
    agent.put("/v1/jobs", {"Job": earlier})
    assert earlier["Follows"].items() <= (agent.get("/v1/job/follows").get("Follows") or {}).items()
    for name in ("follows", "witness"):
        purge(agent, name)
    agent.host.run("systemctl", "stop", "releases")


def test_the_working_version_replaces_one_that_never_starts(agent):
    script = "cd $NOMAD_ALLOC_DIR/data; echo run >> runs; cat runs; exec sleep 100000"

    def update(**more):
        deadlines = 'healthy_deadline = "2s"\nprogress_deadline = "0"'
        group = FAST % deadlines + "\nephemeral_disk { sticky = true }"
        agent.run_job(job("stuck", script, in_group=group, **more))

    def versions():
        allocs = [a for a in agent.allocs("stuck") if a["DesiredStatus"] == "run"]
        return [(a["JobVersion"], a["ClientStatus"]) for a in allocs]

    update()
    wait_status(agent, "stuck", 0, "successful")
    data = '{{ with nomadVar \\"nomad/jobs/stuck\\" }}{{ .missing }}{{ end }}'
    update(in_task=f'template {{\n destination = "local/x"\n data = "{data}"\n}}')
    wait_status(agent, "stuck", 1, "failed")
    wait_until(lambda: versions() == [(0, "running")], what="the working version")
    (back,) = agent.wait_allocs("stuck")
    assert wait_until(lambda: agent.cli("alloc", "logs", back["ID"]).stdout) == "run\nrun\n"
    purge(agent, "stuck")


def test_scaling_gives_no_earlier_version_a_volume_that_a_later_one_has_had(agent):
    def update(script):
        group = FAST % 'progress_deadline = "0"' + ASKS
        agent.run_job(job("data", script, in_group=group))

    agent.host.write("/tmp/db.hcl", VOLUME % agent.get("/v1/nodes")[0]["ID"])
    agent.cli("volume", "create", "/tmp/db.hcl")
    update(good("one"))
    wait_status(agent, "data", 0, "successful")
    update("exit 1")
    wait_status(agent, "data", 1, "failed")
    agent.cli("job", "scale", "-detach", "data", "0")
    wait_until(lambda: not running(agent, "data"), what="the count of zero")
    agent.cli("job", "scale", "-detach", "data", "1")
    assert wait_until(lambda: running(agent, "data")) == ["0:3"]
    purge(agent, "data")


@pytest.mark.extended
def test_a_deadline_that_passed_without_a_leader_fails_no_update(agent):
    """The agent is the client too, so the same holds for the healthy_deadline."""
    deadlines = 'healthy_deadline = "4s"\nprogress_deadline = "5s"\nauto_revert = true'
    group = (FAST % deadlines).replace("100ms", "2s")
    for version, word in enumerate(("one", "two")):
        agent.run_job(job("away", good(word), in_group=group, in_task='kill_timeout = "1s"'))
        wait_status(agent, "away", version, "running" if version else "successful")
    wait_until(lambda: [a["JobVersion"] for a in agent.wait_allocs("away")] == [1])
    deadline = latest(agent, "away")["TaskGroups"]["g"]["RequireProgressBy"]
    agent.kill()
    wait_until(lambda: datetime.now(UTC) > datetime.fromisoformat(deadline), what="the deadline")
    agent.start().wait_leader()
    wait_status(agent, "away", 1, "successful")
    purge(agent, "away")


def test_a_paused_deployment_resumes_after_a_server_crash(agent):
    wait_status(agent, "halt", run(agent, "halt", good("one"), count=2), "successful")
    version = run(agent, "halt", good("two"), "canary = 1", count=2)
    wait_until(lambda: latest(agent, "halt")["TaskGroups"]["g"]["HealthyAllocs"] == 1, 60, "health")
    found = latest(agent, "halt")
    assert "paused" in agent.cli("deployment", "pause", found["ID"]).stdout
    agent.cli("job", "promote", "-detach", "halt")
    restart_hard(agent)
    assert latest(agent, "halt")["Status"] == "paused"
    assert running(agent, "halt") == ["0:1", "1:0"]
    agent.cli("deployment", "resume", found["ID"][:8])
    assert latest(agent, "halt")["Status"] == "successful"
    assert running(agent, "halt") == ["0:1", "1:1"]
    assert version == 1


def serve(agent, version, update, script=SERVES):
    """Runs `job run` as a user would, and returns its exit code and output."""
    script = script % version if "%s" in script else script
    text = job("api", script, 2, in_group=SERVICE + SLOW % update, memory=64)
    agent.host.write("/tmp/api.hcl", text)
    return agent.cli("job", "run", "/tmp/api.hcl", check=False, timeout=120)


def seen_responses(agent):
    text = agent.host.run("cat", "/tmp/seen", check=False).stdout
    return ast.literal_eval(text) if text else {}


@pytest.mark.extended
def test_no_request_fails_during_an_update(agent):
    """The service runs behind HAProxy, as in docs/services.md."""
    host = agent.host
    assert serve(agent, "1.3", "").returncode == 0
    host.write("/etc/haproxy/haproxy.cfg", blocks_of("services.md", "Load balancers")[0])
    host.start_unit("balancer", "haproxy", "-f", "/etc/haproxy/haproxy.cfg")
    wait_until(lambda: host.http("GET", "/", port=80)[0] == 200, 60, "the balancer")
    host.write("/tmp/visitor.py", VISITOR)
    host.start_unit("visitor", "python3", "/tmp/visitor.py")
    wait_until(lambda: seen_responses(agent).get("1.3"), 60, "answers of 1.3")

    agent.run_job(
        job("api", SERVES % "1.4", 2, in_group=SERVICE + SLOW % "canary = 1", memory=64), "api"
    )
    wait_until(lambda: seen_responses(agent).get("1.4"), 60, "an answer of the canary")
    wait_until(lambda: latest(agent, "api")["TaskGroups"]["g"]["HealthyAllocs"] == 1, 60, "health")
    assert agent.cli("job", "promote", "api", timeout=120).returncode == 0
    green = serve(agent, "1.4.1", "canary = 2\nauto_promote = true")
    assert green.returncode == 0, green.stdout
    wait_until(lambda: seen_responses(agent).get("1.4.1"), 60, "answers of 1.4.1")

    bad = serve(agent, "1.5", 'auto_revert = true\nprogress_deadline = "0"', BAD)
    assert bad.returncode == 1
    assert "rolling back to job version" in bad.stdout
    assert "| no database" in bad.stdout, bad.stdout
    asked = sum(seen_responses(agent).values())
    wait_until(lambda: sum(seen_responses(agent).values()) > asked + 100, 60, "more answers")
    host.run("systemctl", "stop", "visitor")  # It must stop before the load balancer.
    host.run("systemctl", "stop", "balancer")
    assert set(seen_responses(agent)) == {"1.3", "1.4", "1.4.1"}
    purge(agent, "api")


@pytest.mark.extended
@pytest.mark.parametrize("kind", ["service", "system"])
@pytest.mark.parametrize("fault", ["crash", "check"])
def test_an_unchanged_job_that_no_longer_works_is_not_reported_healthy(agent, kind, fault):
    name = f"stable-{kind}-{fault}"
    broken = "sleep 1; exit 1" if fault == "crash" else "exec sleep 100000"
    script = f"if [ -e /tmp/{name} ]; then {broken}; fi; " + SERVES % "up"
    limits = 'healthy_deadline = "5s"\nprogress_deadline = "6s"'
    group = (SLOW % limits).replace("3s", "2s") + SERVICE.replace("3s", "0s")
    if kind == "service":
        group += "reschedule {\n attempts = 0\n unlimited = false\n}"
    agent.run_job(job(name, script, kind=kind, in_group=group), name)
    wait_status(agent, name, 0, "successful")
    assert agent.cli("job", "eval", name, check=False).returncode == 0
    agent.host.run("touch", f"/tmp/{name}")
    agent.cli("alloc", "signal", "-s", "SIGKILL", agent.allocs(name)[0]["ID"])
    wait_until(lambda: agent.allocs(name)[0]["ClientStatus"] == "failed", what="the failure")
    done = agent.cli("job", "eval", "-force-reschedule", name, check=False)
    assert done.returncode == 1 and "1/1 healthy" not in done.stdout, done.stdout
    purge(agent, name)


@pytest.mark.extended
@pytest.mark.parametrize("kind", ["service", "system"])
def test_a_group_without_rolling_updates_counts_for_the_deployment(agent, kind):
    name = f"mixed-{kind}"
    update = FAST % 'progress_deadline = "0"\n auto_revert = true'

    def deploy(script):
        at_once = update.replace("max_parallel     = 1", "max_parallel = 0")
        other = job(name, script, kind=kind, in_group=at_once).replace('group "g"', 'group "b"')
        group = other[other.index('group "b"') : other.rindex("}")]
        text = job(name, good(len(script)), kind=kind, in_group=update, in_job=group)
        agent.host.write("/tmp/mixed.hcl", text)
        return agent.cli("job", "run", "/tmp/mixed.hcl", check=False).returncode

    assert deploy(good("one")) == 0
    assert deploy("exit 1") == 1
    wait_status(agent, name, 2, "successful")
    purge(agent, name)
