#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Removes one rule at a time from the code and checks that a test detects the fault.

Without options, it builds the programs that it needs and runs all mutants. No source file is
changed. See mutants.md.
"""

import argparse
import sys

from mutant_rules import MUTANTS
from mutation import consistency, killers
from mutation.builds import RELEASE, SANITIZED
from mutation.mutant import Mutant, MutantError, Search


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--list", action="store_true", help="print the rules")
    mode.add_argument("--check", action="store_true", help="check that texts and cases exist")
    mode.add_argument("--rate", type=int, metavar="N", help="measure each search over N seeds")
    parser.add_argument("--no-build", action="store_true", help="assume that the builds are ready")
    parser.add_argument("--exact", metavar="RULE", help="select this rule")
    parser.add_argument("words", nargs="*", help="select the rules that contain one of these")
    args = parser.parse_args()
    if args.rate is not None and args.rate < 1:
        parser.error("--rate needs at least one seed")
    return args


def is_selected(mutant: Mutant, args: argparse.Namespace) -> bool:
    return (
        args.exact in (None, mutant.rule)
        and (not args.words or any(word in mutant.rule for word in args.words))
        and (not args.rate or isinstance(mutant.killer, Search))
    )


def build_killers(mutants: list[Mutant]) -> None:
    for build in RELEASE, SANITIZED:
        if needed := {each.killer for each in mutants if killers.build_of(each.killer) is build}:
            build.configure()
            build.make(killers.command_of(killer).program for killer in needed)


def run_mutant(mutant: Mutant, args: argparse.Namespace) -> bool:
    """Prints at most one line, and returns whether the selected check has passed."""
    try:
        if args.check:
            consistency.check(mutant, MUTANTS)
        elif args.rate:
            print(f"rate: {mutant.rule}: {killers.measure_rate(mutant, args.rate)}", flush=True)
        else:
            print(f"killed: {mutant.rule}: {killers.kill(mutant)}", flush=True)
    except (MutantError, OSError) as error:
        print(f"FAILED: {mutant.rule}:", *str(error).split(), flush=True)
        return False
    return True


def main() -> int:
    args = parse_arguments()
    selected = [m for each in MUTANTS for m in each.for_each_killer() if is_selected(m, args)]
    if not selected:
        sys.exit("no mutant matches")
    if args.list:
        print("\n".join(dict.fromkeys(mutant.rule for mutant in selected)))
        return 0
    if not args.check and not args.no_build:
        try:
            build_killers(selected)
        except (MutantError, OSError) as error:
            sys.exit(str(error))
    results = [run_mutant(mutant, args) for mutant in selected]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
