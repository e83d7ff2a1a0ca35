# SPDX-License-Identifier: Apache-2.0
"""Checks a mutant's description against the source tree, without a build."""

import functools
import re

import seeds
from mutation.mutant import ROOT, Case, Mutant, MutantError

# A case is a cmocka function, or a string in a program that prints cmocka's lines itself.
CASE = re.compile(r'static void\s(\w+)\(\s*void \*\*|name = "(\w+)";')


@functools.cache
def defined_cases() -> set[str]:
    files = [*ROOT.glob("tests/unit/*/test_*.c"), *ROOT.glob("tests/sim/*/*.c")]
    texts = (file.read_text(encoding="utf-8") for file in files)
    return {function or string for text in texts for function, string in CASE.findall(text)}


def check(mutant: Mutant, mutants: list[Mutant]) -> None:
    """Raises MutantError if the description is ambiguous or out of date."""
    if sum(other.rule == mutant.rule for other in mutants) > 1:
        raise MutantError("another mutant has the same rule")
    mutant.mutated_text()
    mutant.sources()
    if isinstance(mutant.killer, Case):
        if mutant.killer.name not in defined_cases():
            raise MutantError(f"no test has the case {mutant.killer.name}")
    elif mutant.killer.simulator not in seeds.PROGRAMS:
        raise MutantError(f"there is no simulator {mutant.killer.simulator}")
