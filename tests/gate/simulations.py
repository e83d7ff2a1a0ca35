# SPDX-License-Identifier: Apache-2.0
"""Runs the seeded simulators on rows of seeds, one process for each row."""

import re
import shlex
from dataclasses import replace
from pathlib import Path

from gate.builds import Builds
from gate.process import ROOT, in_parallel, run
from gate.results import Results, say_time
from sim.seeds import Row

TIMEOUT = 1800


def command(row: Row, build: Path) -> list[str]:
    return [str((build / row.program).relative_to(ROOT)), *row.arguments()]


def run_row(row: Row, build: Path, results: Results) -> None:
    done = run(command(row, build), TIMEOUT)
    name = shlex.join([Path(row.program).name, *row.arguments()]) + f" ({row.build})"
    digest = re.search(r"digest \w+", done.output)
    say_time(name, done.seconds, digest[0] if digest else "")
    failures = re.findall(r"^seed (\d+): (.*)", done.output, re.M) if not done.ok else []
    for seed, why in failures:
        repeat = shlex.join(command(replace(row, first=int(seed), count=1), build))
        results.fail(f"{Path(row.program).name} seed {seed}", why, repeat)
    if not failures:
        results.expect(name, done, shlex.join(command(row, build)))


def run_rows(rows: list[Row], builds: Builds, results: Results) -> None:
    runnable = [(row, build) for row in rows if (build := builds.get(row.build))]
    in_parallel(lambda pair: run_row(*pair, results), runnable)
