#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Measures the cost of 1,000 health checks on one node, and whether any of them runs late.

  tests/bench/bench_checks.py [--checks N] [--seconds S]

The agent runs on a throwaway host. Half of the checks use HTTP and half TCP. Another 10% then probe
a port that accepts connections and never responds. No measurement fails the run.
"""

import argparse
import os
import sys
import time

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, f"{ROOT}/tests/cluster")
sys.path[:0] = [f"{ROOT}/tests/bench", f"{ROOT}/tests/support"]
os.environ.setdefault("NOMAD_BINARY", f"{ROOT}/build-bench/nomad")
import cluster  # noqa: E402
from bench_tasks import TICK, load, row, say  # noqa: E402

INTERVAL = 10
SERVER = """
import http.server, socket, threading
class Fine(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()
    def log_message(self, *_):
        pass
class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 1024
mute = socket.create_server(("127.0.0.1", 8202), backlog=1024)
Server(("127.0.0.1", 8201), Fine).serve_forever()
"""


def check(number, kind, port):
    return {
        "Name": f"{kind}-{port}-{number}",
        "Type": kind,
        "Path": "/" if kind == "http" else "",
        "PortLabel": str(port),
        "Interval": INTERVAL * 10**9,
        "Timeout": 5 * 10**9,
    }


def run(agent, name, checks):
    task = {
        "Name": "server",
        "Driver": "raw_exec",
        "Config": {"command": "/usr/bin/python3", "args": ["-c", SERVER]},
        "Resources": {"CPU": 1, "MemoryMB": 100},
    }
    service = {"Name": name, "Provider": "nomad", "Address": "127.0.0.1", "Checks": checks}
    group = {"Name": "g", "Count": 1, "Tasks": [task], "Services": [service]}
    job = {"ID": name, "Name": name, "Type": "service", "Datacenters": ["*"], "TaskGroups": [group]}
    agent.put("/v1/jobs", {"Job": job})
    return agent.wait_allocs(name)[0]


def results(agent, alloc):
    return (agent.get(f"/v1/client/allocation/{alloc['ID']}/checks") or {}).values()


def cpu_share(pid, seconds):
    """Returns the CPU usage of a process as a percentage of one core."""

    def used():
        with open(f"/proc/{pid}/stat", encoding="ascii") as stat:
            return sum(int(n) for n in stat.read().rsplit(")", 1)[1].split()[11:13]) / TICK

    before, began = used(), time.monotonic()
    time.sleep(seconds)
    return 100 * (used() - before) / (time.monotonic() - began)


def agent_pid(host):
    """Returns the agent's PID in this machine's PID namespace."""
    inside = host.unit("nomad", "MainPID")["MainPID"]
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/status", encoding="ascii") as status:
                names = next(line for line in status if line.startswith("NSpid")).split()
            same = os.readlink(f"/proc/{pid}/ns/pid") == os.readlink(f"/proc/{host.leader}/ns/pid")
        except (OSError, StopIteration):
            continue
        if same and names[-1] == inside:
            return pid
    raise RuntimeError("the agent's process is not found")


def max_lateness(agent, alloc, prefix):
    """Returns the seconds by which the age of the oldest result exceeds the check interval."""
    found = [r["Timestamp"] for r in results(agent, alloc) if r["Check"].startswith(prefix)]
    return max(0, time.time() - min(found) - INTERVAL)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--checks", type=int, default=1000)
    parser.add_argument("--seconds", type=int, default=30)
    options = parser.parse_args()
    host = cluster.Host("checks")
    try:
        host.up()
        agent = cluster.Agent(host).start()
        agent.wait_leader()
        agent.wait_nodes()
        pid = agent_pid(host)
        say(f"{options.checks} checks every {INTERVAL} s; load {load()}")
        none = run(agent, "none", [])
        idle = cpu_share(pid, options.seconds)
        agent.host.http("DELETE", "/v1/job/none?purge=true")
        cluster.wait_until(lambda: not host.units(f"nomad-{none['ID'].replace('-', '')}-*.service"))
        fine = [check(i, ("http", "tcp")[i % 2], 8201) for i in range(options.checks)]
        alloc = run(agent, "many", fine)
        passed = lambda: {r["Status"] for r in results(agent, alloc)} == {"success"}  # noqa: E731
        cluster.wait_until(passed, what="all checks pass")
        row("agent without a check", f"{idle:.2f} %")
        busy = cpu_share(pid, options.seconds)
        row("agent with them", f"{busy:.2f} %")
        row("the checks", f"{busy - idle:.2f} %", "goal < 2 % of a core")
        row("latest result later than its interval", f"{max_lateness(agent, alloc, 'http'):.1f} s")
        hang = [check(i, "http", 8202) for i in range(options.checks // 10)]
        alloc = run(agent, "many", fine + hang)
        time.sleep(2 * INTERVAL)
        row(
            f"the same while {len(hang)} more hang",
            f"{max_lateness(agent, alloc, 'http-8201'):.1f} s",
        )
    finally:
        host.down()


if __name__ == "__main__":
    main()
