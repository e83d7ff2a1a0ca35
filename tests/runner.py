# SPDX-License-Identifier: Apache-2.0
"""Builds the tree, runs the test layers and counts test cases. tests/README.md is the manual.

The last line printed is "N passed, N failed, N skipped"; the exit code is non-zero when
something failed.
"""

import argparse
import functools
import os
import random
import re
import shlex
import signal
import sys
import time
from collections.abc import Callable

from gate import budget, changes, hosts, soak, times
from gate.layers import Layers, UnknownName, pick
from gate.pools import concurrently
from gate.process import ROOT, as_root, interrupt_all, run
from gate.results import Results, load_allowed_skips, say
from gate.tiers import BOTH, EXTENDED, GATE, Tiers
from sim import seeds

LAYERS_OF = {
    GATE: ["lint", "unit", "sim", "fuzz", "cluster", "vm"],
    EXTENDED: ["lint", "sim", "mutants", "fuzz", "cluster", "vm"],
}
LAYERS = [*LAYERS_OF[GATE], "mutants", "bench"]
USAGE = """
  tests/run                                   the gate: lint unit sim fuzz cluster vm
  tests/run extended                          rare combinations, load tests and all mutants
  tests/run LAYER [TEST...] [LAYER ...]       these layers or tests; also: mutants, bench
  tests/run gate|extended LAYER [TEST...]     only the tests of that tier
  tests/run quick [--since COMMIT]            what your changes can affect
  tests/run soak [PART...] [--seed N]         fresh seeds and fresh roots; takes hours
  tests/run cluster [FILE...] --peer PATH     check the tests against a Nomad binary"""
EXAMPLES = """examples:
  tests/run unit cli-text
  tests/run sim region_sim fuzz hcl
  tests/run cluster test_drain.py -k deadline
  tests/run lint all
"""
# The variables of the caller that reach tests on real hosts.
TEST_VARIABLES = ("NOMAD_TEST_", "NOMAD_PICTURES", "NOMAD_DEB")

Step = tuple[str, Callable[[], None]]


def make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="tests/run",
        usage=USAGE,
        epilog=EXAMPLES,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    option = parser.add_argument
    option("words", nargs="*", help=argparse.SUPPRESS)
    option("-k", metavar="EXPRESSION", help="cluster, vm: select tests by name, as pytest does")
    option("--peer", metavar="PATH", help="cluster: run this Nomad binary instead of our agent")
    option("--since", metavar="COMMIT", help="quick: the base of the changes (default: upstream)")
    option("--seed", type=int, metavar="N", help="soak: the first seed (default: a random one)")
    option("--record", action="store_true", help="write a whole tier's times to tests/times.json")
    option("--budget", help=argparse.SUPPRESS)
    return parser


def split_tiers(words: list[str]) -> tuple[Tiers, list[str]]:
    """Returns the tiers that the command line selects, and its other words."""
    if words and words[0] in BOTH:
        return (words[0],), words[1:]
    return (BOTH if words else (GATE,)), words


def group_by_layer(tiers: Tiers, words: list[str]) -> dict[str, list[str]]:
    """Turns `unit base hcl-eval sim` into {"unit": ["base", "hcl-eval"], "sim": []}."""
    known = [*LAYERS, "quick", "soak", *BOTH] if tiers == BOTH else LAYERS_OF[tiers[0]]
    for word in words[:1] + [word for word in words if word in LAYERS]:
        if word not in known:
            where = "" if tiers == BOTH else f" in `tests/run {tiers[0]}`"
            raise UnknownName(f"unknown layer '{word}'{where} ({', '.join(known)})")
    if words and words[0] in ("quick", "soak"):
        return {words[0]: words[1:]}
    groups: dict[str, list[str]] = {}
    names: list[str] = []
    for word in words or known:
        if word in LAYERS:
            names = groups.setdefault(word, [])
        else:
            names.append(word)
    return groups


def usage_error(options: argparse.Namespace, groups: dict[str, list[str]]) -> str | None:
    for flag, layer in (("peer", "cluster"), ("since", "quick"), ("seed", "soak")):
        if getattr(options, flag) is not None and list(groups) != [layer]:
            return f"--{flag} belongs to `tests/run {layer}`"
    if options.peer and options.tiers != BOTH:
        return "--peer belongs to `tests/run cluster`, without a tier"
    if options.record and options.words:
        return "--record needs a whole run: `tests/run` or `tests/run extended`"
    if options.k and not {*groups} <= {"cluster", "vm"}:
        return "-k belongs to the layers cluster and vm"
    if groups.get("quick"):
        return "quick takes no names: it finds the tests itself"
    if options.peer and not (os.path.isfile(options.peer) and os.access(options.peer, os.X_OK)):
        return f"--peer: {options.peer} is not an executable file"
    if not re.fullmatch(r"([1-9][0-9]*)?", os.environ.get("NOMAD_TEST_SCALE", "")):
        return "NOMAD_TEST_SCALE must be a positive whole number"
    if options.seed is not None and not 0 < options.seed < 2**31:
        return "--seed must be between 1 and 2147483647"
    return None


def host_options(options: argparse.Namespace, groups: dict[str, list[str]]) -> hosts.Options:
    env = {name: value for name, value in os.environ.items() if name.startswith(TEST_VARIABLES)}
    for_pytest: tuple[str, ...] = ("-k", options.k) if options.k else ()
    for_repeat = for_pytest
    if options.peer:
        env["NOMAD_PEER"] = os.path.realpath(options.peer)
        for_repeat += ("--peer", env["NOMAD_PEER"])
        for_pytest += () if groups["cluster"] else ("-m", "like_nomad")
    if "soak" in groups:
        env = soak.host_environment(options.seed) | env
    rerun = not ("soak" in groups or options.peer)
    return hosts.Options(rerun, env, for_pytest, for_repeat, tiers=options.tiers)


def changed_files(since: str | None) -> list[str]:
    """Without a base, uses the upstream branch; if nothing differs from that, the last commit."""
    if since:
        changed = changes.changed_since(since)
    else:
        base = changes.git("merge-base", "HEAD", "@{upstream}") or ["HEAD"]
        changed = changes.changed_since(base[0]) or changes.changed_since("HEAD~")
    if changed is None:
        raise UnknownName(f"git cannot compare the checkout with {since or 'its last commit'}")
    return changed


def plan(options: argparse.Namespace, groups: dict[str, list[str]], layers: Layers) -> list[Step]:
    if "quick" in groups:
        return [("quick", functools.partial(layers.quick, changed_files(options.since)))]
    if "soak" in groups:
        parts = soak.Soak(layers, options.seed).parts()
        names = pick("soak", groups["soak"], parts)
        say(f"To repeat this run: tests/run soak {' '.join(names)} --seed {options.seed}")
        return [(f"soak {name}", parts[name]) for name in names]
    # Benchmarks need an idle machine.
    stages = [[name for name in groups if (name == "bench") == last] for last in (False, True)]
    return [
        (" ".join(names), functools.partial(run_layers, layers, {n: groups[n] for n in names}))
        for names in stages
        if names
    ]


def run_layers(layers: Layers, groups: dict[str, list[str]]) -> None:
    """Runs the layers at the same time. An error in one, such as an unknown name, stops all."""
    errors: list[Exception] = []

    def run_layer(name: str) -> None:
        try:
            if "cluster" in groups and name not in ("cluster", "vm"):
                layers.builds.get("release")  # The tests that wait can start after this build.
            getattr(layers, name)(groups[name])
        except Exception as error:
            errors.append(error)
            interrupt_all()

    try:
        concurrently(*(functools.partial(run_layer, name) for name in groups))
    finally:
        if errors:
            raise errors[0]


def run_steps(steps: list[Step], layers: Layers) -> None:
    installing = float(os.environ.get("DEPENDENCY_SECONDS", "0"))
    layers.results.times.add("dependencies", times.TOTAL, installing)
    began = time.monotonic() - installing
    for name, step in steps:
        say(f"\n== {name}")
        step()
        layers.conclude()
    layers.results.times.add("elapsed time", times.TOTAL, time.monotonic() - began)


def main() -> int:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:  # nohup has not been used
        signal.signal(signal.SIGHUP, signal.default_int_handler)
    parser = make_parser()
    options = parser.parse_intermixed_args()
    options.tiers, options.words = split_tiers(options.words)
    command = shlex.join(["tests/run", *sys.argv[1:]])
    if options.budget:
        say("tests/run: --budget has no effect: the gate does fixed work, and `soak` does more")
    try:
        results = Results(load_allowed_skips(ROOT / "tests/allowed-skips.txt"))
        results.times.recorded = {t: v for t, v in times.load().items() if t in options.tiers}
        limits = budget.load()
        seeds.load()
    except (OSError, ValueError) as error:
        sys.exit(f"tests/run: {error}")
    try:
        groups = group_by_layer(options.tiers, options.words)
        if message := usage_error(options, groups):
            parser.error(message)
        if {*groups} - {"lint", "fuzz"} and not (root := run(as_root(["true"], {}))).ok:
            sys.exit(f"tests/run: these tests need root, or sudo without a password\n{root.output}")
        # The gate's seeds are small numbers, so these are new to the simulators.
        options.seed = options.seed or random.randrange(10**6, 10**9)
        layers = Layers(results, host_options(options, groups))
        run_steps(plan(options, groups, layers), layers)
        if options.tiers != BOTH:
            budget.check(limits[options.tiers[0]], results, not options.words, command)
        if options.record and not results.failed:
            results.times.record(options.tiers[0])
    except UnknownName as error:
        if not results.passed:
            parser.error(str(error))
        results.fail("the command line", str(error), "tests/run --help")
    except KeyboardInterrupt:
        results.fail("the run", "it was interrupted", command)
    return results.finish(compare_times=not options.words)


if __name__ == "__main__":
    sys.exit(main())
