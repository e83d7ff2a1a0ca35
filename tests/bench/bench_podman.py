#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Compares how fast containers start as a job and with `podman run --detach`.

  tests/bench/bench_podman.py [--build DIR] [--rounds N] [--count N]

Both sides use the same podman on a throwaway host, in turn, and start as many containers at a
time. A container counts once its own process has written to a FIFO.
"""

import argparse
import os

from bench_docker import IN_FLIGHT, READY, ROOT, SCRIPT, Job, bench_start, cluster
from podman_host import podman_host


class PodmanRun:
    def __init__(self, host: cluster.Host) -> None:
        self.host = host

    def start(self, count: int) -> None:
        xargs = ["xargs", f"--max-procs={IN_FLIGHT}", "-I{}"]
        options = ["--detach", "--name=plain-{}", "--network=host", "--pids-limit=0"]
        command = [f"--volume={READY}:/ready", "box:1", "/bin/sh", "-c", SCRIPT]
        numbers = "".join(f"{n}\n" for n in range(count))
        self.host.run(*xargs, "podman", "run", *options, *command, stdin=numbers)

    def stop(self, _count: int) -> None:
        self.host.run("podman", "rm", "--all", "--force", "--time=0")


def main() -> None:
    parser = argparse.ArgumentParser(description="The start rate of containers with podman.")
    parser.add_argument("--build", default=f"{ROOT}/build-bench", type=os.path.abspath)
    parser.add_argument("--rounds", default=5, type=int)
    parser.add_argument("--count", default=50, type=int)
    options = parser.parse_args()
    cluster.NOMAD = f"{options.build}/nomad"
    host = podman_host("bench-podman")
    try:
        bench_start(host, {"job run": Job(host, "podman"), "podman run": PodmanRun(host)}, options)
    finally:
        host.down()


if __name__ == "__main__":
    main()
