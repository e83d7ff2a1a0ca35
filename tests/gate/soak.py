# SPDX-License-Identifier: Apache-2.0
"""The soak run: the work that is too long or too random for the gate. It takes hours."""

import re
import shlex
from collections.abc import Callable
from dataclasses import replace

from gate import fuzzers, hosts, packaging, portability, simulations
from gate.layers import Layers
from gate.process import ROOT, as_root, run
from gate.programs import run_programs
from gate.results import say
from sim import seeds

FUZZ_SCALE = 20
HOST_SCALE = 10
RELEASES = ("bookworm", "trixie")
TIMEOUT = 4 * 3600
# Each script runs in a root of its own, so that it must install all that it needs. The build
# without the web interface comes first, while there is no JavaScript tool.
FRESH_ROOT_SCRIPTS = {
    "try": """
        dist/deps core
        dist/configure try -Dui=false -Dwerror=true
        dist/try --once
        test -z "$(command -v esbuild node)"
        rm -r build
        dist/try --once
    """,
    "package": """
        dist/build-deb
        apt-get install -y --no-install-recommends dnf python3-pytest
        dist/deps repo
        NOMAD_DEB=$(echo dist/out/nomad_*.deb) python3 -m pytest tests/cluster/test_repository.py
    """,
}


def host_environment(seed: int) -> dict[str, str]:
    return {"NOMAD_TEST_SEED": str(seed), "NOMAD_TEST_SCALE": str(HOST_SCALE)}


class Soak:
    def __init__(self, layers: Layers, seed: int) -> None:
        self.layers, self.seed = layers, seed
        self.builds, self.results = layers.builds, layers.results

    def parts(self) -> dict[str, Callable[[], None]]:
        return {
            "lint": lambda: self.layers.lint(["all"]),
            "gcc": self.gcc,
            "rhel9": lambda: portability.rhel9(self.layers),
            "podman": lambda: portability.podman5(self.layers),
            "rpm": lambda: portability.rpm(self.layers),
            "install": lambda: portability.install(self.layers),
            "sim": self.sim,
            "mutants": lambda: self.layers.mutants([]),
            "fuzz": self.fuzz,
            "cluster": lambda: self.layers.cluster([]),
            "vm": lambda: self.layers.vm([]),
            "resize": self.resize,
            "churn": self.churn,
            "roots": self.fresh_roots,
            "upgrade": lambda: packaging.test_upgrades(self.layers),
            "arm64": lambda: packaging.test_arm64(self.layers),
            "cross": lambda: packaging.test_cross_builds(self.layers, RELEASES),
        }

    def sim(self) -> None:
        simulations.run_rows(seeds.for_soak(self.seed), self.builds, self.results)

    def resize(self) -> None:
        if self.builds.get("release") and self.layers.download("VM image", "tests/vm/image"):
            for name in ("test_resize.py", "test_podman_limits.py"):
                packaging.run_file(self.layers, "resize", ROOT / "tests/vm/soak" / name)

    def churn(self) -> None:
        """Builds the test's own agent, which the gate does not need, and shows the test's table."""
        if not (build := self.builds.get("release")):
            return
        argv = ["ninja", "-C", str(build), "tests/cluster/soak/nomad_short_retention"]
        if not self.results.expect("agent for churn", run(argv, TIMEOUT), shlex.join(argv)):
            return
        options = replace(self.layers.host_options, soak_part="churn", pytest_arguments=("-s",))
        layer = hosts.Layer(ROOT / "tests/cluster/soak", options, self.results)
        cases = layer.run_together([["test_churn.py"]])
        for case in cases:
            if table := re.search(r"^ +day 1 .*(\n.+)+", case.log.read_text("utf-8"), re.M):
                say(table[0])
        layer.conclude(cases)

    def gcc(self) -> None:
        """Covers what gcc's sanitizers and its warnings at -O3 find beyond the gate's builds."""
        self.builds.get("bench")
        if build := self.builds.get("gcc-sanitized"):
            for suite in ("unit", "sim"):
                programs = self.layers.programs(suite, build)
                run_programs(suite, programs, build, self.results, by_hand=True)

    def fuzz(self) -> None:
        if build := self.builds.get("fuzz"):
            effort = fuzzers.Effort(self.seed, FUZZ_SCALE, repeatable=False)
            fuzzers.run_fuzzers(fuzzers.all_names(), build, effort, self.results)

    def fresh_roots(self) -> None:
        for release in RELEASES:
            for what, script in FRESH_ROOT_SCRIPTS.items():
                name = f"{what} in a fresh root of {release}"
                commands = "; ".join(line.strip() for line in script.strip().splitlines())
                argv = ["tests/fresh-root", release, "sh", "-ec", commands]
                done = run(as_root(argv, {}), TIMEOUT)
                self.results.report_time("soak", name, done.seconds)
                if warnings := re.findall(r"^.*warning: .*\[-W.*", done.output, re.M):
                    why = "the compiler warned"
                    self.results.fail(name, why, shlex.join(argv), "\n".join(warnings))
                else:
                    self.results.expect(name, done, shlex.join(argv))
