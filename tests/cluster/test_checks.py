# SPDX-License-Identifier: Apache-2.0
"""Tests service health checks: their results, their CLI output and their effects."""

import json
import shlex
from datetime import UTC, datetime

import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import alloc_path, events, job, purge, restart_hard, start_agent, wait_evals

# This server serves its directory, so a test controls a check by creating or removing a file.
SERVER = (
    "cd $NOMAD_TASK_DIR; touch fine; echo 0 >code; "
    "exec python3 -m http.server --bind 127.0.0.1 %d"
)
# A health server from the gRPC library. The server is SERVING (1), and "app" is NOT_SERVING (2).
GRPC = """
import grpc
from concurrent import futures
states = {"": 1, "app": 2}
answer = lambda request, context: bytes([8, states[request[2:].decode()]])
method = {"Check": grpc.unary_unary_rpc_method_handler(answer)}
health = grpc.method_handlers_generic_handler("grpc.health.v1.Health", method)
server = grpc.server(futures.ThreadPoolExecutor(2))
server.add_generic_rpc_handlers((health,))
server.add_insecure_port("127.0.0.1:8104")
server.start()
server.wait_for_termination()
"""
SERVICE = """
service {
  name     = "%s"
  port     = "%d"
  provider = "nomad"
  address  = "127.0.0.1"
  %s
}
"""


def check(kind, **fields):
    """Returns the HCL of a check that runs every second."""
    inner = fields.pop("inner", "")
    fields = {"name": kind, "type": kind, "interval": "1s", "timeout": "1s"} | fields
    lines = "\n".join(f"{key} = {json.dumps(value)}" for key, value in fields.items())
    return f"check {{\n{lines}\n{inner}\n}}\n"


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return start_agent(host)


def run(agent, name, port, checks, script=None, **more):
    service = SERVICE % (name, port, checks)
    agent.run_job(job(name, script or SERVER % port, in_group=service, memory=64, **more))
    return agent.wait_allocs(name)[0]


def results(agent, alloc):
    """Returns the check results by check name."""
    found = agent.get(f"/v1/client/allocation/{alloc['ID']}/checks") or {}
    return {result["Check"]: result for result in found.values()}


def wait_status(agent, alloc, **wanted):
    def has_status():
        now = {name: r["Status"] for name, r in results(agent, alloc).items()}
        return now == wanted

    wait_until(has_status, what=f"checks as {wanted}")


def healthy(agent, alloc):
    return (agent.get(f"/v1/allocation/{alloc['ID']}")["DeploymentStatus"] or {}).get("Healthy")


def test_each_check_type_reports_the_state_of_its_target(agent):
    # The service is the group's, and the quotes keep the shell from replacing the reference.
    text = "cd '${NOMAD_TASK_DIR}'; ls fine; exit $(cat code)"
    script = check("script", command="/bin/sh", args=["-c", text])
    alloc = run(agent, "kinds", 8101, check("http", path="/fine") + check("tcp") + script)
    directory = alloc_path(agent, alloc, "t/local")
    wait_status(agent, alloc, http="success", tcp="success", script="success")
    found = results(agent, alloc)
    assert (found["http"]["StatusCode"], found["http"]["Output"]) == (200, "nomad: http ok")
    assert found["http"]["Mode"] == "healthiness" and found["http"]["Group"] == "kinds.g[0]"
    assert found["script"]["Output"] == "fine\n" and found["tcp"]["Service"] == "kinds"
    agent.host.run("rm", f"{directory}/fine")
    agent.host.write(f"{directory}/code", "1")
    wait_status(agent, alloc, http="failure", tcp="success", script="warning")
    assert results(agent, alloc)["http"]["StatusCode"] == 404
    shown = agent.cli("alloc", "checks", alloc["ID"]).stdout
    assert "Status of 3 Nomad Service Checks" in shown and "StatusCode = 404" in shown
    status = agent.cli("alloc", "status", alloc["ID"]).stdout
    (line,) = [x.split() for x in status.splitlines() if " tcp " in x]
    assert line == ["kinds", "(group)", "tcp", "healthiness", "success"]
    restart_hard(agent)
    wait_status(agent, alloc, http="failure", tcp="success", script="warning")
    purge(agent, "kinds")


def test_grpc_checks_use_the_health_protocol(agent):
    checks = check("grpc") + check("grpc", name="app", grpc_service="app")
    checks += check("grpc", name="other", grpc_service="other") + check("grpc", name="no", port="1")
    script = f"exec /usr/bin/python3 -c {shlex.quote(GRPC)}"
    alloc = run(agent, "rpc", 8104, checks, script)
    wait_status(agent, alloc, grpc="success", app="failure", other="failure", no="failure")
    for name in "app", "other":  # Their first run may have come before the server listened.
        wait_until(lambda n=name: "connect" not in results(agent, alloc)[n]["Output"])
    found = results(agent, alloc)
    assert found["grpc"]["Output"] == "nomad: grpc ok"
    assert found["app"]["Output"] == "nomad: the gRPC service is not serving"
    assert "'other'" in found["other"]["Output"] and "connect" in found["no"]["Output"]
    purge(agent, "rpc")


# After its settings it sends HTTP/2 frames of an unknown type, for which libcurl calls nothing.
FLOOD = """
import signal, socket
server = socket.create_server(("127.0.0.1", 8190))
peer, _ = server.accept()
peer.recv(9000)
peer.sendall(bytes([0, 0, 0, 4, 0, 0, 0, 0, 0]) + bytes([0, 0, 0, 99, 0, 0, 0, 0, 0]) * 5000)
signal.pause()
"""


def test_a_grpc_server_that_keeps_sending_is_disconnected(agent):
    script = f"exec /usr/bin/python3 -c {shlex.quote(FLOOD)}"
    alloc = run(agent, "flood", 8190, check("grpc", timeout="1h"), script)
    wait_until(lambda: "is 32 KiB" in results(agent, alloc)["grpc"]["Output"], what="a limit")
    purge(agent, "flood")


def test_certificates_are_checked_as_the_job_says(agent):
    """The server's certificate is for app.example, from a CA that the machine trusts."""
    crt, key = "/usr/local/share/ca-certificates/app.crt", "/etc/app.key"
    name = "-subj /CN=app.example -addext subjectAltName=DNS:app.example"
    new = f"openssl req -x509 -newkey rsa:2048 -nodes -days 2 {name} -keyout {key} -out {crt}"
    agent.host.run("sh", "-c", f"{new} && update-ca-certificates")
    checks = ""
    for title, more in {
        "named": {"tls_server_name": "app.example"},
        "wrong": {"tls_server_name": "other.example"},
        "bare": {},
        "lax": {"tls_skip_verify": True},
    }.items():
        checks += check("http", name=title, path="/", protocol="https", **more)
    script = f"exec openssl s_server -accept 127.0.0.1:8105 -cert {crt} -key {key} -www"
    alloc = run(agent, "tls", 8105, checks, script)
    wait_status(agent, alloc, named="success", wrong="failure", bare="failure", lax="success")
    purge(agent, "tls")


def test_an_allocation_is_healthy_once_its_checks_pass(agent):
    soon = 'migrate {\n min_healthy_time = "1s"\n}'
    late = check("http", path="/late") + check("tcp", port="1", on_update="ignore")
    alloc = run(agent, "late", 8102, late, in_job=soon)
    wait_status(agent, alloc, http="failure", tcp="failure")
    assert healthy(agent, alloc) is None
    agent.host.write(alloc_path(agent, alloc, "t/local/late"), "")
    wait_until(lambda: healthy(agent, alloc) is True, what="a healthy allocation")
    purge(agent, "late")


def test_an_update_continues_only_while_checks_pass(agent):
    """A version that does not work replaces one allocation; the next version replaces all."""
    soon = 'migrate {\n min_healthy_time = "0s"\n}'
    script = "cd $NOMAD_TASK_DIR; touch fine; exec python3 -m http.server $NOMAD_PORT_http"

    def run_version(path):
        http = check("http", path=path)
        service = f'service {{\n port = "http"\n provider = "nomad"\n {http}\n}}'
        env = f'env {{\n PAGE = "{path}"\n}}'
        group = 'network {\n port "http" {}\n}\n' + service
        more = {"in_group": group, "in_job": soon, "in_task": env, "memory": 64}
        agent.run_job(job("roll", script, count=2, **more))

    def running():
        now = [a for a in agent.allocs("roll") if a["ClientStatus"] == "running"]
        return sorted((a["JobVersion"], healthy(agent, a)) for a in now)

    run_version("/fine")
    wait_until(lambda: running() == [(0, True), (0, True)], what="the first version")
    run_version("/missing")
    wait_until(lambda: running() == [(0, True), (1, None)], what="half of the second version")
    (new,) = [a for a in agent.allocs("roll") if a["JobVersion"] == 1]
    wait_status(agent, new, http="failure")
    wait_evals(agent, "roll")
    assert running() == [(0, True), (1, None)]
    run_version("/")
    wait_until(lambda: running() == [(2, True), (2, True)], what="the third version")
    purge(agent, "roll")


def test_a_task_restarts_when_its_check_keeps_failing(agent):
    again = "restart {\n delay = \"1s\"\n}\n"
    limit = check("http", path="/fine", inner='check_restart {\n limit = 2\n grace = "1s"\n}')
    alloc = run(agent, "sick", 8103, limit, in_task=again)
    wait_status(agent, alloc, http="success")
    agent.host.run("rm", alloc_path(agent, alloc, "t/local/fine"))
    wait_until(lambda: events(agent, alloc, "Restart Signaled"), what="a restart")
    (event,) = events(agent, alloc, "Restart Signaled")
    assert event["DisplayMessage"] == 'healthcheck: check "http" unhealthy'
    wait_status(agent, alloc, http="success")
    assert len(events(agent, alloc, "Started")) == 2
    purge(agent, "sick")


BRIEF_UPDATE = """
update {
  min_healthy_time  = "1s"
  healthy_deadline  = "5s"
  progress_deadline = "0"
}
"""


def verdict(agent, name, version):
    def health_results():
        allocs = [a for a in agent.allocs(name) if a["JobVersion"] == version]
        return [h for h in (healthy(agent, a) for a in allocs) if h is not None]

    return wait_until(health_results, what=f"a verdict on version {version}")


def test_neither_a_restart_nor_an_initial_status_makes_a_failing_check_healthy(agent):
    limit = check("tcp", inner='check_restart {\n limit = 2\n grace = "1s"\n}')
    run(agent, "deaf", 8105, limit, script="exec sleep 100000", in_job=BRIEF_UPDATE)
    hoped = check("tcp", initial_status="passing", failures_before_critical=20)
    run(agent, "hoped", 8105, hoped, script="exec sleep 100000", in_job=BRIEF_UPDATE)
    assert verdict(agent, "deaf", 0) == verdict(agent, "hoped", 0) == [False]
    purge(agent, "deaf", "hoped")


def test_a_check_that_changes_in_place_has_to_pass_again(agent):
    run(agent, "moved", 8106, check("tcp"), in_job=BRIEF_UPDATE)
    assert verdict(agent, "moved", 0) == [True]
    run(agent, "moved", 8107, check("tcp"), script=SERVER % 8106, in_job=BRIEF_UPDATE)
    assert verdict(agent, "moved", 1) == [False]
    purge(agent, "moved")


def run_two_file_servers(agent, name, prepare):
    """Their checks pass while the file `local/fine` exists. Returns them in the order of names."""
    script = f"cd $NOMAD_TASK_DIR; {prepare}; exec python3 -m http.server $NOMAD_PORT_http"
    service = f'service {{\n port = "http"\n provider = "nomad"\n {check("http", path="/fine")}\n}}'
    group = 'network {\n port "http" {}\n}\n' + service
    agent.run_job(job(name, script, count=2, in_group=group, in_job=BRIEF_UPDATE, memory=64))
    return sorted(agent.wait_allocs(name, count=2), key=lambda a: a["Name"])


def test_an_unhealthy_instance_serves_once_its_checks_pass(agent):
    def read():
        return agent.get(f"/v1/allocation/{second['ID']}")

    first, second = run_two_file_servers(agent, "late", "true")
    wait_until(lambda: healthy(agent, first) is False and healthy(agent, second) is False)
    fine = alloc_path(agent, second, "t/local/fine")
    agent.host.run("touch", fine)
    wait_until(lambda: read()["DeploymentStatus"].get("Recovered"), what="the recovery")
    assert healthy(agent, second) is False
    restart_hard(agent)
    agent.host.run("rm", fine)
    wait_until(lambda: read().get("ChecksFailing"), what="the failing check")
    assert read()["DeploymentStatus"]["Recovered"]
    agent.host.run("touch", fine)
    wait_until(lambda: not read().get("ChecksFailing"), what="the passing check")
    agent.cli("job", "scale", "late", "1")
    assert [a["ID"] for a in agent.allocs("late") if a["DesiredStatus"] == "run"] == [second["ID"]]
    purge(agent, "late")


def test_scaling_down_stops_the_instance_whose_check_has_turned_critical(agent):
    first, second = run_two_file_servers(agent, "two", "touch fine")
    wait_until(lambda: healthy(agent, first) and healthy(agent, second), what="two healthy ones")
    agent.host.run("rm", alloc_path(agent, first, "t/local/fine"))
    wait_until(lambda: agent.get(f"/v1/allocation/{first['ID']}").get("ChecksFailing"))
    assert [a.get("ChecksFailing") for a in agent.allocs("two")].count(True) == 1
    agent.cli("job", "scale", "-detach", "two", "3")
    wait_until(lambda: {a["JobVersion"] for a in agent.allocs("two")} == {1}, what="the new count")
    wait_until(lambda: healthy(agent, second), what="the verdict after the in-place update")
    agent.cli("job", "scale", "two", "1")
    assert [a["ID"] for a in agent.allocs("two") if a["DesiredStatus"] == "run"] == [second["ID"]]
    purge(agent, "two")


def test_a_restart_in_a_group_that_has_finished_does_not_fail_the_deployment(agent):
    """The group `g` passes its deadline while a second group waits for its verdict."""
    update = 'update {\n min_healthy_time = "1ms"\n healthy_deadline = "2s"\n %s\n}'
    quick = update % 'progress_deadline = "5s"' + '\nrestart {\n delay = "1s"\n}'
    text = job("pair", in_group=quick, in_task='kill_timeout = "1s"')
    group = text[text.index('group "g"') : text.rindex("}")]
    manual = group.replace('"g"', '"h"')
    manual = manual.replace('progress_deadline = "5s"', 'health_check = "manual"')
    agent.run_job(text.replace(group, group + manual))
    (alloc,) = [a for a in agent.wait_allocs("pair", count=2) if a["TaskGroup"] == "g"]
    wait_until(lambda: healthy(agent, alloc), what="the first group's verdict")

    def deployment():
        return agent.get("/v1/job/pair/deployment")

    due = datetime.fromisoformat(deployment()["TaskGroups"]["g"]["RequireProgressBy"])
    wait_until(lambda: datetime.now(UTC) > due, what="the first group's deadline")
    agent.cli("alloc", "signal", "-s", "SIGKILL", alloc["ID"])
    wait_until(lambda: len(events(agent, alloc, "Started")) == 2, what="the restart")
    assert deployment()["Status"] == "running"
    purge(agent, "pair")


def test_a_silent_script_has_no_output(agent):
    alloc = run(agent, "silent", 8110, check("script", command="/bin/true"))
    wait_status(agent, alloc, script="success")
    assert results(agent, alloc)["script"]["Output"] == ""
    purge(agent, "silent")


def test_a_name_server_that_does_not_answer_fails_only_the_check(agent):
    """The resolver gives up after 150 seconds, for which the agent used to wait."""
    host = agent.host
    sink = 'import socket; s = socket.socket(2, 2); s.bind(("127.0.0.77", 53))\nwhile s.recv(9): 0'
    host.start_unit("sink", "python3", "-c", sink)
    wait_until(lambda: "127.0.0.77" in host.run("ss", "-uln").stdout, what="the name server")
    host.write("/tmp/resolv.conf", "nameserver 127.0.0.77\noptions timeout:30 attempts:5\n")
    host.run("mount", "--bind", "/tmp/resolv.conf", "/etc/resolv.conf")
    try:
        restart_hard(agent)
        service = (SERVICE % ("named", 1, check("tcp"))).replace("127.0.0.1", "db.example.test")
        agent.run_job(job("named", in_group=service))
        (alloc,) = agent.wait_allocs("named")
        wait_status(agent, alloc, tcp="failure")
        assert "Resolving timed out" in results(agent, alloc)["tcp"]["Output"]
        purge(agent, "named")
    finally:
        host.run("umount", "/etc/resolv.conf")
        host.run("systemctl", "stop", "sink")


def test_a_script_with_much_output_ends_with_its_result(agent):
    text = "yes | head -c 100000000; exit 1"
    alloc = run(agent, "loud", 8112, check("script", command="sh", args=["-c", text], timeout="1m"))
    wait_status(agent, alloc, script="warning")
    assert results(agent, alloc)["script"]["Output"] == "y\n" * 1536
    purge(agent, "loud")


def test_a_script_with_a_long_interval_does_not_delay_health(agent):
    hourly = check("script", command="/bin/true", interval="1h", timeout="1m")
    alloc = run(agent, "hourly", 8113, hourly, in_job='update {\n min_healthy_time = "1s"\n}')
    wait_until(lambda: healthy(agent, alloc), what="a healthy allocation")
    purge(agent, "hourly")


def test_a_script_that_fails_at_the_start_does_not_count(agent):
    text = "cd $NOMAD_TASK_DIR; echo >>runs; test $(wc -l <runs) -gt 1 || exit 2"
    restart = 'check_restart {\n limit = 1\n grace = "0s"\n}'
    slow = check("script", command="sh", args=["-c", text], timeout="1m", inner=restart)
    alloc = run(agent, "slow", 8114, slow)
    wait_status(agent, alloc, script="success")
    assert agent.get(f"/v1/allocation/{alloc['ID']}")["TaskStates"]["t"]["Restarts"] == 0
    purge(agent, "slow")


@pytest.mark.parametrize("code, status", [(1, "warning"), (2, "pending")])
def test_the_first_run_of_a_script_shows_its_output(agent, code, status):
    args = ["-c", f"echo early; exit {code}"]
    hourly = check("script", command="sh", args=args, interval="1h", timeout="1m")
    alloc = run(agent, f"early{code}", 8115, hourly)
    wait_until(lambda: [r["Output"] for r in results(agent, alloc).values()] == ["early\n"])
    assert results(agent, alloc)["script"]["Status"] == status
    purge(agent, f"early{code}")


def test_an_update_in_place_runs_a_script_again(agent):
    args = ["-c", "exit $(cat $NOMAD_TASK_DIR/code || echo 0)"]
    hourly = check("script", command="sh", args=args, interval="1h", timeout="1m")
    more = {"script": "exec sleep 100000", "in_job": 'update {\n min_healthy_time = "0s"\n}'}
    alloc = run(agent, "again", 8116, hourly, **more)
    wait_until(lambda: healthy(agent, alloc), what="a healthy allocation")
    agent.host.write(alloc_path(agent, alloc, "t/local/code"), "2")
    run(agent, "again", 8116, hourly + 'tags = ["new"]', **more)
    wait_status(agent, alloc, script="failure")
    assert not healthy(agent, alloc)
    purge(agent, "again")
