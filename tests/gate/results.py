# SPDX-License-Identifier: Apache-2.0
"""Counts test cases, applies the rules for skipped and flaky tests, and prints the summary."""

import fnmatch
import textwrap
import threading
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from gate.process import Finished
from gate.times import Times

MAX_FLAKY = 3

_lock = threading.RLock()


def say(text: str = "") -> None:
    with _lock:
        print(text, flush=True)


def quote(text: str) -> str:
    """Marks a child's output, so that its closing line is not taken for the runner's."""
    return textwrap.indent(text.rstrip(), "  | ", lambda _: True)


@dataclass(frozen=True)
class AllowedSkip:
    tests: str  # A shell pattern for the names of tests.
    reason: str


def load_allowed_skips(path: Path) -> list[AllowedSkip]:
    allowed = []
    for number, line in enumerate(path.read_text(encoding="utf-8-sig").splitlines(), 1):
        if line.strip() and not line.lstrip().startswith("#"):
            tests, _, reason = (part.strip() for part in line.partition("|"))
            if not tests or not reason:
                raise ValueError(f"{path}:{number}: expected 'TEST PATTERN | REASON'")
            allowed.append(AllowedSkip(tests, reason))
    return allowed


@dataclass(frozen=True)
class Problem:
    name: str
    why: str
    repeat: str  # The command that runs the test again.


@dataclass
class Results:
    """The methods may be called from any thread."""

    allowed_skips: list[AllowedSkip] = field(default_factory=list)
    passed: int = 0
    failed: list[Problem] = field(default_factory=list)
    flaky: list[Problem] = field(default_factory=list)
    skipped: list[tuple[str, str]] = field(default_factory=list)
    times: Times = field(default_factory=Times)
    work: Counter[str] = field(default_factory=Counter)  # The names are those of the budget.

    def report_time(self, part: str, name: str, seconds: float, detail: str = "") -> None:
        self.times.add(part, name, seconds)
        say(f"  {seconds:7.1f} s  {part} {name}" + (f": {detail}" if detail else ""))

    def count_work(self, amounts: Mapping[str, int]) -> None:
        with _lock:
            self.work.update(amounts)

    def ok(self, count: int = 1) -> None:
        with _lock:
            self.passed += count

    def fail(self, name: str, why: str, repeat: str, output: str = "") -> None:
        self.failed.append(Problem(name, why, repeat))
        say(f"  FAILED {name}: {why}" + (f"\n{quote(output)}" if output else ""))

    def expect(self, name: str, done: Finished, repeat: str) -> bool:
        """Counts a process as one test case, which passes if its exit code is 0."""
        if done.ok:
            self.ok()
        else:
            self.fail(name, done.status, repeat, done.tail())
        return done.ok

    def skip(self, name: str, reason: str | None, repeat: str) -> None:
        """Counts a skip that is on the list, and fails any other. cmocka reports no reason, so
        with None the name alone must match."""
        for allowed in self.allowed_skips:
            if fnmatch.fnmatchcase(name, allowed.tests) and reason in (None, allowed.reason):
                self.skipped.append((name, allowed.reason))
                say(f"  skipped {name}: {allowed.reason}")
                return
        why = f"skipped ({reason or 'no reason'}), which tests/allowed-skips.txt does not allow"
        self.fail(name, why, repeat)

    def passed_on_rerun(self, name: str, first_failure: str, repeat: str) -> None:
        self.ok()
        self.flaky.append(Problem(name, first_failure, repeat))

    def finish(self, compare_times: bool = False) -> int:
        """Prints the summary and returns the run's exit code."""
        if len(self.flaky) > MAX_FLAKY:
            why = f"{len(self.flaky)} tests are flaky, and at most {MAX_FLAKY} may be"
            self.fail("flaky tests", why, self.flaky[0].repeat)
        say("\n== summary")
        say("\n".join(self.times.table(compare_times)))
        for name, reason in self.skipped:
            say(f"skipped  {name}: {reason}")
        for label, problems in (("FLAKY ", self.flaky), ("FAILED", self.failed)):
            for one in problems:
                say(f"{label}   {one.name}: {one.why}\n         repeat: {one.repeat}")
        say(f"{self.passed} passed, {len(self.failed)} failed, {len(self.skipped)} skipped")
        return 1 if self.failed or not self.passed else 0
