#!/usr/bin/python3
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
# The server continues to work after the nodes have their responses.
AFTERMATH = 0.5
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


def fill_nodes(server: Server, fleet: Load, scene: str) -> int:
    """Leaves no capacity for preemption, and otherwise exactly what the measured job needs."""
    count = 2 * NODES - (0 if scene == "preemption" else PLACEMENTS)
    for done in range(0, count, PLACEMENTS):
        filler = half_node_job(f"low-{done}", PLACEMENTS, scene == "devices", Priority=10)
        server.http("POST", "/v1/jobs", filler)
        fleet.wait("running", done + PLACEMENTS)
    return count


def measure(binary: str, scene: str) -> float:
    preemption = {"preemption_config": {"service_scheduler_enabled": scene == "preemption"}}
    settings = {"server": {"default_scheduler_config": preemption, "heartbeat_grace": "10m"}}
    server = Server(1, settings, peer=binary == OPTIONS.peer)
    server.program = binary
    server.start().wait_leader()
    fleet = Load("fleet", "-g", 2 * (scene == "devices"), f"{server.address}:4647", NODES)
    fleet.wait("ready", NODES)
    running = fill_nodes(server, fleet, scene)
    time.sleep(AFTERMATH)
    before_idle = server.cpu()
    time.sleep(IDLE_SECONDS)
    before, began = server.cpu(), time.monotonic()
    server.http("POST", "/v1/jobs", half_node_job("high", PLACEMENTS, scene == "devices"))
    fleet.wait("running", running + PLACEMENTS, 1800)
    time.sleep(AFTERMATH)
    idle = (before - before_idle) / IDLE_SECONDS * (time.monotonic() - began)
    used = server.cpu() - before - idle
    server.wait_running("high", PLACEMENTS, 10)
    placed = server.get("/v1/job/high/allocations")
    victims = sum(len(a["PreemptedAllocations"] or ()) for a in placed)
    assert victims == (PLACEMENTS if scene == "preemption" else 0), f"there are {victims} victims"
    fleet.stop()
    server.kill()
    shutil.rmtree(server.dir)
    return float(used)


def compare(scene: str) -> None:
    other = OPTIONS.previous if scene == "plain" else OPTIONS.peer
    binaries = [binary for binary in (f"{OPTIONS.build}/nomad", other) if binary]
    rounds = [[measure(binary, scene) for binary in binaries] for _ in range(OPTIONS.rounds)]
    ours, theirs = (statistics.median(r[side] for r in rounds) * 1e3 for side in (0, -1))
    say(f"{scene}; load {load()}")
    note = f"other: {theirs:.0f}, {theirs / ours:.2f} times" if other else ""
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
