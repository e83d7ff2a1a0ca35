# SPDX-License-Identifier: Apache-2.0
"""The layers of the gate: which tests each has, and which builds and downloads it needs."""

import os
import re
import tempfile
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

from gate import checks, fuzzers, hosts, quick, simulations
from gate.builds import Builds
from gate.changes import Graph
from gate.process import CPUS, ENVIRONMENT, PYTHON, ROOT, as_root, in_parallel, run
from gate.programs import Program, list_programs, run_programs
from gate.results import Results, say, say_time
from sim import seeds

# Tests on real hosts wait more than they compute.
CLUSTER_WORKERS = min(2 * CPUS, 8)
# These files take longest. They start first, so that no worker is left alone with one at the end.
LONG_FILES = [
    "test_docker_config.py",
    "test_setup_cluster.py",
    "test_setup_machine.py",
    "test_drain.py",
    "test_disconnect.py",
    "test_gossip.py",
    "test_remote.py",
    "test_members.py",
    "test_restart_slots.py",
    "test_variables.py",
    "test_vault.py",
    "test_credentials.py",
    "test_tls.py",
]
# These files keep the processors busy. They run before the others, whose heartbeats and short
# leases must not have to compete with them.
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


def test_files(layer: str, wanted: list[str]) -> list[str]:
    known = sorted(path.name for path in (ROOT / "tests" / layer).glob("test_*.py"))
    return pick(layer, [Path(name).name for name in wanted], known)


class Layers:
    """Each layer's method takes the names of the tests to run. An empty list means all."""

    def __init__(self, results: Results, host_options: hosts.Options) -> None:
        self.results = results
        self.builds = Builds(results)
        self.host_options = replace(host_options, env={**WIDE_PATH, **host_options.env})

    def download(self, name: str, *argv: str) -> bool:
        """Downloads what tests need before they start. A failure is not a reason to skip."""
        done = run(as_root(argv, WIDE_PATH), 1800, {**os.environ, **WIDE_PATH})
        say_time(f"download: {name}", done.seconds)
        return self.results.expect(f"download: {name}", done, " ".join(argv))

    def build_csi_plugin(self) -> None:
        self.download("CSI test plugin", PYTHON, "tests/cluster/csi_plugin_build.py")

    def download_packages(self) -> None:
        self.download("Debian packages for hosts", PYTHON, "tests/cluster/packages.py")
        self.download("Vault, Consul, MinIO and Valgrind", PYTHON, "tests/cluster/peers.py")

    def download_peers(self) -> None:
        """The plugin compiles while the other downloads wait for the network."""
        in_parallel(lambda step: step(), [self.build_csi_plugin, self.download_packages], 2)

    def programs(self, suite: str, build: Path) -> list[Program]:
        return [program for program in list_programs(build) if suite in program.suites]

    def lint(self, names: list[str]) -> None:
        pick("lint", names, ["all"])
        checks.run_checks(self.builds, self.results, None if names else checks.changed_for_lint())

    def unit(self, names: list[str]) -> None:
        if build := self.builds.get("sanitized"):
            programs = self.programs("unit", build)
            names = pick("unit", names, (program.name for program in programs))
            run_programs("unit", [p for p in programs if p.name in names], build, self.results)

    def sim(self, names: list[str]) -> None:
        if build := self.builds.get("sanitized"):
            programs = self.programs("sim", build)
            by_file = {Path(program.argv[0]).name: program for program in programs}
            names = pick("sim", [n.replace("-", "_") for n in names], [*seeds.PROGRAMS, *by_file])
            run_programs("sim", [by_file[n] for n in names if n in by_file], build, self.results)
            rows = [row for row in seeds.for_gate() if Path(row.program).name in names]
            simulations.run_rows(rows, self.builds, self.results)

    def fuzz(self, names: list[str]) -> None:
        names = pick("fuzz", names, fuzzers.all_names())
        if build := self.builds.get("sanitized"):
            fuzzers.run_fuzzers(names, build, fuzzers.Effort(), self.results)

    def has_builds_for_hosts(self) -> bool:
        """The agent under test is the release build; the tests' own programs are sanitized."""
        return all([self.builds.get("release"), self.builds.get("sanitized")])

    def cluster(self, names: list[str]) -> None:
        files = test_files("cluster", names)
        if not self.has_builds_for_hosts():
            return
        self.download_peers()
        files = [*(file for file in BUSY_FILES + LONG_FILES if file in files), *files]
        batches = [[file] for file in dict.fromkeys(files)]
        layer = hosts.Layer(ROOT / "tests/cluster", self.host_options, self.results)
        cases = layer.run_together([b for b in batches if b[0] in BUSY_FILES], CPUS)
        cases += layer.run_together([b for b in batches if b[0] not in BUSY_FILES], CLUSTER_WORKERS)
        layer.conclude(cases)

    def vm(self, names: list[str]) -> None:
        files = test_files("vm", names)
        if os.uname().machine != "x86_64":
            self.results.skip("vm", "the machine is not x86-64", "tests/run vm")
        elif (
            self.has_builds_for_hosts()
            and self.download("VM image", "tests/vm/image")
            and self.download("VM kernel with USB", "tests/vm/usb-kernel")
        ):
            layer = hosts.Layer(ROOT / "tests/vm", self.host_options, self.results)
            halves = [[f for f in files if (f in SECOND_VM_FILES) == b] for b in (False, True)]
            layer.conclude(layer.run_together([half for half in halves if half], min(CPUS, 2)))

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
