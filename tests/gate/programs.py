# SPDX-License-Identifier: Apache-2.0
"""Runs the test programs that Meson knows, and counts the cmocka cases in their output."""

import json
import re
from dataclasses import dataclass
from pathlib import Path

from gate.pools import COMPUTE
from gate.process import Finished, as_root, run
from gate.results import Results

# A line of cmocka may follow a test's own output that lacks a newline.
CMOCKA = re.compile(r"\[\s+(RUN|OK|FAILED|SKIPPED)\s+\]\s+(\S+)\s*$", re.M)
SKIP_CODE = 77
# Meson's limits are for an idle machine. Here they only have to catch a hang.
TIMEOUT_FACTOR = 10


@dataclass(frozen=True)
class Program:
    name: str
    suites: tuple[str, ...]
    argv: tuple[str, ...]
    timeout: int


def list_programs(build: Path) -> list[Program]:
    tests = json.loads((build / "meson-info/intro-tests.json").read_text(encoding="utf-8"))
    return [
        Program(
            test["name"],
            tuple(suite.partition(":")[2] for suite in test["suite"]),
            tuple(test["cmd"]),
            test["timeout"],
        )
        for test in tests
    ]


def cases_of(done: Finished) -> list[tuple[str, str]]:
    """Returns (OK, FAILED or SKIPPED; name) for each case. A program without cases has failed."""
    cases: list[tuple[str, str]] = []
    running: str | None = None
    for state, name in CMOCKA.findall(done.output):
        if state == "RUN":
            if running:
                cases.append(("FAILED", running))
            running = name
        elif name == running:
            # The summary at a group's end names its failures again, without a RUN before them.
            cases.append((state, name))
            running = None
    if done.code == SKIP_CODE and not cases:
        return [("SKIPPED", "all cases")]
    if running or not cases or (not done.ok and all(state != "FAILED" for state, _ in cases)):
        cases.append(("FAILED", running or "the program"))
    return cases


def run_programs(
    layer: str,
    programs: list[Program],
    build: Path,
    results: Results,
    by_hand: bool = False,
    command: str | None = None,
) -> None:
    """With by_hand, failures name the program itself: `tests/run` would use another build.
    With command, they name that as the way to repeat them."""

    def run_one(program: Program) -> None:
        # Some unit tests change owners, mount file systems or create namespaces.
        done = run(as_root(program.argv, {}), program.timeout * TIMEOUT_FACTOR, cwd=build)
        # The replay of a fuzzer's corpus has no cases; its exit code is its result.
        is_replay = program.name.startswith("replay-") and done.ok
        cases = [("OK", "the corpus")] if is_replay else cases_of(done)
        results.report_time(layer, program.name, done.seconds, f"{len(cases)} cases")
        repeat = command or f"tests/run {layer} {program.name}"
        if by_hand:
            repeat = f"meson test -C {build.name} -v {program.name}"
        output = done.tail(100)
        for state, case in cases:
            name = f"{layer} {program.name}: {case}"
            if state == "OK":
                results.ok()
            elif state == "SKIPPED":
                results.skip(name, None, repeat)
            else:
                results.fail(name, "no result" if done.ok else done.status, repeat, output)
                output = ""

    results.count_work({"test programs": len({program.argv[0] for program in programs})})
    COMPUTE.map(run_one, programs, lambda program: results.times.expected(layer, program.name))
