#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Compares the rendering time of five typical templates with consul-template's library.

  tests/bench/bench_templates.py [--times N] [--rounds N]

The library requires Go; without it, only our engine is measured. No measurement fails the run.
"""

import argparse
import os
import shutil
import statistics
import subprocess
import tempfile

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
TABLE = f"{ROOT}/tests/bench/templates.jsonl"
OURS = f"{ROOT}/build-bench/tests/bench/render-templates"


def nanoseconds(argv: list[str]) -> int:
    """Returns the duration of one rendering."""
    return int(subprocess.run(argv, stdout=subprocess.PIPE, text=True, check=True).stdout)


def measure(times: int, rounds: int, work: str) -> None:
    """Rounds alternate, so that background load affects both engines."""
    library = f"{work}/library"
    if shutil.which("go"):
        facts = f"{ROOT}/tests/unit/template/facts"
        subprocess.run(["go", "build", "-o", library, "."], cwd=facts, check=True)
    ours, theirs = [], []
    for _ in range(rounds):
        ours.append(nanoseconds([OURS, TABLE, str(times)]))
        if os.path.exists(library):
            theirs.append(nanoseconds([library, "-time", TABLE, str(times)]))
    print(f"{times} renderings of five templates, medians of {rounds} rounds")
    print(f"  ours                        {statistics.median(ours) / 1000:8.1f} us each")
    if theirs:
        ratio = statistics.median(t / o for t, o in zip(theirs, ours))
        print(f"  consul-template's library   {statistics.median(theirs) / 1000:8.1f} us each")
        print(f"  ratio                       {ratio:8.1f}  goal 5")


def main() -> None:
    """Parses the command line and runs the benchmark."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--times", type=int, default=10000)
    parser.add_argument("--rounds", type=int, default=5)
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as work:
        measure(args.times, args.rounds, work)


if __name__ == "__main__":
    main()
