#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What a bridge network costs: starts, and bytes and connections through a mapped port.

  tests/bench/bench_networks.py [--rounds N]

Needs iperf3 and wrk of Debian. Two throwaway hosts on one wire. Rounds alternate between a group
with `mode = "bridge"` and the same without, and between the mapped port and the bare address.
"""

import argparse
import json
import os
import re
import statistics
import sys
import time

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, f"{ROOT}/tests/cluster")
import cluster  # noqa: E402

COUNT = 100
STARTS = """
job "%s" {
  group "g" {
    count = 100
    network { mode = "%s" }
    ephemeral_disk { size = 12 }
    update { min_healthy_time = "0s" }
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sleep"
        args    = ["100000"]
      }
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
SERVERS = """
job "servers" {
  group "g" {
    network {
      mode = "bridge"
      port "iperf" { static = 6201 }
      port "http" { static = 6080 }
    }
    task "iperf" {
      driver = "raw_exec"
      config {
        command = "/usr/bin/iperf3"
        args    = ["-s", "-p", "6201"]
      }
    }
    task "http" {
      driver = "raw_exec"
      config {
        command = "/usr/bin/busybox"
        args    = ["httpd", "-f", "-p", "6080", "-h", "/usr/share/common-licenses"]
      }
    }
  }
}
"""


def row(name, values, unit):
    every = " ".join(f"{v:.4g}" for v in values)
    print(f"  {name:<50} {statistics.median(values):>10.4g} {unit:<8} {every}", flush=True)


def starts(agent, mode):
    """Allocations a second until the servers know that all run, and until they are removed."""
    began = time.monotonic()
    agent.run_job(STARTS % (mode, mode))
    agent.wait_allocs(mode, "running", COUNT, 120)
    took = time.monotonic() - began
    agent.cli("job", "stop", "-purge", "-detach", mode)
    cluster.wait_until(lambda: not agent.host.units("nomad-*-t-*.service"), 120, "their end")
    cluster.wait_until(lambda: "nmd" not in agent.host.read("/proc/net/dev"), 120, "their networks")
    return COUNT / took, COUNT / (time.monotonic() - began - took)


def bytes_through(host, address, port):
    out = host.run("iperf3", "-c", address, "-p", str(port), "-t", "3", "-J").stdout
    return json.loads(out)["end"]["sum_received"]["bits_per_second"] / 8e9


def connections_through(host, address, port):
    url = f"http://{address}:{port}/BSD"
    out = host.run("wrk", "-t1", "-c20", "-d3s", "-H", "Connection: close", url).stdout
    return float(re.search(r"Requests/sec:\s+([\d.]+)", out)[1])


def main():
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--rounds", type=int, default=3)
    rounds = options.parse_args().rounds
    hosts = [cluster.Host(f"b{i}", f"{cluster.BRIDGE}=10.99.0.{i}/24") for i in (1, 2)]
    try:
        here, other = [host.up() for host in hosts]
        agent = cluster.Agent(here).start()
        agent.wait_nodes()
        found = {mode: [] for mode in ("host", "bridge")}
        for _ in range(rounds):
            for mode, values in found.items():
                values.append(starts(agent, mode))
        for i, verb in enumerate(("started", "removed")):
            print(f"allocations {verb} a second, 100 at once")
            row("network of the machine", [rates[i] for rates in found["host"]], "/s")
            row("bridge", [rates[i] for rates in found["bridge"]], "/s")
        agent.run_job(SERVERS)
        agent.wait_allocs("servers")
        here.start_unit("bare-iperf", "/usr/bin/iperf3", "-s", "-p", "6202")
        bare = ["/usr/bin/busybox", "httpd", "-f", "-p", "6081", "-h", "/usr/share/common-licenses"]
        here.start_unit("bare-http", *bare)
        for what, unit, ports, measure in (
            ("GB a second from another machine", "GB/s", (6202, 6201), bytes_through),
            ("connections a second from another machine", "/s", (6081, 6080), connections_through),
        ):
            values = [[measure(other, here.address, port) for port in ports] for _ in range(rounds)]
            print(what)
            row("bare address", [v[0] for v in values], unit)
            row("mapped port", [v[1] for v in values], unit)
    finally:
        for host in hosts:
            host.down()


if __name__ == "__main__":
    main()
