# SPDX-License-Identifier: Apache-2.0
"""The seeds that the simulators run: the list in seeds.txt, and fresh ranges for a soak run."""

import dataclasses
import pathlib
import re

SEEDS_FILE = pathlib.Path(__file__).with_name("seeds.txt")
BUILDS = ("sanitized", "release")
EXTENDED_PREFIX = "extended: "

# The seeded programs by name, with their paths below a build directory.
PROGRAMS = {
    "raft_killer": "tests/sim/raft/raft_killer",
    "raft_sim": "tests/sim/raft/raft_sim",
    "region_sim": "tests/sim/region/region_sim",
    "server_anything": "tests/sim/server/server_anything",
    "server_moves": "tests/sim/server/server_moves",
    "server_sim": "tests/sim/server/server_sim",
    "server_updates": "tests/sim/server/server_updates",
    "tasks_sim": "tests/sim/tasks/tasks_sim",
}

# The soak run: program, build, flags, seeds in a row, and number of rows. A row takes about
# 15 CPU seconds, and one with restarts or of server_updates up to a minute.
SOAK: tuple[tuple[str, str, tuple[str, ...], int, int], ...] = (
    ("raft_sim", "release", (), 600, 10),
    ("raft_sim", "sanitized", (), 120, 3),
    ("raft_killer", "sanitized", ("--servers", "3"), 1, 2),
    ("region_sim", "release", (), 25, 24),
    ("region_sim", "release", ("--without", "preempt"), 15, 6),
    ("region_sim", "release", ("--csi",), 30, 4),
    ("region_sim", "sanitized", (), 5, 8),
    ("server_sim", "release", ("--no-kills",), 100, 20),
    ("server_sim", "release", (), 1, 5),
    ("server_sim", "sanitized", ("--no-kills",), 20, 4),
    ("server_moves", "release", (), 60, 15),
    ("server_moves", "release", ("--returns",), 800, 5),
    ("server_anything", "sanitized", (), 40, 5),
    ("server_updates", "release", ("--actions", "3"), 1, 23),
    ("tasks_sim", "release", (), 3, 12),
)


class SeedsError(ValueError):
    """A line of the list is malformed. The message starts with the file and the line number."""


@dataclasses.dataclass(frozen=True)
class Row:
    """One process to run: a simulator with consecutive seeds."""

    program: str  # The path below a build directory.
    build: str  # One of BUILDS.
    first: int
    count: int
    flags: tuple[str, ...]
    reason: str

    def arguments(self) -> list[str]:
        """Returns the command line without the program."""
        return ["--seed", str(self.first), "--seeds", str(self.count), *self.flags]


def parse_row(line: str) -> Row:
    """Parses `PROGRAM BUILD FIRST[-LAST] [FLAG...] # REASON`, or raises ValueError."""
    fields, _, reason = line.partition("#")
    if len(fields.split()) < 3:
        raise ValueError("expected PROGRAM BUILD FIRST[-LAST] [FLAG...] # REASON")
    name, build, seeds, *flags = fields.split()
    if name not in PROGRAMS:
        raise ValueError(f"unknown program {name!r}; the programs are {', '.join(PROGRAMS)}")
    if build not in BUILDS:
        raise ValueError(f"unknown build {build!r}; the builds are {', '.join(BUILDS)}")
    match = re.fullmatch(r"([0-9]+)(?:-([0-9]+))?", seeds)
    if not match:
        raise ValueError(f"{seeds!r} is neither a seed nor a range FIRST-LAST")
    first, last = int(match[1]), int(match[2] or match[1])
    if last < first:
        raise ValueError(f"the range {seeds} is empty")
    if flags and not flags[0].startswith("--"):
        raise ValueError(f"{flags[0]!r} is not a flag")
    if not reason.strip():
        raise ValueError("the reason is missing; write it as a comment at the end of the line")
    return Row(PROGRAMS[name], build, first, last - first + 1, tuple(flags), reason.strip())


def load(path: pathlib.Path = SEEDS_FILE) -> list[Row]:
    """Returns the rows of the list in their order, or raises SeedsError."""
    rows = []
    for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), start=1):
        if not line.strip() or line.lstrip().startswith("#"):
            continue
        try:
            rows.append(parse_row(line))
        except ValueError as error:
            raise SeedsError(f"{path}:{number}: {error}") from None
    return rows


def for_gate() -> list[Row]:
    """Returns the rows that every run of the gate simulates."""
    return [row for row in load() if not row.reason.startswith(EXTENDED_PREFIX)]


def for_extended() -> list[Row]:
    """Returns only the rows that the gate leaves out."""
    return [row for row in load() if row.reason.startswith(EXTENDED_PREFIX)]


def for_soak(first_seed: int) -> list[Row]:
    """Returns about 25 CPU minutes of fresh rows. Each program counts from `first_seed`."""
    next_seed = dict.fromkeys(PROGRAMS, first_seed)
    rows = []
    for name, build, flags, count, repeats in SOAK:
        for _ in range(repeats):
            rows.append(Row(PROGRAMS[name], build, next_seed[name], count, flags, "fresh seeds"))
            next_seed[name] += count
    return rows
