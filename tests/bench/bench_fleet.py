#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Measures one server's CPU time and memory with thousands of simulated nodes.

  tests/bench/bench_fleet.py [--previous NOMAD] [--rounds N] [costs|drains|million]...

`costs` registers 5,000 nodes and runs 10,000 allocations, beside an earlier release if one is
given. `drains` drains 500 of those nodes at once, also beside an earlier release.
`million` runs a million allocations on 10,000 nodes.
"""

import argparse
import shutil
import statistics
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import bench_servers
from bench_servers import OPTIONS, Load, Server, job, load, row, say

# The server treats nodes differently according to this attribute.
CLIENTS = {"Nomad 1.7.7": "nomad.version=1.7.7", "this release": "nomad.release=bench"}
FIGURES = (
    "register 5,000 nodes, ms of CPU time",
    "run 10,000 allocations, ms of CPU time",
    "memory for each node, KB",
    "memory for each allocation, KB",
)
# The server continues to work after the nodes have their responses.
AFTERMATH = 0.5
SUBMITTERS = 16


def start_server(binary: str) -> Server:
    server = Server(1)
    server.program = binary
    server.start().wait_leader()
    time.sleep(2)  # The start-up work must not be counted, and 0.1.0 has no root key to wait for.
    return server


def start_fleet(server: Server, nodes: int, attribute: str) -> Load:
    fleet = Load("fleet", "-a", attribute, f"{server.address}:4647", nodes)
    fleet.wait("ready", nodes)
    time.sleep(AFTERMATH)
    return fleet


def measure_costs(binary: str, attribute: str) -> tuple[float, ...]:
    server = start_server(binary)
    empty = server.cpu(), server.memory()
    fleet = start_fleet(server, 5000, attribute)
    idle = server.cpu(), server.memory()
    server.http("POST", "/v1/jobs", job("bench", 10000))
    fleet.wait("running", 10000)
    time.sleep(AFTERMATH)
    busy = server.cpu(), server.memory()
    assert not fleet.report()["errors"], "the server has refused a request"
    fleet.stop()
    server.kill()
    shutil.rmtree(server.dir)
    cpu = (idle[0] - empty[0]) * 1e3, (busy[0] - idle[0]) * 1e3
    return *cpu, (idle[1] - empty[1]) / 5000, (busy[1] - idle[1]) / 10000


def measure_drains(binary: str) -> tuple[float, float]:
    """400 jobs of 100 instances fill 4,000 nodes, so the drains move 5,000 allocations."""
    server = start_server(binary)
    fleet = start_fleet(server, 5000, CLIENTS["this release"])
    for number in range(400):
        body = job(f"job-{number}", 100)
        body["Job"]["TaskGroups"][0]["Tasks"][0]["Resources"]["CPU"] = 9900
        server.http("POST", "/v1/jobs", body)
    fleet.wait("running", 40000)
    bench_servers.wait_until(
        lambda: all(d["Status"] == "successful" for d in server.get("/v1/deployments")),
        120,
        "end of the deployments",
    )
    used = Counter(a["NodeID"] for a in server.get("/v1/allocations?task_states=false"))
    drained = sorted(used)[:: len(used) // 500][:500]
    time.sleep(AFTERMATH)
    before = server.cpu(), time.monotonic()
    for node in drained:
        server.http("POST", f"/v1/node/{node}/drain", {"DrainSpec": {"Deadline": 3600 * 10**9}})
    fleet.wait("running", 40000 + sum(used[node] for node in drained), 120)
    for node in drained:
        is_drained = partial(lambda path: not server.get(path)["Drain"], f"/v1/node/{node}")
        bench_servers.wait_until(is_drained, 60, "end of a drain")
    time.sleep(AFTERMATH)
    figures = (server.cpu() - before[0]) * 1e3, time.monotonic() - before[1]
    assert not fleet.report()["errors"], "the server has refused a request"
    fleet.stop()
    server.kill()
    shutil.rmtree(server.dir)
    return figures


def compare(measure: Callable[[str], tuple[float, ...]], names: tuple[str, ...]) -> None:
    binaries = [binary for binary in (f"{OPTIONS.build}/nomad", OPTIONS.previous) if binary]
    rounds = [[measure(b) for b in binaries] for _ in range(OPTIONS.rounds)]
    for i, name in enumerate(names):
        ours, theirs = (statistics.median(r[side][i] for r in rounds) for side in (0, -1))
        ratio = statistics.median(r[0][i] / r[-1][i] for r in rounds)
        note = f"previous: {theirs:.2f}, ratio {ratio:.2f}" if OPTIONS.previous else ""
        row(name, f"{ours:.2f}", note)


def costs() -> None:
    for client, attribute in CLIENTS.items():
        say(f"with clients of {client}; load {load()}")
        compare(partial(measure_costs, attribute=attribute), FIGURES)


def drains() -> None:
    say(f"drain 500 of 5,000 nodes at once; load {load()}")
    compare(measure_drains, ("CPU time, ms", "duration, s"))


def million() -> None:
    """The heartbeats come from a second process, so the busy fleet does not delay them."""
    server = start_server(f"{OPTIONS.build}/nomad")
    began = time.monotonic()
    fleet = start_fleet(server, 10000, CLIENTS["this release"])
    probe = Load("fleet", f"{server.address}:4647", 1, 10000, 10)

    def submit(number: int) -> None:
        body = job(f"job-{number}", OPTIONS.count)
        # Each node has capacity for 101 of these.
        body["Job"]["TaskGroups"][0]["Tasks"][0]["Resources"]["CPU"] = 990
        body["Job"]["Constraints"] = [{"LTarget": "${attr.nomad.release}", "Operand": "is_set"}]
        server.http("POST", "/v1/jobs", body)

    def all_are_running() -> bool:
        report = fleet.report()
        assert not report["errors"], "a request has failed, which the fleet does not repeat"
        return bool(report["running"] >= 1_000_000)

    with ThreadPoolExecutor(SUBMITTERS) as pool:
        list(pool.map(submit, range(1_000_000 // OPTIONS.count)))
    bench_servers.wait_until(all_are_running, 600, "a million running allocations")
    say(f"a million allocations in jobs of {OPTIONS.count}, on 10,000 nodes; load {load()}")
    row("duration, s", f"{time.monotonic() - began:.0f}")
    row("CPU time, s", f"{server.cpu():.0f}", "goal: 150")
    row("peak memory, GB", f"{server.memory('VmHWM') * 1024 / 1e9:.2f}", "goal: 2.5")
    row("heartbeats: p50, p99 and maximum, ms", probe.times(), "goal: p99 < 100")
    assert all(node["Status"] == "ready" for node in server.get("/v1/nodes")), "a node is down"


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--previous", help="the binary of an earlier release")
    parser.add_argument("--count", type=int, default=1000, help="of each job in `million`")
    bench_servers.run_scenes(parser, {"costs": costs, "drains": drains, "million": million})
