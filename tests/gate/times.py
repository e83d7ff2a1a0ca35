# SPDX-License-Identifier: Apache-2.0
"""Compares the times of a run with those in tests/times.json, which also order the work.

The file has the seconds of each tier's parts and of their long tests. No time fails a run.
"""

import json
from dataclasses import dataclass, field
from pathlib import Path

from gate.process import ROOT

FILE = ROOT / "tests/times.json"
TOTAL = "total"
# The order of shorter tests does not matter, so they are not recorded.
LONG_SECONDS = 5

Seconds = dict[str, dict[str, float]]  # The keys are the part and the test, or TOTAL.


def load(path: Path = FILE) -> dict[str, Seconds]:
    try:
        return {
            tier: {part: {k: float(v) for k, v in row.items()} for part, row in parts.items()}
            for tier, parts in json.loads(path.read_text(encoding="utf-8-sig")).items()
        }
    except (OSError, ValueError, AttributeError, TypeError) as error:
        raise ValueError(f"{path}: cannot read the times: {error}") from None


@dataclass
class Times:
    recorded: dict[str, Seconds] = field(default_factory=dict)  # Only the tiers of this run.
    measured: list[tuple[str, str, float]] = field(default_factory=list)

    def add(self, part: str, name: str, seconds: float) -> None:
        self.measured.append((part, name, seconds))

    def expected(self, part: str, name: str) -> float:
        return sum(parts.get(part, {}).get(name, 0) for parts in self.recorded.values())

    def by_part(self) -> Seconds:
        parts: Seconds = {}
        for part, name, seconds in self.measured:
            row = parts.setdefault(part, {})
            for key in {name, TOTAL}:
                row[key] = row.get(key, 0) + seconds
        return parts

    def table(self, compare: bool) -> list[str]:
        """Only a whole tier can be compared with its recorded times."""
        heading = "  minutes" + ("  recorded" if compare else "")
        lines = [f"{heading}  part (the sum of its tests' times, which overlap)"]
        for part, row in self.by_part().items():
            recorded = f"{self.expected(part, TOTAL) / 60:10.1f}" if compare else ""
            lines.append(f"{row[TOTAL] / 60:9.1f}{recorded}  {part}")
        return lines

    def record(self, tier: str, path: Path = FILE) -> None:
        tiers = json.loads(path.read_text(encoding="utf-8-sig"))
        tiers[tier] = {
            part: {k: round(v) for k, v in row.items() if k == TOTAL or v >= LONG_SECONDS}
            for part, row in self.by_part().items()
        }
        path.write_text(json.dumps(tiers, indent=1, sort_keys=True) + "\n", encoding="utf-8")
