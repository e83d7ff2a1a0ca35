#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Removes one rule at a time from the code and checks that a simulator reports the harm.

By default, each mutant must be killed by the seed that seeds.txt lists for it, and that seed must
pass on the unchanged code. With --search, the program looks for a killing seed and prints the line
for seeds.txt. Mutants are compiled in a temporary directory; no source file is changed.
"""

import argparse
import json
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile

import seeds
from mutant_rules import MUTANTS, SURVIVORS, Mutant

ROOT = pathlib.Path(__file__).resolve().parents[2]
VERIFY_TIMEOUT_S = 600  # A mutant may loop for ever. One seed takes seconds at most.


class MutantError(Exception):
    """A mutant cannot be built, or it is not killed as listed."""


def run_tool(argv: list[str], directory: pathlib.Path) -> str:
    done = subprocess.run(argv, cwd=directory, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise MutantError(f"{shlex.join(argv)[:200]} failed:\n{done.stdout}{done.stderr}")
    return done.stdout


def mutated_text(mutant: Mutant) -> str:
    text = (ROOT / mutant.file).read_text(encoding="utf-8")
    if text.count(mutant.old) != 1:
        raise MutantError(f"{mutant.file} has the text to replace {text.count(mutant.old)} times")
    return text.replace(mutant.old, mutant.new)


def compile_command(build: pathlib.Path, source: pathlib.Path) -> list[str]:
    """Returns the build's command for a source file, without its input and its outputs."""
    for entry in json.loads((build / "compile_commands.json").read_text(encoding="utf-8")):
        if (build / entry["file"]).resolve() == source:
            argv = shlex.split(entry["command"])
            return argv[: argv.index("-MD")]
    raise MutantError(f"{build} does not compile {source}")


def build_mutant(mutant: Mutant, build: pathlib.Path, scratch: pathlib.Path) -> pathlib.Path:
    """Links the simulator with one changed file. All other objects come from the build."""
    original, changed = ROOT / mutant.file, scratch / mutant.file
    changed.parent.mkdir(parents=True)
    changed.write_text(mutated_text(mutant), encoding="utf-8")
    # A changed header takes effect in the sources of its directory.
    sources = sorted(original.parent.glob("*.c")) if original.suffix == ".h" else [original]
    objects = [str(scratch / f"{source.name}.o") for source in sources]
    for source, output in zip(sources, objects):
        argv = compile_command(build, source)
        argv += ["-w", "-iquote", str(scratch / "src"), "-o", output]
        run_tool([*argv, "-c", str(changed if source == original else source)], build)
    commands = run_tool(["ninja", "-t", "commands", "-s", mutant.program], build)
    link = shlex.split(commands.splitlines()[-1])
    # The new objects come first, so the linker takes no other copy out of a library.
    program = scratch / "simulator"
    at = link.index("-o")
    link[at + 1 : at + 2] = [str(program), *objects]
    if original.parent == (ROOT / mutant.program).parent:
        link = [word for word in link if word != f"{mutant.program}.p/{original.name}.o"]
    run_tool(link, build)
    return program


def first_failure(
    program: pathlib.Path, arguments: list[str], timeout: int | None
) -> tuple[int, str] | None:
    """Returns the first failing seed and its reason, or None if all seeds pass."""
    argv = [str(program), *arguments, "--failures", "1"]
    try:
        done = subprocess.run(
            argv, capture_output=True, text=True, errors="replace", check=False, timeout=timeout
        )
    except subprocess.TimeoutExpired:
        raise MutantError(f"the simulator did not end within {timeout} seconds") from None
    if done.returncode == 0:
        return None
    match = re.search(r"^seed (\d+): (.*)$", done.stdout, re.MULTILINE)
    if not match:
        raise MutantError(f"status {done.returncode} without a failing seed:\n{done.stderr}")
    return int(match[1]), match[2]


def verify(mutant: Mutant, build: pathlib.Path, rows: list[seeds.Row]) -> str:
    reason = seeds.MUTANT_PREFIX + mutant.rule
    listed = [row for row in rows if (row.program, row.reason) == (mutant.program, reason)]
    if len(listed) != 1:
        raise MutantError(f"seeds.txt has {len(listed)} lines for this mutant instead of one")
    arguments = listed[0].arguments()
    if failure := first_failure(build / mutant.program, arguments, VERIFY_TIMEOUT_S):
        raise MutantError(f"seed {failure[0]} fails without the mutant: {failure[1]}")
    with tempfile.TemporaryDirectory() as scratch:
        program = build_mutant(mutant, build, pathlib.Path(scratch))
        failure = first_failure(program, arguments, VERIFY_TIMEOUT_S)
    if not failure:
        raise MutantError(f"seed {listed[0].first} does not kill it; --search finds another seed")
    return f"killed: {mutant.rule}: seed {failure[0]}: {failure[1]}"


def search(mutant: Mutant, build: pathlib.Path, first: int, count: int) -> str:
    with tempfile.TemporaryDirectory() as scratch:
        program = build_mutant(mutant, build, pathlib.Path(scratch))
        arguments = ["--seed", str(first), "--seeds", str(count), *mutant.flags]
        failure = first_failure(program, arguments, None)
    if not failure:
        raise MutantError(f"no seed from {first} to {first + count - 1} kills it")
    seed, harm = failure
    if first_failure(build / mutant.program, ["--seed", str(seed), *mutant.flags], None):
        raise MutantError(f"seed {seed} fails without the mutant, too")
    print(f"seed {seed}: {harm}", file=sys.stderr)
    fields = " ".join([str(seed), *mutant.flags])
    return f"{mutant.simulator:<16} release    {fields:<8} # {seeds.MUTANT_PREFIX}{mutant.rule}"


def stale_rows(rows: list[seeds.Row]) -> list[str]:
    """Returns the reasons of rows that name a mutant which does not exist or is a survivor."""
    known = {seeds.MUTANT_PREFIX + each.rule for each in MUTANTS if each.rule not in SURVIVORS}
    reasons = [row.reason for row in rows if row.reason.startswith(seeds.MUTANT_PREFIX)]
    return [reason for reason in reasons if reason not in known]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", default="build", help="a release build with the tests")
    parser.add_argument("--simulator", choices=sorted({mutant.simulator for mutant in MUTANTS}))
    parser.add_argument("--search", action="store_true", help="look for a killing seed")
    parser.add_argument("--seed", type=int, default=1, help="the first seed of a search")
    parser.add_argument("--seeds", type=int, default=10000, help="the length of a search")
    parser.add_argument("words", nargs="*", help="select the rules that contain one of these")
    return parser.parse_intermixed_args()


def main() -> int:
    args = parse_arguments()
    build = (ROOT / args.build).resolve()
    selected = [
        mutant
        for mutant in MUTANTS
        if args.simulator in (None, mutant.simulator)
        and (not args.words or any(word in mutant.rule for word in args.words))
    ]
    if not selected:
        sys.exit("no mutant matches")
    try:
        rows = seeds.load()
        run_tool(["ninja", "-C", str(build), *sorted({each.program for each in selected})], ROOT)
    except (seeds.SeedsError, MutantError) as error:
        sys.exit(str(error))
    failed = stale_rows(rows)
    for reason in failed:
        print(f"FAILED: seeds.txt has a line for an unknown {reason}")
    for mutant in selected:
        try:
            if mutant.rule in SURVIVORS and not (args.search and args.words):
                mutated_text(mutant)
                print(f"# known survivor: {mutant.rule}", flush=True)
            elif args.search:
                print(search(mutant, build, args.seed, args.seeds), flush=True)
            else:
                print(verify(mutant, build, rows), flush=True)
        except MutantError as error:
            print(f"FAILED: {mutant.rule}: {error}", flush=True)
            failed.append(mutant.rule)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
