# SPDX-License-Identifier: Apache-2.0
"""Runs jobs whose tasks write a ledger, and adds to it what the servers report about them.

The servers forget ended allocations and jobs, so a test waits with Workload.wait_until(), which
keeps recording, and collects garbage with Workload.collect_garbage(). ledger.py has the checks.
"""

import collections
import contextlib
import math
import pprint
import time
from dataclasses import dataclass, replace
from datetime import datetime
from pathlib import Path

import cluster
import ledger
import pytest
from jobs import NO_RETRY, job

# Each host has its own part of the ledger, which outlives allocations and reboots.
DIRECTORY = "/srv/ledger"
DISKS = {
    "sticky": "sticky = true",
    "migrating": "migrate = true",
    "required": "migrate = true\n required = true",
}
RETRY = """
restart {
  attempts = 3
  interval = "1m"
  delay    = "1s"
  mode     = "fail"
}
reschedule {
  unlimited      = true
  delay          = "5s"
  delay_function = "constant"
}
"""
SYSBATCH_RETRY = RETRY.partition("reschedule")[0]
SERVICE = """
ephemeral_disk {
  %s
}
update {
  max_parallel     = 3
  min_healthy_time = "1s"
}
migrate {
  max_parallel     = 3
  min_healthy_time = "1s"
}
"""
OUTCOMES = {"complete": "complete", "failed": "failed", "stopped": "failed", "timed out": "failed"}


@dataclass
class Job:
    name: str
    kind: str = "batch"
    count: int = 1
    seconds: int | str = 1  # With "hold", the work lasts until Workload.release_work().
    traps_signals: bool = True
    retries: bool = True
    depends_on: tuple[str, ...] = ()
    disk: str = ""  # A key of DISKS, for a service.
    in_job: str = ""
    in_group: str = ""
    revision: int = 0

    def text(self):
        in_job, in_group = self.in_job, self.in_group
        if self.depends_on:
            in_job += "\ndepends_on = [%s]" % ", ".join(f'"{name}"' for name in self.depends_on)
        if self.kind == "service":
            words = f"serve {self.revision}"
            in_group += SERVICE % DISKS[self.disk]
        else:
            words = f"work {self.revision} {self.seconds} {'trap' if self.traps_signals else 'die'}"
        if self.kind == "sysbatch":
            in_group += SYSBATCH_RETRY
        else:
            in_group += RETRY if self.retries else NO_RETRY
        script = f"exec {DIRECTORY}/task {words}"
        return job(self.name, script, self.count, self.kind, in_job=in_job, in_group=in_group)


class Workload:
    def __init__(self, servers, clients, silence=0):
        """`silence` is the longest time from a node's last heartbeat until it is marked down."""
        self.servers, self.clients, self.silence = servers, clients, silence
        self.unreachable = None  # Requests avoid this agent.
        self.ledger = ledger.Ledger()
        self.jobs = {}  # The current Job of each ID, including dispatched runs.
        self.listed_jobs, self.diagnoses, self.allocs, self.nodes = {}, {}, [], {}
        self.missed_heartbeats = set()
        script = Path(__file__).with_name("ledger_task.sh").read_text(encoding="utf-8")
        for agent in clients:
            agent.host.write(f"{DIRECTORY}/task", script, "0755")
            agent.host.run("touch", f"{DIRECTORY}/work.log", f"{DIRECTORY}/serve.log")

    @property
    def server(self):
        return next(agent for agent in self.servers if agent is not self.unreachable)

    def request(self, method, path, body=None, missing_ok=False):
        """Repeats a request while the servers elect a leader, so it must be idempotent. With
        `missing_ok`, the result is None if the object has been garbage collected."""

        def is_answered():
            status, _, response = self.server.http(method, path, body, timeout=5)
            assert status < 500, response
            return status, response

        status, response = cluster.wait_until(is_answered, what=f"a response to {method} {path}")
        if missing_ok and status == 404:
            return None
        assert status == 200, f"{method} {path}: {status} {response}"
        return response

    def submit(self, spec):
        parsed = self.request("PUT", "/v1/jobs/parse", {"JobHCL": spec.text()})
        self.request("PUT", "/v1/jobs", {"Job": parsed})
        if "parameterized" not in spec.in_job:
            self.track(spec)
        return spec

    def track(self, spec):
        self.jobs[spec.name] = spec
        if spec.disk == "required":
            self.ledger.required_disks.add(spec.name)
        if spec.kind != "service":
            work = ledger.Work(spec.count, spec.depends_on, spec.retries)
            work = ledger.Work(None) if spec.kind == "sysbatch" else work
            self.ledger.work.setdefault(spec.name, work)

    def dispatch(self, parent, count=1):
        path = f"/v1/job/{parent.name}/dispatch?idempotency_token={len(self.jobs)}"
        name = self.request("PUT", path, {"Count": count})["DispatchedJobID"]
        self.track(Job(name, count=count))

    def update(self, spec):
        spec.revision += 1
        self.submit(spec)

    def scale(self, spec, count):
        begin = time.time()
        body = {"Count": count, "Target": {"Group": "g"}}
        self.request("PUT", f"/v1/job/{spec.name}/scale", body)
        if count < spec.count:
            self.wait_released(spec, count, begin)
        spec.count = count

    def stop(self, spec):
        begin = time.time()
        self.request("DELETE", f"/v1/job/{spec.name}")
        self.wait_released(spec, 0, begin)

    def wait_released(self, spec, count, begin):
        what = f"at most {count} instances of {spec.name}"
        self.wait_until(lambda: len(self.live_allocs(spec.name)) <= count, what)
        self.ledger.releases.append(ledger.Release(spec.name, count, begin, time.time()))

    def collect_garbage(self):
        self.observe()
        self.request("PUT", "/v1/system/gc")

    def release_work(self):
        for agent in self.clients:
            agent.host.run("touch", f"{DIRECTORY}/release")

    def node_id(self, agent):
        return self.nodes[agent]["ID"]

    def agent_of(self, alloc):
        return next(agent for agent, node in self.nodes.items() if node["ID"] == alloc["NodeID"])

    def set_drain(self, agent, seconds):
        """None ends the drain, and makes the node eligible again."""
        spec = None if seconds is None else {"Deadline": seconds * 10**9}
        body = {"DrainSpec": spec, "MarkEligible": seconds is None}
        self.request("PUT", f"/v1/node/{self.node_id(agent)}/drain", body, missing_ok=True)

    def observe(self):
        """Adds to the ledger what the servers report now."""
        self.observe_jobs()
        self.observe_allocs()
        self.observe_nodes()

    def observe_jobs(self):
        was_open = {*self.open_work()}
        stubs = self.request("GET", "/v1/jobs")
        diagnoses = self.request("GET", "/v1/jobs/diagnosis?include_children=true")
        self.diagnoses = {diagnosis["ID"]: diagnosis for diagnosis in diagnoses}
        self.listed_jobs = {stub["ID"]: stub for stub in stubs if stub["ID"] in self.diagnoses}
        for name in self.ledger.work.keys() & self.listed_jobs.keys():
            diagnosis, stub = self.diagnoses[name], self.listed_jobs[name]
            has_failed = stub["Status"] == "dead" and diagnosis["Health"] == "failing"
            outcome = "failed" if has_failed else "open"
            outcome = "complete" if diagnosis["Status"] == "complete" else outcome
            self.add_report(name, "`job why`", outcome, diagnosis["Summary"])
            if text := stub["JobSummary"].get("Outcome"):
                self.add_report(name, "the job's summary", OUTCOMES[text], f"Outcome: {text}")
        for name in was_open - self.listed_jobs.keys():
            # The job has ended and was collected between two observations. The most lenient
            # assumption is that it was reported as failed.
            last = self.ledger.reports[name][-1]
            unseen = replace(last, time=time.time(), outcome="failed", text="collected unseen")
            self.ledger.reports[name].append(unseen)

    def add_report(self, name, source, outcome, text):
        spec, reports = self.jobs[name], self.ledger.reports.setdefault(name, [])
        count = self.diagnoses[name].get("Desired", 0) if spec.kind == "sysbatch" else spec.count
        report = ledger.Report(time.time(), source, outcome, text, count, spec.revision)
        previous = next((one for one in reversed(reports) if one.source == source), None)
        if not previous or replace(previous, time=report.time) != report:
            reports.append(report)

    def observe_allocs(self):
        self.allocs = self.request("GET", "/v1/allocations")
        for stub in self.allocs:
            version = stub["JobVersion"]
            first_seen = ledger.Allocation(stub["CreateTime"] / 1e9, version, version)
            alloc = self.ledger.allocations.setdefault(stub["ID"], first_seen)
            alloc.last_version = version
            for state in (stub["TaskStates"] or {}).values():
                alloc.events.update(event["DisplayMessage"] for event in state["Events"] or [])

    def observe_nodes(self):
        by_address = {agent.host.address: agent for agent in self.clients}
        for stub in self.request("GET", "/v1/nodes"):
            agent = by_address[stub["Address"]]
            if stub["ModifyIndex"] != self.nodes.get(agent, {}).get("ModifyIndex"):
                self.add_missed_heartbeats(agent, stub)
            self.nodes[agent] = stub
            if stub["Status"] == "ready" and agent is not self.unreachable:
                for absence in self.open_absences(agent):
                    absence.end = time.time()

    def open_absences(self, agent):
        return [a for a in self.ledger.absences if a.node == agent.host.label and a.end == math.inf]

    def add_missed_heartbeats(self, agent, stub):
        """A node also loses contact if its server does, or if the machine is overloaded."""
        node = self.request("GET", f"/v1/node/{stub['ID']}", missing_ok=True)
        for event in node["Events"] if node else []:
            key = (agent, event["Timestamp"])
            if "heartbeat missed" in event["Message"] and key not in self.missed_heartbeats:
                self.missed_heartbeats.add(key)
                if not self.open_absences(agent):
                    begin = datetime.fromisoformat(event["Timestamp"]).timestamp() - self.silence
                    self.ledger.absences.append(ledger.Absence(agent.host.label, begin))

    def wait_until(self, condition, what, timeout=cluster.PATIENCE):
        """The condition sees the latest lists of jobs, diagnoses, allocations and nodes."""
        return cluster.wait_until(lambda: self.observe() or condition(), timeout, what)

    def live_allocs(self, name):
        allocs = [a for a in self.allocs if a["JobID"] == name and a["DesiredStatus"] == "run"]
        return [a for a in allocs if a["ClientStatus"] in ("pending", "running")]

    def services(self):
        return [spec for spec in self.jobs.values() if spec.kind == "service"]

    def is_serving(self, spec):
        """Returns whether each instance is running and has written a token in this revision."""
        live = {alloc["ID"] for alloc in self.live_allocs(spec.name)}
        if len(live) != spec.count:
            return False
        lines = self.read_lines("serve", last=200)
        return live <= {x.alloc for x in lines if x.verb == "wrote" and x.revision == spec.revision}

    def wait_serving(self, *specs):
        for spec in specs:
            self.wait_until(lambda: self.is_serving(spec), f"all instances of {spec.name}", 120)

    def open_work(self):
        stubs = [stub for name, stub in self.listed_jobs.items() if name in self.ledger.work]
        return [stub["ID"] for stub in stubs if stub["Status"] != "dead"]

    def wait_work_ended(self):
        def has_ended():
            summaries = {name: self.diagnoses[name]["Summary"] for name in self.open_work()}
            assert not summaries, summaries
            return True

        self.wait_until(has_ended, "the end of all batch jobs", 120)
        self.observe()

    def read_lines(self, *modes, last="+1"):
        """Reads the files of these modes of ledger_task.sh, or their last lines, on all hosts."""
        lines = []
        for agent in self.clients:
            for mode in modes:
                text = agent.host.run("tail", "-n", str(last), f"{DIRECTORY}/{mode}.log").stdout
                lines += ledger.parse_lines(text, agent.host.label)
        return sorted(lines)

    def read_ledger(self):
        self.ledger.lines = self.read_lines("work", "serve")
        return self.ledger

    @contextlib.contextmanager
    def judging(self, directory, accept_events=True):
        """Judges the ledger at the end of the block, and saves it in the directory. The block may
        add messages to the list that it gets. If it times out, the ledger often shows why."""
        problems = []
        try:
            yield problems
        except TimeoutError as error:
            problems.append(f"stuck, so work may also be listed as dropped: {error}")
        record = self.read_ledger()
        with open(directory / "ledger", "w", encoding="utf-8") as file:
            pprint.pprint(record, file, width=240)
        verbs = collections.Counter(line.verb for line in record.lines)
        print(f"{len(record.work)} batch jobs, lines {dict(verbs)}; see {directory}/ledger")
        problems += ledger.judge(record, accept_events)
        if problems:
            pytest.fail("\n".join(problems))
