#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Measures the overhead of bridge networks: starts, traffic through a mapped port, and DNS.

  tests/bench/bench_networks.py [--rounds N] [starts] [ports] [dns]

Requires Debian's iperf3, wrk and dnsperf. Two throwaway hosts share a link. Rounds alternate
between a group with and without `mode = "bridge"`, between the mapped port and the direct address,
and between the node's DNS responder and dnsmasq.
"""

import argparse
import json
import os
import re
import statistics
import sys
import time
from functools import partial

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
        command = "/usr/sbin/nginx"
        args    = ["-c", "/etc/nginx/6080.conf"]
      }
      service {
        name     = "api"
        provider = "nomad"
        port     = "http"
      }
    }
  }
}
"""
NGINX = """
daemon off; master_process off; pid /run/nginx-%(port)d.pid; error_log stderr;
events { worker_connections 4096; }
http { access_log off; server { listen %(port)d backlog=4096; return 200 "ok"; } }
"""
DNSMASQ = ["/usr/sbin/dnsmasq", "-k", "-C/dev/null", "--no-hosts", "--bind-interfaces"]
DNSMASQ += ["--pid-file=", "--cache-size=0", "--dns-forward-max=500"]


def row(name, values, unit):
    every = " ".join(f"{v:.4g}" for v in values)
    print(f"  {name:<50} {statistics.median(values):>10.4g} {unit:<8} {every}", flush=True)


def starts(agent, mode):
    """Returns allocations per second until all are reported running, and until all are removed."""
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
    url = f"http://{address}:{port}/"
    out = host.run("wrk", "-t1", "-c20", "-d3s", "-H", "Connection: close", url).stdout
    return float(re.search(r"Requests/sec:\s+([\d.]+)", out)[1])


def queries_per_second(host, prefix, server, name):
    argv = [*prefix, "dnsperf", "-s", server, "-l", "3", "-q", "50", "-d", "/run/queries"]
    host.write("/run/queries", "".join(f"{name.format(i)} A\n" for i in range(1000)))
    out = host.run(*argv).stdout
    assert re.search(r"Response codes:\s+NOERROR \d+ \(100", out), out
    return float(re.search(r"Queries per second:\s+([\d.]+)", out)[1])


def compare(what, unit, rounds, measures):
    """Prints each measure, and the median of its ratios to the first one in the same round."""
    values = [[measure() for measure in measures.values()] for _ in range(rounds)]
    print(what)
    for i, name in enumerate(measures):
        row(name, [v[i] for v in values], unit)
    for i, name in list(enumerate(measures))[1:]:
        row(f"ratio: {name}", [v[i] / v[0] for v in values], "")


def measure_starts(agent, rounds):
    found = {mode: [] for mode in ("host", "bridge")}
    for _ in range(rounds):
        for mode, values in found.items():
            values.append(starts(agent, mode))
    for i, verb in enumerate(("started", "removed")):
        print(f"allocations {verb} a second, 100 at once")
        row("network of the machine", [rates[i] for rates in found["host"]], "/s")
        row("bridge", [rates[i] for rates in found["bridge"]], "/s")


def measure_ports(here, other, rounds):
    here.start_unit("bare-iperf", "/usr/bin/iperf3", "-s", "-p", "6202")
    here.start_unit("bare-http", "/usr/sbin/nginx", "-c", "/etc/nginx/6081.conf")
    cluster.wait_until(lambda: other.run("curl", "-s", f"{here.address}:6081").stdout)
    for what, unit, ports, measure in (
        ("GB a second from another machine", "GB/s", (6202, 6201), bytes_through),
        ("connections a second from another machine", "/s", (6081, 6080), connections_through),
    ):
        bare, mapped = (partial(measure, other, here.address, port) for port in ports)
        compare(what, unit, rounds, {"bare address": bare, "mapped port": mapped})


def measure_dns(here, other, alloc, rounds):
    """dnsmasq listens on a second address of the bridge. Like the responder, it has no cache."""
    peer, ours, record = "172.26.79.254", "172.26.64.1", "--host-record=api.service.nomad,192.0.2.1"
    other.start_unit("upstream", *DNSMASQ, "--no-resolv", "--address=/test/192.0.2.1")
    here.write("/etc/resolv.conf", f"nameserver {other.address}\n")
    here.run("ip", "addr", "add", f"{peer}/20", "dev", "nomad")
    here.start_unit("peer", *DNSMASQ, f"--listen-address={peer}", record)
    inside = ["nsenter", f"--net=/run/nomad/netns/{alloc['ID']}"]
    query = [*inside, "dig", "+short", f"@{peer}", "outside.test"]
    cluster.wait_until(lambda: here.run(*query).stdout)
    for what, name in ("a service", "api.service.nomad"), ("forwarded names", "n{}.test"):
        servers = {"dnsmasq": peer, "nomad-dns": ours}
        rate = partial(queries_per_second, here, inside)
        measures = {label: partial(rate, server, name) for label, server in servers.items()}
        compare(f"DNS queries a second from the bridge for {what}", "/s", rounds, measures)


def main():
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--rounds", type=int, default=3)
    options.add_argument("parts", nargs="*", default=["starts", "ports", "dns"])
    args = options.parse_args()
    hosts = [cluster.Host(f"b{i}", f"{cluster.BRIDGE}=10.99.0.{i}/24") for i in (1, 2)]
    try:
        here, other = [host.up() for host in hosts]
        agent = cluster.Agent(here).start()
        agent.wait_nodes()
        if "starts" in args.parts:
            measure_starts(agent, args.rounds)
        for port in 6080, 6081:
            here.write(f"/etc/nginx/{port}.conf", NGINX % {"port": port})
        agent.run_job(SERVERS)
        (alloc,) = agent.wait_allocs("servers")
        if "ports" in args.parts:
            measure_ports(here, other, args.rounds)
        if "dns" in args.parts:
            measure_dns(here, other, alloc, args.rounds)
    finally:
        for host in hosts:
            host.down()


if __name__ == "__main__":
    main()
