#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Measures how much one job's template watches delay the writes of other callers.

  tests/bench/bench_watches.py [--seconds S]

A server and a client run on throwaway hosts. A template watches one service under 1,900 keys,
and then that service grows to 70 MB. The baseline is the same server before the growth.
"""

import argparse
import contextlib
import os
import statistics
import sys
import time

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path[:0] = [f"{ROOT}/tests/bench", f"{ROOT}/tests/cluster", f"{ROOT}/tests/support"]
os.environ.setdefault("NOMAD_BINARY", f"{ROOT}/build-bench/nomad")
import fleet  # noqa: E402
from bench_tasks import load, row, say  # noqa: E402
from conftest import some_hosts  # noqa: E402
from jobs import peak_mib  # noqa: E402
from test_many_watches import fat_service_job, reader  # noqa: E402


def time_writes(server, seconds):
    """Returns the median and the longest time of a write, in milliseconds."""
    times, end = [], time.monotonic() + seconds
    while (began := time.monotonic()) < end:
        server.put("/v1/var/probe", {"Items": {"n": str(len(times))}})
        times.append(1000 * (time.monotonic() - began))
    return statistics.median(times), max(times)


def measure(hosts, seconds):
    server, client = fleet.start(hosts)
    server.run_job(reader("reader", keys=1900, instances=100))
    server.wait_allocs("reader")
    say(f"writes of a variable beside 1,900 watches: median and slowest; load {load()}")
    quiet = time_writes(server, seconds)
    row("while the service is empty", "%.1f %.0f ms" % quiet)
    server.put("/v1/jobs", {"Job": fat_service_job(server, allocs=26)})
    busy = time_writes(server, seconds)
    row("while it grows to 70 MB", "%.1f %.0f ms" % busy, f"{busy[0] / quiet[0]:.2f} of the median")
    row("peak memory of the server and the client", f"{peak_mib(server)} {peak_mib(client)} MB")
    row("instances at the end", len(server.get("/v1/service/fat")))


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--seconds", type=int, default=10)
    options = parser.parse_args()
    with contextlib.contextmanager(some_hosts)() as hosts:
        measure(hosts(2), options.seconds)


if __name__ == "__main__":
    main()
