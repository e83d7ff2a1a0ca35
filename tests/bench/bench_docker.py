#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Containers: how fast they start through the agent and without it, what they cost while they run.

  tests/bench/bench_docker.py [--build DIR] [--rounds N] [--count N]

One dockerd on a throwaway host serves both sides, a round each in turn: a job, and a plain client of
dockerd's API that creates and starts the same containers, as many at a time as the agent does. A
container counts once its own process has said so into a FIFO.
"""

import argparse
import concurrent.futures
import http.client
import json
import os
import socket
import statistics
import sys
import time

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, f"{ROOT}/tests/cluster")
os.environ.setdefault("NOMAD_BINARY", f"{ROOT}/build-bench/nomad")
import cluster  # noqa: E402
import dockerd  # noqa: E402
from bench_tasks import (  # noqa: E402
    READY,
    SETTLE,
    Starts,
    cpu_seconds,
    load,
    measure_cpu,
    memory,
    pid_outside,
    row,
    say,
)

CONFIG = """
plugin "docker" {
  config {
    volumes {
      enabled = true
    }
  }
}
"""
SCRIPT = "echo >/ready; exec sleep 100000"
IN_FLIGHT = 16  # starts at a time: docs/client-internals.md
MB = 1 << 20


class Unix(http.client.HTTPConnection):
    def __init__(self, path):
        super().__init__("docker")
        self.path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect(self.path)


class Plain:
    """A client of dockerd and nothing else."""

    def __init__(self, host):
        self.path = f"/proc/{host.leader}/root{dockerd.SOCKET}"

    def call(self, method, path, body=None):
        connection = Unix(self.path)
        headers = {"Content-Type": "application/json"}
        connection.request(method, path, body and json.dumps(body), headers)
        answer = connection.getresponse()
        text = answer.read()
        connection.close()
        assert answer.status < 300, text
        return text

    def run(self, n):
        limits = {"CpuShares": 2, "Memory": 16 * MB, "MemorySwap": 16 * MB, "NetworkMode": "host"}
        body = {"Image": "box:1", "Cmd": ["/bin/sh", "-c", SCRIPT]}
        body["HostConfig"] = limits | {"Binds": [f"{READY}:/ready"]}
        self.call("POST", f"/containers/create?name=plain-{n}", body)
        self.call("POST", f"/containers/plain-{n}/start")

    def each(self, work, count):
        with concurrent.futures.ThreadPoolExecutor(IN_FLIGHT) as pool:
            list(pool.map(work, range(count)))

    def start(self, count):
        self.each(self.run, count)

    def stop(self, count):
        self.each(lambda n: self.call("DELETE", f"/containers/plain-{n}?force=1"), count)


class Job:
    def __init__(self, host, driver="docker"):
        self.host, self.driver = host, driver
        args = ["-dev", "-bind", host.address]
        self.agent = cluster.Agent(host, args, config=CONFIG.replace("docker", driver)).start()
        self.agent.wait_leader()
        self.agent.wait_nodes()

    def start(self, count):
        volume = f'volumes = ["{READY}:/ready"]'
        disk = "ephemeral_disk {\n size = 110\n }"
        text = dockerd.docker_job(
            "bench", SCRIPT, config=volume, count=count, cpu=1, in_group=disk, driver=self.driver
        )
        self.agent.run_job(text)

    def pid(self, unit):
        return pid_outside(self.host, self.host.unit(unit, "MainPID")["MainPID"])

    def stop(self, _count):
        self.agent.host.http("DELETE", "/v1/job/bench?purge=true")
        cluster.wait_until(lambda: not dockerd.containers(self.host), 300, "the containers' end")


def bench_start(host, sides, options, what="containers", fifo=READY):
    starts, times = Starts(host, fifo), {name: [] for name in sides}
    for n in range(options.rounds):
        for name in list(sides)[:: 1 if n % 2 else -1]:
            began = time.monotonic()
            sides[name].start(options.count)
            times[name].append(starts.wait(options.count, 600) - began)
            sides[name].stop(options.count)
    say(f"{options.count} {what} at once, medians of {options.rounds} rounds; load {load()}")
    for name, all_times in times.items():
        rate = options.count / statistics.median(all_times)
        row(name, f"{rate:.1f}/s", " ".join(f"{t:.1f}" for t in all_times) + " s")
    ratio = statistics.median(b / a for a, b in zip(*times.values()))
    row("ratio (median of the rounds')", f"{ratio:.2f}")


def bench_running(host, product, count):
    agent = product.pid("nomad")
    idle = memory(agent)
    product.start(count)
    product.agent.wait_allocs("bench", "running", count, 600)
    time.sleep(SETTLE)
    units = host.units("nomad-*-t-*.service")
    one = [product.pid(unit) for unit in units[:10]]
    before = [cpu_seconds(pid) for pid in one]
    shares = measure_cpu(product, 20)
    spent = sum(cpu_seconds(pid) for pid in one) - sum(before)
    full, beside = memory(agent), [memory(pid) for pid in one]
    say(f"{count} containers that run and do nothing, 20 s; load {load()}")
    row("CPU of agent and relay", f"{shares[0]:.2f}, {shares[1]:.2f} %")
    row("CPU of ten nomad-docker, together", f"{100 * spent / 20:.2f} %")
    row("memory of the agent, idle and now: RSS", f"{idle[0]}, {full[0]} KB")
    pss = statistics.median(size[1] for size in beside)
    row("a nomad-docker: RSS, PSS", f"{beside[0][0]}, {pss:.0f} KB")
    product.stop(count)


def main():
    parser = argparse.ArgumentParser(description="What containers cost, against dockerd alone.")
    parser.add_argument("--build", default=f"{ROOT}/build-bench", type=os.path.abspath)
    parser.add_argument("--rounds", default=3, type=int)
    parser.add_argument("--count", default=50, type=int)
    options = parser.parse_args()
    cluster.NOMAD = f"{options.build}/nomad"
    host = dockerd.docker_host("bench-docker")
    try:
        product = Job(host)
        bench_start(host, {"job run": product, "a plain client": Plain(host)}, options)
        bench_running(host, product, 2 * options.count)
    finally:
        host.down()


if __name__ == "__main__":
    main()
