#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Measures the time from five booted hosts to a cluster of three servers and two clients.

  tests/bench/bench_setup.py [--rounds N]

The commands run one after the other, and the package is that of `dist/build-deb --built`. The peer
is Docker Swarm, with three managers and two workers. No measurement fails the run.
"""

import argparse
import json
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from bench_checks import cluster
from bench_tasks import load, say
from dockerd import DOCKERD, api, start_dockerd

Hosts = list[cluster.Host]


def set_up_nomad(hosts: Hosts) -> None:
    create = ["nomad", "setup", "server", "-join-servers=2", "-join-clients=2", "-json"]
    made = json.loads(hosts[0].run(*create).stdout)
    for host in hosts[1:3]:
        host.run("nomad", "setup", "join", made["Address"], made["ServerToken"], "-server")
    for host in hosts[3:]:
        host.run("nomad", "setup", "join", made["Address"], made["ClientToken"])


def set_up_swarm(hosts: Hosts) -> None:
    first = hosts[0]
    for number, host in enumerate(hosts):
        host.write("/etc/systemd/system/dockerd.service", DOCKERD.replace("--live-restore", ""))
        start_dockerd(host)
        request = {"ListenAddr": host.address, "RemoteAddrs": [first.address]}
        if host is not first:
            role = "Manager" if number < 3 else "Worker"
            request["JoinToken"] = api(first, "/swarm")["JoinTokens"][role]
        api(host, "/swarm/init" if host is first else "/swarm/join", "POST", request)
    ready = ["ready"] * len(hosts)
    cluster.wait_until(lambda: [n["Status"]["State"] for n in api(first, "/nodes")] == ready)


def install(hosts: Hosts) -> None:
    for host in hosts:
        host.run("sh", "-c", "dpkg -i /packages/nomad_*.deb")


def time_steps(packages: Path, *steps: Callable[[Hosts], None]) -> list[float]:
    hosts = [
        cluster.Host(f"s{i}", f"{cluster.BRIDGE}=10.99.0.{i}/24", [f"{packages}:/packages"], True)
        for i in range(1, 6)
    ]
    seconds = []
    try:
        for host in hosts:
            host.up()
        for step in steps:
            start = time.monotonic()
            step(hosts)
            seconds.append(time.monotonic() - start)
    finally:
        for host in hosts:
            host.down()
    return seconds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    count = parser.parse_args().rounds
    with tempfile.TemporaryDirectory() as out:
        subprocess.run([f"{cluster.ROOT}/dist/build-deb", "--built", out], check=True)
        rounds = [
            time_steps(Path(out), install, set_up_nomad) + time_steps(Path(out), set_up_swarm)
            for _ in range(count)
        ]
    for column, name in enumerate(["dpkg -i", "nomad setup", "Docker Swarm"]):
        say(f"{name}: {statistics.median(one[column] for one in rounds):.1f} s")
    say(f"setup / Swarm: {statistics.median(one[1] / one[2] for one in rounds):.2f}; {load()}")


if __name__ == "__main__":
    main()
