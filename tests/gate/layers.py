# SPDX-License-Identifier: Apache-2.0
"""The layers of the gate: which tests each has, and which builds and downloads it needs."""

import os
import re
import tempfile
from collections.abc import Iterable
from dataclasses import replace
from functools import partial
from pathlib import Path

from gate import checks, fuzzers, hosts, mutation, quick, simulations, tiers
from gate.builds import Builds
from gate.changes import Graph
from gate.pools import COMPUTE, WAITING, Pool, concurrently
from gate.process import ENVIRONMENT, PYTHON, ROOT, as_root, run
from gate.programs import Program, list_programs, run_programs
from gate.results import Results, say
from gate.tiers import EXTENDED, GATE
from sim import seeds

# These files keep a CPU busy, so they take turns with the other work that does.
BUSY_FILES = [
    "test_programs.py",
    "test_package.py",
    "test_walk.py",
    "test_ui.py",
    "test_ui_access.py",
    "test_ui_scheduling.py",
    "test_why.py",
    "test_networks.py",
    "test_rpm.py",
    "test_costs.py",
]
# Most tests keep only one CPU of a virtual machine busy, so these files get a second machine.
SECOND_VM_FILES = ["test_power.py", "test_volumes.py"]
USB_FILE = "test_devices.py"
BENCHMARK_TIMEOUT = 600
# The caller's PATH comes last: it may have vault, consul or micromamba.
WIDE_PATH = {"PATH": f"{ENVIRONMENT['PATH']}:{os.environ.get('PATH', '')}"}


class UnknownName(Exception):
    """The command line names a test that its layer does not have."""


def pick(layer: str, wanted: list[str], known: Iterable[str]) -> list[str]:
    """Returns the wanted names, or all known ones if none is wanted."""
    names = list(dict.fromkeys(known))
    for name in wanted:
        if name not in names:
            raise UnknownName(f"{layer} has no test '{name}'; it has: {' '.join(sorted(names))}")
    return list(dict.fromkeys(wanted)) or names


def test_files(layer: str, wanted: list[str], selected: tiers.Tiers = tiers.BOTH) -> list[str]:
    known = sorted(path.name for path in (ROOT / "tests" / layer).glob("test_*.py"))
    files = pick(layer, [Path(name).name for name in wanted], known)
    chosen = tiers.select_files(ROOT / "tests" / layer, files, selected)
    if wanted and (missing := [file for file in files if file not in chosen]):
        raise UnknownName(f"the tier '{selected[0]}' has no test in {', '.join(missing)}")
    return chosen


def users_of_sanitized_build() -> set[str]:
    """Returns the cluster files that name build-san, or import a module that does."""
    paths = (ROOT / "tests/cluster").glob("*.py")
    sources = {path.name: path.read_text(encoding="utf-8") for path in paths}
    direct = {name for name, text in sources.items() if "build-san" in text}
    return direct | quick.readers_of(direct, sources)


class Layers:
    """Each layer's method takes the names of the tests to run. An empty list means all.

    The methods may run at the same time. Call conclude() after they have returned."""

    def __init__(self, results: Results, host_options: hosts.Options) -> None:
        self.results = results
        self.builds = Builds(results)
        self.host_options = replace(host_options, env={**WIDE_PATH, **host_options.env})
        self.tiers = host_options.tiers
        self.unconcluded: list[tuple[hosts.Layer, list[hosts.Case]]] = []

    def conclude(self) -> None:
        """Repeats the failed files of real hosts, now that the machine is idle."""
        while self.unconcluded:
            layer, cases = self.unconcluded.pop()
            layer.conclude(cases)

    def download(self, name: str, *argv: str) -> bool:
        """Downloads what tests need before they start. A failure is not a reason to skip."""
        done = run(as_root(argv, WIDE_PATH), 1800, {**os.environ, **WIDE_PATH})
        self.results.report_time("download", name, done.seconds)
        return self.results.expect(f"download: {name}", done, " ".join(argv))

    def build_csi_plugin(self) -> None:
        self.download("CSI test plugin", PYTHON, "tests/cluster/csi_plugin_build.py")

    def download_packages(self) -> None:
        self.download("Debian packages for hosts", PYTHON, "tests/cluster/packages.py")
        self.download("the real peers", PYTHON, "tests/cluster/peers.py")

    def download_peers(self) -> None:
        """The plugin compiles while the other downloads wait for the network."""
        concurrently(self.build_csi_plugin, self.download_packages)

    def programs(self, suite: str, build: Path) -> list[Program]:
        return [program for program in list_programs(build) if suite in program.suites]

    def lint(self, names: list[str]) -> None:
        pick("lint", names, ["all"])
        if GATE in self.tiers:
            changed = None if names else checks.changed_for_lint()
            checks.run_checks(self.builds, self.results, changed)
        else:
            checks.run_c_linters(self.builds, self.results, None)

    def unit(self, names: list[str]) -> None:
        if build := self.builds.get("sanitized"):
            programs = self.programs("unit", build)
            names = pick("unit", names, (program.name for program in programs))
            run_programs("unit", [p for p in programs if p.name in names], build, self.results)

    def sim(self, names: list[str]) -> None:
        if build := self.builds.get("sanitized"):
            programs = self.programs("sim", build) if GATE in self.tiers else []
            by_file = {Path(program.argv[0]).name: program for program in programs}
            rows = seeds.for_gate() if GATE in self.tiers else []
            rows += seeds.for_extended() if EXTENDED in self.tiers else []
            seeded = [Path(row.program).name for row in rows]
            names = pick("sim", [n.replace("-", "_") for n in names], [*seeded, *by_file])
            run_programs("sim", [by_file[n] for n in names if n in by_file], build, self.results)
            rows = [row for row in rows if Path(row.program).name in names]
            simulations.run_rows(rows, self.builds, self.results)

    def fuzz(self, names: list[str]) -> None:
        names = pick("fuzz", names, fuzzers.all_names())
        if build := self.builds.get("sanitized"):
            effort = fuzzers.Effort(scale=int(EXTENDED in self.tiers))
            fuzzers.run_fuzzers(names, build, effort, self.results)

    def has_both_builds(self) -> bool:
        return all([self.builds.get("release"), self.builds.get("sanitized")])

    def mutants(self, names: list[str]) -> None:
        rules = pick("mutants", names, mutation.all_rules(self.results))
        if self.has_both_builds():
            mutation.run_mutants(rules, self.results)

    def cluster(self, names: list[str]) -> None:
        """The agent under test is the release build, so most files need not wait for the other."""
        files = test_files("cluster", names, self.tiers)
        if not self.builds.get("release"):
            return
        self.download_peers()
        layer = hosts.Layer(ROOT / "tests/cluster", self.host_options, self.results)
        sanitized = users_of_sanitized_build()
        groups: dict[tuple[str, Pool], list[list[str]]] = {}
        for file in files:
            kind = "sanitized" if file in sanitized else "release"
            groups.setdefault((kind, COMPUTE if file in BUSY_FILES else WAITING), []).append([file])

        def run_group(kind: str, pool: Pool) -> list[hosts.Case]:
            return layer.run_together(groups[kind, pool], pool) if self.builds.get(kind) else []

        found = concurrently(*(partial(run_group, *key) for key in groups))
        self.unconcluded.append((layer, [case for cases in found for case in cases]))

    def vm(self, names: list[str]) -> None:
        files = test_files("vm", names, self.tiers)
        if os.uname().machine != "x86_64":
            self.results.skip("vm", "the machine is not x86-64", "tests/run vm")
        elif (
            self.download("VM image", "tests/vm/image")
            and (USB_FILE not in files or self.download("VM kernel", "tests/vm/usb-kernel"))
            and self.has_both_builds()
        ):
            # Beside the many processes of the hosts, an emulator gets too little CPU time.
            WAITING.wait_until_all_started()
            layer = hosts.Layer(ROOT / "tests/vm", self.host_options, self.results)
            halves = [[f for f in files if (f in SECOND_VM_FILES) == b] for b in (False, True)]
            self.unconcluded.append((layer, layer.run_together([half for half in halves if half])))

    def bench(self, names: list[str]) -> None:
        scripts = ["bench_servers.py", "bench_tasks.py", "bench_checks.py", "bench_templates.py"]
        scripts += ["bench_watches.py", "bench_plugins.py", "bench_idle.py", "bench_setup.py"]
        scripts += ["bench_diagnosis.py", "bench_journal.py", "bench_resize.py"]
        scripts += ["bench_everyday.py", "bench_csi.py"]
        if not (build := self.builds.get("bench")):
            return
        programs = sorted(p.name for p in build.glob("tests/bench/bench-*") if p.is_file())
        for name in pick("bench", names, programs + scripts):
            say(f"-- {name}")
            if name in scripts:
                argv = as_root([PYTHON, f"tests/bench/{name}"], {})
                done = run(argv, BENCHMARK_TIMEOUT, capture=False)
            else:
                with tempfile.TemporaryDirectory(dir="/var/tmp") as disk:
                    argv = [build / "tests/bench" / name]
                    done = run(argv, BENCHMARK_TIMEOUT, cwd=Path(disk), capture=False)
            self.results.expect(name, done, f"tests/run bench {name}")

    def quick(self, changed: list[str]) -> None:
        """Takes the changed files, not the names of tests."""
        say(f"  {len(changed)} changed files")
        checks.run_checks(self.builds, self.results, changed)
        if not (build := self.builds.get("sanitized")):
            return
        pattern = r"tests/(unit|sim|cluster|vm|support)/.*(\.c|\.py|meson\.build)"
        sources = {n: checks.read(n) for n in checks.all_files() if re.fullmatch(pattern, n)}
        selection = quick.select(changed, sources, Graph.load(build))

        def affected(path: str | Path) -> bool:
            return os.path.relpath(path, ROOT) in selection.outputs

        for suite in ("unit", "sim"):
            programs = [p for p in self.programs(suite, build) if any(map(affected, p.argv))]
            run_programs(suite, programs, build, self.results)
        rows = quick.shorten(seeds.for_gate(), selection.outputs)
        simulations.run_rows(rows, self.builds, self.results)
        names = [n for n in fuzzers.all_names() if affected(build / f"tests/fuzz/fuzz_{n}")]
        fuzzers.run_fuzzers(names, build, fuzzers.Effort(scale=0), self.results)
        if selection.cluster_files:
            self.cluster(selection.cluster_files)
        if selection.left_out:
            say(f"  Also affected, and left to the full run: {' '.join(selection.left_out)}")
