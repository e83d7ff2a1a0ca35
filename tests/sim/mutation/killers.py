# SPDX-License-Identifier: Apache-2.0
"""Runs a mutant's killer on the mutated and on the unchanged code."""

import os
import re
import signal
import subprocess
import tempfile

import seeds
from mutation.builds import RELEASE, SANITIZED, Build, Command
from mutation.mutant import Case, Mutant, MutantError, Search

TIMEOUT_S = 600  # A mutant may loop for ever, which does not count as a kill.
MARGIN = 10  # A bound is at least this many times the expected length of its search.


def build_of(killer: Case | Search) -> Build:
    return SANITIZED if isinstance(killer, Case) else RELEASE


def command_of(killer: Case | Search) -> Command:
    if isinstance(killer, Case):
        return SANITIZED.test_command(killer.test)
    return Command(RELEASE.directory / seeds.PROGRAMS[killer.simulator], killer.flags.split())


def run_command(command: Command, *arguments: str) -> subprocess.CompletedProcess[str]:
    # A failed assertion leaks memory, and reporting that would take longer than the test.
    environment = os.environ | command.environment | {"ASAN_OPTIONS": "detect_leaks=0:symbolize=0"}
    with tempfile.TemporaryDirectory(prefix="nomad-mutant-") as directory:
        try:
            return subprocess.run(
                [str(command.program), *command.arguments, *arguments],
                cwd=directory,
                env=environment | {"CMOCKA_MESSAGE_OUTPUT": "STDOUT"},
                capture_output=True,
                text=True,
                errors="replace",
                check=False,
                timeout=TIMEOUT_S,
            )
        except subprocess.TimeoutExpired:
            raise MutantError(f"{command.program.name} ran for {TIMEOUT_S} seconds") from None


def case_results(output: str) -> dict[str, str]:
    """Maps each case that has begun to OK, FAILED or SKIPPED, or to RUN if it has not ended."""
    lines = re.findall(r"\[ *(RUN|OK|FAILED|SKIPPED) *\] (\w+)$", output, re.MULTILINE)
    return {name: result for result, name in lines}


def kill_by_case(mutant: Mutant, case: Case) -> str:
    command = command_of(case)
    done = run_command(command)
    if done.returncode != 0 or case_results(done.stdout).get(case.name) != "OK":
        raise MutantError(f"{case.test} or its case {case.name} does not pass without the mutant")
    with SANITIZED.mutate(mutant, command) as mutated:
        done = run_command(mutated)
    result = case_results(done.stdout).get(case.name)
    # A sanitizer or an assertion may end the program in the case. Other signals come from outside.
    has_aborted = result == "RUN" and (done.returncode > 0 or done.returncode == -signal.SIGABRT)
    if result != "FAILED" and not has_aborted:
        raise MutantError(f"{case.test} does not report a failure of {case.name}")
    return f"{case.test}: {case.name}"


def first_failure(command: Command, first: int, last: int) -> tuple[int, str] | None:
    """Returns the first failing seed of a range and its reason, or None if all seeds pass."""
    count = last - first + 1
    done = run_command(command, "--seed", str(first), "--seeds", str(count), "--failures", "1")
    if done.returncode == 0:
        return None
    match = re.search(r"^seed (\d+): (.*)$", done.stdout, re.MULTILINE)
    if not match:
        raise MutantError(f"status {done.returncode} without a failing seed: {done.stderr[-300:]}")
    return int(match[1]), match[2]


def kill_by_search(mutant: Mutant, search: Search) -> str:
    command = command_of(search)
    with RELEASE.mutate(mutant, command) as mutated:
        failure = first_failure(mutated, 1, search.bound)
    if not failure:
        raise MutantError(f"it survives seeds 1 to {search.bound} of {search.simulator}")
    seed, reason = failure
    if unchanged := first_failure(command, seed, seed):
        raise MutantError(f"seed {seed} fails without the mutant: {unchanged[1]}")
    return f"{search.simulator} seed {seed}: {reason}"


def kill(mutant: Mutant) -> str:
    """Returns a description of the failure that the mutant causes, or raises MutantError."""
    if isinstance(mutant.killer, Case):
        return kill_by_case(mutant, mutant.killer)
    return kill_by_search(mutant, mutant.killer)


def measure_rate(mutant: Mutant, count: int) -> str:
    """Returns how many of `count` seeds fail, or raises MutantError if the bound is too low."""
    search = mutant.killer
    assert isinstance(search, Search)
    with RELEASE.mutate(mutant, command_of(search)) as mutated:
        # Each seed has its own process, because a mutant may crash.
        kills = sum(bool(first_failure(mutated, seed, seed)) for seed in range(1, count + 1))
    rate = f"{kills} of {count} seeds of {search.simulator} fail"
    if kills and search.simulator == "server_updates":  # Its seeds are jobs, which do not shift.
        return rate
    if kills * search.bound < MARGIN * count:
        raise MutantError(f"{rate}, which is too few for a bound of {search.bound}")
    return f"{rate}, and the bound is {search.bound}"
