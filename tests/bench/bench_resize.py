#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Measures how long a resize takes, from the HTTP request until the new limits are in force.

  tests/bench/bench_resize.py [--build DIR] [--rounds N]

The end is the time of the task's "Resized" event. The client emits it after it has read the limits
back from the cgroup, and after dockerd has taken them. No measurement fails the run.
"""

import argparse
import os
import statistics
import time

from bench_checks import cluster
from bench_tasks import load, row, say
from dockerd import docker_host, docker_job
from jobs import events, job, start_agent


def time_resize(agent: cluster.Agent, name: str, memory: int) -> float:
    """Returns milliseconds."""
    (alloc,) = agent.wait_allocs(name)
    began = time.time_ns()
    agent.put(f"/v1/job/{name}/resize", {"CPU": memory, "MemoryMB": memory})
    (event,) = cluster.wait_until(
        lambda: [e for e in events(agent, alloc, "Resized") if e["Time"] > began]
    )
    return float(event["Time"] - began) / 1e6


def main() -> None:
    parser = argparse.ArgumentParser(description="Measures how long a resize takes.")
    parser.add_argument("--build", default=f"{cluster.ROOT}/build-bench", type=os.path.abspath)
    parser.add_argument("--rounds", default=40, type=int)
    options = parser.parse_args()
    cluster.NOMAD = f"{options.build}/nomad"
    host = docker_host("bench-resize")
    try:
        agent = start_agent(host)
        say(f"{options.rounds} resizes that grow and shrink in turn; load {load()}")
        for name, text in (("raw_exec", job), ("docker", docker_job)):
            agent.run_job(text(name))
            times = [time_resize(agent, name, (128, 64)[n % 2]) for n in range(options.rounds)]
            figures = f"{statistics.median(times):.1f}, {max(times):.1f} ms"
            row(f"{name}: median, slowest", figures, "goal: 100 ms")
    finally:
        host.down()


if __name__ == "__main__":
    main()
