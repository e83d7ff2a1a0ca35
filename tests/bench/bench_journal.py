#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Measures what a task's output costs, beside a plain systemd service with the same output.

  tests/bench/bench_journal.py [--rounds N] [--previous BUILD]

The cost is the CPU time of the whole host until the last line has been stored. With --previous,
the build directory of an earlier commit is compared with this one while the journal is off. No
measurement fails the run.
"""

import argparse
import statistics
import time
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from bench_checks import cluster
from bench_tasks import load, say
from jobs import CONFIG, job, journal_entries, ready

# Each line of /run/NAME.go makes the program write "COUNT PAUSE" lines of 100 bytes, one at a time.
WRITER = """
import os, sys, time
for request in open(os.open(f"/run/{sys.argv[1]}.go", os.O_RDWR)):
    count, pause, mark = request.split()
    for i in range(int(count)):
        os.write(1, b"%19s %079d\\n" % (mark.encode(), i))
        if pause != "0":
            time.sleep(float(pause))
    os.write(1, f"end {mark}\\n".encode())
"""
WORKLOADS = {"200,000 lines at once": (200000, 0), "1,000 lines 5 ms apart": (1000, 0.005)}
UNLIMITED = "client { journal { rate_limit_burst = 0 } }"


def root_of(host: cluster.Host) -> Path:
    return Path(f"/proc/{host.leader}/root")


def cpu_seconds(host: cluster.Host) -> float:
    return int((root_of(host) / "sys/fs/cgroup/cpu.stat").read_text().split()[1]) / 1e6


def cost_until_idle(host: cluster.Host, begin: Callable[[], object]) -> float:
    """Polls from outside of the host, so that waiting costs it nothing."""
    start = last = cpu_seconds(host)
    begin()
    while True:
        time.sleep(0.5)
        now = cpu_seconds(host)
        if now - last < 0.002:
            return now - start
        last = now


def write_lines(host: cluster.Host, name: str, count: int, pause: float) -> float:
    mark = time.time_ns()
    request = root_of(host) / f"run/{name}.go"
    cost = cost_until_idle(host, lambda: request.write_text(f"{count} {pause} {mark}\n"))
    if name != "files":
        assert journal_entries(host, f"MESSAGE=end {mark}"), "the last line is missing"
        assert not host.run("journalctl", "--field=N_DROPPED").stdout, "lines were dropped"
    return cost


def run_batch(agent: cluster.Agent) -> float:
    name = f"batch{time.time_ns()}"
    parsed = agent.put("/v1/jobs/parse", {"JobHCL": job(name, "true", 40, "batch")})
    cost = cost_until_idle(agent.host, lambda: agent.put("/v1/jobs", {"Job": parsed}))
    agent.wait_allocs(name, "complete", 40)
    return cost


def start_writer(agent: cluster.Agent, name: str, in_task: str = "") -> None:
    agent.run_job(job(name, f"exec python3 /run/writer.py {name}", memory=64, in_task=in_task))
    agent.wait_allocs(name)


def start_agent(stack: ExitStack, label: str, binary: str, config: str) -> cluster.Agent:
    host = cluster.Host(label).up()
    stack.callback(host.down)
    host.write("/run/writer.py", WRITER)
    host.write("/etc/systemd/journald.conf.d/bench.conf", "[Journal]\nRateLimitIntervalSec=0\n")
    host.run("systemctl", "restart", "systemd-journald")
    host.run("mkfifo", "/run/service.go", "/run/journal.go", "/run/files.go")
    agent = cluster.Agent(host, args=[], config=CONFIG + config, packaged=False)
    agent.binary = binary
    start_writer(ready(agent.start()), "files")
    return agent


def compare(title: str, rounds: int, *sides: Callable[[], float]) -> None:
    pairs = []
    for number in range(rounds):
        order = -1 if number % 2 else 1
        pairs.append([side() for side in sides[::order]][::order])
    ours, theirs = (statistics.median(column) for column in zip(*pairs))
    ratio = statistics.median(a / b for a, b in pairs)
    say(f"{title}: {ours * 1000:.0f} ms against {theirs * 1000:.0f} ms, ratio {ratio:.2f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--previous", type=Path)
    args = parser.parse_args()
    with ExitStack() as stack:
        agent = start_agent(stack, "journal", cluster.NOMAD, UNLIMITED)
        host = agent.host
        start_writer(agent, "journal", "logs { journal = true }")
        host.start_unit("service", "python3", "/run/writer.py", "service")
        for title, work in WORKLOADS.items():
            sides = [partial(write_lines, host, name, *work) for name in ("journal", "service")]
            compare(f"{title}, task against service", args.rounds, *sides)
        if args.previous:
            new = start_agent(stack, "new", cluster.NOMAD, "")
            old = start_agent(stack, "old", str(args.previous.resolve() / "nomad"), "")
            for title, work in WORKLOADS.items():
                sides = [partial(write_lines, a.host, "files", *work) for a in (new, old)]
                compare(f"{title}, journal off, against the previous build", args.rounds, *sides)
            sides = [partial(run_batch, a) for a in (new, old)]
            compare("40 batch tasks, journal off, against the previous build", args.rounds, *sides)
    say(f"load {load()}")


if __name__ == "__main__":
    main()
