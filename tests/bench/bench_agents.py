#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Compares a development agent with Nomad's: startup, one task, many tasks, and tasks that log.

  tests/bench/bench_agents.py [--build DIR] [--peer NOMAD] [--tasks N]

CPU time covers all processes of the host except the tasks, so it includes systemd and D-Bus.
"""

import argparse
import contextlib
import glob
import os
import statistics
import sys
import time

from bench_batch import ALONE, ROOT, cluster
from bench_servers import beside, cpu_of, row
from bench_tasks import Starts, job

NODE = """
log_level = "info"
client {
  options { "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean" }
}
"""


def time_until(condition, pause=0.003):
    """Polls until the condition holds, and returns the elapsed milliseconds."""
    began = time.monotonic()
    while time.monotonic() - began < 60:
        with contextlib.suppress(OSError, AssertionError):
            if condition():
                return (time.monotonic() - began) * 1000
        time.sleep(pause)
    raise TimeoutError


def cpu(host):
    space, seconds = os.readlink(f"/proc/{host.leader}/ns/pid"), 0
    for path in glob.glob("/proc/[0-9]*"):
        with contextlib.suppress(OSError):
            is_task = os.readlink(f"{path}/exe").endswith("/pause")
            if os.readlink(f"{path}/ns/pid") == space and not is_task:
                seconds += cpu_of(int(path[6:]))
    return seconds


def measure(host, binary, pause, tasks):
    agent, figures = cluster.Agent(host, ["-dev"], NODE + ALONE), {}
    agent.binary = binary
    agent.properties += ["TasksMax=infinity", "LimitNOFILE=65536"]
    host.run("cp", f"{ROOT}/units/nomad.slice", "/run/systemd/system")  # as the package does
    starts = Starts(host)

    def run(name, count, lines=None):
        began = time.monotonic()
        agent.put("/v1/jobs", job(count, pause, lines, name))
        time_until(
            lambda: agent.get(f"/v1/job/{name}/summary")["Summary"]["tasks"]["Running"] == count,
            0.003 if count == 1 else 0.1,
        )
        return (time.monotonic() - began) * 1000

    agent.start()
    time_until(lambda: [n for n in agent.get("/v1/nodes") if n["Status"] == "ready"])
    ready, since = time.monotonic(), "ExecMainStartTimestampMonotonic"
    figures["start until ready, ms"] = ready * 1e3 - int(host.unit(agent.unit, since)[since]) / 1e3
    times = [time.sleep(1) or run(f"one-{i}", 1) for i in range(5)]
    figures["one task until the API says running, ms"] = statistics.median(times)
    run("logs", 20, 10486)
    before = cpu(host)
    time.sleep(8)
    figures["20 tasks that log 1 MB/s, % of a core"] = (cpu(host) - before) / 8 * 100
    agent.http("DELETE", "/v1/job/logs")
    agent.wait_allocs("logs", "complete", 20)
    time.sleep(2)
    starts.wait(25)  # the tasks that were started above
    before = cpu(host)
    agent.put("/v1/jobs", job(tasks, pause, None, "many"))
    starts.wait(tasks, timeout=300)  # Nomad's API may report the starts much later.
    figures[f"{tasks} tasks started, CPU seconds"] = cpu(host) - before
    return figures


def main():
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--build", default=f"{ROOT}/build-bench", type=os.path.abspath)
    parser.add_argument("--peer", help="a binary of Nomad")
    parser.add_argument("--tasks", type=int, default=50, help="Nomad may stall with 200")
    options, sides = parser.parse_args(), []
    for binary in filter(None, (f"{options.build}/nomad", options.peer)):
        host = cluster.Host("agents")
        try:
            pause = f"{options.build}/tests/bench/pause"
            sides.append(measure(host.up(), binary, pause, options.tasks))
        except TimeoutError:
            sys.exit(f"{binary} takes too long:\n{host.journal(lines=10)}")
        finally:
            host.down()
    for name, ours in sides[0].items():
        row(name, f"{ours:.3g}", beside(ours, options.peer and sides[1][name]))


if __name__ == "__main__":
    main()
