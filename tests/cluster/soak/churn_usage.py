# SPDX-License-Identifier: Apache-2.0
"""Measures the resources that an agent uses on its host, and decides whether they level off."""

import itertools
import statistics
from pathlib import Path

from cluster import Agent
from jobs import metric

# A sample maps an agent's role and a quantity to its value.
Sample = dict[tuple[str, str], int]

WARM_UP_DAYS = 1
# This is the growth per day at which a quantity fails. The limit of the heap is 140 bytes for an
# operation that runs 120 times a day. Resident memory includes the gaps in the heap, and the Raft
# log grows and shrinks by whole segments. The relay adds a worker thread with three descriptors
# whenever all of its workers are blocked.
LIMITS = {"heap KiB": 16, "agent RSS KiB": 512, "helper RSS KiB": 24}
LIMITS |= {"Raft log KiB": 256, "data KiB": 4, "runtime KiB": 4}
LIMITS |= {"relay threads": 1, "relay descriptors": 3, "relay RSS KiB": 128}
COUNT_LIMIT = 0.5

FILES = "find %s -printf '%%y %%s %%f\\n'"
CLIENT_LISTS = {
    "units": "systemctl list-units --all --plain --no-legend 'nomad*' '*nomad*.mount'",
    "unit files": "find /run/systemd/transient",
    "mounts": "cat /proc/1/mountinfo",
    "cgroups": "find /sys/fs/cgroup/nomad.slice -type d",
    "interfaces": "ls /sys/class/net",
    "firewall lines": "nft list ruleset",
}


def output_lines(agent: Agent, script: str) -> list[str]:
    return list(agent.host.run("sh", "-c", script).stdout.splitlines())


def measure_process(agent: Agent, unit: str, name: str) -> dict[str, int]:
    pid = agent.host.unit(unit, "MainPID")["MainPID"]
    process = Path(f"/proc/{agent.host.leader}/root/proc/{pid}")
    status = dict(line.split(":", 1) for line in (process / "status").read_text().splitlines())
    return {
        f"{name} RSS KiB": int(status["RssAnon"].split()[0]),
        f"{name} descriptors": len(list((process / "fd").iterdir())),
        f"{name} threads": int(status["Threads"]),
    }


def measure_directory(agent: Agent, path: str, name: str) -> dict[str, int]:
    entries = [line.split(" ", 2) for line in output_lines(agent, FILES % path)]
    log = [int(size) for _, size, file in entries if file.startswith("wal-")]
    total = sum(int(size) for kind, size, _ in entries if kind == "f")
    usage = {f"{name} KiB": (total - sum(log)) >> 10, f"{name} files": len(entries) - len(log)}
    return usage | ({"Raft log KiB": sum(log) >> 10} if log else {})


def measure_agent(agent: Agent) -> dict[str, int]:
    usage = {"heap KiB": int(metric(agent, "nomad.runtime.alloc_bytes")) >> 10}
    usage |= measure_process(agent, agent.unit, "agent")
    usage |= measure_directory(agent, agent.data_dir, "data")
    return usage | measure_directory(agent, "/run/nomad", "runtime")


def measure_client(agent: Agent) -> dict[str, int]:
    usage = measure_agent(agent)
    for name in ("relay", "helper"):
        usage |= measure_process(agent, f"nomad-{name}", name)
    return usage | {name: len(output_lines(agent, script)) for name, script in CLIENT_LISTS.items()}


def daily_growth(values: list[int]) -> float:
    """Returns the median slope of all pairs of days (Theil-Sen), which ignores one outlier."""
    pairs = itertools.combinations(enumerate(values[WARM_UP_DAYS:]), 2)
    return statistics.median((b - a) / (j - i) for (i, a), (j, b) in pairs)


def limit_of(quantity: str) -> float:
    return LIMITS.get(quantity, COUNT_LIMIT)


def growing_quantities(week: list[Sample]) -> list[tuple[str, str]]:
    return [key for key in week[0] if daily_growth([day[key] for day in week]) >= limit_of(key[1])]


def format_table(week: list[Sample]) -> str:
    rows = [["", *(f"day {day + 1}" for day in range(len(week))), "per day", "limit"]]
    for key in week[0]:
        values = [day[key] for day in week]
        growth = f"{daily_growth(values):+.1f}"
        rows.append([": ".join(key), *map(str, values), growth, str(limit_of(key[1]))])
    return "\n".join(f"{name:30}" + "".join(f"{c:>8}" for c in cells) for name, *cells in rows)
