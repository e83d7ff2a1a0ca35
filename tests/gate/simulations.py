# SPDX-License-Identifier: Apache-2.0
"""Runs the seeded simulators on rows of seeds, one process for each row."""

import re
import shlex
from dataclasses import replace
from pathlib import Path

from gate.builds import Builds
from gate.pools import COMPUTE
from gate.process import ROOT, run
from gate.results import Results
from sim.seeds import Row

TIMEOUT = 1800


def command(row: Row, build: Path) -> list[str]:
    return [str((build / row.program).relative_to(ROOT)), *row.arguments()]


def part_of(row: Row, first: int, count: int) -> Row:
    """Returns some seeds of a row. Only the whole row can satisfy --coverage."""
    flags = tuple(flag for flag in row.flags if flag != "--coverage")
    return replace(row, first=first, count=count, flags=flags)


def name_of(row: Row) -> str:
    return shlex.join([Path(row.program).name, *row.arguments()])


def label_of(row: Row) -> str:
    return f"{name_of(row)} ({row.build})"


def run_row(row: Row, build: Path, results: Results) -> str | None:
    """Returns the digests of the simulated histories, or None if the row failed."""
    done = run(command(row, build), TIMEOUT)
    name = label_of(row)
    digests = ", ".join(re.findall(r"(?:schedule|history) [0-9a-f]{8,}", done.output))
    results.report_time("sim", name, done.seconds, digests)
    steps = sum(map(int, re.findall(r"\b(\d+) steps\b", done.output)))
    results.count_work({f"{row.build} simulation steps": steps, "simulation seeds": row.count})
    failures = re.findall(r"^seed (\d+): (.*)", done.output, re.M) if not done.ok else []
    for seed, why in failures:
        repeat = shlex.join(command(part_of(row, int(seed), 1), build))
        results.fail(f"{Path(row.program).name} seed {seed}", why, repeat, done.tail(30))
    if not failures:
        results.expect(name, done, shlex.join(command(row, build)))
    return digests if done.ok else None


def run_rows(rows: list[Row], builds: Builds, results: Results) -> None:
    """Runs each distinct row once. Rows that differ only in their build must give one history."""
    distinct = dict.fromkeys(replace(row, reason="") for row in rows)
    runnable = [(row, build) for row in distinct if (build := builds.get(row.build))]
    digests = COMPUTE.map(
        lambda pair: run_row(*pair, results),
        runnable,
        lambda pair: results.times.expected("sim", label_of(pair[0])),
    )
    seen: dict[str, str] = {}
    for (row, _), digest in zip(runnable, digests):
        if digest is not None and seen.setdefault(name_of(row), digest) != digest:
            why = "the two builds simulate different histories"
            results.fail(name_of(row), why, f"tests/run sim {Path(row.program).name}")
