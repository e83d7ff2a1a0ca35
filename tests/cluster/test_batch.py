# SPDX-License-Identifier: Apache-2.0
"""Tests periodic and dispatched jobs as described in docs/batch.md."""

import base64
import re
import time

import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import blocks_of, events, job, purge, restart_hard, start_agent, task_state, units

ONCE = "restart {\n attempts = 0\n}\nreschedule {\n attempts = 0\n}\n"
ON_DEMAND = "parameterized {}"
SIGNALS_CHANGE = """template {
  data          = "{{ with nomadVar `nomad/jobs/reloading` }}{{ .a }}{{ end }}"
  destination   = "local/a"
  change_mode   = "signal"
  change_signal = "SIGINT"
  splay         = "0s"
}"""
OFTEN = 'periodic {\n crons = ["* * * * * * *"]\n prohibit_overlap = true\n}'


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return start_agent(host)


def register(agent, text):
    return agent.cli("job", "run", "-detach", "-", stdin=text).stdout


def dispatch(agent, *args):
    done = agent.cli("job", "dispatch", *args, check=False)
    found = re.search(r"Dispatched Job ID = (\S+)", done.stdout)
    return done, found and found[1]


def runs(agent, name, what):
    return agent.get(f"/v1/job/{name}/summary").get("Runs", {}).get(what, 0)


def wait_log(agent, name, text):
    def is_ready():
        return text in agent.cli("alloc", "logs", "-job", name, check=False).stdout

    wait_until(is_ready, what=f"{text} in the log of {name}")


def test_the_manuals_backup_job_can_be_forced_and_its_log_read(agent):
    assert "next launch time: 20" in register(agent, blocks_of("batch.md", "Periodic jobs")[0])
    assert not agent.get("/v1/job/backup/evaluations")
    agent.cli("job", "periodic", "force", "back")
    wait_until(lambda: runs(agent, "backup", "Succeeded"))
    status = agent.cli("job", "status", "backup").stdout
    assert re.search(r"backup/periodic-\d+ +dead +complete", status)
    wait_log(agent, "backup", "saved by backup/periodic-")
    agent.cli("system", "gc")
    wait_until(lambda: not agent.get("/v1/jobs?prefix=backup/"), what="its run to be collected")
    assert runs(agent, "backup", "Succeeded")


def test_skipped_and_failed_launches_are_reported(agent):
    script = "until [ -e /tmp/fail ]; do sleep 0.1; done; exit 1"
    register(agent, job("slow", script, kind="batch", in_job=OFTEN, in_group=ONCE))
    wait_until(lambda: runs(agent, "slow", "Skipped") >= 2)
    assert len(agent.get("/v1/jobs?prefix=slow/")) == 1
    agent.host.write("/tmp/fail", "")
    wait_until(lambda: runs(agent, "slow", "Failed") >= 2)
    status = agent.cli("job", "status", "slow").stdout
    assert "previous run was still active" in status and "The last run did not succeed" in status
    gauges = [g for g in agent.get("/v1/metrics")["Gauges"] if g["Labels"].get("job") == "slow"]
    values = {g["Name"].removeprefix("nomad.nomad.job_runs."): g["Value"] for g in gauges}
    assert values["failed"] >= 2 and values["skipped"] >= 2 and values["last_success"] == 0
    agent.cli("job", "stop", "slow")


def test_a_dispatch_delivers_its_payload_and_is_idempotent(agent):
    register(agent, blocks_of("batch.md", "Parameterized jobs")[0])
    agent.host.run("sh", "-c", "head -c 16384 /dev/zero >/tmp/all; head -c 16385 /dev/zero >/tmp/x")
    how = "-meta format=png -wait -idempotency-token a -id-prefix-template p -priority 70".split()
    done, child = dispatch(agent, *how, "convert", "/tmp/all")
    assert done.returncode == 0 and re.fullmatch(r"convert/dispatch-p-\d+-[0-9a-f]{8}", child)
    wait_log(agent, child, "part 0 to png\n16384")
    stored = agent.get(f"/v1/job/{child}")
    assert (base64.b64decode(stored["Payload"]), stored["Priority"]) == (bytes(16384), 70)
    assert dispatch(agent, *how, "convert")[1] == child
    for args, text in {
        "convert": "did not provide required meta keys: [format]",
        "-meta colour=red convert": "unpermitted metadata keys: [colour]",
        "-meta format=a convert /tmp/x": "exceeds maximum size; 16385 > 16384",
        "-meta format=a -count 9999999 convert": "job_max_count",
        child: "is not a parameterized job",
    }.items():
        assert text in dispatch(agent, *args.split())[0].stderr
    assert len(agent.get("/v1/jobs?prefix=convert/")) == 1


def stop_a_run_from_outside(agent):
    """A task that exits with 0 during `systemctl stop` or after a signal has not finished."""
    script = "trap 'exit 0' INT TERM; echo ready; while :; do sleep 0.1; done"
    register(agent, job("polite", script, kind="batch", in_job=ON_DEMAND, in_group=ONCE))
    how = ("-idempotency-token", "once", "polite")
    _, child = dispatch(agent, "-detach", *how)
    needs = f'depends_on = ["{child}"]'
    register(agent, job("dependent", "true", kind="batch", in_job=needs))
    (alloc,) = agent.wait_allocs(child)
    wait_log(agent, child, "ready")
    agent.host.run("systemctl", "stop", *units(agent, alloc))
    done, _ = dispatch(agent, "-wait", *how)
    assert done.returncode == 1 and "has ended: failed" in done.stdout
    assert task_state(agent, alloc)["End"] == "interrupted"
    headline = agent.cli("job", "why", child).stdout.splitlines()[0]
    assert "is failing" in headline and "stopped from outside" in headline
    why = ("job", "why", "-t", "{{.Kind}}", "dependent")
    wait_until(lambda: "dependency-failed" in agent.cli(*why).stdout, what="the dependent's end")
    assert not agent.allocs("dependent") and not runs(agent, "polite", "Succeeded")

    how = ("-idempotency-token", "signal", "polite")
    _, child = dispatch(agent, "-detach", *how)
    (alloc,) = agent.wait_allocs(child)
    wait_log(agent, child, "ready")
    agent.cli("alloc", "signal", "-s", "SIGTERM", alloc["ID"])
    assert "has ended: failed" in dispatch(agent, "-wait", *how)[0].stdout
    assert "was told to end" in agent.cli("job", "why", child).stdout

    variable = ("var", "put", "-force", "nomad/jobs/reloading")
    agent.cli(*variable, "a=1")
    register(agent, job("reloading", script, kind="batch", in_group=ONCE, in_task=SIGNALS_CHANGE))
    (alloc,) = agent.wait_allocs("reloading")
    wait_log(agent, "reloading", "ready")
    agent.cli(*variable, "a=2")
    assert wait_until(lambda: task_state(agent, alloc).get("End")) == "interrupted"


def test_waiting_for_a_run_ends_with_its_code(agent):
    register(agent, job("bad", "exit 7", kind="batch", in_job=ON_DEMAND, in_group=ONCE))
    assert dispatch(agent, "-wait", "bad")[0].returncode == 7
    limit = 'max_run_duration = "1s"'
    register(agent, job("long", kind="batch", in_job=ON_DEMAND, in_group=limit))
    done, child = dispatch(agent, "-wait", "long")
    assert done.returncode == 124 and "timed out" in done.stdout
    (alloc,) = agent.allocs(child)
    assert alloc["ClientDescription"] == "allocation exceeded max_run_duration"
    assert events(agent, alloc, "Timed Out") and runs(agent, "long", "Failed") == 1
    assert alloc["End"] == "timed-out"
    assert re.search(r"\nEnd += timed-out\n", agent.cli("alloc", "status", alloc["ID"]).stdout)
    stop_a_run_from_outside(agent)


def test_an_array_larger_than_its_node_repeats_only_the_element_that_failed(agent):
    script = "echo $NOMAD_ALLOC_INDEX >>/tmp/done; [ $NOMAD_ALLOC_INDEX != 3 ] || ! mkdir /tmp/3"
    node = agent.get("/v1/node/" + agent.get("/v1/nodes")[0]["ID"])
    inner = {"in_job": ON_DEMAND, "in_group": "restart {\n attempts = 0\n}"}
    cpu = node["NodeResources"]["Cpu"]["CpuShares"] // 10
    register(agent, job("many", script, kind="batch", cpu=cpu, **inner))
    done, child = dispatch(agent, "-count", "30", "-wait", "many")
    assert done.returncode == 0, done.stdout
    assert sorted(map(int, agent.host.read("/tmp/done").split())) == sorted([*range(30), 3])
    assert re.search(r"dead +complete .* 0 +0 +30 +1\n", agent.cli("job", "status", "many").stdout)
    assert "30 are complete" in agent.cli("job", "status", child).stdout
    scale_finished_sysbatch_work(agent)


def scale_finished_sysbatch_work(agent):
    """A second group keeps the job from being collected."""
    second = 'group "stays" {\n task "t" {\n driver = "raw_exec"\n config {\n'
    second += 'command = "sleep"\n args = ["1000"]\n}\n}\n}'
    register(agent, job("swept", "true", kind="sysbatch", in_job=second))
    (done,) = agent.wait_allocs("swept", "complete")
    agent.cli("job", "scale", "-detach", "swept", done["TaskGroup"], "0")

    def is_collected():
        agent.cli("system", "gc")
        return len(agent.allocs("swept")) == 1

    wait_until(is_collected, what="the collection of the finished allocation")
    agent.cli("job", "scale", "swept", done["TaskGroup"], "1")
    assert [alloc["TaskGroup"] for alloc in agent.allocs("swept")] == ["stays"]
    purge(agent, "swept")


def test_a_task_follows_its_schedule_unless_overridden(agent):
    def run(start, end):
        start, end = ((time.gmtime().tm_hour + hours) % 24 for hours in (start, end))
        cron = f'cron {{\n start = "0 {start} * * * *"\n end = "0 {end}"\n timezone = "UTC"\n}}'
        register(agent, job("shop", in_task=f"schedule {{\n{cron}\n}}"))

    def wait(*wanted):
        def is_ready():
            states = agent.allocs("shop")[0]["TaskStates"]
            return states and (states["t"]["State"], states["t"]["Paused"]) == wanted

        wait_until(is_ready, what=str(wanted))

    run(3, 4)
    (alloc,) = wait_until(lambda: agent.allocs("shop"))
    wait("pending", "scheduled_pause")
    run(-1, 3)
    wait("running", "")
    agent.cli("alloc", "pause", alloc["ID"])
    wait("pending", "force_pause")
    wait_until(lambda: not units(agent, alloc), what="no unit")
    restart_hard(agent)
    assert agent.cli("alloc", "pause", "-status", alloc["ID"]).stdout == "force_pause\n"
    agent.cli("alloc", "pause", "-state=scheduled", alloc["ID"])
    wait("running", "")
    run(3, 4)
    wait("pending", "scheduled_pause")
    agent.cli("alloc", "pause", "-state=run", alloc["ID"])
    wait("running", "force_run")
    assert task_state(agent, alloc)["Restarts"] == 0
    purge(agent, "shop")


def test_actions_and_scaling_policies_are_found_by_the_job(agent):
    action = 'action "hello" {\n command = "/bin/sh"\n args = ["-c", "echo hi; exit 3"]\n}'
    register(agent, job("act", in_task=action, in_group="scaling {\n max = 9\n}"))
    agent.wait_allocs("act")
    done = agent.cli("action", "-job", "act", "hello", check=False)
    assert (done.stdout, done.returncode) == ("hi\n", 3)
    assert "hello" in agent.cli("action", "-job", "act", "bye", check=False).stderr
    row = agent.cli("scaling", "policy", "list", "-job", "act").stdout.splitlines()[1].split()
    assert row[1:] == ["true", "horizontal", "Namespace:default,Job:act,Group:g"]
    assert "Max     = 9" in agent.cli("scaling", "policy", "info", row[0]).stdout
