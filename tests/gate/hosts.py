# SPDX-License-Identifier: Apache-2.0
"""Runs pytest files on real hosts, and runs a file once more, alone, if one of its tests failed.

The tests of a file share their hosts and may depend on each other, so the file is the unit of
scheduling and of repetition. A failed test leaves those hosts in an unknown state, so the first
run of a file ends there, and the later tests have their first run in the repetition.
"""

import collections
import re
import shlex
import time
import xml.etree.ElementTree as ElementTree
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from gate import tiers
from gate.pools import COMPUTE, Pool
from gate.process import PYTHON, ROOT, as_root, run
from gate.results import Results, quote, say
from gate.tiers import BOTH, Tiers

# Each run has its own directory, so that repeating a flaky test keeps the log of its failure.
LOGS = ROOT / "build/test-logs" / time.strftime("%Y%m%d-%H%M%S")
TIMEOUT_PER_FILE = 900
NOTHING_SELECTED = 5  # An exit code of pytest.
PASSED, FAILED, SKIPPED = "passed", "failed", "skipped"
# The name of a failure that belongs to no test, such as an import error or a hang.
WHOLE_FILE = "the whole file"


@dataclass(frozen=True)
class Case:
    file: str
    name: str
    outcome: str
    text: str  # The traceback of a failure, or the reason of a skip.
    log: Path


@dataclass(frozen=True)
class Options:
    rerun: bool = True
    env: Mapping[str, str] = field(default_factory=dict)
    pytest_arguments: tuple[str, ...] = ()
    repeat_arguments: tuple[str, ...] = ()  # The options of tests/run that led to these.
    soak_part: str = ""  # If set, only this part of the soak run can repeat the tests.
    tiers: Tiers = BOTH


def read_report(report: Path, log: Path) -> tuple[list[Case], dict[str, float]]:
    """Returns the cases of a JUnit report and the seconds of each file."""
    cases: dict[tuple[str, str], Case] = {}
    seconds: dict[str, float] = collections.defaultdict(float)
    for element in ElementTree.parse(report).iter("testcase"):
        modules = [word for word in element.get("classname", "").split(".") if word[:5] == "test_"]
        if not modules:  # This is an import error or an interruption, which the exit code shows.
            continue
        file, name = f"{modules[-1]}.py", element.attrib["name"]
        outcome, text = PASSED, ""
        for child in element:
            if child.tag in ("failure", "error"):
                outcome, text = FAILED, "".join(child.itertext())
            elif child.tag == "skipped" and outcome != FAILED:
                outcome, text = SKIPPED, child.get("message", "")
        seconds[file] += float(element.get("time", "0"))
        # A test whose teardown fails too is in the report twice.
        if (file, name) not in cases or cases[file, name].outcome != FAILED:
            cases[file, name] = Case(file, name, outcome, text, log)
    return list(cases.values()), seconds


class Layer:
    """Runs the files of one directory. A batch is a list of files for one pytest process."""

    def __init__(self, directory: Path, options: Options, results: Results) -> None:
        self.directory, self.options, self.results = directory, options, results
        self.name = directory.name
        # The work of each batch's last run, by its files. Reruns do not add to the budget.
        self.work: dict[tuple[str, ...], list[str]] = {}

    def run_batch(self, files: list[str], attempt: int) -> list[Case]:
        LOGS.mkdir(parents=True, exist_ok=True)
        stem = f"{self.name}-{Path(files[0]).stem}-{attempt}"
        log, report, work = (LOGS / f"{stem}.{suffix}" for suffix in ("log", "xml", "work"))
        report.unlink(missing_ok=True)
        work.write_text("", encoding="utf-8")
        env = {**self.options.env, "NOMAD_TEST_WORKER": files[0], "WORK_COUNT_FILE": str(work)}
        argv = [PYTHON, "-m", "pytest", "-v", "--tb=short", "-p", "no:cacheprovider"]
        argv += [f"--junitxml={report}", "--durations=10"]
        if self.options.rerun and attempt == 1 and len(files) == 1:
            argv.append("--exitfirst")
        argv += tiers.pytest_arguments(self.options.tiers)
        argv += [*self.options.pytest_arguments, *(str(self.directory / file) for file in files)]
        scale = int(env.get("NOMAD_TEST_SCALE") or 1)
        done = run(as_root(argv, env), TIMEOUT_PER_FILE * min(len(files), 3) * scale, env)
        log.write_text(done.output, encoding="utf-8")
        if attempt == 1 or tuple(files) in self.work:
            self.work[tuple(files)] = work.read_text(encoding="utf-8").splitlines()
        cases, seconds = read_report(report, log) if report.exists() else ([], {})
        expected = int(any(case.outcome == FAILED for case in cases))
        if self.options.pytest_arguments and done.code in (expected, NOTHING_SELECTED):
            files = [file for file in files if file in seconds]
        # A file without results could not be imported, skipped itself, or has no tests.
        broken = [file for file in files if done.code != expected or file not in seconds]
        text = f"{done.tail(40)}\npytest: {done.status}"
        cases += [Case(file, WHOLE_FILE, FAILED, text, log) for file in broken]
        for file in files:
            counts = collections.Counter(case.outcome for case in cases if case.file == file)
            detail = ", ".join(f"{outcome} {count}" for outcome, count in sorted(counts.items()))
            taken = done.seconds if len(files) == 1 else seconds.get(file, 0)
            self.results.report_time(self.name if attempt == 1 else "rerun", file, taken, detail)
        # A fixture that fails gives all its tests the same traceback.
        failures = {case.text: case for case in reversed(cases) if case.outcome == FAILED}
        for case in reversed(failures.values()):
            where = f"{case.file}::{case.name} failed; log: {relative(log)}"
            say(f"  {where}\n{quote(case.text[-6000:])}")
        return cases

    def run_together(self, batches: list[list[str]], pool: Pool = COMPUTE) -> list[Case]:
        def expected(files: list[str]) -> float:
            return sum(self.results.times.expected(self.name, file) for file in files)

        found = pool.map(lambda files: self.run_batch(files, 1), batches, expected)
        return [case for cases in found for case in cases]

    def repeat(self, file: str, first: list[Case]) -> list[Case]:
        """Runs a file again, and a third time if only tests that had not run before failed."""
        say(f"  {file} runs once more, alone")
        second = self.run_batch([file], 2)
        failed = {case.name for case in second if case.outcome == FAILED}
        if not failed or failed & {WHOLE_FILE, *(c.name for c in first if c.file == file)}:
            return second
        say(f"  {file} runs once more for the tests that had not run before")
        return second + self.run_batch([file], 3)

    def conclude(self, first: list[Case]) -> None:
        """Repeats the files that failed, one at a time, and counts every test once."""
        if not first:
            self.results.fail(self.name, "no test was selected", "tests/run --help")
        later: list[Case] = []
        if self.options.rerun:
            for file in sorted({case.file for case in first if case.outcome == FAILED}):
                later += self.repeat(file, first)
        attempts: dict[tuple[str, str], list[Case]] = collections.defaultdict(list)
        for case in first + later:
            attempts[case.file, case.name].append(case)
        # A file that could not be run to its end at first has passed if the rerun had no such end.
        for file in {case.file for case in later}:
            if (whole := attempts.get((file, WHOLE_FILE))) and whole[-1] not in later:
                whole.append(Case(file, WHOLE_FILE, PASSED, "", whole[0].log))
        for cases in attempts.values():
            self.count(cases)
        tests = sum(name != WHOLE_FILE for _, name in attempts)
        self.results.count_work({f"{self.name} tests": tests})
        for names in self.work.values():
            self.results.count_work(collections.Counter(names))

    def count(self, attempts: list[Case]) -> None:
        last = attempts[-1]
        name = f"{self.name} {last.file}::{last.name}"
        variables = [f"{k}={v}" for k, v in self.options.env.items() if k.startswith("NOMAD_TEST_")]
        tier = () if self.options.tiers == BOTH else self.options.tiers
        words = ["tests/run", *tier, self.name, last.file, *self.options.repeat_arguments]
        repeat = shlex.join([*variables, *words])
        if self.options.soak_part:
            repeat = f"tests/run soak {self.options.soak_part}"
        failures = [case for case in attempts if case.outcome == FAILED]
        if not failures and last.outcome == SKIPPED:
            self.results.skip(name, last.text, repeat)
        elif not failures:
            self.results.ok()
        elif last.outcome == PASSED:
            self.results.passed_on_rerun(name, describe(failures[0]), repeat)
        else:
            self.results.fail(name, describe(failures[-1]), repeat)


def describe(failure: Case) -> str:
    """Says where and why a test failed, because a CI service may keep only the summary."""
    place = re.findall(r"^\S*?(test_\w+\.py:\d+):", failure.text, re.M)[:1]
    error = re.findall(r"^E +(\S.{0,200})", failure.text, re.M)[:1]
    return ": ".join([*place, *error, f"see {relative(failure.log)}"])


def relative(path: Path) -> str:
    return str(path.relative_to(ROOT) if path.is_relative_to(ROOT) else path)
