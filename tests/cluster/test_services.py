# SPDX-License-Identifier: Apache-2.0
"""Tests service registration and discovery. A service is registered while its task runs."""

import re
import signal

import pytest
from cluster import NOMAD, wait_until
from conftest import need_binary
from jobs import (
    LIFE,
    NO_RETRY,
    SLEEP,
    alloc_path,
    blocks_of,
    commands,
    events,
    example,
    exits,
    job,
    main_pid,
    purge,
    quoted,
    ready,
    restart_hard,
    said,
    start_agent,
    stop_as_for_reboot,
    task,
    task_state,
)
from test_checks import SERVER, check, healthy, results, wait_status


TELLS_ITS_ID = "cd local; echo $NOMAD_ALLOC_ID >id; exec python3 -m http.server $NOMAD_PORT_http"


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return start_agent(host)


def web(tag="v1", more="", name="web", port=8080):
    return f"""
job "{name}" {{
  group "g" {{
    network {{ port "http" {{ static = {port} }} }}
    service {{
      name     = "{name}"
      provider = "nomad"
      port     = "http"
      tags     = ["{tag}", "job=${{NOMAD_JOB_NAME}}"]
    }}
    task "main" {{
      driver = "raw_exec"
      config {{
        command = "/usr/bin/python3"
        args    = ["-m", "http.server", "${{NOMAD_PORT_http}}", "-d", "/run"]
      }}
      service {{
        name     = "{name}-admin"
        provider = "nomad"
        port     = "9000"
      }}
      {more}
    }}
  }}
}}
"""


def instances(agent, name):
    return agent.get(f"/v1/service/{name}")


def wait_instances(agent, name, count=1):
    def has_instances():
        found = instances(agent, name)
        return [found] if len(found) == count else None

    return wait_until(has_instances)[0]


def test_a_service_is_registered_while_its_task_runs(agent):
    agent.run_job(web())
    (alloc,) = agent.wait_allocs("web")
    (one,) = wait_instances(agent, "web")
    (admin,) = wait_instances(agent, "web-admin")
    assert one["ID"] == f"_nomad-task-{alloc['ID']}-group-g-web-http"
    assert (one["AllocID"], one["NodeID"]) == (alloc["ID"], alloc["NodeID"])
    assert (one["Port"], one["Tags"]) == (8080, ["v1", "job=web"])
    assert admin["Port"] == 9000
    assert agent.get("/v1/services") == [
        {
            "Namespace": "default",
            "Services": [
                {"ServiceName": "web", "Tags": ["v1", "job=web"]},
                {"ServiceName": "web-admin", "Tags": []},
            ],
        }
    ]
    assert len(agent.get(f"/v1/allocation/{alloc['ID']}/services")) == 2
    assert len(agent.get("/v1/job/web/services")) == 2
    # An in-place update changes the tags of the same instance.
    agent.run_job(web("v2"))
    wait_until(lambda: instances(agent, "web")[0]["Tags"][0] == "v2")
    assert [a["ID"] for a in agent.allocs("web")] == [alloc["ID"]]
    # The task dies while the agent is down. The dead instance must not be advertised.
    agent.kill(signal.SIGKILL)
    agent.start()
    agent.wait_leader()
    agent.wait_client()
    (again,) = wait_instances(agent, "web")
    assert again["Tags"][0] == "v2"
    agent.cli("job", "stop", "-detach", "web")
    wait_instances(agent, "web", 0)
    assert agent.get("/v1/services") == []


def test_the_command_line_lists_shows_and_deletes(agent):
    agent.run_job(web(name="shop", port=8081))
    (one,) = wait_instances(agent, "shop")
    (admin,) = wait_instances(agent, "shop-admin")
    assert agent.cli("service", "list").stdout.splitlines() == [
        "Service Name  Tags",
        "shop          [job=shop,v1]",
        "shop-admin    []",
    ]
    shown = agent.cli("service", "info", "shop").stdout.splitlines()
    assert shown[0].split("  ")[0] == "Job ID" and f"{one['Address']}:8081" in shown[1]
    assert one["ID"] in agent.cli("service", "info", "-verbose", "shop").stdout
    port = agent.cli("service", "info", "-t", "{{range .}}{{.Port}}{{end}}", "shop").stdout
    assert port == "8081\n"
    agent.cli("service", "delete", "shop-admin", admin["ID"])
    assert instances(agent, "shop-admin") == []
    gone = agent.cli("service", "delete", "shop-admin", admin["ID"], check=False)
    assert gone.returncode == 1 and "service registration not found" in gone.stderr
    agent.cli("alloc", "restart", one["AllocID"])
    wait_instances(agent, "shop-admin")
    agent.cli("job", "stop", "-purge", "-detach", "shop")
    wait_instances(agent, "shop", 0)


def test_a_service_is_deregistered_before_its_shutdown_delay(agent):
    text = web(name="slow", port=8083)
    agent.run_job(text.replace('group "g" {', 'group "g" {\nshutdown_delay = "1h"'))
    (alloc,) = agent.wait_allocs("slow")
    wait_instances(agent, "slow")
    wait_instances(agent, "slow-admin")
    wait_until(lambda: agent.host.http("GET", "/", port=8083), what="the task's server")
    agent.cli("job", "stop", "-detach", "slow")
    wait_instances(agent, "slow", 0)
    wait_instances(agent, "slow-admin", 0)
    assert agent.host.http("GET", "/", port=8083)[0] == 200
    agent.cli("alloc", "signal", "-s", "SIGKILL", alloc["ID"])
    agent.wait_allocs("slow", status="complete")


SERVICE = 'service {\n name = "%s"\n provider = "nomad"\n port = "%s"\n %s\n}\n'
TEMPLATE = 'template {\n destination = "local/%s"\n data = %s\n splay = "0s"\n %s\n}\n'
PORTS = '{{ range nomadService "%s" }}{{ .Port }} {{ end }}'
# This task stops slowly, and copies its peer list after running undisturbed for three seconds.
PEER = """
cd $NOMAD_TASK_DIR; rm -f settled; trap 'sleep 0.5; exit' INT TERM
sleep 3 & wait; cp peers settled
sleep 100000 & wait
"""
LATE_RESTART = 'restart {\n attempts = 1\n delay = "1h"\n interval = "2h"\n}'
VALUES = """
secret "s" {
  provider = "nomad"
  path     = "nomad/jobs/values"
}
env {
  WORD = "${secret.s.word}"
}
"""
CHANGE_SCRIPT = """
change_mode = "script"
change_script {
  command = "${SHELL_PATH}"
  args    = ["-c", "echo $0 $1 >$2/changed", "${PAGE}", "${secret.s.word}", "${NOMAD_TASK_DIR}"]
}
"""


def template(name, text, more=""):
    return TEMPLATE % (name, quoted(text), more)


def local_file(agent, alloc, name, owner="t"):
    return agent.host.read(alloc_path(agent, alloc, f"{owner}/local/{name}"))


@pytest.fixture(scope="module")
def slow(agent):
    """Starts the jobs of several tests that mostly wait, so that they wait at the same time."""
    network = 'network {\n port "p" {}\n}\n'
    for place in ("group", "task"):
        name = f"ring-{place}"
        blocks = {"in_group": network, "in_task": template("peers", PORTS % name)}
        blocks[f"in_{place}"] += SERVICE % (name, "p", "")
        agent.run_job(job(name, PEER, count=2, **blocks))

    nested = '{{ range nomadServices }}{{ if eq .Name "all" }}%s{{ end }}{{ end }}'
    blocks = template("peers", nested % (PORTS % "all")) + SERVICE % ("all", 8090, "")
    agent.run_job(job("all", PEER, in_task=blocks + 'shutdown_delay = "500ms"'))

    wanted = '{{ with nomadService "proxy" }}{{ (index . 0).Port }}{{ end }}'
    script = "until test -s $NOMAD_TASK_DIR/port; do sleep 0.1; done"
    reads = template("port", wanted, 'change_mode = "noop"')
    group = SERVICE % ("proxy", 8084, "")
    group += task("sidecar", "raw_exec", SLEEP, LIFE % ("prestart", "true"))
    group += task("init", "raw_exec", script, LIFE % ("prestart", "false") + reads)
    agent.run_job(job("prestart", in_group=group))

    restarts = check("tcp", inner='check_restart {\n limit = 1\n grace = "1s"\n}')
    group = SERVICE % ("migrated", 8085, 'task = "t"\n address = "127.0.0.1"\n' + restarts)
    group += task("migration", "raw_exec", "sleep 4", LIFE % ("prestart", "false"))
    agent.run_job(job("migrated", SERVER % 8085, memory=64, in_group=group))


@pytest.mark.usefixtures("slow")
def test_a_prestart_task_finds_the_service_of_a_sidecar(agent):
    (alloc,) = wait_until(lambda: agent.allocs("prestart"))
    wait_until(lambda: events(agent, alloc, "Started"), what="the main task")
    assert local_file(agent, alloc, "port", "init") == "8084"
    purge(agent, "prestart")


def test_a_groups_service_stays_while_a_task_restarts(agent):
    """The names in `${…}` are those that Nomad replaces when a job is submitted."""
    group = SERVICE % ("${JOB}-${TASKGROUP}", 8086, "") + LATE_RESTART
    own = SERVICE % ("${BASE}", 8086, 'tags = ["${nothing}"]')
    agent.run_job(job("stays", in_group=group, in_task=own))
    (alloc,) = agent.wait_allocs("stays")
    (before,) = wait_instances(agent, "stays-g")
    wait_instances(agent, "stays-g-t")
    (warning,) = wait_until(lambda: said(agent, alloc, "${nothing}"), what="the warning")
    assert '"stays-g-t"' in warning and warning in agent.host.journal("nomad")
    agent.cli("alloc", "signal", "-s", "SIGKILL", alloc["ID"])
    wait_until(lambda: events(agent, alloc, "Restarting"), what="the delay of the restart")
    wait_instances(agent, "stays-g-t", 0)
    assert [one["CreateIndex"] for one in instances(agent, "stays-g")] == [before["CreateIndex"]]
    purge(agent, "stays")


@pytest.mark.usefixtures("slow")
@pytest.mark.parametrize("name", ["ring-group", "ring-task"])
def test_tasks_that_read_their_own_service_stop_restarting(agent, name):
    for alloc in agent.wait_allocs(name, count=2):
        wait_until(lambda: len(local_file(agent, alloc, "settled").split()) == 2, what="rest")
        assert len(events(agent, alloc, "Started")) <= 3
    purge(agent, name)


@pytest.mark.usefixtures("slow")
def test_a_task_that_ranges_over_all_services_stops_restarting(agent):
    (alloc,) = agent.wait_allocs("all")
    wait_until(lambda: local_file(agent, alloc, "settled").split() == ["8090"], what="rest")
    purge(agent, "all")


@pytest.mark.usefixtures("slow")
def test_a_groups_check_does_not_restart_a_prestart_task(agent):
    (alloc,) = wait_until(lambda: agent.allocs("migrated"))
    assert wait_until(lambda: exits(agent, alloc, "migration"), what="its end") == [(0, 0)]
    wait_status(agent, alloc, tcp="success")
    purge(agent, "migrated")


def test_values_of_templates_and_secrets_outlive_the_agent(agent):
    agent.cli("var", "put", "nomad/jobs/values", "word=hidden", "n=1")
    blocks = VALUES + template("env", "PAGE=fine\nSHELL_PATH=/bin/sh", "env = true")
    blocks += template("n", '{{ (nomadVar "nomad/jobs/values").n }}', CHANGE_SCRIPT)
    inner = 'address = "127.0.0.1"\n tags = ["${PAGE}", "${secret.s.word}"]\n'
    blocks += SERVICE % ("values", 8087, inner + check("http", path="/${PAGE}"))
    agent.run_job(job("values", SERVER % 8087, memory=64, in_task=blocks))
    (alloc,) = agent.wait_allocs("values")
    wait_status(agent, alloc, http="success")
    assert wait_instances(agent, "values")[0]["Tags"] == ["fine", "hidden"]

    def requests():
        log = agent.host.read(alloc_path(agent, alloc, "alloc/logs/t.stderr.0"))
        return re.findall(r'"GET (\S+)', log)

    restart_hard(agent)
    before = len(requests())
    wait_until(lambda: len(requests()) > before, what="a check by the new agent")
    assert set(requests()) == {"/fine"}
    assert instances(agent, "values")[0]["Tags"] == ["fine", "hidden"]
    shown = agent.cli("alloc", "exec", alloc["ID"], "sh", "-c", "echo $PAGE $WORD").stdout
    assert shown == "fine hidden\n"
    agent.cli("var", "put", "-force", "nomad/jobs/values", "word=hidden", "n=2")
    wait_until(lambda: local_file(agent, alloc, "changed") == "fine hidden\n", what="the script")
    assert len(events(agent, alloc, "Started")) == 1
    purge(agent, "values")


QUICK_VERDICT = 'update {\n min_healthy_time = "100ms"\n healthy_deadline = "2s"\n}' + NO_RETRY


@pytest.mark.parametrize("name, port", [("typo", "${NO_PORT}"), ("${EMPTY}", 8088)])
def test_a_service_that_cannot_be_registered_is_not_healthy(agent, name, port):
    blocks = 'env {\n EMPTY = ""\n}\n' + SERVICE % (name, port, "")
    job_name = f"invalid-{len(name)}"
    agent.run_job(job(job_name, in_group=QUICK_VERDICT, in_task=blocks))
    (alloc,) = agent.wait_allocs(job_name)
    wait_until(lambda: healthy(agent, alloc) is not None, what="a verdict")
    assert healthy(agent, alloc) is False and said(agent, alloc, "is not registered")
    purge(agent, job_name)


def test_only_a_groups_service_follows_the_metadata_of_its_node(agent):
    agent.cli("node", "meta", "apply", "zone=a")
    own = 'env {\n ZONE = "${meta.zone}"\n}\n' + SERVICE % ("own-${ZONE}", 8088, "")
    agent.run_job(job("zoned", in_group=SERVICE % ("zone-${meta.zone}", 8088, ""), in_task=own))
    (alloc,) = agent.wait_allocs("zoned")
    wait_instances(agent, "zone-a")
    agent.cli("node", "meta", "apply", "zone=b")
    wait_instances(agent, "zone-b")
    wait_instances(agent, "zone-a", 0)
    restart_hard(agent)
    assert agent.cli("alloc", "exec", alloc["ID"], "printenv", "ZONE").stdout == "a\n"
    assert instances(agent, "own-a") and not instances(agent, "own-b")
    agent.cli("alloc", "restart", alloc["ID"])
    wait_instances(agent, "own-b")
    purge(agent, "zoned")


def test_equal_checks_of_other_services_do_not_change_the_id_of_a_check(agent):
    def id_of_kept(*names):
        group = "".join(SERVICE % (name, 8088, check("tcp")) for name in names)
        agent.run_job(job("twins", in_group=group))
        (alloc,) = agent.wait_allocs("twins")

        def ids():
            found = agent.get(f"/v1/client/allocation/{alloc['ID']}/checks").values()
            return {one["Service"]: one["ID"] for one in found}

        wait_until(lambda: set(ids()) == set(names), what=f"the checks of {names}")
        return ids()["kept"]

    assert id_of_kept("first", "kept") == id_of_kept("kept") == id_of_kept("new", "kept")
    purge(agent, "twins")


def test_a_groups_script_has_the_values_of_its_task(agent):
    script = check("script", task="t", command="/bin/echo", args=["${NOMAD_META_of}"])
    meta = 'meta {\n of = "%s"\n}\n'
    group = meta % "group" + SERVICE % ("script", 8089, script)
    agent.run_job(job("script", in_group=group, in_task=meta % "task"))
    (alloc,) = agent.wait_allocs("script")
    wait_status(agent, alloc, script="success")
    assert results(agent, alloc)["script"]["Output"].strip() == "task"
    purge(agent, "script")


def test_a_groups_check_waits_for_a_poststart_sidecar(agent):
    restarts = check("tcp", inner='check_restart {\n limit = 1\n grace = "1s"\n}')
    waits = LIFE % ("poststart", "true") + template("x", '{{ nomadVar "nomad/jobs/post" }}')
    group = SERVICE % ("post", 8089, restarts) + task("server", "raw_exec", SLEEP, waits)
    agent.run_job(job("post", in_group=group))
    (alloc,) = agent.wait_allocs("post")
    due = events(agent, alloc, "Started")[0]["Time"] / 1e9 + 3
    wait_until(lambda: results(agent, alloc)["tcp"]["Timestamp"] > due, what="several runs")
    assert not said(agent, alloc, "unhealthy")
    purge(agent, "post")


def test_a_groups_check_gives_a_restarted_prestart_sidecar_its_grace(agent):
    """The second process of the sidecar never listens."""
    restarts = check("tcp", inner='check_restart {\n limit = 1\n grace = "4s"\n}')
    listens = f"[ -e local/fine ] && exec sleep 100000; {SERVER % 8090}"
    proxy = task("proxy", "raw_exec", listens, LIFE % ("prestart", "true"))
    agent.run_job(job("proxy", in_group=SERVICE % ("proxy", 8090, restarts) + proxy))
    (alloc,) = agent.wait_allocs("proxy")
    (started,) = wait_until(lambda: events(agent, alloc, "Started"), what="the main task")
    due = started["Time"] / 1e9 + 4
    wait_until(lambda: results(agent, alloc)["tcp"]["Timestamp"] > due, what="the grace to end")
    agent.cli("alloc", "restart", alloc["ID"], "proxy")
    killed = wait_until(lambda: events(agent, alloc, "Restart Signaled"), what="the check to count")
    assert killed[0]["Time"] - events(agent, alloc, "Started", "proxy")[1]["Time"] > 3.9e9
    purge(agent, "proxy")


def test_status_lists_services_and_reports_unregistered_ones(agent):
    text = web(name="seen", port=8082).replace('provider = "nomad"', "", 1)
    ran = agent.run_job(text)
    assert 'no node has Consul, so service "seen" is not registered' in ran.stdout
    (alloc,) = agent.wait_allocs("seen")
    wait_instances(agent, "seen-admin")
    status = agent.cli("job", "status", "seen").stdout
    nowhere = r"seen +not registered: no node has Consul"
    table = rf"^Services\nName +Instances\nseen-admin +1\n{nowhere}$"
    assert re.search(table, status, re.M), status
    shown = agent.cli("alloc", "status", alloc["ID"]).stdout
    assert re.search(r"^seen-admin +[0-9.]+:9000 +registered$", shown, re.M)
    # After one line is added to the server configuration, the same job file is registered.
    agent.stop()
    agent.config = agent.config.replace("server {", "server {\n  services_without_consul = true")
    agent.start()
    agent.wait_leader()
    agent.wait_client()
    ran = agent.run_job(text)
    assert "Consul" not in ran.stdout
    wait_instances(agent, "seen")
    assert [a["ID"] for a in agent.allocs("seen")] == [alloc["ID"]]
    agent.cli("job", "stop", "-purge", "-detach", "seen")


def responding_allocs(host, port, times=12):
    """Sends several requests to the port, and returns the allocations that responded."""
    found = set()
    for _ in range(times):
        status, _, body = host.http("GET", "/id", port=port)
        if status == 200:
            found.add(body.strip())
    return found


def wait_reached(agent, port, count):
    """Waits until the responses come from exactly the running instances."""

    def all_respond():
        ids = {a["ID"] for a in agent.allocs("api") if a["ClientStatus"] == "running"}
        return len(ids) == count and responding_allocs(agent.host, port) == ids

    wait_until(all_respond)


def test_haproxy_nginx_and_prometheus_follow_a_service(agent):
    """Follows the examples of docs/services.md with Debian's packages."""
    host = agent.host
    changes = {
        '"exec"': '"raw_exec"',
        '"/usr/bin/python3"': '"/bin/sh"',
        '["-m", "http.server", "${NOMAD_PORT_http}"]': f'["-c", "{TELLS_ITS_ID}"]',
    }
    job = example("services.md", 'job "api"', changes)
    agent.run_job(job)
    follow = commands("services.md", "nginx")
    haproxy, by_name, upstream = blocks_of("services.md", "Load balancers")
    (prometheus,) = blocks_of("services.md", "Prometheus")

    host.write("/etc/haproxy/haproxy.cfg", haproxy)
    host.start_unit("balancer", "haproxy", "-f", "/etc/haproxy/haproxy.cfg")
    wait_reached(agent, 80, 2)

    host.run("rm", "-f", "/etc/nginx/sites-enabled/default")
    host.write("/etc/nginx/conf.d/api.conf", upstream)
    host.write("/etc/nginx/api.servers", "server 127.0.0.1:9;\n")
    host.write("/usr/local/bin/follow", follow.replace(" nomad ", f" {NOMAD} "), mode="0755")
    host.start_unit("web", "nginx", "-g", "daemon off;")
    host.start_unit("follow", "/usr/local/bin/follow")
    wait_reached(agent, 81, 2)

    host.write("/etc/resolv.conf", "nameserver 127.0.0.46\n")
    host.write("/etc/prometheus/prometheus.yml", prometheus)
    flags = ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/tmp/prometheus"]
    host.start_unit("prometheus-test", "prometheus", *flags, "--web.listen-address=127.0.0.1:9090")

    def targets(count):
        answer = host.http("GET", "/api/v1/targets", port=9090)[2]
        return len(answer["data"]["activeTargets"]) == count

    wait_until(lambda: targets(2))
    agent.run_job(job.replace("count = 2", "count = 3"))
    for port in (80, 81):
        wait_reached(agent, port, 3)
    wait_until(lambda: targets(3))
    agent.run_job(job.replace("count = 2", "count = 1"))
    for port in (80, 81):
        wait_reached(agent, port, 1)
    host.run("systemctl", "stop", "balancer", "web", "follow", "prometheus-test")
    purge(agent, "api")


def test_a_failed_task_is_reported_while_a_poststop_task_runs(agent):
    after = task("after", "raw_exec", SLEEP, LIFE % ("poststop", "false"))
    soon = 'update {\n min_healthy_time = "100ms"\n}'
    agent.run_job(job("hidden", in_group=after + soon + NO_RETRY))
    (alloc,) = agent.wait_allocs("hidden")
    wait_until(lambda: healthy(agent, alloc), what="a healthy allocation")
    agent.host.run("kill", str(main_pid(agent, alloc)))
    wait_until(lambda: task_state(agent, alloc)["Failed"], what="the failure")
    path = f"/v1/allocation/{alloc['ID']}"
    wait_until(lambda: agent.get(path)["ChecksFailing"], what="a relapse")
    wait_until(lambda: events(agent, alloc, "Started", "after"), what="the poststop task")
    agent.host.run("systemctl", "kill", f"nomad-{alloc['ID'].replace('-', '')}.slice")
    agent.wait_allocs("hidden", "failed")
    purge(agent, "hidden")


def test_a_system_job_with_a_failed_task_is_not_healthy(agent):
    after = task("after", "raw_exec", "sleep 5", LIFE % ("poststop", "false"))
    group = after + 'restart {\n attempts = 0\n mode = "fail"\n}\n'
    group += 'update {\n max_parallel = 0\n min_healthy_time = "2s"\n}'
    text = job("broken", "exit 1", kind="system", in_group=group)
    assert agent.cli("job", "run", "-", stdin=text, check=False).returncode == 1
    purge(agent, "broken")


def test_a_task_that_fails_during_a_deployment_makes_its_allocation_unhealthy(agent):
    """The deployment waits for an allocation that cannot be placed."""
    group = task("after", "raw_exec", SLEEP, LIFE % ("poststop", "false")) + NO_RETRY
    group += 'update {\n min_healthy_time = "100ms"\n}\nconstraint {\n distinct_hosts = true\n}'
    agent.run_job(job("doubted", count=2, in_group=group))
    (alloc,) = agent.wait_allocs("doubted")
    wait_until(lambda: healthy(agent, alloc), what="a healthy allocation")
    agent.host.run("kill", str(main_pid(agent, alloc)))
    wait_until(lambda: healthy(agent, alloc) is False, what="the new verdict")
    wait_until(lambda: events(agent, alloc, "Started", "after"), what="the poststop task")
    agent.cli("job", "stop", "-detach", "doubted")
    agent.host.run("kill", str(main_pid(agent, alloc)))
    purge(agent, "doubted")


def test_a_poststop_task_that_keeps_failing_does_not_keep_its_allocation(agent):
    """Each failure begins a new interval of its restart policy."""
    policy = 'restart {\n attempts = 1\n delay = "3s"\n interval = "5s"\n mode = "delay"\n}'
    after = task("after", "raw_exec", "sleep 2.5; exit 1", LIFE % ("poststop", "false") + policy)
    agent.run_job(job("kept", "exit 1", in_group=after + NO_RETRY))
    agent.run_job(job("stopped", in_group=after))
    agent.wait_allocs("stopped")
    agent.cli("job", "stop", "-detach", "stopped")
    (alloc,) = agent.wait_allocs("kept", "failed")
    assert len(events(agent, alloc, "Started", "after")) == 2
    agent.wait_allocs("stopped", "failed")
    purge(agent, "kept", "stopped")


def test_a_crash_loop_beside_a_poststop_task_fails_its_deployment(agent):
    group = task("after", "raw_exec", "sleep 0.5", LIFE % ("poststop", "false"))
    group += 'restart {\n attempts = 0\n}\nconstraint {\n distinct_hosts = true\n}\n'
    group += 'reschedule {\n delay = "5s"\n delay_function = "constant"\n unlimited = true\n}\n'
    group += 'update {\n min_healthy_time = "100ms"\n healthy_deadline = "5s"\n'
    group += ' progress_deadline = "9s"\n}'
    agent.run_job(job("loop", "sleep 1; exit 1", count=2, in_group=group))
    path = "/v1/job/loop/deployment"
    wait_until(lambda: agent.get(path)["Status"] == "failed", what="the deadline")
    purge(agent, "loop")


def test_after_a_reboot_no_task_waits_for_a_sidecar_with_a_long_delay(agent):
    policy = 'restart {\n attempts = 1\n delay = "1ms"\n interval = "1h"\n mode = "delay"\n}'
    sidecar = task("first", "raw_exec", "exit 1", LIFE % ("prestart", "true") + policy)
    agent.run_job(job("delayed", in_group=sidecar))
    (alloc,) = agent.wait_allocs("delayed")
    wait_until(lambda: len(events(agent, alloc, "Restarting", "first")) == 2, what="the delay")
    wait_until(lambda: events(agent, alloc, "Started"), what="the main task")
    stop_as_for_reboot(agent)
    ready(agent.start())
    wait_until(lambda: len(events(agent, alloc, "Started")) == 2, what="the second start")
    purge(agent, "delayed")


def test_a_time_limit_ends_a_poststop_task_that_runs(agent):
    after = task("after", "raw_exec", SLEEP, LIFE % ("poststop", "false"))
    agent.run_job(job("limit", "true", kind="batch", in_group=after + 'max_run_duration = "3s"'))
    agent.wait_allocs("limit", "complete")
    purge(agent, "limit")


def test_after_a_reboot_a_main_task_waits_for_its_prestart_sidecar(agent):
    agent.cli("var", "put", "nomad/jobs/order", "x=1")
    waits = LIFE % ("prestart", "true") + template("x", '{{ nomadVar "nomad/jobs/order" }}')
    agent.run_job(job("order", in_group=task("first", "raw_exec", SLEEP, waits)))
    (alloc,) = agent.wait_allocs("order")
    wait_until(lambda: events(agent, alloc, "Started"), what="the main task")
    agent.cli("var", "purge", "nomad/jobs/order")
    stop_as_for_reboot(agent)
    ready(agent.start())
    wait_until(lambda: said(agent, alloc, "waiting for nomadVar", "first"), what="the wait")
    assert len(events(agent, alloc, "Started")) == 1
    agent.cli("var", "put", "nomad/jobs/order", "x=1")
    wait_until(lambda: len(events(agent, alloc, "Started")) == 2, what="the second start")
    purge(agent, "order")
