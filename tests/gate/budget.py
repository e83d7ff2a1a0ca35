# SPDX-License-Identifier: Apache-2.0
"""Enforces tests/budget.txt, which limits the countable work of each tier."""

import re
from pathlib import Path

from gate.process import ROOT
from gate.results import Results, say
from gate.tiers import BOTH

FILE = ROOT / "tests/budget.txt"

Limits = dict[str, int]


def load(path: Path = FILE) -> dict[str, Limits]:
    """Returns the limits of each tier."""
    tiers: dict[str, Limits] = {tier: {} for tier in BOTH}
    for number, line in enumerate(path.read_text(encoding="utf-8-sig").splitlines(), 1):
        if not (text := " ".join(line.partition("#")[0].split())):
            continue
        if not (row := re.fullmatch(r"(\D+) (\d[\d,]*) (\d[\d,]*)", text)):
            raise ValueError(f"{path}:{number}: expected 'NAME GATE_LIMIT EXTENDED_LIMIT'")
        for limits, limit in zip(tiers.values(), row.groups()[1:]):
            if row[1] in limits:
                raise ValueError(f"{path}:{number}: '{row[1]}' is listed twice")
            limits[row[1]] = int(limit.replace(",", ""))
    return tiers


def check(limits: Limits, results: Results, is_whole: bool, repeat: str) -> None:
    """Work without a line has the limit 0. A whole run that has passed must have counted some work
    for every other limit, so that a broken counter cannot disable the budget."""
    is_complete = is_whole and not results.failed and "vm" not in dict(results.skipped)
    say(f"\n== budget\n{'used':>14}{'limit':>14}")
    for name in dict.fromkeys([*limits, *results.work]):
        used, limit = results.work[name], limits.get(name, 0)
        if used or (is_whole and limit):
            say(f"{used:14,}{limit:14,}  {name}")
        if used > limit:
            why = f"{used:,} exceeds the limit of {limit:,}; tests/budget.txt says what to do"
            results.fail(f"budget of {name}", why, repeat)
        elif is_complete and limit and not used:
            results.fail(f"budget of {name}", "the run counted none", repeat)
