#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Compares how fast allocations start with a CSI volume each and without one.

  tests/bench/bench_csi.py [--build DIR] [--rounds N] [--count N]

Both jobs run in turn on one agent, which keeps its state on disk. The test plugin attaches, stages
and publishes each volume without a delay. A task counts once it has written to a FIFO.
"""

import argparse
import os
import subprocess
import sys
import tempfile

from bench_docker import ROOT, bench_start, cluster
from csi import QUICKLY, create_volume, host_binds, plugin_job, user_job, wait_plugin
from csi_storage import Storage
from jobs import CONFIG, exec_job, job, ready

READY = "/usr/local/ready"  # exec tasks see this directory too.
SCRIPT = f"echo >{READY}; exec sleep 100000"
SMALL_DISK = "ephemeral_disk {\n size = 110\n }\n"


class Job:
    def __init__(self, agent: cluster.Agent, text: str) -> None:
        self.agent, self.text = agent, text

    def start(self, _count: int) -> None:
        self.agent.run_job(self.text)

    def is_idle(self) -> bool:
        volumes = self.agent.get("/v1/volumes?type=csi")
        has_ended = all(a["ClientStatus"] == "complete" for a in self.agent.allocs("bench"))
        return has_ended and not any(v["CurrentWriters"] for v in volumes)

    def stop(self, _count: int) -> None:
        self.agent.cli("job", "stop", "-detach", "bench")
        cluster.wait_until(self.is_idle, 300, "the end of the tasks and their claims")
        self.agent.cli("system", "gc")
        self.agent.host.http("GET", "/v1/client/gc")


def measure(host: cluster.Host, options: argparse.Namespace) -> None:
    agent = ready(cluster.Agent(host, args=[], config=CONFIG).start())
    agent.run_job(plugin_job())
    wait_plugin(agent)
    for n in range(options.count):
        create_volume(agent, f"data[{n}]", Name=f"data{n}")
    size = {"count": options.count, "cpu": 1}
    request = {"in_volume": "per_alloc = true", "in_group": SMALL_DISK}
    for driver, make in (("exec", exec_job), ("raw_exec", job)):
        user = user_job("bench", "data", SCRIPT, make=make, **request, **size)
        plain = make("bench", SCRIPT, in_group=SMALL_DISK + QUICKLY, **size)
        sides = {"with a volume": Job(agent, user), "without": Job(agent, plain)}
        bench_start(host, sides, options, f"{driver} allocations", READY)


def main() -> None:
    parser = argparse.ArgumentParser(description="The start rate of allocations with CSI volumes.")
    parser.add_argument("--build", default=f"{ROOT}/build-bench", type=os.path.abspath)
    parser.add_argument("--rounds", default=7, type=int)
    parser.add_argument("--count", default=100, type=int)
    options = parser.parse_args()
    cluster.NOMAD = f"{options.build}/nomad"
    subprocess.run([sys.executable, f"{ROOT}/tests/cluster/csi_plugin_build.py"], check=True)
    with tempfile.TemporaryDirectory(dir="/dev/shm") as root:
        host = cluster.Host("bench-csi", binds=host_binds(Storage(root))).up()
        try:
            measure(host, options)
        finally:
            host.down()


if __name__ == "__main__":
    main()
