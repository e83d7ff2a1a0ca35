#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Compares the server's CPU time for diagnosing 1,000 jobs with that for listing them.

  tests/bench/bench_diagnosis.py [--build DIR] [--rounds N]

Each job has three allocations on 100 simulated nodes, and every tenth job cannot be placed. A list
is measured as a new request, which no cache knows, and as a repeated one. No measurement fails
the run.
"""

import argparse
import glob
import itertools
import os
import statistics
import subprocess

from bench_checks import cluster
from bench_tasks import load, pid_outside, row, say
from jobs import exec_job, ready

JOBS, REQUESTS = 1000, 50
CONFIG = "limits { rpc_max_conns_per_client = 0 }"
SIMULATED = 'constraint {\n attribute = "${attr.nomad.version}"\n operator = "is_not_set"\n}'
SERIAL = itertools.count()


def cpu_nanoseconds(pid: int) -> int:
    total = 0
    for path in glob.glob(f"/proc/{pid}/task/*/schedstat"):
        with open(path, encoding="ascii") as file:
            total += int(file.read().split()[0])
    return total


def add_jobs(agent: cluster.Agent) -> None:
    for number in range(JOBS):
        memory = 16 if number % 10 else 2_000_000
        text = exec_job(f"service-{number}", count=3, memory=memory, in_job=SIMULATED)
        agent.put("/v1/jobs", {"Job": agent.put("/v1/jobs/parse", {"JobHCL": text})})
    running = '/v1/allocations?filter=ClientStatus=="running"'
    cluster.wait_until(lambda: len(agent.get(running)) == JOBS * 27 // 10)
    for deployment in agent.get("/v1/deployments"):
        ids = [alloc["ID"] for alloc in agent.allocs(deployment["JobID"])]
        health = {"DeploymentID": deployment["ID"], "HealthyAllocationIDs": ids}
        if ids and deployment["Status"] == "running":
            agent.put(f"/v1/deployment/allocation-health/{deployment['ID']}", health)

    def count_healthy() -> int:
        return sum(job["Health"] == "healthy" for job in agent.get("/v1/jobs/diagnosis"))

    cluster.wait_until(lambda: count_healthy() == JOBS * 9 // 10)


def measure(agent: cluster.Agent, pid: int, path: str, is_new: bool) -> float:
    """Returns milliseconds for each request."""
    before = cpu_nanoseconds(pid)
    for _ in range(REQUESTS):
        assert len(agent.get(f"{path}?unknown={is_new * next(SERIAL)}")) == JOBS
    return (cpu_nanoseconds(pid) - before) / REQUESTS / 1e6


def compare(agent: cluster.Agent, rounds: int) -> None:
    pid = pid_outside(agent.host, agent.host.unit("nomad", "MainPID")["MainPID"])
    paths = ["/v1/jobs/diagnosis", "/v1/jobs", "/v1/jobs/statuses"]
    say(f"{JOBS} jobs, medians of {rounds} rounds of {REQUESTS} requests; load {load()}")
    for kind in ("new", "repeated"):
        runs = [[measure(agent, pid, p, kind == "new") for p in paths] for _ in range(rounds)]
        times = [statistics.median(column) for column in zip(*runs)]
        for path, time in zip(paths, times):
            row(f"{path}, {kind}", f"{time:.2f} ms", f"diagnosis / this: {times[0] / time:.2f}")


def main() -> None:
    parser = argparse.ArgumentParser(description="Compares diagnosing jobs with listing them.")
    parser.add_argument("--build", default=f"{cluster.ROOT}/build-bench", type=os.path.abspath)
    parser.add_argument("--rounds", default=7, type=int)
    options = parser.parse_args()
    cluster.NOMAD = f"{options.build}/nomad"
    host = cluster.Host("bench-diagnosis").up()
    try:
        agent = ready(cluster.Agent(host, ["-dev"], CONFIG, packaged=False).start())
        inside = ["nsenter", f"--net=/proc/{host.leader}/ns/net"]
        fleet = [f"{options.build}/tests/bench/fleet", "127.0.0.1:4647", "100"]
        with subprocess.Popen(inside + fleet, stdin=subprocess.PIPE) as nodes:
            try:
                agent.wait_nodes(101)
                add_jobs(agent)
                compare(agent, options.rounds)
            finally:
                nodes.kill()
    finally:
        host.down()


if __name__ == "__main__":
    main()
