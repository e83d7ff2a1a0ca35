#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Measures a server's CPU time for 1,000 placements on 5,000 simulated nodes.

  tests/bench/bench_scheduler.py [--peer NOMAD] [--previous NOMAD] [SCENE]...

The figure covers everything from the job's registration until its allocations run, less what the
idle server uses in the same time. Each node has two GPUs and capacity for two allocations. The
scene `queue` instead runs 1,000 and 10,000 dispatches, ten at a time, and gives the cost of each.
"""

import argparse
import shutil
import statistics
import time
from functools import partial
from typing import Any

import bench_servers
from bench_servers import OPTIONS, Load, Server, job, load, row, say, wait_until

NODES = 5000
PLACEMENTS = 1000
IDLE_SECONDS = 5
# Nomad abandons an evaluation after a minute, which is too short for 1,000 preemptions.
PREEMPTING_JOBS = 10
# Two of our releases differ by less than the noise of one round.
PLAIN_ROUNDS_MIN = 15
GPU = {
    "Name": "nvidia/gpu",
    "Constraints": [{"LTarget": "${device.attr.memory}", "Operand": ">=", "RTarget": "40 GiB"}],
}


def half_node_job(name: str, count: int, has_gpu: bool, **fields: Any) -> dict[str, Any]:
    body: dict[str, Any] = job(name, count)
    body["Job"].update(fields)
    group = body["Job"]["TaskGroups"][0]
    group["Update"] = {"MaxParallel": 0}
    group["Tasks"][0]["Resources"].update(CPU=50000, Devices=[GPU] if has_gpu else None)
    return body


def run_job(server: Server, fleet: Load, body: dict[str, Any]) -> None:
    """Returns when the allocations run and all resulting evaluations have been processed."""
    count = body["Job"]["TaskGroups"][0]["Count"]
    running = fleet.report()["running"]
    server.http("POST", "/v1/jobs", body)
    fleet.wait("running", running + count)
    server.wait_running(body["Job"]["ID"], count)
    pending = "/v1/evaluations?status=pending&per_page=1"
    wait_until(lambda: not server.get(pending), 600, "end of the evaluations")


def fill_nodes(server: Server, fleet: Load, scene: str) -> None:
    """Leaves no capacity for preemption, and otherwise exactly what the measured job needs."""
    for i in range(2 * NODES // PLACEMENTS - (scene != "preemption")):
        filler = half_node_job(f"low-{i}", PLACEMENTS, scene == "devices", Priority=10)
        run_job(server, fleet, filler)


def measure(binary: str, scene: str) -> float:
    preemption = {"preemption_config": {"service_scheduler_enabled": scene == "preemption"}}
    settings = {"server": {"default_scheduler_config": preemption, "heartbeat_grace": "10m"}}
    server = Server(1, settings, peer=binary == OPTIONS.peer)
    server.program = binary
    server.start().wait_leader()
    fleet = Load("fleet", "-g", 2 * (scene == "devices"), f"{server.address}:4647", NODES)
    fleet.wait("ready", NODES)
    fill_nodes(server, fleet, scene)
    names = [f"high-{i}" for i in range(PREEMPTING_JOBS if scene == "preemption" else 1)]
    before_idle = server.cpu()
    time.sleep(IDLE_SECONDS)
    before, began = server.cpu(), time.monotonic()
    for name in names:
        run_job(server, fleet, half_node_job(name, PLACEMENTS // len(names), scene == "devices"))
    idle = (before - before_idle) / IDLE_SECONDS * (time.monotonic() - began)
    used = server.cpu() - before - idle
    placed = [a for name in names for a in server.get(f"/v1/job/{name}/allocations")]
    victims = sum(len(a["PreemptedAllocations"] or ()) for a in placed)
    assert victims == (PLACEMENTS if scene == "preemption" else 0), f"there are {victims} victims"
    fleet.stop()
    server.kill()
    shutil.rmtree(server.dir)
    return float(used)


def compare(scene: str) -> None:
    other = OPTIONS.previous if scene == "plain" else OPTIONS.peer
    binaries = [binary for binary in (f"{OPTIONS.build}/nomad", other) if binary]
    count = max(OPTIONS.rounds, PLAIN_ROUNDS_MIN if scene == "plain" and other else 0)
    rounds = [[measure(binary, scene) for binary in binaries] for _ in range(count)]
    ratios = sorted(r[-1] / r[0] for r in rounds)
    ours, theirs = (statistics.median(r[side] for r in rounds) * 1e3 for side in (0, -1))
    say(f"{scene}; load {load()}")
    ratio = f"{statistics.median(ratios):.2f} times ({ratios[0]:.2f} to {ratios[-1]:.2f})"
    note = f"other: {theirs:.0f}, {ratio}" if other else ""
    row("CPU time, ms", f"{ours:.0f}", note)


def measure_queue(count: int) -> None:
    """Fills the queue before there are nodes, so that it reaches its full length."""
    server = Server(1).start()
    server.wait_leader()
    parent = job("queue", 1)
    parent["Job"].update(Type="batch", ParameterizedJob={"MaxParallel": 10})
    server.http("POST", "/v1/jobs", parent)
    before = server.cpu()
    for _ in range(count):
        server.http("POST", "/v1/job/queue/dispatch", {})
    fleet = Load("fleet", f"{server.address}:4647", 10)
    summary = "/v1/job/queue/summary"
    wait_until(lambda: server.get(summary)["Children"]["Dead"] == count, 600, "the runs")
    used, entries = server.cpu() - before, server.get(summary)["ModifyIndex"]
    assert server.get(summary)["Runs"]["Succeeded"] == count
    row(f"each of {count}, CPU ms", f"{used / count * 1e3:.2f}", f"{entries / count:.2f} entries")
    fleet.stop()
    server.kill()
    shutil.rmtree(server.dir)


def queue() -> None:
    say(f"queue; load {load()}")
    for count in (1000, 10000):
        measure_queue(count)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--peer", help="a binary of Nomad, for preemption and devices")
    parser.add_argument("--previous", help="the binary of an earlier release, for plain placements")
    scenes = {scene: partial(compare, scene) for scene in ("plain", "preemption", "devices")}
    bench_servers.run_scenes(parser, {**scenes, "queue": queue})
