# SPDX-License-Identifier: Apache-2.0
"""`nomad alloc fs`, `signal` and `restart` against tasks that run."""

import re
import subprocess

import cluster
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import alloc_path, events, job, purge, ready, restart_hard, start_agent, task_state

TALKER = "trap 'echo usr1' USR1; trap 'echo hup' HUP; echo ready; while :; do sleep 0.1; done"
TASKS = ["first", "t", "other"]
TWO_TASKS = """
    task "first" {
      driver = "raw_exec"
      lifecycle {
        hook = "prestart"
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "echo began >>$NOMAD_ALLOC_DIR/data/first"]
      }
    }
    task "other" {
      driver = "exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "trap 'echo usr1' USR1; echo ready; while :; do sleep 0.1; done"]
      }
    }
"""


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return start_agent(host)


@pytest.fixture(scope="module")
def alloc(agent):
    """One with the tasks t and other, and first, which has ended."""
    agent.run_job(job("verbs", TALKER, in_group=TWO_TASKS))
    (found,) = agent.wait_allocs("verbs")
    for task in ("t", "other"):
        wait_until(lambda t=task: "ready" in logs(agent, found, t), 60, f"{task}'s output")
    yield found
    purge(agent, "verbs")


@pytest.fixture(scope="module")
def files(agent, alloc):
    """Things in alloc/data that somebody may ask for."""
    data = alloc_path(agent, alloc, "alloc/data")
    agent.host.run(
        "sh", "-ec", f"cd {data}; seq 100000 >lines; printf 'no newline' >short; mkdir dir;"
        " ln -s /etc/passwd link; ln -s /etc links; ln -s lines inside; mkfifo fifo; mknod disk c 1 5"
    )  # fmt: skip
    return alloc


def logs(agent, alloc, task):
    return agent.cli("alloc", "logs", alloc["ID"], task).stdout


def fs(agent, alloc, *words):
    return agent.cli("alloc", "fs", *words[:-1], alloc["ID"], words[-1])


def test_files_are_listed(agent, files):
    head, *rows = fs(agent, files, "alloc/data").stdout.splitlines()
    assert head.split() == ["Mode", "Size", "Modified", "Time", "Name"]
    sizes = {row.split()[-1]: " ".join(row.split()[1:-2]) for row in rows}
    assert sizes["lines"].startswith("575 KiB") and "dir/" in sizes
    assert re.search(r"^\S+ +588895 .* lines$", fs(agent, files, "-H", "alloc/data").stdout, re.M)
    shown = fs(agent, files, "-stat", "alloc/data/lines").stdout
    assert "Content Type" in shown and "text/plain" in shown


ENDS = [
    (["-tail"], [str(n) for n in range(99991, 100001)]),
    (["-tail", "-n", "20000"], [str(n) for n in range(80001, 100001)]),
    (["-tail", "-n", "200000"], [str(n) for n in range(1, 100001)]),
    (["-tail", "-c", "8"], ["", "100000"]),
    ([], [str(n) for n in range(1, 100001)]),
]


@pytest.mark.parametrize("flags, lines", ENDS)
def test_a_file_is_read_from_where_it_was_asked(agent, files, flags, lines):
    assert fs(agent, files, *flags, "alloc/data/lines").stdout == "\n".join(lines) + "\n"


def test_the_end_of_a_file_without_a_newline(agent, files):
    assert fs(agent, files, "-tail", "-n", "1", "alloc/data/short").stdout == "no newline"
    by_job = agent.cli("alloc", "fs", "-job", "verbs", "alloc/data/short").stdout
    assert by_job == "no newline"


def test_a_growing_file_is_followed(agent, files):
    address = f"NOMAD_ADDR=http://{agent.host.address}:{agent.port}"
    agent.host.write(alloc_path(agent, files, "alloc/data/growing"), "one\n")
    words = ["env", address, cluster.NOMAD, "alloc", "fs", "-f", files["ID"], "alloc/data/growing"]
    follower = subprocess.Popen(
        [cluster.DIST_HOST, "exec", agent.host.name, *words], stdout=subprocess.PIPE
    )
    assert follower.stdout.readline() == b"one\n"
    path = alloc_path(agent, files, "alloc/data/growing")
    agent.host.run("sh", "-c", f"echo two >>{path}")
    assert follower.stdout.readline() == b"two\n"
    follower.kill()
    follower.wait(60)


HOSTILE = ["link", "links/passwd", "fifo", "disk", "../../../../../../etc/passwd", "../../../x/../../etc"]


@pytest.mark.parametrize("path", HOSTILE)
@pytest.mark.parametrize("verb", ["cat", "readat", "stream", "ls"])
def test_what_is_no_file_of_the_allocation_is_refused(agent, files, verb, path):
    """At once, too: nobody waits for a FIFO's writer."""
    more = "&offset=0&limit=100&origin=start&plain=true"
    url = f"/v1/client/fs/{verb}/{files['ID']}?path=alloc/data/{path}{more}"
    status, _, text = agent.host.http("GET", url)
    assert status >= 400 and "root:" not in text, text


def test_a_link_inside_of_the_allocation_is_followed(agent, files):
    assert fs(agent, files, "-tail", "-c", "7", "alloc/data/inside").stdout == "100000\n"


def test_a_signal_reaches_the_task_it_is_meant_for(agent, alloc):
    agent.cli("alloc", "signal", "-s", "SIGHUP", "-task", "t", alloc["ID"])
    wait_until(lambda: logs(agent, alloc, "t").endswith("hup\n"), 60, "the signal")
    agent.cli("alloc", "signal", "-s", "SIGUSR1", alloc["ID"])
    wait_until(lambda: logs(agent, alloc, "t").endswith("usr1\n"), 60, "the signal in t")
    wait_until(lambda: "usr1" in logs(agent, alloc, "other"), 60, "the signal in other")
    signals = wait_until(lambda: events(agent, alloc, "Signaling"), 60, "the events")
    told = "Task being sent signal SIGHUP: User requested that a signal be sent"
    assert signals[0]["DisplayMessage"] == told
    refused = agent.cli("alloc", "signal", "-s", "SIGNOPE", alloc["ID"], check=False)
    assert refused.returncode == 1 and "SIGNOPE" in refused.stderr


RESTARTS = [
    (["-task", "t"], ["t"]),
    ([], ["t", "other"]),
    (["-all-tasks"], ["first", "t", "other"]),
]


@pytest.mark.parametrize("flags, restarted", RESTARTS)
def test_a_restart_is_of_one_task_of_those_that_run_or_of_all(agent, alloc, flags, restarted):
    def starts():
        """When each task began, once they are where they should be."""
        states = agent.get(f"/v1/allocation/{alloc['ID']}")["TaskStates"]
        settled = [states[name]["State"] for name in TASKS] == ["dead", "running", "running"]
        return settled and [states[name]["StartedAt"] for name in TASKS]

    before = wait_until(starts, 60, "the tasks")
    agent.cli("alloc", "restart", *flags, alloc["ID"])
    wait_until(
        lambda: [old != new for old, new in zip(before, starts())] == [x in restarted for x in TASKS],
        60,
        "the restart",
    )


def test_a_restart_waits_for_shutdown_delay(agent):
    """The group's and the task's own; of one task only its own."""
    text = job("drained", in_group='shutdown_delay = "100ms"', in_task='shutdown_delay = "200ms"')
    agent.run_job(text)
    (found,) = agent.wait_allocs("drained")
    for flags, delay in ([[], "300ms"], [["-task", "t"], "200ms"]):
        agent.cli("alloc", "restart", *flags, found["ID"])
        said = f"Waiting for shutdown_delay of {delay} before killing the task."
        wait_until(
            lambda said=said: said in [e["DisplayMessage"] for e in events(agent, found)], 60, said
        )
        wait_until(lambda: events(agent, found)[-1]["Type"] == "Started", 60, "its new start")
    purge(agent, "drained")


def test_a_job_is_stopped_without_its_shutdown_delay(agent):
    """An hour for the group and another for the task, and it is over at once."""
    text = job("hasty", in_group='shutdown_delay = "1h"', in_task='shutdown_delay = "1h"')
    agent.run_job(text)
    (found,) = agent.wait_allocs("hasty")
    agent.cli("job", "stop", "-no-shutdown-delay", "hasty")
    agent.wait_allocs("hasty", status="complete")
    assert any("Skipping shutdown_delay" in e["DisplayMessage"] for e in events(agent, found))
    purge(agent, "hasty")


LISTENS = "echo >>$NOMAD_ALLOC_DIR/data/traps; while :; do sleep 0.1; done"
SHIPPER = """
    task "shipper" {
      driver = "raw_exec"
      lifecycle {
        hook    = "prestart"
        sidecar = true
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "trap 'echo shipper >>$NOMAD_ALLOC_DIR/data/ends; exit' INT; %s"]
      }
    }
""" % LISTENS


def wait_listening(agent, alloc, starts):
    """That many starts of its tasks have come as far as their trap."""
    path = alloc_path(agent, alloc, "alloc/data/traps")
    wait_until(lambda: agent.host.read(path).count("\n") == starts, 60, f"{starts} traps")


def test_a_restart_ends_sidecars_after_those_they_serve(agent):
    main = "trap 'sleep 0.5; echo main >>$NOMAD_ALLOC_DIR/data/ends; exit' INT; " + LISTENS
    agent.run_job(job("served", main, in_group=SHIPPER))
    (found,) = agent.wait_allocs("served")

    def settled():
        states = agent.get(f"/v1/allocation/{found['ID']}")["TaskStates"]
        return {name: s["State"] for name, s in states.items()} == {"t": "running", "shipper": "running"}

    for n, flags in enumerate([[], ["-all-tasks"]], 1):
        wait_listening(agent, found, 2 * n)
        wait_until(settled, 60, "both tasks")
        agent.cli("alloc", "restart", *flags, found["ID"])
        wait_until(lambda n=n: len(ends(agent, found)) == 2 * n, 60, "both ends")
        assert ends(agent, found) == ["main", "shipper"] * n
    purge(agent, "served")


@pytest.fixture
def restarting(agent):
    """Its main task was told to restart, and ends once there is a file `go`."""
    main = (
        "cd $NOMAD_ALLOC_DIR/data; trap '>asked; until [ -e go ]; do sleep 0.05; done; echo main >>ends; exit' INT;"
        f" {LISTENS}"
    )
    agent.run_job(job("served", main, in_group=SHIPPER, in_task='kill_timeout = "30s"'))
    (found,) = agent.wait_allocs("served")
    asked = alloc_path(agent, found, "alloc/data/asked")
    wait_listening(agent, found, 2)
    wait_until(lambda: task_state(agent, found)["State"] == "running", 60, "both tasks")
    agent.cli("alloc", "restart", found["ID"])
    wait_until(lambda: agent.host.run("test", "-e", asked, check=False).returncode == 0)
    yield found
    purge(agent, "served")


def test_an_agent_that_dies_during_a_restart_still_restarts_the_sidecars(agent, restarting):
    restart_hard(agent)
    agent.host.run("touch", alloc_path(agent, restarting, "alloc/data/go"))
    wait_until(lambda: ends(agent, restarting) == ["main", "shipper"], 60, "both ends")


def test_a_sidecar_of_a_stopped_job_is_not_restarted(agent, restarting):
    agent.cli("job", "stop", "-detach", "served")
    wait_until(lambda: events(agent, restarting, "Killing"), 60, "the stop")
    agent.host.run("touch", alloc_path(agent, restarting, "alloc/data/go"))
    agent.wait_allocs("served", status="complete")
    assert not events(agent, restarting, "Restart Signaled", "shipper")


def ends(agent, alloc):
    path = alloc_path(agent, alloc, "alloc/data/ends")
    return agent.host.run("sh", "-c", f"cat {path} 2>/dev/null || true").stdout.split()


def test_all_tasks_and_one_task_exclude_each_other(agent, alloc):
    done = agent.cli("alloc", "restart", "-all-tasks", "-task", "t", alloc["ID"], check=False)
    assert done.returncode == 1 and "-all-tasks option is not allowed" in done.stderr


def open_files(host, unit):
    return host.run("ls", "-l", f"/proc/{host.unit(unit, 'MainPID')['MainPID']}/fd", check=False).stdout


def test_commands_that_follow_survive_a_restart_of_the_agent(agent):
    host = agent.host
    script = "mkfifo local/in; while :; do cat local/in | tee -a local/file; done"
    agent.run_job(job("followed", script))
    (found,) = agent.wait_allocs("followed")
    fifo = alloc_path(agent, found, "t/local/in")
    wait_until(lambda: host.run("test", "-e", alloc_path(agent, found, "t/local/file")))
    followers = {
        "logs": ["alloc", "logs", "-f", found["ID"]],
        "fs": ["alloc", "fs", "-f", found["ID"], "t/local/file"],
        "monitor": ["monitor"],
    }
    for name, argv in followers.items():
        output = [f"StandardOutput=file:/tmp/{name}", "StandardError=journal"]
        host.start_unit(name, cluster.NOMAD, *argv, properties=output)
    written = ""
    for restart in (agent.stop, agent.kill, None):
        written += f"part {len(written)} "
        host.run("sh", "-c", f"printf '{written[written.rindex('part'):]}' >{fifo}")
        for name in ("logs", "fs"):
            wait_until(lambda n=name, w=written: host.read(f"/tmp/{n}") == w, what=name)
        if restart:
            restart()
            ready(agent.start())
    assert host.unit("monitor", "ActiveState")["ActiveState"] == "active"
    host.run("systemctl", "stop", *followers)
    wait_until(lambda: "stdout.0" not in open_files(host, "nomad"), what="the end of the streams")

    # This one has printed nothing when the agent stops.
    argv = ["alloc", "logs", "-f", "-tail", "-n", "0", found["ID"]]
    output = ["StandardOutput=file:/tmp/tail", "StandardError=journal"]
    host.start_unit("tail", cluster.NOMAD, *argv, properties=output)
    wait_until(lambda: "stdout.0" in open_files(host, "nomad"), what="the stream")
    agent.stop()
    host.run("sh", "-c", f"printf late >{fifo}")
    wait_until(lambda: host.read(alloc_path(agent, found, "alloc/logs/t.stdout.0")).endswith("late"))
    ready(agent.start())
    wait_until(lambda: host.read("/tmp/tail") == "late", what="the output during the restart")
    host.run("systemctl", "stop", "tail")
    purge(agent, "followed")


def test_a_restart_of_a_job_waits_for_the_agent_between_batches(agent):
    host, argv = agent.host, ("job", "restart", "-yes", "-batch-wait=3s", "batches")
    agent.run_job(job("batches", count=2))
    agent.wait_allocs("batches", count=2)
    host.start_unit("batches", cluster.NOMAD, *argv)
    wait_until(lambda: "Waiting 3s" in host.journal("batches"), what="the first batch")
    agent.stop()
    wait_until(lambda: "Connection lost" in host.journal("batches"), what="the second batch")
    ready(agent.start())
    wait_until(lambda: "restarted successfully" in host.journal("batches"), what="the end")
    purge(agent, "batches")


def test_the_only_node_is_drained_at_once(agent):
    agent.run_job(job("alone", count=2, in_group="ephemeral_disk {\n migrate = true\n}"))
    agent.wait_allocs("alone", count=2)
    done = agent.cli("node", "drain", "-self", "-enable", "-yes", timeout=60)
    assert "the only node of its region" in done.stderr
    assert 'Service is down: group "g" of job "alone"' in done.stdout
    agent.cli("node", "drain", "-self", "-monitor")
    agent.cli("node", "drain", "-self", "-disable", "-yes")
    purge(agent, "alone")
