# SPDX-License-Identifier: Apache-2.0
"""Tasks as units of systemd, and what becomes of them when the agent or systemd goes away."""

import os
import re

import pytest
from cluster import NOMAD, wait_until
from conftest import boot, drop, need_binary
from jobs import (
    NO_RETRY,
    SLEEP,
    alloc_path,
    events,
    exits,
    hexid,
    job,
    main_pid,
    purge,
    ready,
    restart_hard,
    start_agent,
    task_state,
    task_units,
    units,
)

# NOMAD_TEST_KILLS=100 for the long run.
KILLS = int(os.environ.get("NOMAD_TEST_KILLS", "5"))
SECRET = "a-word-nobody-may-see"
# Ends with the code in the file "end" of the allocation's directory, once that is there.
ENDS_WHEN_TOLD = (
    "until [ -s $NOMAD_ALLOC_DIR/end ]; do sleep 0.05; done; exit $(cat $NOMAD_ALLOC_DIR/end)"
)
# About 1 MB/s of numbered lines until the file "end" is there, the last of them "end".
COUNTER = """exec python3 -c '
import os, sys, time
n, end = 0, os.environ["NOMAD_ALLOC_DIR"] + "/end"
while not os.path.exists(end):
    for _ in range(500):
        n += 1
        os.write(1, b"%d %s\\n" % (n, b"x" * 90))
    time.sleep(0.05)
os.write(1, b"%d end\\n" % (n + 1))
time.sleep(100000)
'"""


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return start_agent(host)


def tell(agent, alloc, code):
    agent.host.run("tee", alloc_path(agent, alloc, "alloc/end"), stdin=str(code))


def ended_unit(agent, alloc):
    """True once systemd knows how the allocation's task ended."""
    (unit,) = units(agent, alloc)
    return agent.host.unit(unit, "SubState")["SubState"] in ("exited", "failed")


def test_a_service_is_a_unit_with_names_a_person_understands(agent):
    """Someone who knows systemd finds job, group and task in systemctl without knowing nomad."""
    agent.run_job(job("names", count=2))
    for alloc in agent.wait_allocs("names", count=2):
        (unit,) = wait_until(lambda alloc=alloc: units(agent, alloc), 60, "its unit")
        shown = agent.host.unit(unit, "Description", "Slice", "ControlGroup", "LoadState")
        assert shown["Description"] == f"{alloc['Name']} t"
        assert shown["Slice"] == f"nomad-{hexid(alloc)}.slice"
        assert shown["ControlGroup"] == f"/nomad.slice/nomad-{hexid(alloc)}.slice/{unit}"
        pid = main_pid(agent, alloc)
        group = agent.host.read(f"/proc/{pid}/cgroup").strip()
        assert group.endswith(f"/nomad-{hexid(alloc)}.slice/{unit}")
    names = sorted(a["Name"] for a in agent.allocs("names"))
    assert names == ["names.g[0]", "names.g[1]"]
    purge(agent, "names")


def test_a_task_gets_its_environment_and_nobody_else_sees_it(agent):
    """The NOMAD_ variables are set; values of the job never show on the bus, in argv or in /run."""
    told = 'env {\n  PASSWORD = "%s"\n}\n' % SECRET
    agent.run_job(job("env", "env; echo done; exec sleep 100000", in_task=told))
    (alloc,) = agent.wait_allocs("env")

    def printed():
        out = agent.cli("alloc", "logs", alloc["ID"]).stdout
        return out if "done\n" in out else None

    seen = dict(line.split("=", 1) for line in wait_until(printed).splitlines() if "=" in line)
    assert seen["PASSWORD"] == SECRET
    assert seen["NOMAD_ALLOC_ID"] == alloc["ID"]
    assert seen["NOMAD_ALLOC_NAME"] == "env.g[0]"
    assert seen["NOMAD_ALLOC_INDEX"] == "0"
    assert seen["NOMAD_JOB_ID"] == seen["NOMAD_JOB_NAME"] == "env"
    assert seen["NOMAD_GROUP_NAME"] == "g" and seen["NOMAD_TASK_NAME"] == "t"
    assert seen["NOMAD_DC"] == "dc1" and seen["NOMAD_REGION"] == "global"
    assert seen["NOMAD_CPU_LIMIT"] == "20" and seen["NOMAD_MEMORY_LIMIT"] == "16"
    for name in ("NOMAD_ALLOC_DIR", "NOMAD_TASK_DIR", "NOMAD_SECRETS_DIR"):
        assert agent.host.run("test", "-d", seen[name], check=False).returncode == 0, name
    (unit,) = units(agent, alloc)
    assert SECRET not in agent.host.run("systemctl", "show", "--all", unit).stdout
    assert SECRET not in agent.host.run("systemctl", "cat", unit).stdout
    assert SECRET not in agent.host.journal()
    found = agent.host.run("grep", "-rl", SECRET, "/run", check=False)
    assert found.stdout == ""
    argv = agent.host.run("sh", "-c", "cat /proc/[0-9]*/cmdline", check=False).stdout  # some end
    assert SECRET not in argv
    purge(agent, "env")


def test_a_task_with_a_user_reaches_its_allocation_below_a_private_data_dir(agent):
    """Other processes of that user do not, because the directories there are writable for all."""
    files = "$NOMAD_TASK_DIR/x $NOMAD_SECRETS_DIR/x $NOMAD_ALLOC_DIR/data/x"
    script = f"id -un | tee {files} && exec sleep 100000"
    agent.run_job(job("user", script, in_group=NO_RETRY, in_task='user = "nobody"'))
    (alloc,) = agent.wait_allocs("user")
    path = alloc_path(agent, alloc, "alloc/data/x")
    wait_until(lambda: agent.host.run("cat", path, check=False).stdout == "nobody\n", what="a file")
    assert agent.cli("alloc", "exec", alloc["ID"], "cat", "secrets/x").stdout == "nobody\n"
    outside = agent.host.run("setpriv", "--reuid=nobody", "cat", path, check=False)
    assert "Permission denied" in outside.stderr
    purge(agent, "user")


def test_status_and_logs_tell_what_runs(agent):
    """job status, alloc status and alloc logs agree on one running task, stdout and stderr apart."""
    agent.run_job(job("status", "echo to-out; echo to-err >&2; exec sleep 100000"))
    (alloc,) = agent.wait_allocs("status")
    short = alloc["ID"][:8]
    out = agent.cli("job", "status", "status").stdout
    assert re.search(r"^ID +=  ?status$", out, re.M) and re.search(r"^Status +=  ?running$", out, re.M)
    assert re.search(r"^g +0 +0 +1 +0 +0 +0", out, re.M), out
    assert re.search(rf"^{short} +\S+ +g +0 +run +running", out, re.M), out
    out = agent.cli("alloc", "status", short).stdout
    assert alloc["ID"] in out and 'Task "t" is "running"' in out
    assert "Task started by client" in out and "Task received by client" in out
    wait_until(lambda: agent.cli("alloc", "logs", short, "t").stdout == "to-out\n", 60, "stdout")
    wait_until(lambda: agent.cli("alloc", "logs", "-stderr", short).stdout == "to-err\n", 60, "stderr")
    purge(agent, "status")


def test_reserved_cores_are_the_tasks_alone(agent):
    """All others are kept off them, whoever came first, and get them back when it has ended."""
    if len(os.sched_getaffinity(0)) < 2:
        pytest.skip("one processor cannot be shared out")

    def cpus(unit):
        return agent.host.unit(unit, "AllowedCPUs")["AllowedCPUs"]

    def allowed(alloc):
        return cpus(f"nomad-{hexid(alloc)}.slice")

    agent.run_job(job("before"))
    (before,) = agent.wait_allocs("before")
    assert allowed(before) == ""
    agent.run_job(job("own", "echo $NOMAD_CPU_CORES; " + SLEEP).replace("cpu    = 20", "cores = 1"))
    (own,) = agent.wait_allocs("own")
    (unit,) = units(agent, own)
    mine = cpus(unit)
    wait_until(lambda: agent.cli("alloc", "logs", own["ID"]).stdout == f"{mine}\n", what="its number")
    assert f"MHz, cores {mine}" in agent.cli("alloc", "status", own["ID"]).stdout
    agent.run_job(job("after"))
    (after,) = agent.wait_allocs("after")
    restart_hard(agent)
    rest = allowed(after)
    assert rest and rest != mine and allowed(before) == rest
    agent.cli("job", "stop", "-detach", "own")
    wait_until(lambda: mine in allowed(before) and allowed(before) == allowed(after), what="all of them")
    purge(agent, "before", "own", "after")


def test_stop_ends_every_process_of_a_task(agent):
    """job stop leaves neither unit nor slice nor any child the task has started."""
    agent.run_job(job("stops", "sleep 100001 & setsid sleep 100002 & exec sleep 100003"))
    (alloc,) = agent.wait_allocs("stops")
    slice_name = f"nomad-{hexid(alloc)}.slice"
    procs = f"find /sys/fs/cgroup/nomad.slice/{slice_name} -name cgroup.procs -exec cat {{}} + | wc -l"
    wait_until(lambda: agent.host.run("sh", "-c", procs).stdout.strip() == "3", 60, "3 processes")
    out = agent.cli("job", "stop", "stops").stdout
    assert 'finished with status "complete"' in out
    agent.wait_allocs("stops", status="complete")
    wait_until(lambda: not agent.host.units(f"nomad-{hexid(alloc)}*"), 60, "no unit, no slice")
    assert agent.host.run("pgrep", "-f", "sleep 10000[123]", check=False).stdout == ""
    out = agent.cli("job", "status", "stops").stdout
    assert re.search(r"^Status +=  ?dead \(stopped\)$", out, re.M), out
    purge(agent, "stops")


def test_a_batch_job_that_succeeds_never_runs_again(agent):
    """Exit 0 of a batch task is the end of it, also for an agent that is killed and comes back."""
    agent.run_job(job("once", "echo ran >> /tmp/once; exit 0", kind="batch"))
    (alloc,) = agent.wait_allocs("once", status="complete")
    assert exits(agent, alloc) == [(0, 0)]
    restart_hard(agent)
    agent.run_job(job("after-once"))
    agent.wait_allocs("after-once")
    assert agent.host.read("/tmp/once") == "ran\n"
    assert [a["ID"] for a in agent.allocs("once")] == [alloc["ID"]]
    assert exits(agent, alloc) == [(0, 0)]
    assert agent.get("/v1/job/once")["Status"] == "dead"
    purge(agent, "once", "after-once")


def test_a_batch_job_that_fails_is_tried_as_often_as_its_policy_says(agent):
    """Exit 3 is restarted twice, then failed for good, and the events say so in nomad's words."""
    policy = """
    restart {
      attempts = 2
      interval = "10m"
      delay    = "100ms"
      mode     = "fail"
    }
    reschedule {
      attempts  = 0
      unlimited = false
    }
"""
    agent.run_job(job("thrice", "echo ran >> /tmp/thrice; exit 3", kind="batch", in_group=policy))
    (alloc,) = agent.wait_allocs("thrice", status="failed")
    assert agent.host.read("/tmp/thrice") == "ran\n" * 3
    assert exits(agent, alloc) == [(3, 0)] * 3
    texts = [e["DisplayMessage"] for e in events(agent, alloc)]
    assert len(texts) == 10, "the latest ten are kept"
    assert texts.count("Exit Code: 3") == 3
    assert sum(text.startswith("Task restarting in ") for text in texts) == 2
    assert texts[-1] == 'Exceeded allowed attempts 2 in interval 10m0s and mode is "fail"'
    state = task_state(agent, alloc)
    assert state["Failed"] and state["State"] == "dead" and state["Restarts"] == 2
    out = agent.cli("alloc", "status", alloc["ID"]).stdout
    assert 'Task "t" is "dead"' in out and "Total Restarts = 2" in out
    purge(agent, "thrice")


def test_a_delay_before_a_restart_is_kept_over_kills_of_the_agent(agent):
    """The agent dies while a task waits for its restart: it waits on, not less than its delay."""
    policy = 'restart {\n  attempts = 1\n  delay = "8s"\n  mode = "fail"\n}\n'
    agent.run_job(job("patient", "exit 3", kind="batch", in_group=policy))
    (alloc,) = wait_until(lambda: agent.allocs("patient"), 60, "the allocation")
    wait_until(lambda: events(agent, alloc, "Restarting"), 60, "the first end")
    restart_hard(agent)
    agent.wait_allocs("patient", status="failed")
    (first, _), (_, second) = (
        [event["Time"] for event in events(agent, alloc, kind)] for kind in ("Terminated", "Started")
    )
    assert (second - first) / 1e9 >= 8
    purge(agent, "patient")


def test_tasks_keep_their_processes_over_kills_of_the_agent(agent):
    """kill -9 of the agent, several times: the same processes, the same allocations, no events."""
    agent.run_job(job("keep", count=3))
    before = agent.wait_allocs("keep", count=3)
    pids = {alloc["ID"]: main_pid(agent, alloc) for alloc in before}
    assert all(pids.values())
    for _ in range(min(KILLS, 3)):
        restart_hard(agent)
        after = agent.wait_allocs("keep", count=3)
        assert {alloc["ID"]: main_pid(agent, alloc) for alloc in after} == pids
    for alloc in before:
        assert [e["Type"] for e in events(agent, alloc)].count("Started") == 1
    purge(agent, "keep")


def test_an_end_nobody_watched_is_reported_once_and_truly(agent):
    """Tasks end while the agent is dead; it reports their real exit codes, and each only once."""
    expected = {"end-0": (0, 0), "end-3": (3, 0), "end-kill": (137, 9)}
    for name in expected:
        agent.run_job(job(name, ENDS_WHEN_TOLD, kind="batch", in_group=NO_RETRY))
    found = {name: agent.wait_allocs(name)[0] for name in expected}
    agent.kill()
    tell(agent, found["end-0"], 0)
    tell(agent, found["end-3"], 3)
    (unit,) = units(agent, found["end-kill"])
    agent.host.run("systemctl", "kill", "--signal=KILL", unit)
    for alloc in found.values():
        wait_until(lambda alloc=alloc: ended_unit(agent, alloc), 60, "the end of a task")
    agent.start()
    ready(agent)
    agent.wait_allocs("end-0", status="complete")
    agent.wait_allocs("end-3", status="failed")
    agent.wait_allocs("end-kill", status="failed")
    seen = {name: exits(agent, alloc) for name, alloc in found.items()}
    assert seen == {name: [value] for name, value in expected.items()}
    restart_hard(agent)
    assert {name: exits(agent, alloc) for name, alloc in found.items()} == seen
    purge(agent, *expected)


def test_an_agent_killed_while_it_starts_tasks_starts_each_once(agent):
    """kill -9 in the middle of starting eight tasks, five times over: in the end each allocation
    has one unit that runs, and no unit belongs to nothing."""
    name = "burst"
    agent.run_job(job(name, count=8, memory=10))
    for _ in range(min(KILLS, 5)):
        agent.kill()
        agent.start()
        agent.wait_leader()
    ready(agent)
    found = agent.wait_allocs(name, count=8)

    def one_each():
        of_allocs = [units(agent, alloc) for alloc in found if main_pid(agent, alloc)]
        return [len(u) for u in of_allocs] == [1] * 8 and task_units(agent.host) == set(
            sum(of_allocs, [])
        )

    wait_until(one_each, 60, "a unit for each allocation, and no other")
    for alloc in found:
        assert [e["Type"] for e in events(agent, alloc)].count("Started") == 1
    assert agent.host.http("DELETE", f"/v1/job/{name}")[0] == 200
    restart_hard(agent)
    agent.wait_allocs(name, status="complete", count=8)
    wait_until(lambda: not task_units(agent.host), 60, "no unit of it")
    purge(agent, name)


def test_a_killed_task_is_started_again_with_a_new_unit(agent):
    """SIGKILL from outside is an end like any other: told with its signal, restarted by policy."""
    policy = 'restart {\n  attempts = 1\n  delay = "100ms"\n  mode = "fail"\n}\n'
    agent.run_job(job("again", in_group=policy))
    (alloc,) = agent.wait_allocs("again")
    (unit,) = units(agent, alloc)
    agent.host.run("systemctl", "kill", "--signal=KILL", unit)
    wait_until(lambda: main_pid(agent, alloc) and units(agent, alloc) != [unit], 60, "a new attempt")
    wait_until(lambda: len(units(agent, alloc)) == 1, 60, "the old unit's end")
    wait_until(lambda: exits(agent, alloc) == [(137, 9)], 60, "the end to be told")
    wait_until(lambda: task_state(agent, alloc)["Restarts"] == 1, 60, "the restart to be told")
    purge(agent, "again")


def written(agent, alloc):
    """Checks all log files of a counting task together: (lines, whether the last was seen)."""
    folder = alloc_path(agent, alloc, "alloc/logs")
    script = """
cd "$1" && ls | grep 't[.]stdout[.][0-9]*$' | sort -t. -k3n | xargs cat |
awk '$1 != NR && !bad { bad = NR " is " $1 } { last = $2 }
     END { print NR, (last == "end" ? "end" : "more"), bad }'
"""
    lines, last, *bad = agent.host.run("sh", "-c", script, "sh", folder).stdout.split()
    return int(lines), last == "end", " ".join(bad)


def log_files(agent, alloc):
    return agent.host.run("ls", alloc_path(agent, alloc, "alloc/logs")).stdout.split()


def main_pid_of(agent, unit):
    shown = agent.host.unit(unit, "MainPID", "ActiveState")
    return int(shown["MainPID"]) if shown["ActiveState"] == "active" else 0


@pytest.mark.parametrize("victim", ["agent", "relay"])
def test_no_line_is_lost_or_doubled_when_someone_is_killed(agent, victim):
    """A task writes 1 MB/s while agent or relay are killed: every line is in the files once."""
    limits = f"""
      logs {{
        max_files     = {300 + 3 * KILLS}
        max_file_size = 1
      }}
"""
    disk = f"ephemeral_disk {{\n  size = {400 + 6 * KILLS}\n}}\n"
    name = f"lines-{victim}"
    agent.run_job(job(name, COUNTER, memory=64, in_task=limits, in_group=disk + NO_RETRY))
    (alloc,) = agent.wait_allocs(name)
    seen = 0
    for _ in range(KILLS):
        wait_until(lambda: written(agent, alloc)[0] > seen + 2000, 60, "more lines")
        seen = written(agent, alloc)[0]
        if victim == "agent":
            restart_hard(agent)
        else:
            old = main_pid_of(agent, "nomad-relay")
            agent.host.run("systemctl", "kill", "--signal=KILL", "nomad-relay")
            wait_until(lambda: main_pid_of(agent, "nomad-relay") not in (0, old), 60, "a new relay")
    wait_until(lambda: written(agent, alloc)[0] > max(seen, 12000), 60, "more lines")
    tell(agent, alloc, "now")
    wait_until(lambda: written(agent, alloc)[1], 60, "the last line")
    lines, _, bad = written(agent, alloc)
    assert not bad, f"of {lines} lines, {bad}"
    assert len([f for f in log_files(agent, alloc) if f.startswith("t.stdout.")]) > 1
    assert exits(agent, alloc) == []
    purge(agent, name)


def test_last_words_outlive_task_agent_and_relay(agent):
    """Agent and relay are dead while tasks print and die; every line is there when both are back.
    One task was known to the relay, the other began when it was gone."""
    says = "echo first; until [ -s $NOMAD_ALLOC_DIR/end ]; do sleep 0.05; done; "
    says += "seq 1 1000; echo last >&2; kill -ABRT $$"
    agent.run_job(job("known", says, kind="batch", in_group=NO_RETRY))
    found = agent.wait_allocs("known")
    wait_until(lambda: log_files(agent, found[0]), 60, "the first line")
    relay = agent.host.run("readlink", f"/proc/{main_pid_of(agent, 'nomad-relay')}/exe").stdout.strip()
    agent.host.run("mount", "--bind", "/bin/false", relay)
    agent.host.run("systemctl", "stop", "nomad-relay.service")
    agent.run_job(job("unknown", says, kind="batch", in_group=NO_RETRY))
    found += agent.wait_allocs("unknown")
    agent.kill()
    for alloc in found:
        tell(agent, alloc, "now")
        wait_until(lambda alloc=alloc: ended_unit(agent, alloc), 60, "the end of a task")
    agent.host.run("umount", "--lazy", relay)  # systemd may be starting it just now.
    agent.start()
    ready(agent)
    expected = "first\n" + "".join(f"{n}\n" for n in range(1, 1001))
    for alloc in found:
        logs = f"cat {alloc_path(agent, alloc, 'alloc/logs')}/t.%s.*"
        read = lambda name: agent.host.run("sh", "-c", logs % name, check=False).stdout
        wait_until(lambda: read("stderr") == "last\n" and read("stdout") == expected, 60, "last words")
    purge(agent, "known", "unknown")


def test_the_log_of_an_ended_task_has_its_last_words(agent):
    """Whoever asks before the relay has written them gets them all the same."""
    relay = ["systemctl", "kill", "nomad-relay.service", "--kill-whom=main"]
    agent.run_job(job("started"))  # so the relay runs
    agent.wait_allocs("started")
    agent.host.run(*relay, "--signal=STOP")
    agent.run_job(job("talker", "seq 1 1000", kind="batch", in_group=NO_RETRY))
    (alloc,) = agent.wait_allocs("talker", status="complete")
    late = f"(sleep 0.5; {' '.join(relay)} --signal=CONT) & exec {NOMAD} alloc logs -tail -n 2 {alloc['ID']}"
    assert agent.host.run("sh", "-c", late).stdout == "999\n1000\n"
    purge(agent, "started", "talker")


def test_what_a_task_says_when_the_host_goes_down_is_written(tmp_path):
    """At shutdown the relay stays until the tasks have ended."""
    host = boot("off", binds=[f"{tmp_path}:/var/lib/nomad"])
    agent = start_agent(host)
    script = "trap 'sleep 0.3; seq 1 1000; exit 0' INT; echo up; while :; do sleep 0.01; done"
    agent.run_job(job("bye", script, count=3))
    found = agent.wait_allocs("bye", count=3)
    logs = [tmp_path / "alloc" / alloc["ID"] / "alloc/logs/t.stdout.0" for alloc in found]
    wait_until(lambda: all(log.read_text() == "up\n" for log in logs), 60, "all of them to be up")
    host.run("systemctl", "poweroff", "--no-block", check=False)
    wait_until(lambda: not os.path.exists(f"/proc/{host.leader}"), 60, "the end of the host")
    drop(host)
    for log in logs:
        assert log.read_text() == "up\n" + "".join(f"{n}\n" for n in range(1, 1001))


@pytest.mark.parametrize("verb", ["daemon-reload", "daemon-reexec"])
def test_a_reload_of_systemd_loses_nothing(agent, verb):
    """The service manager reads its files anew or replaces itself: tasks run on, ends are seen."""
    name = f"over-{verb}"
    agent.run_job(job(name, ENDS_WHEN_TOLD, count=2, kind="batch", in_group=NO_RETRY))
    stays, ends = agent.wait_allocs(name, count=2)
    pid = main_pid(agent, stays)
    agent.host.run("systemctl", verb)
    tell(agent, ends, 3)
    agent.host.run("systemctl", verb)
    wait_until(lambda: exits(agent, ends) == [(3, 0)], 60, "the end of one")
    assert main_pid(agent, stays) == pid and exits(agent, stays) == []
    (unit,) = units(agent, stays)
    agent.host.run("systemctl", verb)
    agent.host.run("systemctl", "kill", "--signal=TERM", unit)
    wait_until(lambda: exits(agent, stays) == [(143, 15)], 60, "the other's end")
    purge(agent, name)
