#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Measures an agent's CPU time and memory with 5,000 idle templates, or with 1,000 checks.

  tests/bench/bench_idle.py [--baseline BINARY] [--seconds S]

The baseline is the `nomad` of another build. It runs at the same time on its own host, so
background load affects both equally. No measurement fails the run.
"""

import argparse
import pathlib
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import bench_checks
from bench_checks import cluster
from bench_tasks import load, row, say

TASKS, TEMPLATES, CHECKS = 50, 100, 1000
Load = Callable[[cluster.Agent], None]


def run_templates(agent: cluster.Agent) -> None:
    """Each task reads the same hundred variables, one in each template."""
    templates = []
    for i in range(TEMPLATES):
        agent.put(f"/v1/var/v/{i}", {"Items": {"x": str(i)}})
        text = f'{{{{ with nomadVar "v/{i}" }}}}{{{{ .x }}}}{{{{ end }}}}'
        templates.append({"EmbeddedTmpl": text, "DestPath": f"local/{i}"})
    task = {
        "Name": "t",
        "Driver": "raw_exec",
        "Config": {"command": "/bin/sleep", "args": ["infinity"]},
        "Resources": {"CPU": 1, "MemoryMB": 16},
        "LogConfig": {"MaxFiles": 1, "MaxFileSizeMB": 1},
        "Templates": templates,
    }
    group = {"Name": "g", "Count": TASKS, "EphemeralDisk": {"SizeMB": 10}, "Tasks": [task]}
    agent.put("/v1/jobs", {"Job": {"ID": "idle", "Datacenters": ["*"], "TaskGroups": [group]}})
    agent.wait_allocs("idle", count=TASKS)


def run_checks(agent: cluster.Agent) -> None:
    checks = [bench_checks.check(i, ("http", "tcp")[i % 2], 8201) for i in range(CHECKS)]
    alloc = bench_checks.run(agent, "idle", checks)
    cluster.wait_until(
        lambda: {r["Status"] for r in bench_checks.results(agent, alloc)} == {"success"},
        what="all checks pass",
    )


def cpu_ms(pid: str) -> float:
    """Clock ticks are too coarse for an idle process."""
    threads = pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")
    return sum(int(path.read_text(encoding="ascii").split()[0]) for path in threads) / 1e6


def anonymous_mb(pid: str) -> float:
    status = pathlib.Path(f"/proc/{pid}/status").read_text(encoding="ascii")
    return int(status.split("RssAnon:")[1].split()[0]) / 1024


def measure(name: str, binary: str, run: Load, seconds: int) -> tuple[float, float]:
    """Returns the CPU milliseconds in a minute, and the megabytes."""
    host = cluster.Host(name)
    try:
        host.up()
        agent = cluster.Agent(host)
        agent.binary = binary
        agent.start().wait_leader()
        agent.wait_nodes()
        pid = bench_checks.agent_pid(host)
        run(agent)
        time.sleep(35)  # The deployment ends, and services are sent once more.
        before = cpu_ms(pid)
        time.sleep(seconds)
        return (cpu_ms(pid) - before) * 60 / seconds, anonymous_mb(pid)
    finally:
        host.down()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--baseline", metavar="BINARY")
    parser.add_argument("--seconds", type=int, default=60)
    args = parser.parse_args()
    binaries = [cluster.NOMAD, *([args.baseline] if args.baseline else [])]
    loads = {f"{TASKS * TEMPLATES} idle templates": run_templates, f"{CHECKS} checks": run_checks}
    for title, run in loads.items():
        with ThreadPoolExecutor() as pool:
            runs = [
                pool.submit(measure, f"idle{i}", binary, run, args.seconds)
                for i, binary in enumerate(binaries)
            ]
        say(f"{title}; load {load()}")
        for i, what in enumerate(("CPU milliseconds a minute", "anonymous memory in MB")):
            ours, *baseline = (each.result()[i] for each in runs)
            row(what, f"{ours:.1f}", "".join(f"{ours / b:.2f} of {b:.1f}" for b in baseline))


if __name__ == "__main__":
    main()
