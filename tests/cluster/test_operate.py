# SPDX-License-Identifier: Apache-2.0
"""What operators do with jobs that are there: versions, counts, another look, figures."""

import pytest
from captured_requests import service_job, short_job
from cluster import wait_until
from conftest import need_binary
from jobs import NO_RETRY, job, purge, ready, start_agent, wait_evals


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return start_agent(host)


def counts(agent, name):
    return agent.get(f"/v1/job/{name}/scale")["TaskGroups"]["g"]


def test_a_job_goes_back_to_an_older_version(agent):
    """The old content becomes a new version and runs; the history shows what changed."""
    agent.run_job(job("back", count=1))
    agent.wait_allocs("back")
    agent.run_job(job("back", count=3))
    agent.wait_allocs("back", count=3)
    history = agent.cli("job", "history", "-p", "back").stdout
    assert "Version     = 1" in history and 'Count: "1" => "3"' in history
    diff = agent.get("/v1/job/back/versions?diffs=true")["Diffs"][0]
    assert diff["Type"] == "Edited"
    assert agent.host.http("PUT", "/v1/job/back/revert", {"JobVersion": 1})[0] == 400
    wrong = agent.host.http("PUT", "/v1/job/back/revert", {"JobVersion": 0, "EnforcePriorVersion": 7})
    assert wrong[0] == 400 and "Current job has version 1; enforcing version 7" in wrong[2]
    agent.cli("job", "revert", "-detach", "back", "0")
    agent.wait_allocs("back", count=1)
    now = agent.get("/v1/job/back")
    assert now["Version"] == 2 and now["TaskGroups"][0]["Count"] == 1
    purge(agent, "back")


def test_a_group_is_scaled_within_its_policy(agent):
    """job scale changes the count; the limits of the scaling block hold."""
    limits = "scaling {\n min = 1\n max = 3\n }"
    agent.run_job(job("wide", in_group=limits))
    agent.wait_allocs("wide")
    agent.cli("job", "scale", "-detach", "wide", "3")
    agent.wait_allocs("wide", count=3)
    wait_until(lambda: counts(agent, "wide")["Running"] == 3, 60, "three in the scale status")
    assert counts(agent, "wide")["Desired"] == 3
    refused = agent.cli("job", "scale", "wide", "4", check=False)
    assert refused.returncode == 1 and "greater than scaling policy maximum: 4 > 3" in refused.stderr
    purge(agent, "wide")


def test_a_failed_allocation_is_replaced_when_forced(agent):
    """job eval -force-reschedule does what the job's own policy would not do any more."""
    script = "test -e /run/go && exec sleep 100000; exit 3"
    agent.run_job(job("stuck", script, in_group=NO_RETRY))
    agent.wait_allocs("stuck", status="failed")
    agent.cli("job", "eval", "-detach", "stuck")
    wait_evals(agent, "stuck")
    assert len(agent.allocs("stuck")) == 1
    agent.host.run("touch", "/run/go")
    agent.cli("job", "eval", "-detach", "-force-reschedule", "stuck")
    agent.wait_allocs("stuck")
    purge(agent, "stuck")


def test_scheduling_pauses_and_goes_on(agent):
    """A paused broker places nothing; what was registered meanwhile runs afterwards."""
    agent.cli("operator", "scheduler", "set-config", "-pause-eval-broker=true")
    agent.run_job(job("later"))
    assert agent.get("/v1/job/later/evaluations")[0]["Status"] == "pending"
    assert agent.get("/v1/metrics")["Gauges"] and agent.allocs("later") == []
    agent.cli("operator", "scheduler", "set-config", "-pause-eval-broker=false")
    agent.wait_allocs("later")
    agent.cli("operator", "scheduler", "set-config", "-reject-job-registration=true")
    assert agent.host.http("PUT", "/v1/job/later/scale", {"Count": 2, "Target": {"Group": "g"}})[0] == 403
    agent.cli("operator", "scheduler", "set-config", "-reject-job-registration=false")
    purge(agent, "later")


DASHBOARD_METRICS = """
nomad_autopilot_failure_tolerance nomad_broker_total_pending nomad_job_summary_unknown nomad_node_health
nomad_plan_queue_depth nomad_plan_submit nomad_plan_evaluate nomad_rpc_query nomad_rpc_request
nomad_worker_invoke_scheduler_service raft_apply raft_commitTime raft_fsm_apply raft_leader_dispatchLog
nomad_volume_list nomad_c_s_i_volume_list nomad_job_summary_get_job_summary nomad_job_summary
"""


def test_metrics_tell_of_blocked_and_launched_jobs(agent):
    """Dashboards show the memory that waits, and alerts select runs by their parent."""
    huge = agent.put("/v1/jobs", {"Job": service_job("huge", "sleep 1", MemoryMB=9999999)})
    wait_until(lambda: agent.get(f"/v1/evaluation/{huge['EvalID']}")["BlockedEval"])
    agent.put("/v1/jobs", {"Job": short_job("call", "true") | {"ParameterizedJob": {}}})
    run = agent.put("/v1/job/call/dispatch", {})["DispatchedJobID"]
    text = agent.get("/v1/metrics?format=prometheus")
    assert 'blocked_evals_memory{datacenter="dc1",node_class="",node_pool="default"} 9999999\n' in text
    assert f'parent_id="call",dispatch_id="{run.removeprefix("call/dispatch-")}"}}' in text
    for name in ("huge", "call"):
        purge(agent, name)
    assert agent.http("DELETE", f"/v1/job/{run}?purge=true")[0] == 200


def test_figures_come_as_json_and_for_prometheus(agent):
    """Counts of jobs and of this node's allocations follow what runs."""
    agent.get("/v1/volumes?type=csi")
    agent.run_job(job("seen", count=2))
    agent.wait_allocs("seen", count=2)
    agent.get("/v1/job/seen/summary")
    text = agent.get("/v1/metrics?format=prometheus")
    assert 'nomad_nomad_job_summary_running{job="seen",namespace="default",task_group="g"} 2\n' in text
    assert "nomad_nomad_autopilot_healthy 1\n" in text
    names = {line.split("{")[0].split()[0] for line in text.splitlines()}
    assert not {f"nomad_{name}" for name in DASHBOARD_METRICS.split()} - names
    assert {"process_cpu_seconds_total", "process_resident_memory_bytes", "process_open_fds"} <= names
    alloc = agent.allocs("seen")[0]["ID"]
    fields = "{{.Resources.CPU}} {{.TaskResources.t.CPU}} {{len .PreemptedAllocations}}"
    assert agent.cli("alloc", "status", "-t", fields, alloc).stdout == "20 20 0\n"

    def of_node():
        gauges = {g["Name"]: g["Value"] for g in agent.get("/v1/metrics")["Gauges"] if not g["Labels"]}
        return [gauges[f"nomad.client.{name}"] for name in ("allocations.running", "allocated.cpu")]

    wait_until(lambda: of_node() == [2, 40], 60, "two that run, with 40 MHz")  # not those before them
    purge(agent, "seen")


def test_a_search_names_every_context(agent):
    """Clients look for their context among all; an unknown one is an error."""
    found = agent.put("/v1/search", {"Prefix": "", "Context": "all"})["Matches"]
    assert set(found) >= {"allocs", "deployment", "evals", "jobs", "namespaces", "nodes", "volumes"}
    node = agent.get("/v1/nodes")[0]["ID"]
    found = agent.put("/v1/search", {"Prefix": node[:5], "Context": "nodes"})
    assert found["Matches"] == {"nodes": [node]} and found["Truncations"] == {"nodes": False}
    assert agent.host.http("PUT", "/v1/search", {"Prefix": "a", "Context": "nope"})[0] == 400


@pytest.mark.like_nomad
def test_an_agent_says_how_it_is(agent):
    """health by role, self with its configuration, host only where enable_debug allows it."""
    assert agent.get("/v1/agent/health") == {"client": {"message": "ok", "ok": True}, "server": {"message": "ok", "ok": True}}
    assert set(agent.get("/v1/agent/health?type=server")) == {"server"}
    own = agent.get("/v1/agent/self")
    assert own["config"]["Client"]["Meta"] == {"rack": "r1"} and own["member"]["Status"] == "alive"
    assert agent.host.http("GET", "/v1/agent/host")[0] == 403
    (peer,) = agent.get("/v1/operator/raft/configuration")["Servers"]
    assert peer["Leader"] and peer["Voter"]


def test_metadata_changes_while_the_agent_runs(agent):
    """node meta: constraints see it, null hides the configuration's, and a new agent still has it."""
    node = agent.get("/v1/nodes")[0]["ID"]
    meta = lambda: agent.get(f"/v1/node/{node}")["Meta"]
    agent.cli("node", "meta", "apply", "-unset", "rack", "role=db", "a.b=")
    wait_until(lambda: meta() == {"role": "db", "a.b": ""}, 60, "the servers to know")
    agent.stop()
    ready(agent.start())
    assert meta() == {"role": "db", "a.b": ""}
    shown = agent.cli("node", "meta", "read", f"-node-id={node[:8]}").stdout
    assert "role = db" in shown and "rack = <unset>" in shown and "rack = r1" in shown
    assert agent.host.http("PUT", "/v1/client/metadata", {"Meta": {"a b": "1"}})[0] == 400
    agent.put("/v1/client/metadata", {"Meta": {"rack": "r1", "role": None, "a.b": None}})
    wait_until(lambda: meta() == {"rack": "r1"}, 60, "what it was before")


def test_a_silent_task_has_logs_and_both_streams_are_followed(agent):
    """Empty files where a task says nothing; `alloc logs -f` shows standard error too."""
    agent.run_job(job("silent"))
    (silent,) = agent.wait_allocs("silent")
    for stream in ("stdout", "stderr"):
        path = f"/v1/client/fs/cat/{silent['ID']}?path=alloc/logs/t.{stream}.0"
        wait_until(lambda: agent.host.http("GET", path)[0] == 200, 60, f"a file for {stream}")
    agent.run_job(job("loud", "echo out; echo err >&2", kind="batch"))
    (loud,) = agent.wait_allocs("loud", status="complete")
    followed = agent.cli("alloc", "logs", "-f", loud["ID"])
    assert (followed.stdout, followed.stderr) == ("out\n", "err\n")
    purge(agent, "silent", "loud")


def test_a_debug_archive_has_state_and_logs(agent):
    """operator debug writes what Nomad's writes."""
    agent.host.run("rm", "-rf", "/run/debug")
    agent.cli("operator", "debug", "-duration=2s", "-interval=1s", "-output=/run/debug")
    files = agent.host.run("sh", "-c", "cd /run/debug/* && find . -type f").stdout.split()
    assert {"./nomad/0000/jobs.json", "./nomad/0001/nodes.json", "./cluster/agent-self.json"} <= set(files)
    assert len([f for f in files if f.endswith("monitor.log")]) == 2
    agent.host.run("sh", "-ec", "mkdir /run/full; mount -t tmpfs -o size=4k none /run/full")
    full = agent.cli("operator", "debug", "-duration=100ms", "-output=/run/full", check=False)
    assert full.returncode == 1 and "No space left on device" in full.stderr


def test_a_purged_node_is_gone_and_one_that_lives_comes_back(agent):
    """Its agent registers it anew, and what ran there runs again."""
    agent.run_job(job("moved"))
    (before,) = agent.wait_allocs("moved")
    node = before["NodeID"]
    born = agent.get(f"/v1/node/{node}")["CreateIndex"]
    assert agent.put(f"/v1/node/{node}/purge")["EvalIDs"]
    wait_until(lambda: agent.get(f"/v1/node/{node}")["CreateIndex"] > born, 60, "the node anew")
    wait_until(lambda: [a["ID"] for a in agent.wait_allocs("moved")] != [before["ID"]], 60, "its replacement")
    assert agent.host.http("PUT", "/v1/node/00000000-0000-0000-0000-000000000001/purge")[0] == 404
    purge(agent, "moved")
