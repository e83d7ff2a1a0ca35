#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Measures the overhead of volumes: 100 allocations start at once, with and without two mounts.

  tests/bench/bench_volumes.py [--rounds N]

Rounds alternate. A start is complete when the servers report the task as running.
"""

import argparse
import os
import statistics
import sys
import time

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, f"{ROOT}/tests/cluster")
import cluster  # noqa: E402

COUNT = 100
CONFIG = """
client {
  host_volume "one" {
    path = "/srv/one"
  }
  host_volume "two" {
    path = "/srv/two"
  }
}
"""
JOB = """
job "starts" {
  group "g" {
    count = 100
    ephemeral_disk { size = 12 }
    update { min_healthy_time = "0s" }
    %s
    task "t" {
      driver = "%s"
      config {
        command = "/bin/sleep"
        args    = ["100000"]
      }
      %s
      logs {
        max_files     = 1
        max_file_size = 1
      }
      resources {
        cpu    = 1
        memory = 10
      }
    }
  }
}
"""
VOLUME = 'volume "%s" {\n type = "host"\n source = "%s"\n}\n'
MOUNT = 'volume_mount {\n volume = "%s"\n destination = "/data/%s"\n}\n'


def starts(agent, driver, names):
    """Returns the number of allocations started per second."""
    volumes = "".join(VOLUME % (name, name) for name in names)
    mounts = "".join(MOUNT % (name, name) for name in names)
    began = time.monotonic()
    agent.run_job(JOB % (volumes, driver, mounts))
    agent.wait_allocs("starts", "running", COUNT, 120)
    took = time.monotonic() - began
    agent.cli("job", "stop", "-purge", "-detach", "starts")
    cluster.wait_until(lambda: not agent.host.units("nomad-*-t-*.service"), 120, "their end")
    return COUNT / took


def main():
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--rounds", type=int, default=3)
    rounds = options.parse_args().rounds
    host = cluster.Host("bench")
    try:
        host.up().run("mkdir", "-p", "/srv/one", "/srv/two")
        agent = cluster.Agent(host, config=CONFIG).start()
        agent.wait_nodes()
        print("allocations started a second, 100 at once")
        for driver in ("exec", "raw_exec"):
            found = {(): [], ("one", "two"): []}
            for _ in range(rounds):
                for names, values in found.items():
                    values.append(starts(agent, driver, names))
            for names, values in found.items():
                every = " ".join(f"{v:.4g}" for v in values)
                title = f"{driver}, {len(names)} volumes"
                print(f"  {title:<50} {statistics.median(values):>10.4g} /s  {every}", flush=True)
    finally:
        host.down()


if __name__ == "__main__":
    main()
