# SPDX-License-Identifier: Apache-2.0
"""Compiles the builds that dist/configure defines, each at most once in a run."""

import re
import time
from pathlib import Path

from gate.pools import COMPUTE
from gate.process import CPUS, ROOT, run
from gate.results import Results


class Builds:
    """Any thread may request a build. One build is compiled at a time, with all CPUs."""

    def __init__(self, results: Results) -> None:
        self.results = results
        self.directories: dict[str, Path | None] = {}

    def get(self, kind: str) -> Path | None:
        """Returns the directory of a finished build, or None if it failed. Warnings are errors."""
        if kind in self.directories:
            return self.directories[kind]
        with COMPUTE.paused:
            if kind not in self.directories:
                began = time.monotonic()
                self.directories[kind] = self.compile(kind)
                self.results.report_time("build", kind, time.monotonic() - began)
        return self.directories[kind]

    def compile(self, kind: str) -> Path | None:
        name, repeat = f"{kind} build", f"ninja -C $(dist/configure {kind})"
        configured = run([ROOT / "dist/configure", kind])
        if not configured.ok:
            self.results.fail(name, "meson setup failed", repeat, configured.tail())
            return None
        directory = ROOT / configured.output.splitlines()[-1]
        compiled = run(["ninja", "-C", directory, "-j", str(CPUS)])
        if not compiled.ok:
            errors = re.sub(r"(?m)^\[\d+/\d+\] .*\n", "", compiled.output)
            self.results.fail(name, "does not compile", repeat, errors[-8000:])
            return None
        self.results.ok()
        return directory
