# SPDX-License-Identifier: Apache-2.0
"""Tests that fixed workloads need no more instructions and allocated bytes than costs.json records.

A poll would be counted, so the workloads wait with blocking queries or look from the outside."""

import json
import os
import platform
import signal
import subprocess
import sys
import tempfile
from contextlib import nullcontext
from pathlib import Path

import cluster
import peers
import pytest
from cluster import wait_until
from conftest import boot, drop, need_binary
from costs import Counter, describe_deviations
from installation import BUILD

sys.path.append(f"{cluster.ROOT}/tests/bench")
from everyday_jobs import VARIABLE, full_task_fields, make_job  # noqa: E402

# Work that timers start would make the counts depend on the speed of the machine.
NO_TIMERS = 'telemetry { collection_interval = "1h" }'
SERVER = """
server {
  enabled           = true
  bootstrap_expect  = 1
  min_heartbeat_ttl = "1h"
}
acl { enabled = true }
limits { rpc_max_conns_per_client = 0 }
"""
CLIENT = """
client {
  enabled = true
  servers = ["127.0.0.1"]
  options { "driver.allowlist" = "raw_exec" }
}
acl { enabled = true }
ports { http = 5656 }
plugin "raw_exec" {
  config { enabled = true }
}
"""
RENDER_TEMPLATES = f"{BUILD}/tests/bench/render-templates"
TEMPLATES = f"{cluster.ROOT}/tests/bench/templates.jsonl"
NODES = 100
ALLOCATIONS = 1000


@pytest.fixture(scope="module")
def new_counter():
    need_binary()
    system = platform.freedesktop_os_release()
    if (system["ID"], system.get("VERSION_ID"), platform.machine()) != ("debian", "12", "x86_64"):
        pytest.skip("the recorded costs are those of Debian 12 on x86-64")
    valgrind = peers.find("valgrind") or pytest.skip(peers.skip_reason("valgrind"))
    with tempfile.TemporaryDirectory(dir="/var/tmp") as shared:
        host = boot("costs", binds=[shared, os.path.dirname(valgrind)])
        yield lambda name: Counter(host, valgrind, Path(shared, name))
        drop(host)


class CountedAgent(cluster.Agent):
    def __init__(self, counter, config):
        name, file = counter.directory.name, counter.directory / "agent.hcl"
        file.write_text(config + NO_TIMERS)
        args = [f"-config={file}", f"-data-dir=/var/lib/nomad-{name}", "-bind=127.0.0.1"]
        super().__init__(counter.host, args, packaged=False)
        self.counter, self.unit = counter, name
        self.binary = counter.wrap(cluster.RELEASE, "--instr-atstart=no")
        self.start()
        self.pid = self.host.unit(self.unit, "MainPID")["MainPID"]

    def count_when(self, is_ready):
        """The start-up runs several times faster without the instrumentation."""
        wait_until(is_ready, 300, f"the start of the {self.unit}")
        self.counter.send(self.pid, "instrumentation", "on")
        return self

    def checked(self, work, units, with_bytes=True):
        return self.counter.checked(self.pid, work, units, with_bytes)

    def await_change(self, path, index, condition):
        while True:
            status, headers, body = self.http("GET", f"{path}?index={index}")
            assert status == 200, body
            if condition(body):
                return body
            index = headers["X-Nomad-Index"]

    def register(self, job):
        """Returns when the job has been scheduled."""
        reply = self.put("/v1/jobs", job)
        path = f"/v1/evaluation/{reply['EvalID']}"
        done = self.await_change(path, reply["EvalCreateIndex"], lambda e: e["Status"] != "pending")
        assert done["Status"] == "complete" and not done["FailedTGAllocs"]
        return done["ModifyIndex"]


@pytest.fixture(scope="module")
def server(new_counter):
    started = CountedAgent(new_counter("server"), SERVER)
    wait_until(lambda: started.get("/v1/status/leader"), 300, "a leader")
    started.token = started.put("/v1/acl/bootstrap")["SecretID"]
    return started.count_when(lambda: started.get("/.well-known/jwks.json")["keys"])


@pytest.fixture(scope="module")
def client(new_counter, server):
    return CountedAgent(new_counter("client"), CLIENT).count_when(server.wait_nodes)


def without_deployment(job):
    """A deployment would continue in the background, during the next workload."""
    job["Job"]["TaskGroups"][0]["Update"] = {"MaxParallel": 0}
    job["Job"]["TaskGroups"][0]["Migrate"] = {"MinHealthyTime": 0}
    return job


@pytest.mark.parametrize("count, is_accepted", [(110, True), (111, False), (70, True), (0, False)])
def test_a_count_may_rise_by_ten_percent(count, is_accepted):
    assert (not describe_deviations({"bytes": count}, {"bytes": 100})) == is_accepted


def test_command(new_counter, server):
    """Loading one more library at the start would multiply the count."""
    counter = new_counter("command")
    counter.host.run(counter.wrap(cluster.RELEASE), "namespace", "list", f"-token={server.token}")
    counter.check("command", 1, "profile.*", counter.allocated())


def test_start_of_the_renderer(new_counter):
    """Valgrind cannot run under a seccomp filter, so the count ends where the sandbox begins."""
    counter = new_counter("renderer")
    renderer = f"{BUILD}/src/client/render/nomad-render"
    program = counter.wrap(renderer, "--dump-before=seccomp_load")
    counter.host.run(program, "--minimal", check=False)
    counter.check("start-renderer", 1, "profile.*.1", None)


def test_first_use_of_a_template_function(new_counter):
    """Each run of the renderer pays this once."""
    counter = new_counter("functions")
    program = counter.wrap(RENDER_TEMPLATES, "--toggle-collect=function_named")
    counter.host.run(program, TEMPLATES, "5")
    counter.check("index-template-functions", 1, "profile.*", None)


def test_render(new_counter):
    counter = new_counter("render")
    program = counter.wrap(RENDER_TEMPLATES)
    counter.host.run(program, TEMPLATES, "1000")
    counter.check("render-template", 1000, "profile.*", counter.allocated())


def test_register_and_list_jobs(server):
    server.register(make_job("first", 0))
    with server.checked("register-job", 100):
        for i in range(100):
            server.register(make_job(f"idle-{i}", 0))
    # The agent reuses no row for a request with a parameter that it does not know.
    for work, parameter in (("list-jobs", "unknown"), ("list-known-jobs", "per_page")):
        # On separate connections, a request could overtake the end of the one before it.
        urls = f"http://127.0.0.1:4646/v1/jobs?prefix=idle&{parameter}=[1000-1099]"
        with server.checked(work, 100):
            done = server.host.run("curl", "-sf", "-H", f"X-Nomad-Token: {server.token}", urls)
        assert done.stdout.count('"ID":"idle-') == 100 * 100


def test_write_variables(server):
    server.put("/v1/var/first", VARIABLE)
    with server.checked("write-variable", 100):
        for i in range(100):
            server.put(f"/v1/var/app/{i}", VARIABLE)


def has_started(summary):
    assert not summary["Summary"]["app"]["Failed"], "the task has failed"
    return summary["Summary"]["app"]["Running"]


@pytest.mark.parametrize("work", ["start-task", "start-task-with-template"])
def test_start_tasks(server, client, work):
    def start(name):
        fields = full_task_fields(name) if "template" in work else {}
        index = server.register(without_deployment(make_job(name, 1, **fields)))
        server.await_change(f"/v1/job/{name}/summary", index, has_started)

    first, *names = [f"{work}-{i}" for i in range(13)]
    for name in (first, *names):
        server.put(f"/v1/var/nomad/jobs/{name}", VARIABLE)
    start(first)
    # The server's work depends on how the client batches its reports, unless a signature dwarfs it.
    signing = server.checked("sign-task-identity", len(names), with_bytes=False)
    with signing if "template" in work else nullcontext(), client.checked(work, len(names)):
        for name in names:
            start(name)


def fleet_count(fleet, name):
    print(file=fleet.stdin, flush=True)
    return json.loads(fleet.stdout.readline())[name]


def test_register_nodes_place_and_report(server, request):
    argv = [f"{BUILD}/tests/bench/fleet", "-a", "nomad.release=fleet", "127.0.0.1:4647", str(NODES)]
    with server.checked("register-node", NODES):
        with cluster.Namespace(server.host.leader):
            fleet = subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        request.addfinalizer(fleet.wait)
        request.addfinalizer(fleet.kill)
        wait_until(lambda: fleet_count(fleet, "watching") == NODES, what="all nodes")
    job = make_job("wide", ALLOCATIONS, Driver="exec", Resources={"CPU": 9900, "MemoryMB": 10})
    job["Job"]["Constraints"] = [
        {"LTarget": "${attr.nomad.release}", "Operand": "=", "RTarget": "fleet"}
    ]
    fleet.send_signal(signal.SIGSTOP)
    with server.checked("place-allocation", ALLOCATIONS):
        server.register(without_deployment(job))
    with server.checked("report-allocation", ALLOCATIONS):
        fleet.send_signal(signal.SIGCONT)
        wait_until(lambda: fleet_count(fleet, "running") == ALLOCATIONS, what="all reports")
