# SPDX-License-Identifier: Apache-2.0
"""Runs the mutation tests of tests/sim/mutants.py, one process for each mutant."""

import shlex

from gate.pools import COMPUTE
from gate.process import PYTHON, as_root, run
from gate.results import Results

SCRIPT = "tests/sim/mutants.py"
TIMEOUT = 1800


def all_rules(results: Results) -> list[str]:
    done = run([PYTHON, SCRIPT, "--list"])
    listed = results.expect("list of mutants", done, f"{SCRIPT} --list")
    return done.output.splitlines() if listed else []


def outdated_mutants() -> list[str]:
    done = run([PYTHON, SCRIPT, "--check"])
    return [] if done.ok else [*done.output.splitlines(), f"{SCRIPT}: {done.status}"]


def run_mutants(rules: list[str], results: Results) -> None:
    def run_one(rule: str) -> None:
        done = run(as_root([PYTHON, SCRIPT, "--no-build", "--exact", rule], {}), TIMEOUT)
        results.report_time("mutants", rule, done.seconds)
        results.count_work({"mutants": 1})
        results.expect(f"mutant '{rule}'", done, shlex.join(["tests/run", "mutants", rule]))

    COMPUTE.map(run_one, rules, lambda rule: results.times.expected("mutants", rule))
