# SPDX-License-Identifier: Apache-2.0
"""Runs the manual's command blocks on one machine with the package's units and configuration.

The tests share that machine and run in order. Blocks that need several machines or another
product are run by the tests of their feature.
"""

import json

import pytest
from cluster import ROOT, Agent, wait_until
from conftest import need_binary
from jobs import blocks_of, commands, example, exec_job, purge, ready

# The default of ten seconds would apply to every deployment.
FAST = 'update { min_healthy_time = "0s" }'
ADDRESS = "http://127.0.0.1:4646"


def shell(agent, script, check=True, **variables):
    """Runs a script as root in /root. It ends at the first command that fails."""
    variables |= {"NOMAD_TOKEN": agent.token} if agent.token else {}
    env = [f"{name}={value}" for name, value in variables.items()]
    bash = ["bash", "-e", "-o", "pipefail", "-c", script]
    done = agent.host.run("env", "-C", "/root", *env, *bash, check=check)
    return done.stdout + done.stderr


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    host.install_package([])
    one = Agent(host)
    shell(one, "systemctl enable --now nomad")
    shell(one, "nomad job init -short")
    return ready(one)


def test_the_first_job_runs_and_can_be_inspected(agent):
    shell(agent, "rm example.nomad")
    assert "hello from example" in shell(agent, commands("getting-started.md", "example"))
    assert "sleep 5" in shell(agent, commands("getting-started.md", "inspect"))
    (alloc,) = agent.allocs("example")
    status = commands("troubleshooting.md", "status")
    assert "Recent Events" in shell(agent, status, JOB="example", ALLOC=alloc["ID"])
    assert alloc["ID"] in shell(agent, commands("troubleshooting.md", "client-state"))
    assert shell(agent, commands("troubleshooting.md", "export"))
    agent.cli("job", "stop", "-purge", "-detach", "example")


def test_a_job_is_planned_updated_and_reverted(agent):
    agent.host.write("/root/hello.nomad", exec_job("hello", in_group=FAST))
    plan, run = commands("getting-started.md", "hello").splitlines()
    assert "exit code 1" in shell(agent, f"{plan} || echo exit code $?\n{run}")
    agent.host.write("/root/hello.nomad", exec_job("hello", in_group=FAST, count=2))
    shell(agent, commands("getting-started.md", "update"))
    stored = agent.get("/v1/job/hello")
    assert stored["Stop"] and stored["TaskGroups"][0]["Count"] == 1


def test_a_static_binary_goes_from_an_artifact_server_to_a_resized_service(agent):
    assert "hello from example" in shell(agent, "journalctl NOMAD_JOB=example")
    (text,) = blocks_of("static-binary.md", "Running the job")
    agent.host.write("/root/shop.nomad.hcl", text.replace("network {", FAST + "\nnetwork {"))
    shell(agent, f"cp {ROOT}/dist/sample/shop.c .; mkdir -p /var/www/html")
    agent.host.start_unit("artifacts", "busybox", "httpd", "-f", "-p8099", "-h/var/www/html")
    shell(agent, commands("static-binary.md", "node"))
    status = "nomad node status -self -verbose"
    wait_until(lambda: "80,443" in shell(agent, status, check=False), what="the node's new ports")
    script = commands("static-binary.md", "publish", "run", "watch", "update", "resize")
    shown = shell(agent, script.replace("artifacts.example.com", "127.0.0.1:8099"))
    assert "v1: Welcome" in shown and "v2: Welcome" in shown
    assert shown.count("shop v1 is open") == 3
    assert shell(agent, commands("logs.md", "logs")).count("shop v2 is open") == 4
    assert len(agent.allocs("shop")) == 2
    purge(agent, "shop")


def test_a_canary_is_marked_healthy_and_promoted(agent):
    agent.cli("job", "run", "-", stdin=exec_job("web", in_group=FAST))
    update = 'update {\n canary = 1\n health_check = "manual"\n}'
    agent.host.write("/root/web.hcl", exec_job("web", "exec sleep 99999", in_group=update))
    shell(agent, commands("updates.md", "canary"))
    (canary,) = [a for a in agent.wait_allocs("web", count=2) if a["JobVersion"] == 1]
    deployment = agent.get("/v1/job/web/deployment")["ID"]
    shell(agent, commands("updates.md", "health"), ALLOC=canary["ID"], DEPLOYMENT=deployment)
    assert agent.get("/v1/job/web/deployment")["TaskGroups"]["g"]["HealthyAllocs"] == 1
    shell(agent, commands("updates.md", "promote"))
    assert agent.wait_allocs("web")[0]["ID"] == canary["ID"]
    purge(agent, "web")


def test_a_variable_deploys_a_job_and_the_event_stream_reports_it(agent):
    agent.host.start_unit("events", "sh", "-c", "exec >/tmp/events " + commands("web.md", "events"))
    wait_until(lambda: "{}" in agent.host.read("/tmp/events"), what="the stream's heartbeat")
    task = example("deploying.md", 'task "web"', {})
    agent.host.write("/root/web.hcl", f'job "web" {{\n{task}}}\n')
    shell(agent, commands("deploying.md", "follow"))
    wait_until(lambda: "web:3.3" in agent.host.read("/tmp/events"), what="the new version")
    agent.host.run("systemctl", "stop", "events")
    purge(agent, "web")


def test_a_job_is_dispatched(agent):
    agent.run_job(example("batch.md", 'job "convert"', {}))
    agent.host.write("/root/list.txt", "a.jpg\n")
    assert "convert/dispatch-" in shell(agent, commands("batch.md", "dispatch"))


def test_a_task_calls_the_api(agent):
    agent.put("/v1/var/nomad/jobs/caller", {"Items": {"a": "b"}})
    script = commands("identity.md", "task-api")
    agent.run_job(exec_job("caller", script, kind="batch", in_task="identity { env = true }"))
    logs = ("alloc", "logs", "-job", "caller")
    wait_until(lambda: "nomad/jobs/caller" in agent.cli(*logs).stdout, what="the response")


def test_a_service_resolves_and_a_bridge_can_be_inspected(agent):
    agent.run_job(example("services.md", 'job "api"', {'"5s"': '"2s"'}))
    agent.run_job(example("networking.md", 'job "hello"', {}))
    alloc = agent.wait_allocs("hello", count=2)[0]
    inspect = commands("networking.md", "inspect")
    wait_until(lambda: "0.0.0.0:8080" in shell(agent, inspect, ALLOC=alloc["ID"]), what="the port")
    port = wait_until(lambda: agent.get("/v1/service/api"))[0]["Port"]
    wait_until(lambda: f" {port} " in shell(agent, commands("services.md", "dig")), what="SRV")
    purge(agent, "api", "hello")


def test_the_other_example_jobs_are_valid(agent):
    for page, name in {"disconnect.md": "edge", "drains.md": "web", "updates.md": "web"}.items():
        agent.cli("job", "validate", "-", stdin=example(page, f'job "{name}"', {}))


def test_a_node_is_drained(agent):
    (node,) = agent.get("/v1/nodes")
    for script in commands("getting-started.md", "drain"), commands("drains.md", "drain"):
        assert "Drain complete" in shell(agent, script, NODE=node["ID"])
        assert agent.get("/v1/nodes")[0]["SchedulingEligibility"] == "eligible"


def test_variables_are_stored_copied_and_locked(agent):
    agent.host.write("/root/password.txt", "hunter2")
    assert "hunter2" in shell(agent, commands("variables.md", "basics"))
    agent.put("/v1/var/db/web", {"Items": {"a": "b"}})
    agent.host.write("/root/backup.sh", "#!/bin/sh\necho backed up\n", "0755")
    assert "backed up" in shell(agent, commands("variables.md", "copy", "lock", "rotate"))
    assert agent.get("/v1/var/db/web-copy")["Items"] == {"a": "b"}


@pytest.mark.extended
def test_a_lock_outlasts_a_frozen_agent_only_for_its_ttl(agent):
    """The commands freeze the agent themselves. flock shows whether a process is left."""
    signal = "systemctl kill --kill-whom=main nomad -s"
    lock = "nomad var lock -ttl=10s -delay=6s"
    shell(agent, f"{lock} short '{signal} STOP; sleep 9.5; {signal} CONT; sleep 4'")
    work = f"flock /tmp/held setsid -f sleep 600; {signal} STOP; sleep 600"
    output = shell(agent, f"{lock} long '{work}' || flock -n /tmp/held echo free", check=False)
    shell(agent, f"{signal} CONT")
    assert "the lock was lost" in output
    assert "free" in output

    # This /proc hides a process that is not dumpable, even from its own user.
    hide = "import ctypes, os, time; ctypes.CDLL(None).prctl(4, 0); os.fork() or time.sleep(600)"
    agent.host.run("useradd", "--groups=nomad", "operator1")
    unit = ["systemd-run", "--pipe", "--uid=operator1"]
    unit += ["-pProtectProc=invisible", "-pRuntimeMaxSec=60"]
    agent.host.run(*unit, "nomad", "var", "lock", "-shell=false", "hidden", "python3", "-c", hide)

    agent.cli("namespace", "apply", "locks")
    agent.host.write("/tmp/lock.json", '{"Namespace": "locks", "Path": "own"}')
    agent.cli("var", "lock", "-ttl=10s", "@/tmp/lock.json", "sleep 2")
    agent.cli("var", "purge", "-namespace=locks", "own")
    agent.cli("namespace", "delete", "locks")


def test_a_namespace_is_kept_by_a_variable_and_gets_a_quota(agent):
    output = shell(agent, commands("deletion.md", "in-use"), check=False)
    assert "variable" in output.splitlines()[-1]
    agent.host.write("/root/web.hcl", blocks_of("namespaces.md", "Quotas")[0])
    shell(agent, commands("namespaces.md", "create", "quota"))
    assert agent.get("/v1/namespace/team")["Quota"] == "web"


def test_objects_are_copied_to_another_cluster(agent):
    shell(agent, "mkdir jobs; cp example.nomad jobs; cp -r /etc/nomad.d .")
    shell(agent, commands("migrating.md", "validate"))
    config = 'data_dir = "/srv/new"\nserver { enabled = true }\n'
    agent.host.write("/srv/new.hcl", config + "ports { http = 5646, rpc = 5647, serf = 0 }")
    agent.host.start_unit("new", "nomad", "agent", "-config=/srv/new.hcl")
    new = Agent(agent.host, port=5646)
    wait_until(lambda: new.get("/.well-known/jwks.json")["keys"], what="the new cluster")
    agent.put("/v1/namespace/team", {"Name": "team"})
    agent.put("/v1/var/db/web?namespace=team", {"Items": {"a": "b"}})
    shell(agent, commands("migrating.md", "copy", "run"), OLD=ADDRESS, NEW="http://127.0.0.1:5646")
    assert new.get("/v1/var/db/web?namespace=team")["Items"] == {"a": "b"}
    assert new.get("/v1/job/example?namespace=team")["ID"] == "example"
    agent.host.run("systemctl", "stop", "new")
    agent.cli("job", "stop", "-purge", "-detach", "-namespace=team", "example")


def test_an_ignored_parameter_produces_the_printed_warning(agent):
    (warning,) = blocks_of("interoperability.md", "Parameters and fields without effect")
    assert shell(agent, commands("interoperability.md", "warning")) == warning


def test_certificates_are_renewed(agent):
    shell(agent, commands("servers.md", "certificates"))
    old = agent.host.read("/root/global-server-nomad.pem")
    shell(agent, commands("certificates.md", "renew"))
    assert agent.host.read("/root/global-server-nomad.pem") != old
    shell(agent, "install -D -t /etc/nomad.d/tls global-server-nomad*.pem")
    assert "server.global.nomad" in shell(agent, commands("certificates.md", "info", "reload"))
    shell(agent, commands("configuration.md", "reload"))


def test_a_snapshot_is_saved_redacted_and_restored(agent):
    agent.put("/v1/var/saved", {"Items": {"a": "b"}})
    shell(agent, commands("servers.md", "backup", "redact"))
    agent.cli("var", "purge", "saved")
    shell(agent, commands("variables.md", "export", "import"))
    assert agent.get("/v1/var/saved")["Items"] == {"a": "b"}


def test_a_stopped_server_is_inspected_and_recovered(agent):
    agent.put("/v1/var/logged", {"Items": {"a": "b"}})
    agent.stop()
    assert "CommandType" in shell(agent, commands("raft.md", "inspect"))
    shell(agent, commands("servers.md", "repair", "compare", "recover"))
    shell(agent, commands("servers.md", "restart"))
    assert ready(agent).get("/v1/var/logged")["Items"] == {"a": "b"}


def test_a_volume_is_created_and_adopted_by_empty_servers(agent):
    blocks = blocks_of("volumes.md", "Dynamic host volumes")
    create, register = [block for block in blocks if block.startswith("type")]
    agent.host.write("/root/data.volume.hcl", create.replace('"quota"', '"mkdir"'))
    shell(agent, commands("volumes.md", "create"))
    (volume,) = agent.get("/v1/volumes?type=host")
    agent.stop()
    shell(agent, "rm -r /var/lib/nomad/server; systemctl start nomad")
    ready(agent)
    register = register.replace("5f3c0a1b-…", volume["NodeID"]).replace("0a1b2c3d-…", volume["ID"])
    agent.host.write("/root/data.volume.hcl", register)
    wait_until(lambda: shell(agent, commands("volumes.md", "register")), what="the adoption")
    assert [one["ID"] for one in agent.get("/v1/volumes?type=host")] == [volume["ID"]]


def test_acls_and_the_audit_log_are_enabled(agent):
    agent.host.write("/etc/nomad.d/audit.hcl", blocks_of("access.md", "Audit log")[-1])
    shell(agent, commands("access.md", "enable", "bootstrap", "developer", "introduction"))
    assert agent.http("GET", "/v1/jobs")[0] == 403
    agent.token = agent.host.read("/root/management.token").strip()
    shell(agent, commands("access.md", "anonymous") + commands("deploying.md", "token"))
    assert agent.host.http("GET", "/v1/jobs")[0] == 200
    agent.run_job(exec_job("web", count=0))
    logged = wait_until(lambda: shell(agent, commands("access.md", "audit")), what="an event")
    assert json.loads(logged.splitlines()[0])["event_type"] == "audit"
