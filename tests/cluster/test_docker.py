# SPDX-License-Identifier: Apache-2.0
"""Containers as tasks, with dockerd and podman: they live and die with their units, whoever is killed."""

import json
import os
import re
import signal
import tty

import cluster
import pytest
from cluster import wait_until
from conftest import drop
from dockerd import (
    BLOCK,
    SLEEP,
    api,
    containers,
    docker_job,
    kill_engine,
    messages,
    output,
    run,
    start_dockerd,
    waits,
)
from jobs import (
    CONFIG,
    LIFE,
    NO_RETRY,
    alloc_path,
    events,
    example,
    exits,
    hexid,
    job,
    journal_entries,
    purge,
    ready,
    restart_hard,
    task,
    units,
)
from podman_host import both_engines_in_gate, engine_config, engine_host, only_dockerd
from test_alloc_exec import Terminal
from test_checks import SERVICE, check, wait_status

COUNT = "trap 'exit 0' TERM; i=0; while :; do i=$((i+1)); echo $i; sleep .05; done"
PATIENT = 'kill_timeout = "1m"'
RUNTIMES = """
plugin "docker" {
  config {
    allow_runtimes = ["slow"]
  }
}
"""
NO_MOVE = """
    reschedule {
      attempts  = 0
      unlimited = false
    }
"""


@pytest.fixture(
    scope="module", params=["dockerd", pytest.param("podman", marks=pytest.mark.extended)]
)
def agent(request):
    host = engine_host(request.param, "docker")
    config = CONFIG + RUNTIMES + engine_config(request.param)
    yield ready(cluster.Agent(host, args=[], config=config).start())
    drop(host)


@both_engines_in_gate
def test_a_container_runs_and_leaves_nothing(agent):
    """Output, exit code, its place in the allocation's slice, and its removal."""
    script = "echo out; echo err >&2; cat /proc/self/cgroup; exit 7"
    alloc = run(agent, "short", script, status="failed", kind="batch", in_group=NO_RETRY)
    assert exits(agent, alloc) == [(7, 0)]
    wait_until(lambda: "out\n" in output(agent, alloc), what="its output")
    assert output(agent, alloc, "stderr") == "err\n"
    wait_until(lambda: not containers(agent.host, alloc), what="the container's removal")
    purge(agent, "short")


def test_a_container_has_the_journal_readiness_and_credentials(agent):
    """BusyBox has no systemd-notify, but its logger can send the datagram."""
    script = "ln -s $NOTIFY_SOCKET /dev/log; logger '\nREADY=1'\n"
    script += f"su nobody -c 'cat $CREDENTIALS_DIRECTORY/key'; echo; {SLEEP}"
    block = 'systemd {\n notify = true\n credential "key" { value = "<4>from a container" }\n}'
    alloc = run(agent, "native", script, in_task=f"logs {{ journal = true }}\n{block}")
    (entry,) = wait_until(lambda: journal_entries(agent.host, "-p4", "-u", *units(agent, alloc)))
    assert entry["MESSAGE"] == "from a container"
    purge(agent, "native")
    port, socket = 'network {\n port "p" {}\n}', 'systemd {\n socket "p" {}\n}'
    text = docker_job("native", in_group=port, in_task=socket)
    refusal = agent.cli("job", "validate", "-", stdin=text, check=False).stderr
    assert 'socket is not supported with driver "docker"' in refusal


@both_engines_in_gate
def test_secrets_are_in_memory(agent):
    """As for other drivers (test_secrets.py): those of a task with an identity."""
    script = "stat -f -c %T $NOMAD_SECRETS_DIR; wc -c <$NOMAD_SECRETS_DIR/nomad_token; exec sleep 100000"
    shown = "identity {\n file = true\n}"
    alloc = run(agent, "shown", script, in_task=shown)
    wait_until(lambda: len(output(agent, alloc).split()) == 2, what="its output")
    kind, size = output(agent, alloc).split()
    assert kind == "tmpfs" and int(size) > 100
    shown = agent.host.read(alloc_path(agent, alloc, "t/secrets/nomad_token")).split(".")[2]
    said = agent.host.run("systemctl", "show", "--all", "nomad*").stdout + agent.host.journal()
    assert len(shown) > 50 and shown not in said
    purge(agent, "shown")


@pytest.mark.parametrize(
    "user, wanted", [("nobody", "65534 600"), ("1234:56", "1234 600"), ("", "0 644")]
)
def test_a_token_belongs_to_the_containers_user_if_its_id_is_known(agent, user, wanted):
    script = "cd /secrets; cat nomad_token >/dev/null && stat -c '%u %a' nomad_token; " + SLEEP
    more = f'user = "{user}"\n identity {{\n file = true\n}}'
    alloc = run(agent, "owner", script, in_task=more)
    assert wait_until(lambda: output(agent, alloc), what="its output") == wanted + "\n"
    purge(agent, "owner")


def test_secrets_of_each_task_are_in_memory(agent):
    """Without a mount for each on the host; files there can be volumes."""
    script = "stat -f -c %T /secrets; echo one >/secrets/key; cat /etc/app/key; exec sleep 100000"
    alloc = run(agent, "plain", script, config='volumes = ["secrets:/etc/app"]')
    wait_until(lambda: output(agent, alloc).split() == ["tmpfs", "one"], what="its output")
    assert agent.host.read(alloc_path(agent, alloc, "t/secrets/key")) == "one\n"
    assert f"{alloc['ID']}/t/secrets" not in agent.host.read("/proc/mounts")
    path = f"/run/nomad/secrets/{alloc['ID']}/t/secrets"
    nobody = ["setpriv", "--reuid=daemon", "--regid=daemon", "--clear-groups"]
    assert agent.host.run(*nobody, "ls", path, check=False).returncode
    purge(agent, "plain")


def test_the_guides_example_runs(agent):
    """But for the image, which is not on the internet, and the network, which this host lacks."""
    changes = {'"busybox:1.36"': '"box:1"\n network_mode = "host"'}
    agent.run_job(example("docker.md", 'job "hello"', changes))
    (alloc,) = agent.wait_allocs("hello")
    agent.cli("alloc", "exec", "-task", "web", alloc["ID"], "sh", "-c", "echo hi >/local/index.html")
    wait_until(lambda: agent.host.http("GET", "/index.html", port=8080)[2] == "hi\n", what="its page")
    purge(agent, "hello")


@only_dockerd
def test_a_container_may_be_started_by_a_program(agent):
    """The monitoring agent of the guide to raw_exec, without rights that this host lacks: none is left over,
    nor in the way of the next one."""
    soon = 'group "agent" {\n restart {\n delay = "1s"\n }'
    changes = {"example/agent": "box:1 sleep 100000", " --privileged": "", 'group "agent" {': soon}
    agent.run_job(example("raw_exec.md", 'job "monitoring"', changes))
    (alloc,) = agent.wait_allocs("monitoring")
    name = f"monitoring-{alloc['ID'][:8]}"
    there = lambda: api(agent.host, "/containers/json?all=1")
    running = lambda: [c["Id"] for c in there() if c["Names"] == ["/" + name] and c["State"] == "running"]
    (first,) = wait_until(running, what="the container")
    agent.cli("alloc", "signal", "-s", "SIGKILL", alloc["ID"], "agent")
    wait_until(lambda: set(running()) - {first}, what="another container")
    agent.cli("job", "stop", "-detach", "monitoring")
    agent.wait_allocs("monitoring", status="complete")
    assert name not in json.dumps(there())
    purge(agent, "monitoring")


def test_a_container_and_a_process_share_one_fate(agent):
    """A side-car of raw_exec beside a container: one allocation, one slice, and the end of both."""
    side = task("side", "raw_exec", "exec sleep 100000", LIFE % ("prestart", "true"))
    text = docker_job("pair", "until [ -e /alloc/data/end ]; do sleep .05; done", kind="batch")
    agent.run_job(re.sub(r"( *task \"t\")", lambda found: side + found[1], text))
    (alloc,) = agent.wait_allocs("pair")
    group = f"/sys/fs/cgroup/nomad.slice/nomad-{hexid(alloc)}.slice"
    wait_until(lambda: ".scope" in agent.host.run("ls", group).stdout, what="the container")
    assert len(units(agent, alloc)) == 2
    agent.host.run("touch", alloc_path(agent, alloc, "alloc/data/end"))
    agent.wait_allocs("pair", status="complete")
    assert exits(agent, alloc) == [(0, 0)]
    assert "Main tasks in the group died" in [e["DisplayMessage"] for e in events(agent, alloc, task="side")]
    wait_until(lambda: not agent.host.units(f"nomad-{hexid(alloc)}*"), what="no unit, no slice")
    purge(agent, "pair")


def test_names_that_dockerd_cannot_tell_apart_are_two_containers(agent):
    config = {"image": "box:1", "network_mode": "host", "command": "sh", "args": ["-c", SLEEP]}
    both = "".join(task(name, "docker", None, **config) for name in ("a:b", "a_b"))
    agent.run_job(f'job "names" {{\n group "g" {{\n{both}\n }}\n}}\n')
    (alloc,) = agent.wait_allocs("names")
    wait_until(lambda: list(containers(agent.host, alloc).values()) == ["running"] * 2, what="both")
    purge(agent, "names")


def test_signals_reach_the_container(agent):
    script = "trap 'echo hup' HUP; trap 'echo bye; exit 3' TERM; echo up; while :; do sleep .1; done"
    alloc = run(agent, "signals", script, in_task=PATIENT)
    wait_until(lambda: "up" in output(agent, alloc), what="its handlers")
    agent.cli("alloc", "signal", "-s", "SIGHUP", alloc["ID"])
    wait_until(lambda: "hup" in output(agent, alloc), what="the signal")
    agent.cli("job", "stop", "-detach", "signals")
    agent.wait_allocs("signals", status="complete")
    assert output(agent, alloc) == "up\nhup\nbye\n"
    assert exits(agent, alloc) == [(3, 0)]
    purge(agent, "signals")

    alloc = run(agent, "deaf", "exec sleep 100000", in_task='kill_timeout = "1h"')
    asleep = "for pid in $(pgrep -fx 'sleep 100000'); do cat /proc/$pid/wchan; done"
    wait_until(lambda: "sleep" in agent.host.run("sh", "-c", asleep).stdout)
    agent.cli("job", "stop", "-detach", "deaf")
    agent.wait_allocs("deaf", status="complete")
    purge(agent, "deaf")


def test_who_does_not_listen_is_killed_in_time(agent):
    script = "trap '' TERM; echo up; while :; do sleep 1; done"
    alloc = run(agent, "stubborn", script, in_task='kill_timeout = "1s"')
    wait_until(lambda: "up" in output(agent, alloc), what="its handler")
    agent.cli("job", "stop", "-detach", "stubborn")
    agent.wait_allocs("stubborn", status="complete")
    wait_until(lambda: not containers(agent.host, alloc), 60, "the container's removal")
    purge(agent, "stubborn")


def test_no_line_is_lost_however_many_there_are(agent):
    """dockerd rotates its own log away meanwhile."""
    alloc = run(agent, "flood", "seq 1 300000", status="complete", kind="batch")
    count = f"cat {alloc_path(agent, alloc, 'alloc/logs/t.stdout.*')} | sort -un | wc -l"
    wait_until(lambda: agent.host.run("sh", "-c", count).stdout == "300000\n", what="every line")
    purge(agent, "flood")


def test_a_container_outlives_the_agent(agent):
    alloc = run(agent, "lasting", COUNT)
    restart_hard(agent)
    seen = output(agent, alloc).count("\n")
    wait_until(lambda: output(agent, alloc).count("\n") > seen + 5, what="more of its output")
    lines = output(agent, alloc).split("\n")[:-1]
    assert lines == [str(i + 1) for i in range(len(lines))]
    assert len(events(agent, alloc, "Started")) == 1
    purge(agent, "lasting")


def test_no_container_outlives_its_attendant(agent):
    """Killed with -9 it takes the container along, and the task starts again by its policy."""
    restart = 'restart {\n attempts = 1\n delay = "1ms"\n interval = "1h"\n mode = "fail"\n }'
    alloc = run(agent, "orphan", in_group=restart)
    (unit,) = units(agent, alloc)
    before = api(agent.host, "/containers/json")[0]["Id"]
    agent.host.run("systemctl", "kill", "--signal=KILL", unit)
    wait_until(lambda: len(events(agent, alloc, "Started")) == 2, what="its second start")
    ids = lambda: [one["Id"] for one in api(agent.host, "/containers/json?all=1")]
    wait_until(lambda: len(ids()) == 1 and before not in ids(), 60, "another container alone")
    purge(agent, "orphan")


def test_a_denied_driver_starts_no_container(agent):
    """Nor again one that ran before the agent was told so."""
    restart = 'restart {\n attempts = 1\n delay = "1ms"\n interval = "1h"\n mode = "fail"\n }'
    alloc = run(agent, "denied", in_group=restart + NO_MOVE)
    before = agent.config
    agent.config += 'client {\n options {\n "driver.denylist" = "docker"\n }\n }\n'
    restart_hard(agent)
    (unit,) = units(agent, alloc)
    agent.host.run("systemctl", "kill", "--signal=KILL", unit)
    agent.wait_allocs("denied", status="failed")
    assert any("not available on this node: denied" in text for text in messages(agent, alloc))
    assert len(events(agent, alloc, "Started")) == 1
    agent.config = before
    restart_hard(agent)
    purge(agent, "denied")


def test_dockerd_may_go_away_and_come_back(agent):
    """Its containers go on, signals still reach them, no line is lost or comes twice, and nothing new
    is placed here meanwhile."""
    script = check("script", command="/bin/true", inner='check_restart {\n limit = 1\n grace = "0s"\n}', timeout="1m")
    alloc = run(agent, "patient", COUNT, in_task=SERVICE % ("patient", 80, script))
    wait_until(lambda: output(agent, alloc), what="its output")
    terminal = run(agent, "terminal", COUNT, config="tty = true")
    wait_until(lambda: output(agent, terminal), what="the output on its terminal")
    wait_status(agent, alloc, script="success")
    kill_engine(agent.host)

    def driver():
        return agent.get(f"/v1/node/{alloc['NodeID']}")["Drivers"]["docker"]

    wait_until(lambda: not driver()["Healthy"], what="a driver that is not healthy")
    assert "Connection refused" in driver()["HealthDescription"]
    wait_status(agent, alloc, script="failure")
    agent.run_job(docker_job("later"))
    wait_until(lambda: waits(agent, "later"), what="its wait")
    start_dockerd(agent.host)
    agent.wait_allocs("later")
    for one in (alloc, terminal):
        seen = output(agent, one).count("\n")
        wait_until(lambda: output(agent, one).count("\n") > seen + 5, what="more of its output")
        lines = output(agent, one).replace("\r", "").split("\n")[:-1]
        assert lines == [str(i + 1) for i in range(len(lines))]
    assert [event["Type"] for event in events(agent, alloc)][-1] == "Started"
    purge(agent, "patient", "later", "terminal")


@pytest.mark.parametrize("step", ["create", "start"])
@only_dockerd
def test_dockerd_dies_while_a_container_starts(agent, step):
    """The next one has half of a container, of which it knows nothing, in its way."""
    host = agent.host
    host.write(BLOCK, step)
    script = f"echo x >>/alloc/runs; {SLEEP}"
    agent.run_job(docker_job(step, script, config='runtime = "slow"', in_group=NO_RETRY))
    wait_until(lambda: host.run("rm", f"{BLOCK}ed"), what=f"the step {step}")
    host.run("systemctl", "kill", "--kill-whom=main", "--signal=KILL", "dockerd")
    host.run("rm", BLOCK)
    start_dockerd(host)
    (alloc,) = agent.wait_allocs(step)
    assert len(containers(host, alloc)) == 1
    wait_until(lambda: host.read(alloc_path(agent, alloc, "alloc/runs")) == "x\n", what="one run")
    scopes = host.run("find", "/sys/fs/cgroup/nomad.slice", "-name", "docker-*.scope").stdout
    assert len(scopes.split()) == 1
    purge(agent, step)


@only_dockerd
def test_a_start_is_awaited_across_a_restart_of_the_agent(agent):
    host = agent.host
    host.run("rm", "-f", f"{BLOCK}ed")
    host.write(BLOCK, "start")
    try:
        agent.run_job(docker_job("slow", config='runtime = "slow"'))
        wait_until(lambda: host.run("rm", f"{BLOCK}ed"), what="the start")
        restart_hard(agent)
        # The node reports this job after whatever it has found of the first.
        agent.run_job(job("later", SLEEP))
        agent.wait_allocs("later")
        assert [alloc["ClientStatus"] for alloc in agent.allocs("slow")] == ["pending"]
    finally:
        host.run("rm", BLOCK)
    (alloc,) = agent.wait_allocs("slow")
    assert len(containers(host, alloc)) == 1
    assert alloc["TaskStates"]["t"]["Restarts"] == 0
    for name in ("slow", "later"):
        purge(agent, name)


@only_dockerd
def test_a_stop_during_the_start_goes_to_the_container(agent):
    host = agent.host
    host.run("rm", "-f", f"{BLOCK}ed")
    host.write(BLOCK, "start")
    more = f'kill_signal = "SIGKILL"\n{PATIENT}'
    agent.run_job(docker_job("early", config='runtime = "slow"', in_task=more))
    wait_until(lambda: host.run("rm", f"{BLOCK}ed"), what="the start")
    (alloc,) = agent.allocs("early")
    (unit,) = host.units(f"nomad-{hexid(alloc)}-t-*")
    agent.cli("job", "stop", "-detach", "early")
    wait_until(lambda: host.unit(unit, "ActiveState")["ActiveState"] != "activating")
    host.run("rm", BLOCK)
    agent.wait_allocs("early", status="complete")
    assert exits(agent, alloc) == [(137, 0)]
    purge(agent, "early")


@only_dockerd
@pytest.mark.extended
def test_a_slow_dockerd_is_waited_for_at_the_end(agent):
    """It takes longer than the task has for its end, as with many at once: the exit code is the
    task's own, and the container is removed."""
    script = "trap 'exit 5' TERM; echo up; sleep 100000 & wait"
    alloc = run(agent, "slow", script, config='runtime = "slow"', in_task='kill_timeout = "1s"')
    wait_until(lambda: output(agent, alloc), what="its handler")
    agent.host.write(BLOCK, "delete")
    agent.host.start_unit("faster", "/bin/sh", "-c", f"sleep 4; rm {BLOCK}")
    agent.cli("job", "stop", "-detach", "slow")
    agent.wait_allocs("slow", status="complete")
    assert exits(agent, alloc) == [(5, 0)]
    wait_until(lambda: not containers(agent.host, alloc), what="the container's removal")
    purge(agent, "slow")


def signal_with_the_images_stop_signal(agent, script):
    model = {"Image": "box:1", "Cmd": ["true"], "StopSignal": "SIGHUP"}
    api(agent.host, "/containers/create?name=model", "POST", model)
    api(agent.host, "/commit?container=model&repo=hangs-up&tag=1", "POST", model)
    api(agent.host, "/containers/model", "DELETE")
    alloc = run(agent, "hangs-up", script, image="hangs-up:1", kind="batch", in_group=NO_RETRY)
    wait_until(lambda: output(agent, alloc), what="its handler")
    agent.cli("alloc", "signal", "-s", "SIGHUP", alloc["ID"])
    agent.wait_allocs("hangs-up", status="failed")
    purge(agent, "hangs-up")


@only_dockerd
def test_work_that_dockerd_has_ended_is_not_done(agent):
    """It ends a container for `docker stop`. Without live-restore it also ends its containers when
    it is stopped, or when it starts again."""
    host, unit = agent.host, "/etc/systemd/system/dockerd.service"
    script = "trap 'exit 0' TERM HUP; echo up; while :; do sleep .1; done"
    for name, status in (("outside", "failed"), ("reloaded", "complete"), ("signalled", "failed")):
        alloc = run(agent, name, script, kind="batch", in_group=NO_RETRY)
        wait_until(lambda: output(agent, alloc), what="its handler")
        if name == "signalled":
            agent.cli("alloc", "signal", "-s", "SIGTERM", alloc["ID"])
        else:
            action = "stop" if name == "outside" else "kill?signal=HUP"
            api(host, f"/containers/t-{alloc['ID']}/{action}", "POST")
        (ended,) = wait_until(lambda: events(agent, alloc, "Terminated"), what="its end")
        assert ("stopped from outside" in ended["DisplayMessage"]) == (name == "outside")
        agent.wait_allocs(name, status=status)
        purge(agent, name)
    signal_with_the_images_stop_signal(agent, script)
    host.run("sed", "-i", "s/--live-restore//", unit)
    host.run("systemctl", "daemon-reload")
    host.run("systemctl", "restart", "dockerd")
    for name, sig in (("stopped", "TERM"), ("killed", "KILL")):
        script = "trap 'echo bye; exit 0' TERM; echo up; while :; do sleep .1; done"
        alloc = run(agent, name, script, kind="batch", in_group=NO_RETRY)
        wait_until(lambda: output(agent, alloc), what="its handler")
        host.run("systemctl", "kill", "--kill-whom=main", f"--signal={sig}", "dockerd")
        wait_until(lambda: host.unit("dockerd", "ActiveState")["ActiveState"] != "active")
        start_dockerd(host)
        agent.wait_allocs(name, status="failed")
        assert any("dockerd was restarted" in text for text in messages(agent, alloc))
        assert output(agent, alloc) == "up\nbye\n"
        purge(agent, name)
    # A quick restart is over before the shim looks, and the new dockerd may have live-restore.
    alloc = run(agent, "restarted", script, kind="batch", in_group=NO_RETRY)
    wait_until(lambda: output(agent, alloc), what="its handler")
    shim = f"nomad-{alloc['ID'].replace('-', '')}-*.service"
    host.run("systemctl", "kill", "--kill-whom=main", "--signal=STOP", shim)
    host.run("sed", "-i", "s/--storage-driver/--live-restore &/", unit)
    host.run("systemctl", "daemon-reload")
    host.run("systemctl", "restart", "dockerd")
    start_dockerd(host)
    host.run("systemctl", "kill", "--kill-whom=main", "--signal=CONT", shim)
    agent.wait_allocs("restarted", status="failed")
    purge(agent, "restarted")


@pytest.mark.extended
def test_a_task_ends_without_dockerd(agent):
    alloc = run(agent, "alone", "trap 'exit 0' TERM; echo up; while :; do sleep .1; done", in_task=PATIENT)
    wait_until(lambda: output(agent, alloc), what="its handler")
    kill_engine(agent.host)
    agent.cli("job", "stop", "-detach", "alone")
    start_dockerd(agent.host)
    agent.wait_allocs("alone", status="complete")
    assert exits(agent, alloc) == [(0, 0)]
    purge(agent, "alone")


@both_engines_in_gate
def test_no_link_of_a_task_leads_to_the_host(agent):
    """A volume may be any part of the allocation, but only that: a task can put a link there."""
    script = "touch /v/mine; rm -r /local/x; ln -s /etc /local/x; exit 1"
    restart = 'restart {\n attempts = 1\n delay = "1ms"\n interval = "1h"\n mode = "fail"\n }'
    volume = 'volumes = ["local/x:/v"]'
    alloc = run(
        agent, "sly", script, config=volume, status="failed", kind="batch", in_group=restart + NO_MOVE
    )
    assert 'volume "t/local/x" leads out of the allocation\'s directory' in messages(agent, alloc)
    assert exits(agent, alloc) == [(1, 0)]
    assert agent.host.run("sh", "-c", "test ! -e /etc/mine && ls /run/nomad/mounts").stdout == ""
    purge(agent, "sly")


ABOVE = [
    ("own", ".", "mv /v/local /v/was; ln -s /etc /v/local", "t/local"),
    ("above", "local/x", "rmdir /local/x; ln -s ../.. /local/x", "t/local/x"),
]


@pytest.mark.parametrize("name, source, script, path", ABOVE)
@both_engines_in_gate
def test_a_container_cannot_replace_the_directories_that_are_mounted(agent, name, source, script, path):
    """Neither its `local` by way of its task's directory, nor that by way of the allocation's."""
    restart = 'restart {\n attempts = 1\n delay = "1ms"\n interval = "1h"\n mode = "fail"\n }'
    more = {"status": "failed", "kind": "batch", "in_group": restart + NO_MOVE}
    alloc = run(agent, name, f"{script}; exit 1", config=f'volumes = ["{source}:/v"]', **more)
    assert f'volume "{path}" leads out of the allocation\'s directory' in messages(agent, alloc)
    purge(agent, name)


def test_a_command_runs_beside_the_task(agent):
    """`alloc exec`: streams, exit code, and a terminal."""
    alloc = run(agent, "beside", in_task='env {\n COLOUR = "green"\n }')
    command = "cat; echo $COLOUR; echo err >&2; exit 5"
    args = ["alloc", "exec", "-i", "-t=false", alloc["ID"], "/bin/sh", "-c", command]
    done = agent.cli(*args, stdin="typed\n", check=False)
    assert (done.returncode, done.stdout, done.stderr) == (5, "typed\ngreen\n", "err\n")
    purge(agent, "beside")


@pytest.mark.extended
def test_a_script_gets_the_new_variables_of_a_template(agent):
    block = """template {
      destination = "local/env"
      data        = "WORD={{ with nomadVar `nomad/jobs/fresh` }}{{ .x }}{{ end }}"
      env         = true
      splay       = "0s"
      change_mode = "script"
      change_script {
        command = "/bin/sh"
        args    = ["-c", "echo $WORD >/local/seen"]
      }
    }"""
    wait_until(lambda: agent.cli("var", "put", "-force", "nomad/jobs/fresh", "x=one"), what="a key")
    alloc = run(agent, "fresh", in_task=block)
    agent.cli("var", "put", "-force", "nomad/jobs/fresh", "x=two")
    path = alloc_path(agent, alloc, "t/local/seen")
    assert wait_until(lambda: agent.host.read(path), what="the script") == "two\n"
    purge(agent, "fresh")


@pytest.mark.extended
def test_a_script_that_times_out_leaves_no_children(agent):
    script = "[ -e /tmp/child ] || { sleep 100000 & echo $! >/tmp/child; wait; }; "
    script += "! grep -q sleep /proc/$(cat /tmp/child)/cmdline"
    block = check("script", command="/bin/sh", args=["-c", script], timeout="3s")
    alloc = run(agent, "children", in_task=SERVICE % ("children", 80, block))
    wait_status(agent, alloc, script="success")
    purge(agent, "children")


@both_engines_in_gate
def test_a_container_gets_no_second_mount_by_renaming_its_secrets(agent):
    script = "test -e /secrets/first && exit 7; touch /secrets/first; mv /t/secrets /t/old"
    script += " && mkdir /t/secrets && exit 1"
    config = {"image": "box:1", "command": "/bin/sh", "args": ["-c", script], "volumes": [".:/t"]}
    task = {"Name": "t", "Driver": "docker", "Config": config, "Resources": {"SecretsMB": 4}}
    group = {"Name": "g", "Tasks": [task], "ReschedulePolicy": {"Attempts": 0}}
    group["RestartPolicy"] = {"Attempts": 1, "Delay": 10**6, "Mode": "fail"}
    agent.put("/v1/jobs", {"Job": {"ID": "renames", "Type": "batch", "TaskGroups": [group]}})
    (alloc,) = agent.wait_allocs("renames", "failed")
    assert "Exit Code: 7" in messages(agent, alloc)
    wait_until(lambda: alloc["ID"] not in agent.host.read("/proc/1/mounts"), what="the unmounting")
    purge(agent, "renames")


@pytest.mark.extended
def test_a_terminal_in_a_container_is_a_real_one(agent):
    alloc = run(agent, "terminal")
    terminal = Terminal(agent, alloc, "/bin/sh", rows=33, columns=111)
    terminal.type("tty; until stty size | grep '33 111'; do :; done\n")
    terminal.wait("/dev/pts/")
    terminal.wait("33 111\r\n")
    terminal.resize(44, 99)
    os.killpg(terminal.process.pid, signal.SIGWINCH)
    terminal.type("until stty size | grep '44 99'; do :; done; (echo wai''ting; exec sleep 1000)\n")
    terminal.wait("waiting")
    terminal.type("\x03")
    terminal.wait("^C")
    terminal.type("exit 5\n")
    assert terminal.process.wait(20) == 5
    early = Terminal(agent, alloc, "sh", "-c", "read line; echo done")
    tty.setraw(early.master)  # Only the terminal in the container may echo.
    early.type("once\n")
    early.wait("done")
    assert early.seen.split() == [b"once", b"done"] and early.process.wait(20) == 0
    purge(agent, "terminal")


def test_its_processor_time_is_the_containers(agent):
    alloc = run(agent, "busy", "while :; do :; done")

    def used():
        stats = agent.get(f"/v1/client/allocation/{alloc['ID']}/stats")
        return stats["Tasks"]["t"]["ResourceUsage"]["CpuStats"]["Percent"] > 1

    wait_until(used, what="its processor time")
    purge(agent, "busy")


@pytest.mark.extended
def test_a_dockerd_that_hangs_holds_up_nobody(agent):
    """Neither the end of a task that waits for it, nor another driver's start."""
    agent.host.run("systemctl", "kill", "--kill-whom=main", "--signal=STOP", agent.host.engine)
    agent.run_job(docker_job("stuck"))
    wait_until(lambda: agent.allocs("stuck") or waits(agent, "stuck"), what="its allocation")
    agent.run_job(job("free"))
    agent.wait_allocs("free")
    agent.cli("job", "stop", "-detach", "stuck")
    agent.wait_allocs("stuck", status="complete", count=len(agent.allocs("stuck")))
    agent.host.run("systemctl", "kill", "--kill-whom=main", "--signal=CONT", agent.host.engine)
    purge(agent, "stuck", "free")


@both_engines_in_gate
def test_a_users_container_has_its_directories(agent):
    """Whatever user the image or the job names, and nobody else of the host gets there."""
    script = "id -u; for d in /alloc /local /secrets; do touch $d/x && echo ok; done; exec sleep 9999"
    alloc = run(agent, "user", f"exec sh -c '{script}'", in_task='user = "1234:1234"')
    wait_until(lambda: output(agent, alloc) == "1234\nok\nok\nok\n", what="its files")
    path = f"{agent.data_dir}/alloc/{alloc['ID']}/t"
    assert agent.host.run("stat", "-c", "%a %U", path).stdout == "700 root\n"
    agent.cli("job", "stop", "-detach", "user")
    agent.wait_allocs("user", status="complete")
    assert exits(agent, alloc) == [(137, 0)]  # nobody could have listened: no time is lost
    purge(agent, "user")
