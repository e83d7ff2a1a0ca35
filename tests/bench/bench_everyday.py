#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Compares the CPU time of everyday work with Nomad's: tasks, writes, lists and commands.

  tests/bench/bench_everyday.py [--peer NOMAD] [--previous NOMAD] [--dev] [--rounds N] [WORK]...

Each program is the server and the client of its own host. The figures cover the whole host, with
systemd, D-Bus, journald and the tasks. Requests come from outside of it, on one connection.
"""

import argparse
import contextlib
import http.client
import json
import os
import socket
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

from bench_batch import ALONE, ROOT, cluster
from bench_servers import load, say
from everyday_jobs import VARIABLE, full_task_fields, make_job

TASKS = 30
OBJECTS = 500
COMMANDS = 20
# Work continues after the API has reported its result, so this many more seconds are counted.
AFTERMATH = 0.5
CONFIG = """
log_level = "info"
advertise {
  http = "127.0.0.1"
  rpc  = "127.0.0.1"
  serf = "127.0.0.1"
}
client {
  network_interface = "lo"
  options { "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean" }
}
plugin "raw_exec" {
  config { enabled = true }
}
"""
CGROUPS = {
    "host": "",
    "agent": "system.slice/nomad.service",
    "PID 1": "init.scope",
    "D-Bus": "system.slice/dbus.service",
    "journald": "system.slice/systemd-journald.service",
    "tasks": "nomad.slice",
}
OWN_CODE = "agent in user mode"
# These are milliseconds of CPU time, by OWN_CODE and the keys of CGROUPS.
Cost = dict[str, float]


class Side:
    """One program's agent on its own host."""

    def __init__(self, host: cluster.Host, binary: str, args: list[str]) -> None:
        self.host, self.binary = host, binary
        host.run("cp", f"{ROOT}/units/nomad.slice", "/run/systemd/system")
        agent = cluster.Agent(host, args, CONFIG + ALONE)
        agent.binary = binary
        agent.properties += ["TasksMax=infinity", "LimitNOFILE=65536"]
        agent.start().wait_nodes()
        self.connection = http.client.HTTPConnection("127.0.0.1")
        self.index = ""

    def connect(self) -> None:
        self.connection.close()
        with cluster.Namespace(self.host.leader):
            self.connection.sock = socket.create_connection(("127.0.0.1", 4646), timeout=300)
        self.connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def request(self, method: str, path: str, body: object = None) -> Any:
        self.connection.request(method, path, None if body is None else json.dumps(body).encode())
        response = self.connection.getresponse()
        text = response.read()
        assert response.status in (200, 204), f"{method} {path}: {text!r}"
        self.index = response.getheader("X-Nomad-Index", "")
        return json.loads(text) if text else None

    def wait_for(self, name: str, state: str) -> None:
        """Uses blocking queries, so that a slow program does not pay for more polls."""
        path = f"/v1/job/{name}/summary?index="
        self.index = "0"
        while (group := self.request("GET", path + self.index)["Summary"]["app"])[state] < TASKS:
            assert not group["Failed"], f"a task of {name} has failed"

    def purge(self, name: str) -> None:
        self.request("DELETE", f"/v1/job/{name}?purge=true")

    def cpu(self) -> Cost:
        top = Path(f"/proc/{self.host.leader}/root/sys/fs/cgroup")
        files = {name: top / path / "cpu.stat" for name, path in CGROUPS.items()}
        cost = {n: int(f.read_text().split()[1]) / 1e3 for n, f in files.items() if f.exists()}
        return cost | {OWN_CODE: int(files["agent"].read_text().split()[3]) / 1e3}

    @contextlib.contextmanager
    def measured(self, aftermath: float) -> Iterator[Cost]:
        time.sleep(AFTERMATH)
        cost: Cost = {}
        before = self.cpu()
        yield cost
        time.sleep(aftermath)
        cost.update({name: used - before.get(name, 0) for name, used in self.cpu().items()})


def run_tasks(side: Side, name: str, kind: str = "service", **task_fields: object) -> Cost:
    with side.measured(AFTERMATH) as cost:
        side.request("PUT", "/v1/jobs", make_job(name, TASKS, kind, **task_fields))
        side.wait_for(name, "Complete" if kind == "batch" else "Running")
    side.request("DELETE", f"/v1/job/{name}")
    side.wait_for(name, "Complete")
    side.purge(name)
    side.request("PUT", "/v1/client/gc")
    return cost


def run_full_tasks(side: Side, name: str) -> Cost:
    side.request("PUT", f"/v1/var/nomad/jobs/{name}", VARIABLE)
    return run_tasks(side, name, **full_task_fields(name))


@contextlib.contextmanager
def registered_jobs(side: Side, name: str, count: int) -> Iterator[Cost]:
    """The jobs have no instances, so that only their registration is measured."""
    with side.measured(0.05) as cost:
        for i in range(count):
            side.request("PUT", "/v1/jobs", make_job(f"{name}-{i}", 0))
    yield cost
    for i in range(count):
        side.purge(f"{name}-{i}")
    side.request("PUT", "/v1/system/gc")


def register_jobs(side: Side, name: str) -> Cost:
    with registered_jobs(side, name, OBJECTS) as cost:
        return cost


def write_variables(side: Side, name: str) -> Cost:
    with side.measured(0.05) as cost:
        for i in range(OBJECTS):
            side.request("PUT", f"/v1/var/{name}/{i}", VARIABLE)
    return cost


def list_jobs(side: Side, name: str, parameter: str) -> Cost:
    """Each request has another value for the parameter. The result is for one request."""
    with registered_jobs(side, name, OBJECTS), side.measured(0.005) as cost:
        for value in range(1000, 1000 + COMMANDS):
            path = f"/v1/jobs?prefix={name}&{parameter}={value}"
            assert len(side.request("GET", path)) == OBJECTS
    return {part: used / COMMANDS for part, used in cost.items()}


def command_cpu(argv: list[str]) -> float:
    """Returns the mean CPU time of the command in milliseconds."""
    seconds = 0.0
    for _ in range(COMMANDS):
        process = subprocess.Popen(
            argv, stdout=subprocess.DEVNULL, stderr=subprocess.STDOUT, env={}
        )
        _, process.returncode, usage = os.wait4(process.pid, 0)
        assert process.returncode == 0, f"{argv} has failed"
        seconds += usage.ru_utime + usage.ru_stime
    return seconds * 1e3 / COMMANDS


def run_status(side: Side, name: str) -> Cost:
    with registered_jobs(side, name, 10), side.measured(0.005) as cost:
        with cluster.Namespace(side.host.leader):
            own = command_cpu([side.binary, "job", "status"])
    return {"host": own + cost["host"] / COMMANDS, "agent": cost["agent"] / COMMANDS}


WORK: dict[str, tuple[str, Callable[[Side, str], Cost]]] = {
    "plain": (f"start {TASKS} plain tasks", run_tasks),
    "full": (f"start {TASKS} tasks with a service, an identity and a template", run_full_tasks),
    "batch": (f"{TASKS} batch runs of /bin/true", lambda side, n: run_tasks(side, n, "batch")),
    "register": (f"register {OBJECTS} jobs", register_jobs),
    "variables": (f"write {OBJECTS} variables", write_variables),
    "list": (f"list {OBJECTS} jobs with a new query", partial(list_jobs, parameter="per_page")),
    # The agent reuses no row for a request with a parameter that it does not know.
    "encode": (f"list {OBJECTS} jobs, encoding every row", partial(list_jobs, parameter="unknown")),
    "status": ("nomad job status", run_status),
}


def describe_ratios(ratios: list[float]) -> str:
    return f"{statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"


def compare(sides: dict[str, Side], work: str, rounds: int) -> None:
    """The first round warms up both sides, and is not counted."""
    title, run = WORK[work]
    costs: dict[str, list[Cost]] = {name: [] for name in sides}
    for number in range(rounds + 1):
        for name, side in sides.items():
            side.connect()
            cost = run(side, f"{work}-{number}")
            costs[name] += [cost] if number else []
    say(f"{title}; milliseconds of CPU time; load {load()}")
    for name, own in costs.items():
        parts = [f"{part} {statistics.median(c[part] for c in own):.2f}" for part in own[0]]
        ratios = [a["host"] / b["host"] for a, b in zip(own, costs["ours"])]
        say(f"  {name:<9}{describe_ratios(ratios):<25}{', '.join(parts)}")


def compare_startup(binary: str, rounds: int) -> None:
    commands = [binary, "version"], ["systemctl", "--version"]
    pairs = [[command_cpu(argv) for argv in commands] for _ in range(rounds)]
    ours, theirs = (statistics.median(one) for one in zip(*pairs))
    ratios = describe_ratios([a / b for a, b in pairs])
    say(f"nomad version: {ours:.2f} ms; systemctl --version: {theirs:.2f} ms; ratio {ratios}")


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--build", default=f"{ROOT}/build-bench", type=os.path.abspath)
    parser.add_argument("--peer", type=os.path.abspath, help="a binary of Nomad")
    parser.add_argument("--previous", type=os.path.abspath, help="the binary of an earlier build")
    parser.add_argument("--dev", action="store_true", help="development agents, without a disk")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("work", nargs="*", metavar="|".join(WORK))
    options = parser.parse_args()
    if unknown := set(options.work) - set(WORK):
        parser.error(f"unknown work: {' '.join(unknown)}")
    ours = f"{options.build}/nomad"
    binaries = {"ours": ours, "previous": options.previous, "nomad": options.peer}
    with contextlib.ExitStack() as cleanup:
        sides = {}
        for name in filter(binaries.get, binaries):
            data = cleanup.enter_context(tempfile.TemporaryDirectory(dir="/var/tmp"))
            host = cluster.Host(name, binds=[data])
            cleanup.callback(host.down)
            on_disk = ["-server", "-bootstrap-expect=1", "-client", f"-data-dir={data}/nomad"]
            args = ["-dev"] if options.dev else ["-bind=127.0.0.1", *on_disk]
            sides[name] = Side(host.up(), binaries[name], args)
        for work in options.work or WORK:
            compare(sides, work, options.rounds)
    compare_startup(ours, options.rounds)


if __name__ == "__main__":
    main()
