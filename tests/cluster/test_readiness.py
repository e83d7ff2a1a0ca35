# SPDX-License-Identifier: Apache-2.0
"""sd_notify and credentials, with systemd's own programs as tasks."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from cluster import wait_until
from jobs import (
    LIFE,
    NO_RETRY,
    SLEEP,
    alloc_path,
    events,
    exec_job,
    job,
    purge,
    ready,
    said,
    start_agent,
    stop_as_for_reboot,
    task,
    task_state,
)

# The task sends each line of this file. systemd-notify waits until the relay has received it.
OBEY = """cd $NOMAD_ALLOC_DIR/data; : >say; systemd-notify STATUS=waiting
tail -f say | while read -r line; do systemd-notify $line && touch "sent $line"; done"""
SERVICE = 'service {\n name = "%s"\n provider = "nomad"\n}\n'


@pytest.fixture(scope="module")
def agent(host):
    return start_agent(host)


def notify(more=""):
    return f'kill_timeout = "100ms"\nsystemd {{\n notify = true\n {more}\n}}\n'


def wait_status(agent, name, text):
    def shown():
        return [a for a in agent.allocs(name) if a["TaskStates"]["t"]["StatusText"] == text]

    return wait_until(shown, what=f"the status {text}")[0]


def send(agent, alloc, line):
    data = alloc_path(agent, alloc, "alloc/data")
    agent.host.run("sh", "-c", f"echo '{line}' >>{data}/say")
    wait_until(lambda: agent.host.run("rm", f"{data}/sent {line}"), what=f"{line} to be sent")


def services(agent, name):
    return sorted(s["ServiceName"] for s in agent.get(f"/v1/job/{name}/services") or [])


@pytest.mark.parametrize("make, name", [(job, "plain"), (exec_job, "isolated")])
def test_a_task_is_started_registered_and_healthy_only_once_it_is_ready(agent, make, name):
    group = SERVICE % "group" + 'update { min_healthy_time = "0s" }'
    group += task("post", "raw_exec", "true", LIFE % ("poststart", "false"))
    agent.run_job(make(name, OBEY, in_task=notify() + SERVICE % "own", in_group=group))
    alloc = wait_status(agent, name, "waiting")
    agent.cli("alloc", "exec", "-task=t", alloc["ID"], "true")
    assert agent.allocs(name)[0]["ClientStatus"] == "pending"
    assert not events(agent, alloc, "Started") + events(agent, alloc, "Started", "post")
    assert not services(agent, name)
    assert agent.get(f"/v1/job/{name}/deployment")["TaskGroups"]["g"]["HealthyAllocs"] == 0

    send(agent, alloc, "READY=1 STATUS=serving")
    wait_until(lambda: agent.get(f"/v1/job/{name}/deployment")["Status"] == "successful")
    wait_until(lambda: services(agent, name) == ["group", "own"])
    assert "Status         = serving" in agent.cli("alloc", "status", alloc["ID"]).stdout

    agent.cli("alloc", "restart", alloc["ID"], "t")
    wait_status(agent, name, "waiting")
    wait_until(lambda: not services(agent, name), what="the withdrawal of the services")
    assert task_state(agent, alloc)["State"] == "pending"
    purge(agent, name)


def test_messages_survive_restarts_of_the_agent_and_the_relay(agent):
    agent.run_job(exec_job("away", OBEY, in_task=notify(), in_group=NO_RETRY))
    alloc = wait_status(agent, "away", "waiting")
    agent.kill()
    agent.host.run("systemctl", "stop", "nomad-relay")
    send(agent, alloc, "READY=1")
    send(agent, alloc, "STATUS=up")
    agent.host.run("systemctl", "kill", "--signal=KILL", "nomad-relay")
    ready(agent.start())
    agent.wait_allocs("away")
    assert task_state(agent, alloc)["Restarts"] == 0
    say = alloc_path(agent, alloc, "alloc/data/say")
    agent.host.run("sh", "-c", f"echo WATCHDOG=trigger >>{say}")
    agent.wait_allocs("away", "failed")
    assert said(agent, alloc, "the task sent WATCHDOG=trigger")


def test_a_missed_watchdog_and_a_timeout_count_for_the_restart_policy(agent):
    is_own = '[ "$WATCHDOG_PID" = $$ ]'
    hangs = f"{is_own} && systemd-notify --ready --status=$WATCHDOG_USEC; {SLEEP}"
    policy = NO_RETRY.replace("attempts = 0", 'attempts = 1\n delay = "0s"')
    agent.run_job(exec_job("hangs", hangs, in_task=notify('watchdog = "1s"'), in_group=policy))
    agent.run_job(job("mute", in_task=notify('ready_timeout = "1s"'), in_group=NO_RETRY))
    (alloc,) = agent.wait_allocs("hangs", "failed")
    assert len(said(agent, alloc, "watchdog: the task sent no WATCHDOG=1 for 1s")) == 2
    assert task_state(agent, alloc)["StatusText"] == "1000000"
    (alloc,) = agent.wait_allocs("mute", "failed")
    assert said(agent, alloc, "no READY=1 within its ready_timeout of 1s")


def test_the_last_status_of_a_short_task_is_kept(agent):
    script = "for m in READY=1 STATUS=a STATUS=fatal X=1; do systemd-notify $m; done; exit 1"
    agent.run_job(job("short", script, in_task=notify(), in_group=NO_RETRY))
    (alloc,) = agent.wait_allocs("short", "failed")
    assert task_state(agent, alloc)["StatusText"] == "fatal"
    assert events(agent, alloc, "Started")


def test_a_successful_exit_needs_a_ready_message_however_late_that_is_read(agent):
    parts = {"kind": "batch", "in_task": notify(), "in_group": NO_RETRY}
    agent.host.run("systemctl", "kill", "--signal=STOP", "nomad-relay")
    try:
        agent.run_job(job("quick", "systemd-notify --no-block --ready", **parts))
        agent.run_job(job("never", "true", **parts))
        wait_until(lambda: agent.host.unit("nomad-*-quick-*", "SubState")["SubState"] == "exited")
    finally:
        agent.host.run("systemctl", "kill", "--signal=CONT", "nomad-relay")
    agent.wait_allocs("quick", "complete")
    assert said(agent, *agent.wait_allocs("never", "failed"), "exited without sending READY=1")


def test_job_restart_waits_for_readiness_and_stops_at_a_failure(agent):
    script = f"[ ! -e /run/broken ] && systemd-notify --ready && {SLEEP}"
    agent.run_job(job("roll", script, 2, in_task=notify(), in_group="update { max_parallel = 0 }"))
    allocs = agent.wait_allocs("roll", count=2)
    agent.cli("job", "restart", "roll")
    assert [len(events(agent, alloc, "Started")) for alloc in allocs] == [2, 2]
    agent.host.write("/run/broken", "")
    assert "did not become ready" in agent.cli("job", "restart", "roll", check=False).stderr
    assert sorted(task_state(agent, alloc)["State"] for alloc in allocs) == ["pending", "running"]
    purge(agent, "roll")


def test_job_restart_ends_if_a_replacement_has_failed_for_good(agent):
    script = f"mkdir /run/once && systemd-notify --ready && {SLEEP}"
    agent.run_job(job("once", script, in_task=notify(), in_group=NO_RETRY))
    agent.wait_allocs("once")
    done = agent.cli("job", "restart", "-reschedule", "once", check=False)
    assert "has failed and will not be rescheduled" in done.stderr


@pytest.mark.extended
def test_job_restart_ends_if_an_allocation_gets_no_replacement(agent):
    command = ("job", "restart", "-yes", "-on-error=fail", "-reschedule")
    # The first replacement makes the other allocation finish before its turn.
    script = (
        "mkdir /run/first$NOMAD_ALLOC_INDEX || { touch /run/finish; exit 0; };"
        " until [ -e /run/finish ]; do sleep 0.1; done"
    )
    agent.run_job(job("early", script, 2, kind="batch"))
    agent.wait_allocs("early", count=2)
    done = agent.cli(*command, "-batch-wait=9s", "early", timeout=60)
    assert "Skipping allocation" in done.stdout

    # The job is stopped while the replacement is not ready.
    script = f"mkdir /run/left && systemd-notify --ready || touch /run/replaced; {SLEEP}"
    agent.run_job(job("left", script, in_task=notify()))
    agent.wait_allocs("left")
    with ThreadPoolExecutor() as pool:
        restart = pool.submit(agent.cli, *command, "left", check=False)
        wait_until(lambda: "replaced" in agent.host.run("ls", "/run").stdout.split())
        agent.cli("job", "stop", "-detach", "left")
        assert "has ended without a replacement" in restart.result().stderr


@pytest.mark.parametrize("name", ["restarted", "rebooted"])
def test_a_later_stage_waits_for_readiness_at_each_start(agent, name):
    sidecar = notify() + LIFE % ("prestart", "true")
    agent.run_job(job(name, OBEY, in_task=sidecar, in_group=task("main", "raw_exec", SLEEP)))
    alloc = wait_status(agent, name, "waiting")
    send(agent, alloc, "READY=1 STATUS=serving")
    wait_until(lambda: events(agent, alloc, "Started", "main"))
    if name == "restarted":
        agent.cli("alloc", "restart", alloc["ID"])
    else:
        stop_as_for_reboot(agent)
        ready(agent.start())
    wait_status(agent, name, "waiting")
    wait_until(lambda: events(agent, alloc, "Restarting", "main"))
    send(agent, alloc, "READY=1")
    main = wait_until(lambda: events(agent, alloc, "Started", "main")[1])
    assert events(agent, alloc, "Started")[-1]["Time"] <= main["Time"]
    assert task_state(agent, alloc)["State"] == "running"
    purge(agent, name)


def test_a_sidecar_does_not_hold_back_the_groups_services(agent):
    sidecar = task("side", "raw_exec", SLEEP, LIFE % ("poststart", "true") + notify())
    agent.run_job(job("side", in_group=SERVICE % "group" + sidecar))
    wait_until(lambda: services(agent, "side") == ["group"])
    purge(agent, "side")


CREDENTIALS = """
secret "s" {\n provider = "nomad"\n path = "nomad/jobs/%(name)s"\n}
template {
  data          = "{{ with nomadVar \\"nomad/jobs/%(name)s\\" }}{{ .key }}{{ end }}"
  destination   = "secrets/key"
  change_mode   = "signal"
  change_signal = "SIGHUP"
  splay         = "0s"
}
env { KEY_FILE = "${CREDENTIALS_DIRECTORY}/key" }
systemd {
  credential "key" { file = "${NOMAD_SECRETS_DIR}/key" }
  credential "password" { value = "${secret.s.password}" }
}
"""


@pytest.mark.parametrize("make, name", [(job, "creds-plain"), (exec_job, "creds-isolated")])
def test_credentials_are_private_and_follow_their_source(agent, make, name):
    def put(key):
        agent.cli("var", "put", "-force", f"nomad/jobs/{name}", f"key={key}", "password=hunter2")

    put("first")
    script = """
        show() { echo $(cat $KEY_FILE) $(systemd-creds cat password) $(stat -c %a $KEY_FILE); }
        trap show HUP; trap exit INT; show; sleep 1000 & while :; do wait; done"""
    agent.run_job(make(name, script, in_task=CREDENTIALS % {"name": name}))
    (alloc,) = agent.wait_allocs(name)
    wait_until(lambda: agent.cli("alloc", "logs", alloc["ID"]).stdout == "first hunter2 400\n")
    (path,) = agent.host.run("find", "/run/nomad/tasks", "-name", "key").stdout.split()
    assert "denied" in agent.host.run("runuser", "-u", "daemon", "cat", path, check=False).stderr
    put("second")
    wait_until(lambda: "second hunter2" in agent.cli("alloc", "logs", alloc["ID"]).stdout)
    purge(agent, name)


def test_a_status_does_not_show_a_rendered_secret(agent):
    agent.cli("var", "put", "nomad/jobs/quotes", "key=rendered-key")
    script = f'systemd-notify --ready --status="uses $(cat local/key)"; {SLEEP}'
    data = '{{ with nomadVar \\"nomad/jobs/quotes\\" }}{{ .key }}{{ end }}'
    template = f'template {{\n data = "{data}"\n destination = "local/key"\n}}\n'
    agent.run_job(job("quotes", script, in_task=template + notify()))
    (alloc,) = agent.wait_allocs("quotes")
    assert wait_until(lambda: task_state(agent, alloc)["StatusText"]) == "uses *"
    purge(agent, "quotes")


def test_a_credential_without_a_source_fails_the_start(agent):
    script = "ln -s /etc/shadow ../alloc/data/x"
    link = task("link", "raw_exec", script, LIFE % ("prestart", "false"))
    for name, source, error in [
        ("absent", 'file = "local/x"', "No such file"),
        ("linked", 'file = "../alloc/data/x"', "leads out"),
        ("unknown", 'value = "${secret.a.b}"', "${secret.a.b} has no value"),
    ]:
        block = f'systemd {{\n credential "c" {{ {source} }}\n}}'
        agent.run_job(job(name, in_task=block, in_group=NO_RETRY + link))
        (alloc,) = agent.wait_allocs(name, "failed")
        assert error in said(agent, alloc, 'credential "c"')[0]


def test_nothing_is_left_of_a_task_that_ended_while_the_agent_was_down(agent):
    agent.run_job(job("gone", OBEY, in_task=notify(), in_group=NO_RETRY))
    wait_status(agent, "gone", "waiting")
    agent.kill()
    agent.host.run("systemctl", "stop", "nomad-*-gone-*")
    agent.host.run("systemctl", "reset-failed")
    ready(agent.start()).wait_allocs("gone", "failed")
    stored = "NFileDescriptorStore"
    wait_until(lambda: agent.host.unit("nomad-relay", stored)[stored] == "0")
    left = agent.host.run("find", "/run/nomad", "-name", "tasks", "-o", "-name", "*.notify")
    assert not left.stdout
