#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""How long a plain job takes to start while twenty allocations wait for a 15-second CNI plugin.

  tests/bench/bench_plugins.py [--rounds N]

One throwaway host runs an agent that is both server and client. The plain job has a template, so it
needs the scheduler, the records and the renderer. It should start within twice its usual time.
"""

import argparse
import json
import os
import statistics
import sys
import time

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, f"{ROOT}/tests/cluster")
import cluster  # noqa: E402
import jobs  # noqa: E402

COUNT = 20
STARTS = 5
PLUGIN = """#!/bin/sh
if [ "$CNI_COMMAND" = ADD ]; then
    echo >>/run/calls
    sleep 15
    echo '{"cniVersion": "1.0.0", "ips": [{"address": "10.77.0.2/24"}]}'
fi
"""
NETWORK = {"cniVersion": "1.0.0", "name": "slow", "plugins": [{"type": "slow"}]}
TEMPLATE = 'template {\n data = "{{ 1 }}"\n destination = "local/one"\n}'
SMALL = 'ephemeral_disk { size = 110 }\nupdate { min_healthy_time = "0s" }\n'


def row(name, values, unit):
    every = " ".join(f"{v:.4g}" for v in values)
    print(f"  {name:<50} {statistics.median(values):>10.4g} {unit:<8} {every}", flush=True)


def plain_start_ms(agent, name):
    """The time from the job's evaluation to the task's start, by the host's clock."""
    agent.run_job(jobs.job(name, in_group=SMALL, in_task=TEMPLATE))
    (alloc,) = agent.wait_allocs(name, "running", 1, 300)
    submitted = agent.get(f"/v1/job/{name}")["SubmitTime"]
    (started,) = [e for e in alloc["TaskStates"]["t"]["Events"] if e["Type"] == "Started"]
    jobs.purge(agent, name)
    return (started["Time"] - submitted) / 1e6


def measure(agent, number):
    usual = [plain_start_ms(agent, f"usual-{number}-{i}") for i in range(STARTS)]
    agent.host.write("/run/calls", "")
    name, network = f"slow-{number}", 'network { mode = "cni/slow" }'
    began = time.monotonic()
    agent.run_job(jobs.job(name, count=COUNT, in_group=SMALL + network))
    cluster.wait_until(lambda: len(agent.host.read("/run/calls")) >= 2, what="the plugin's calls")
    beside = [plain_start_ms(agent, f"beside-{number}-{i}") for i in range(STARTS)]
    agent.wait_allocs(name, "running", COUNT, 300)
    took = time.monotonic() - began
    jobs.purge(agent, name)
    return statistics.mean(usual), statistics.mean(beside), max(beside), took


def main():
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--rounds", type=int, default=3)
    rounds = options.parse_args().rounds
    host = cluster.Host("plugins")
    try:
        host.up()
        host.write("/opt/cni/config/slow.conflist", json.dumps(NETWORK))
        host.write("/opt/cni/bin/slow", PLUGIN, "0755")
        agent = jobs.start_agent(host)
        usual, beside, slowest, took = zip(*(measure(agent, i) for i in range(rounds)))
        print(f"start of a plain job with a template, mean of {STARTS}")
        row("alone", usual, "ms")
        row(f"while {COUNT} allocations wait for the plugin", beside, "ms")
        row("the slowest of those", slowest, "ms")
        print(f"{COUNT} allocations whose plugin takes 15 s")
        row("until all run", took, "s")
    finally:
        host.down()


if __name__ == "__main__":
    main()
