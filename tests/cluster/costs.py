# SPDX-License-Identifier: Apache-2.0
"""Counts the instructions and the allocated bytes of a program on a host, and compares them with
the values in costs.json. tests/README.md describes the method."""

import contextlib
import json
import os
import re
import shlex
import shutil
from collections.abc import Iterator
from pathlib import Path

import installation
from cluster import Host

RECORDED = Path(__file__).with_name("costs.json")
PROFILES = Path(installation.BUILD) / "costs"
# Valgrind and vgdb derive the names of their pipes from these variables.
ENV = ["env", "LOGNAME=root", "HOST=costs"]
ADVICE = "NOMAD_TEST_RECORD_COSTS=1 records new values"
MAX_RATIO = 1.1
# Below this, the workload has not run, or the recorded value is too old to guard anything.
MIN_RATIO = 0.7


def describe_deviations(counts: dict[str, int], recorded: dict[str, int]) -> list[str]:
    return [
        f"{count} {kind} are {count / recorded[kind]:.0%} of the recorded {recorded[kind]}"
        for kind, count in counts.items()
        if not MIN_RATIO <= count / recorded[kind] <= MAX_RATIO
    ]


class Counter:
    """Runs one program under callgrind. The host must have `directory` and Valgrind's as binds."""

    def __init__(self, host: Host, valgrind: str, directory: Path) -> None:
        self.host, self.tools, self.directory = host, os.path.dirname(valgrind), directory
        directory.mkdir()
        (directory / "bytes").write_bytes(bytes(8))

    def wrap(self, program: str, *options: str) -> str:
        """Returns the path of a script that runs the program with the counters."""
        argv = [*ENV, f"VALGRIND_LIB={self.tools}", f"COUNT_BYTES_FILE={self.directory}/bytes"]
        argv += [f"LD_PRELOAD={installation.BUILD}/tests/bench/count-bytes.so"]
        argv += [f"{self.tools}/valgrind", "--quiet", "--tool=callgrind", *options]
        argv += [f"--vgdb-prefix={self.directory}/vgdb"]
        argv += [f"--callgrind-out-file={self.directory}/profile.%p", program]
        script = self.directory / "run"
        script.write_text(f'#!/bin/sh\nexec {shlex.join(argv)} "$@"\n')
        script.chmod(0o755)
        return str(script)

    def send(self, pid: str, *command: str) -> None:
        prefix = f"--vgdb-prefix={self.directory}/vgdb"
        self.host.run(*ENV, f"{self.tools}/vgdb", prefix, f"--pid={pid}", *command)

    def allocated(self) -> int:
        return int.from_bytes((self.directory / "bytes").read_bytes(), "little")

    def check(self, work: str, units: int, pattern: str, allocated: int | None) -> None:
        """Compares the profile that matches the pattern, for one unit of the work."""
        (written,) = self.directory.glob(pattern)
        PROFILES.mkdir(exist_ok=True)
        profile = Path(shutil.move(written, PROFILES / work))
        (instructions,) = re.findall(r"(?m)^totals: (\d+)$", profile.read_text())
        counts = {"instructions": int(instructions) // units}
        if allocated is not None:
            counts["bytes"] = allocated // units
        print(f"{work}: {counts}")
        recorded = json.loads(RECORDED.read_text())
        if os.environ.get("NOMAD_TEST_RECORD_COSTS"):
            recorded[work] = counts
            RECORDED.write_text(json.dumps(recorded, indent=2, sort_keys=True) + "\n")
        assert work in recorded, f"{work} has no recorded cost; {ADVICE}"
        deviations = describe_deviations(counts, recorded[work])
        assert not deviations, f"{work}: {'; '.join(deviations)}; see {profile}; {ADVICE}"

    @contextlib.contextmanager
    def checked(self, pid: str, work: str, units: int, with_bytes: bool) -> Iterator[None]:
        """Counts what the running process does during the block."""
        self.send(pid, "zero")
        before = self.allocated()
        yield
        self.send(pid, "dump")
        allocated = self.allocated() - before if with_bytes else None
        self.check(work, units, f"profile.{pid}.*", allocated)
