# SPDX-License-Identifier: Apache-2.0
"""Finds source files that call each other in a cycle, within a directory or across directories.

Such files can only be understood together, so the limits below may only be lowered."""

import collections
import json
import os
import subprocess

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))

# The number of files in cycles, by the closest directory that contains the whole cycle.
ALLOWED = {
    "drivers/docker": 4,
    "src/agent": 4,
    "src/client/alloc": 4,
    "src/client/node": 5,
    "src/client/task": 3,
    "src/gossip": 8,
    "src/hcl": 20,
    "src/http": 4,
    "src/jobspec": 3,
    "src/launcher": 2,
    "src/net": 5,
    "src/raft": 7,
    "src/raft-io": 5,
    "src/rpc": 5,
    "src/server": 2,
    "src/server/controllers": 2,
    "src/server/methods": 2,
    "src/systemd": 5,
    "src/template": 3,
}

PRODUCT = ("src/", "drivers/", "fingerprint/")

Graph = dict[str, set[str]]


def symbols(build: str) -> dict[str, tuple[set[str], set[str]]]:
    """Returns the symbols that each source file defines and those that it uses."""
    with open(f"{ROOT}/{build}/compile_commands.json", encoding="utf-8") as file:
        commands = json.load(file)
    objects = {
        c["output"]: os.path.relpath(os.path.join(c["directory"], c["file"]), ROOT)
        for c in commands
    }
    mine = [o for o, source in objects.items() if source.startswith(PRODUCT)]
    mine = [o for o in mine if o.endswith(".o") and os.path.exists(f"{ROOT}/{build}/{o}")]
    text = subprocess.run(
        ["nm", "-A", "-g", *mine], cwd=f"{ROOT}/{build}", capture_output=True, text=True, check=True
    ).stdout
    found: dict[str, tuple[set[str], set[str]]] = collections.defaultdict(lambda: (set(), set()))
    for line in text.splitlines():
        name, _, rest = line.partition(":")
        *_, kind, symbol = rest.split()
        found[objects[name]][kind in "Uw"].add(symbol)
    return found


def calls(build: str) -> Graph:
    """Returns the files that each file uses."""
    files = symbols(build)
    owners: Graph = collections.defaultdict(set)
    for file, (defined, _) in files.items():
        for symbol in defined:
            owners[symbol].add(file)

    def owner(symbol: str, user: str) -> str:
        """Separate programs can define the same symbol, and the nearest file is then meant."""
        return max(sorted(owners[symbol]), key=lambda file: len(os.path.commonpath([file, user])))

    return {
        file: {owner(symbol, file) for symbol in used if symbol in owners} - {file}
        for file, (_, used) in files.items()
    }


def reach(graph: Graph, start: str) -> set[str]:
    """Returns the files that a file uses directly or indirectly."""
    seen: set[str] = set()
    todo = [start]
    while todo:
        for other in graph[todo.pop()] - seen:
            seen.add(other)
            todo.append(other)
    return seen


def cycles(graph: Graph) -> dict[str, list[str]]:
    """Returns the files in cycles, by the closest directory that contains the whole cycle."""
    reached = {file: reach(graph, file) for file in graph}
    found: dict[str, list[str]] = collections.defaultdict(list)
    for file in sorted(graph):
        if members := [other for other in reached[file] if file in reached[other]]:
            home = os.path.commonpath(members) or "."
            found[home].append(os.path.relpath(file, home))
    return found


def problems(build: str) -> list[str]:
    """Reports each directory whose count differs from ALLOWED."""
    found = cycles(calls(build))
    messages = []
    for home in sorted(ALLOWED.keys() | found.keys()):
        files, limit = found.get(home, []), ALLOWED.get(home, 0)
        if len(files) > limit:
            messages.append(
                f"{home}: {len(files)} files are in call cycles, and the limit is {limit}: "
                + " ".join(files)
            )
        elif len(files) < limit:
            messages.append(f"tests/cycles.py: lower the limit of {home} to {len(files)}")
    return messages


if __name__ == "__main__":
    for directory, names in sorted(cycles(calls("build-san")).items()):
        print(f"{directory}: {len(names)}: {' '.join(names)}")
