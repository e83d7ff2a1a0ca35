# SPDX-License-Identifier: Apache-2.0
"""Runs the fuzzers: each replays its corpus, then tries a fixed number of inputs from one seed."""

import re
import tempfile
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from gate.fuzz_seeds import write_large_seeds
from gate.pools import COMPUTE
from gate.process import ROOT, run
from gate.results import Results

SOURCES = ROOT / "tests/fuzz"
# The limits for one input. They are several times what the budgets in docs/limits.md allow under
# the sanitizers, so they catch work that no budget counts.
LIMITS = ["-rss_limit_mb=1536", "-malloc_limit_mb=512", "-timeout=30"]
TIMEOUT = 600
# The number of inputs in the extended run. Slow fuzzers get fewer, to take a few seconds each.
DEFAULT_RUNS = 150000
RUNS = {
    "archive": 800,
    "cni": 30000,
    "constraint": 10000,
    "consul": 12000,
    "csi": 20000,
    "gossip": 20000,
    "hcl": 3000,
    "http": 40,
    "jwt": 1000,
    "move": 800,
    "raft": 30000,
    "rpc": 30000,
    "ruleset": 10000,
    "state_image": 15000,
    "template_functions": 6000,
    "vault": 40000,
    "wal": 50000,
}
# The coverage of these depends on threads, timers or OpenSSL's random numbers. In the extended run
# they mutate their corpus without its guidance: see tests/fuzz/repeatable.c.
UNREPEATABLE_COVERAGE = {"http", "jwt", "rpc"}


@dataclass(frozen=True)
class Effort:
    seed: int = 1
    scale: int = 1  # Multiplies the number of inputs. With 0 only the corpus is replayed.
    repeatable: bool = True


def all_names() -> list[str]:
    return sorted(path.stem.removeprefix("fuzz_") for path in SOURCES.glob("fuzz_*.c"))


def corpus_of(name: str) -> list[Path]:
    return sorted(path for path in (SOURCES / "corpus" / name).glob("*") if path.is_file())


def fuzz(name: str, build: Path, effort: Effort, results: Results) -> None:
    program = (build / f"tests/fuzz/fuzz_{name}").relative_to(ROOT)
    repeat = f"tests/run fuzz {name}"
    if not (ROOT / program).exists():
        results.fail(f"fuzz {name}", "has no line in tests/fuzz/meson.build", repeat)
        return
    corpus = corpus_of(name)
    findings = build / "fuzz-findings"
    findings.mkdir(exist_ok=True)
    argv = [str(program), *LIMITS, f"-artifact_prefix={findings}/{name}-"]
    (build / "fuzz-seeds").mkdir(exist_ok=True)
    large = write_large_seeds(name, build / "fuzz-seeds")
    replayed = run([*argv, *(corpus + large or [Path("/dev/null")])], TIMEOUT)
    runs = RUNS.get(name, DEFAULT_RUNS) * effort.scale
    results.count_work({"fuzzer inputs": len(corpus + large) + runs})
    if not results.expect(f"fuzz {name}: corpus", replayed, repeat) or not runs:
        results.report_time("fuzz", name, replayed.seconds, f"{len(corpus)} corpus files")
        return
    # Only the soak run mutates the large seeds, because that is slow.
    corpus += [] if effort.repeatable else large
    # A list of files fixes their order, which in a directory depends on the file system.
    with tempfile.NamedTemporaryFile("w", encoding="utf-8") as listing:
        listing.write(",".join(map(str, corpus)))
        listing.flush()
        argv += [f"-seed={effort.seed}", f"-runs={runs}", "-reload=0"]
        argv += [f"-seed_inputs=@{listing.name}"] if corpus else []
        argv += [f"-dict={path}" for path in SOURCES.glob(f"{name}.dict")]
        # A search for leaks runs an input again when another thread has allocated. They are
        # still reported at the exit.
        argv += ["-detect_leaks=0"] if effort.repeatable else []
        unguided = effort.repeatable and name in UNREPEATABLE_COVERAGE
        argv += ["-keep_seed=1", "-use_cmp=0"] if unguided else []
        done = run(argv, TIMEOUT * effort.scale, {"FUZZ_UNGUIDED": "1"} if unguided else {})
    detail = [f"{len(corpus)} corpus files", f"{runs} inputs from seed {effort.seed}"]
    detail += re.findall(r"^digest \w+$", done.output, re.M)
    results.report_time("fuzz", name, replayed.seconds + done.seconds, ", ".join(detail))
    if finding := re.search(r"Test unit written to (\S+)", done.output):
        repeat = f"{program} {finding[1]}"
    results.expect(f"fuzz {name}: new inputs", done, repeat)


def run_fuzzers(names: list[str], build: Path, effort: Effort, results: Results) -> None:
    expected = partial(results.times.expected, "fuzz")
    COMPUTE.map(lambda name: fuzz(name, build, effort, results), names, expected)
