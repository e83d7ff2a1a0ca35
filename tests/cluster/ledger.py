# SPDX-License-Identifier: Apache-2.0
"""Judges what the tasks of a cluster really did, from the ledger that they wrote.

A Ledger has the lines of ledger_task.sh, what the test did, and what the servers reported. judge()
returns a message for each violation of these rules:

- Work that is reported as successful did finish. Unfinished work finishes later, or is reported as
  failed. Work with unlimited retries fails only if an operator cancels it or a dependency fails.
- Finished work runs again only if its node was out of contact or shut down before it could report,
  or if its job has a new version.
- A service's allocation starts with the latest token of its instance, or a task event gives the
  reason why not. No event excuses the loss of a required disk.

The module does no I/O, and tests/gate/test_ledger_judge.py tests it. Times are seconds since the
epoch, on the clock that all hosts share.
"""

import collections
import itertools
import math
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from datetime import datetime, timezone

# A node may take this many seconds to report the end of a task, or to stop a lost allocation.
REPORT_DELAY = 2.0
NO_TOKEN = "-"
DATA_LOSS_EVENT = re.compile(r"Starts without the data[^:]*: *\S")


@dataclass(frozen=True, order=True)
class Line:
    time: float
    verb: str  # Batch work writes "start" and "end", and a service "found" and "wrote".
    job: str
    index: int
    alloc: str
    revision: int  # The test raises this number in the job's text with each update.
    value: str  # A token, or the duration of the work.
    node: str


@dataclass(frozen=True)
class Work:
    """A batch job or a dispatched run, as the test first submitted it."""

    count: int | None  # None for a sysbatch job, which has one instance on each node.
    depends_on: tuple[str, ...] = ()
    is_retried: bool = False  # The job is rescheduled without a limit.


@dataclass(frozen=True)
class Report:
    """A statement of the servers about a batch job."""

    time: float
    source: str
    outcome: str  # "complete", "failed" or "open".
    text: str = ""
    count: int = 0  # A success means that this many instances have finished,
    revision: int = 0  # in this revision or a later one.


@dataclass
class Allocation:
    created: float
    first_version: int
    last_version: int  # An update in place raises the version of an allocation.
    events: set[str] = field(default_factory=set)


@dataclass
class Absence:
    """A period in which a node was out of contact or shut down."""

    node: str
    begin: float
    end: float = math.inf


@dataclass(frozen=True)
class Release:
    """A request that stopped the instances of a service from `first_index` on."""

    job: str
    first_index: int
    begin: float
    end: float


@dataclass
class Ledger:
    lines: list[Line] = field(default_factory=list)  # Sorted by time.
    work: dict[str, Work] = field(default_factory=dict)
    reports: dict[str, list[Report]] = field(default_factory=dict)  # By job, oldest first.
    allocations: dict[str, Allocation] = field(default_factory=dict)
    absences: list[Absence] = field(default_factory=list)
    releases: list[Release] = field(default_factory=list)
    required_disks: set[str] = field(default_factory=set)  # The IDs of such services.
    # The IDs of jobs that an operator may have ended, by `systemctl stop` or a drain's deadline.
    cancelled: set[str] = field(default_factory=set)


@dataclass
class Run:
    """One start of a batch task. An allocation has several if its task is restarted."""

    start: Line
    end: float = math.inf

    @property
    def is_finished(self) -> bool:
        return self.end < math.inf

    def __str__(self) -> str:
        end = f"finished at {clock(self.end)}" if self.is_finished else "did not finish"
        return f"{describe(self.start)} started at {clock(self.start.time)} and {end}"


# The runs of one job, oldest first, by the index or the node of each instance.
Instances = dict[str, list[Run]]


def clock(time: float) -> str:
    return datetime.fromtimestamp(time, timezone.utc).strftime("%H:%M:%S.%f")[:-3]


def describe(line: Line) -> str:
    return f"allocation {line.alloc[:8]} (revision {line.revision}) on {line.node}"


def list_runs(runs: Iterable[Run]) -> str:
    return "; ".join(map(str, runs)) or "it never started"


def parse_lines(text: str, node: str) -> list[Line]:
    """Ignores an incomplete last line, which a task is still writing."""
    rows = (line.split() for line in text.split("\n")[:-1])
    return [
        Line(float(time), verb, job, int(index), alloc, int(revision), value, node)
        for time, verb, job, index, alloc, revision, value in rows
    ]


def collect_runs(ledger: Ledger) -> dict[str, Instances]:
    """Returns the instances of each batch job that have started."""
    jobs: dict[str, Instances] = collections.defaultdict(dict)
    latest: dict[str, Run] = {}
    for line in ledger.lines:
        if line.verb == "start":
            key = line.node if ledger.work[line.job].count is None else str(line.index)
            latest[line.alloc] = Run(line)
            jobs[line.job].setdefault(key, []).append(latest[line.alloc])
        elif line.verb == "end":
            latest[line.alloc].end = line.time
    return jobs


def unfinished_instances(work: Work, instances: Instances, report: Report) -> list[str]:
    """Returns the instances that contradict a report of success."""
    finished = {
        key
        for key, runs in instances.items()
        if any(run.end <= report.time and run.start.revision >= report.revision for run in runs)
    }
    if work.count is not None:
        return [key for key in map(str, range(report.count)) if key not in finished]
    # The result of a sysbatch job covers only the nodes that can run it at that time.
    if len(finished) >= report.count:
        return []
    return sorted(instances.keys() - finished) or ["another node"]


def reports_by_dependents(ledger: Ledger, jobs: dict[str, Instances], job: str) -> Iterator[Report]:
    """The start of a dependent job is a statement that this job has succeeded."""
    for name, work in ledger.work.items():
        starts = [runs[0].start for runs in jobs[name].values()]
        if job in work.depends_on and starts:
            first = min(starts)
            source = f"the start of its dependent {name}, {describe(first)},"
            yield Report(first.time, source, "complete", count=ledger.work[job].count or 0)


def check_successes(ledger: Ledger) -> Iterator[str]:
    jobs = collect_runs(ledger)
    for job, work in ledger.work.items():
        seen = set()
        for report in [*ledger.reports.get(job, []), *reports_by_dependents(ledger, jobs, job)]:
            if report.outcome != "complete":
                continue
            for key in unfinished_instances(work, jobs[job], report):
                if (key, report.source) not in seen:
                    seen.add((key, report.source))
                    yield (
                        f"false success: {job}[{key}] had not finished at {clock(report.time)}, "
                        f"when {report.source} showed a success: "
                        f"{list_runs(jobs[job].get(key, []))}"
                    )


def may_fail(ledger: Ledger, job: str) -> bool:
    work = ledger.work[job]
    if not work.is_retried or job in ledger.cancelled:
        return True
    # A dependent gives up at the first failure, even if the dependency succeeds later.
    return any(may_fail(ledger, name) or has_failed(ledger, name) for name in work.depends_on)


def has_failed(ledger: Ledger, job: str) -> bool:
    """Returns whether the last report of any source is a failure."""
    last = {report.source: report.outcome for report in ledger.reports.get(job, [])}
    return "failed" in last.values()


def check_completion(ledger: Ledger) -> Iterator[str]:
    """The faults must be over, and the work must have had the time to end."""
    jobs = collect_runs(ledger)
    for job, work in ledger.work.items():
        if not has_failed(ledger, job):
            problem = "dropped work: {} has neither finished nor failed"
        elif not may_fail(ledger, job):
            problem = "abandoned work: {} has retries left and nobody cancelled it"
        else:
            continue
        last = (ledger.reports.get(job) or [Report(0, "nothing", "open")])[-1]
        count = max(work.count or 0, last.count)
        for key in jobs[job] if work.count is None else map(str, range(count)):
            runs = jobs[job].get(key, [])
            if not any(run.is_finished and run.start.revision >= last.revision for run in runs):
                yield (
                    f"{problem.format(f'{job}[{key}]')}; the last report, at {clock(last.time)}, "
                    f"was {last.text!r}: {list_runs(runs)}"
                )


def was_absent(ledger: Ledger, node: str, begin: float, end: float) -> bool:
    return any(
        absence.begin - REPORT_DELAY <= end and begin <= absence.end + REPORT_DELAY
        for absence in ledger.absences
        if absence.node == node
    )


def has_newer_version(ledger: Ledger, first: Line, second: Line) -> bool:
    old, new = ledger.allocations.get(first.alloc), ledger.allocations.get(second.alloc)
    if old and new and new.first_version > old.last_version:
        return True
    # Versions begin at 0 again if a job is submitted after it was garbage collected.
    return second.revision > first.revision


def is_unexcused_repeat(ledger: Ledger, first: Run, second: Run) -> bool:
    if not first.is_finished or has_newer_version(ledger, first.start, second.start):
        return False
    if second.start.time > first.end:
        return not was_absent(ledger, first.start.node, first.end, first.end)
    # The runs overlap, so the servers must have given up the first one while it was running.
    return second.is_finished and not was_absent(
        ledger, first.start.node, first.start.time, first.end
    )


def check_repeats(ledger: Ledger) -> Iterator[str]:
    for job, instances in collect_runs(ledger).items():
        for key, runs in instances.items():
            for first, second in itertools.combinations(runs, 2):
                if is_unexcused_repeat(ledger, first, second):
                    yield f"repeated work: {job}[{key}] ran again: {list_runs([first, second])}"


def is_latest_token(token: str, last: Line) -> bool:
    """A task can be killed after it has written a token and before it has recorded it."""
    number = 0 if last.value == NO_TOKEN else int(last.value.partition("@")[0])
    return token in (last.value, f"{number + 1}@{last.alloc}")


def created_at(ledger: Ledger, start: Line) -> float:
    alloc = ledger.allocations.get(start.alloc)
    return alloc.created if alloc else start.time


def starts_afresh(ledger: Ledger, start: Line, last: Line) -> bool:
    """Returns whether the instance was stopped or scaled away between the two allocations."""
    return start.value == NO_TOKEN and any(
        created_at(ledger, last) < release.end and release.begin < created_at(ledger, start)
        for release in ledger.releases
        if release.job == start.job and release.first_index <= start.index
    )


def check_start(ledger: Ledger, start: Line, last: Line, accept_events: bool) -> Iterator[str]:
    """`last` is the last line of the allocation whose disk the starting task should have."""
    if is_latest_token(start.value, last):
        return
    alloc = ledger.allocations.get(start.alloc)
    has_event = alloc is not None and any(map(DATA_LOSS_EVENT.match, alloc.events))
    if start.alloc == last.alloc:
        remark = "the task was only restarted"
    elif starts_afresh(ledger, start, last):
        return
    elif start.job in ledger.required_disks:
        remark = "the disk is required"
    elif not has_event:
        remark = "no task event gives a reason"
    elif accept_events:
        return
    else:
        remark = "a task event admits it"
    found = "an empty disk" if start.value == NO_TOKEN else f"token {shorten(start.value)}"
    yield (
        f"lost disk: {start.job}[{start.index}]: {describe(start)} started at {clock(start.time)} "
        f"with {found}, but {describe(last)} had token {shorten(last.value)} at "
        f"{clock(last.time)}, and {remark}"
    )


def shorten(token: str) -> str:
    return re.sub(r"(@\w{8}).*", r"\1", token)


def check_disks(ledger: Ledger, accept_events: bool) -> Iterator[str]:
    """The newest allocation that has started owns an instance's data. An older one may continue to
    write on a node that is cut off, but those writes count only for its own restarts."""
    owners: dict[tuple[str, int], Line] = {}  # The first line of each instance's owner.
    last_lines: dict[str, Line] = {}  # By allocation.
    for line in ledger.lines:
        if line.verb == "found" and line.alloc in last_lines:
            yield from check_start(ledger, line, last_lines[line.alloc], accept_events)
        elif line.verb == "found":
            owner = owners.get((line.job, line.index))
            if owner:
                yield from check_start(ledger, line, last_lines[owner.alloc], accept_events)
            if not owner or created_at(ledger, owner) <= created_at(ledger, line):
                owners[line.job, line.index] = line
        last_lines[line.alloc] = line


def judge(ledger: Ledger, accept_events: bool = True) -> list[str]:
    """Without `accept_events`, no task event excuses the loss of any disk."""
    work = [*check_successes(ledger), *check_completion(ledger), *check_repeats(ledger)]
    return [*work, *check_disks(ledger, accept_events)]
