# SPDX-License-Identifier: Apache-2.0
"""The output and the events of tasks in the journal, and `job logs`."""

import re

import cluster
import pytest
from cluster import wait_until
from jobs import (
    CONFIG,
    NO_RETRY,
    SLEEP,
    alloc_path,
    exec_job,
    job,
    journal_entries,
    message_id,
    purge,
    ready,
    restart_hard,
    units,
)

JOURNAL = "client { journal {\n enabled = true\n rate_limit_burst = 3000\n} }"
ONE_RESTART = NO_RETRY.replace("attempts = 0", 'attempts = 1\n delay = "0s"')


@pytest.fixture(scope="module")
def agent(host):
    # The limit that journald has for other services must not apply to the relay.
    limit = "[Journal]\nRateLimitIntervalSec=30s\nRateLimitBurst=300\n"
    host.write("/etc/systemd/journald.conf.d/test.conf", limit)
    host.run("systemctl", "restart", "systemd-journald")
    return ready(cluster.Agent(host, args=[], config=CONFIG + JOURNAL).start())


def output(agent, name, count):
    """Waits for that many lines of the job's output, and returns their entries."""
    matches = [f"NOMAD_JOB={name}", "NOMAD_STREAM=stdout", "NOMAD_STREAM=stderr"]

    def lines():
        found = [e for e in journal_entries(agent.host, *matches) if "MESSAGE_ID" not in e]
        return len(found) >= count and found

    return wait_until(lines, what=f"{count} lines of {name}")


def logged(agent, name, event):
    matches = [f"NOMAD_JOB={name}", f"MESSAGE_ID={message_id(event)}"]
    return wait_until(lambda: journal_entries(agent.host, *matches), what=f"{event} of {name}")


@pytest.mark.parametrize("make, name", [(job, "plain"), (exec_job, "isolated")])
def test_output_is_found_by_unit_and_by_field(agent, make, name):
    agent.run_job(make(name, f"echo first line; echo '<3>an error' >/dev/stderr; {SLEEP}"))
    (alloc,) = agent.wait_allocs(name)
    entries = {e["MESSAGE"]: e for e in output(agent, name, 2)}
    fields = {"NOMAD_NAMESPACE": "default", "NOMAD_GROUP": "g", "NOMAD_TASK": "t"}
    fields |= {"NOMAD_ALLOC_ID": alloc["ID"]}
    assert entries["first line"].items() >= (fields | {"PRIORITY": "6"}).items()
    assert entries["an error"].items() >= {"PRIORITY": "3", "NOMAD_STREAM": "stderr"}.items()
    assert logged(agent, name, "Start")[0].items() >= fields.items()
    assert "first line" in agent.host.journal(*units(agent, alloc))
    assert "first line" in agent.host.run("systemctl", "status", f"nomad-*{name}*").stdout
    assert agent.cli("alloc", "logs", "-stderr", alloc["ID"]).stdout == "<3>an error\n"
    purge(agent, name)


def test_events_are_logged_for_a_task_whose_output_is_not(agent):
    off = "logs { journal = false }"
    agent.run_job(job("quiet", "echo private; exit 3", in_task=off, in_group=ONE_RESTART))
    logged(agent, "quiet", "Final failure")
    exits = logged(agent, "quiet", "Exit")
    assert [(e["NOMAD_EXIT_CODE"], e["PRIORITY"]) for e in exits] == [("3", "4")] * 2
    (restart,) = logged(agent, "quiet", "Restart")
    assert restart["OBJECT_SYSTEMD_UNIT"] == exits[0]["OBJECT_SYSTEMD_UNIT"]
    assert not journal_entries(agent.host, "MESSAGE=private")


def test_a_failed_check_is_logged(agent):
    service = """network {\n port "p" {}\n}
        service {\n name = "deaf"\n provider = "nomad"\n port = "p"
          check {\n name = "open"\n type = "tcp"\n interval = "1s"\n timeout = "1s"\n}\n}"""
    agent.run_job(job("deaf", in_group=service))
    (entry,) = logged(agent, "deaf", "Check")
    assert re.match('Check "open" of service "deaf" failed: .*connect', entry["MESSAGE"])
    assert 'Check "open"' not in agent.cli("monitor", "export", "-service-name=nomad").stdout
    purge(agent, "deaf")


def test_the_rate_limit_reports_what_it_drops_and_spares_the_files(agent):
    agent.run_job(job("flood", "seq 50000", kind="batch"))
    (alloc,) = agent.wait_allocs("flood", "complete")
    assert [e["N_DROPPED"] for e in logged(agent, "flood", "Dropped")] == ["47000"]
    assert [int(e["MESSAGE"]) for e in output(agent, "flood", 3000)] == list(range(1, 3001))
    assert agent.cli("alloc", "logs", alloc["ID"]).stdout.count("\n") == 50000


def test_a_stalled_journald_blocks_nothing_and_gets_the_lines_later(agent):
    agent.host.run("systemctl", "kill", "--signal=STOP", "systemd-journald")
    try:
        agent.run_job(job("stall", "seq -f %01000g 3000", kind="batch"))
        (alloc,) = agent.wait_allocs("stall", "complete")
        path = alloc_path(agent, alloc, "alloc/logs/t.stdout.0")
        wait_until(lambda: len(agent.host.read(path)) == 3000 * 1001, what="the whole file")
    finally:
        agent.host.run("systemctl", "kill", "--signal=CONT", "systemd-journald")
    assert [int(e["MESSAGE"]) for e in output(agent, "stall", 3000)] == list(range(1, 3001))
    logged(agent, "stall", "Exit")


def test_output_continues_after_restarts_of_the_relay_and_journald(agent):
    agent.host.write("/run/said", "before\n")
    agent.run_job(job("long", "exec tail -f /run/said"))
    output(agent, "long", 1)
    agent.host.run("systemctl", "restart", "nomad-relay", "systemd-journald")
    agent.host.run("sh", "-c", "echo after >>/run/said")
    assert [e["MESSAGE"] for e in output(agent, "long", 2)] == ["before", "after"]
    purge(agent, "long")


def test_dispatched_runs_are_found_under_their_job(agent):
    script = "printf 'a\\nb'; echo c >&2"
    agent.run_job(job("work", script, kind="batch", in_job="parameterized {}"))
    run = agent.put("/v1/job/work/dispatch", {})["DispatchedJobID"]
    (alloc,) = agent.wait_allocs(run, "complete")
    assert {e["NOMAD_JOB_ID"] for e in output(agent, "work", 3)} == {run}
    label = f"{alloc['ID'][:8]} g[0] t"
    assert agent.cli("job", "logs", "work").stdout == f"{label} | a\n{label} | b\n{label} ! c\n"
    assert agent.cli("job", "logs", "-n=1", "-stdout", "work").stdout == f"{label} | b\n"
    assert 'no task "x"' in agent.cli("job", "logs", "-task=x", "work", check=False).stderr


def test_an_idle_log_has_heartbeats_beside_a_busy_one(agent):
    agent.run_job(job("busy", "while sleep .05; do echo x; done"))
    (alloc,) = agent.wait_allocs("busy")
    url = f"localhost:4646/v1/client/fs/logs/{alloc['ID']}?task=t&type=stderr&follow=true"
    assert agent.host.run("sh", "-c", f"curl -sN -m20 '{url}' | head -c2").stdout == "{}"
    purge(agent, "busy")


def test_the_agent_replaces_the_relay_of_an_earlier_release(agent):
    def relay():
        return agent.host.unit("nomad-relay", "MainPID", "StatusText")

    first = relay()
    restart_hard(agent)
    assert relay() == first
    erase = f"import ctypes; ctypes.CDLL('libsystemd.so.0').sd_pid_notify({first['MainPID']}, 0, "
    erase += "b'STATUS=')"
    agent.host.run("env", "NOTIFY_SOCKET=/run/systemd/notify", "python3", "-c", erase)
    wait_until(lambda: not relay()["StatusText"])
    restart_hard(agent)
    wait_until(lambda: relay()["StatusText"], what="a new relay")
    assert relay()["MainPID"] != first["MainPID"]


def test_job_logs_follows_new_allocations_and_resumes_after_an_agent_restart(agent):
    """Twenty instances have more logs than the command streams, so it polls some."""
    host = agent.host
    host.write("/run/lines", "old\nlast\n")
    agent.run_job(job("many", "exec tail -f /run/lines", count=19))
    wait_until(lambda: agent.cli("job", "logs", "many").stdout.count("last") == 19)
    follow = [cluster.NOMAD, "job", "logs", "-f", "-n=1", "many"]
    host.start_unit("follow", *follow, properties=["StandardOutput=file:/run/followed"])

    def wait_lines(word, count):
        wait_until(lambda: host.read("/run/followed").count(f"| {word}\n") >= count, what=word)

    wait_lines("last", 19)
    agent.cli("job", "scale", "-detach", "many", "20")
    wait_lines("last", 20)
    restart_hard(agent)
    host.run("sh", "-c", "echo new >>/run/lines")
    wait_lines("new", 20)
    host.run("systemctl", "stop", "follow")
    shown = re.findall(r"^\w{8} g\[(\d+)\] t \| (\w+)$", host.read("/run/followed"), re.M)
    expected = [(str(i), word) for i in range(20) for word in ("last", "new")] + [("19", "old")]
    assert sorted(shown) == sorted(expected)


def test_job_logs_needs_only_read_job_and_read_logs(agent):
    agent.config += "\nacl { enabled = true }"
    agent.stop()
    agent.start().wait_leader()
    agent.token = agent.put("/v1/acl/bootstrap")["SecretID"]
    rules = 'namespace "default" { capabilities = ["read-job", "read-logs"] }'
    ready(agent).cli("acl", "policy", "apply", "logs", "-", stdin=rules)
    agent.token = agent.put("/v1/acl/token", {"Type": "client", "Policies": ["logs"]})["SecretID"]
    assert agent.cli("job", "logs", "work").stdout.endswith("! c\n")
