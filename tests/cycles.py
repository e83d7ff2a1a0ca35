# SPDX-License-Identifier: Apache-2.0
"""Files of one directory that call each other in a circle: who changes one must know them all.

The numbers below may only fall."""

import collections
import json
import os
import subprocess

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))

# Files in a circle, by directory; 0 where nothing is said.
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
    "src/sched": 4,
    "src/server": 7,
    "src/server/controllers": 2,
    "src/server/methods": 2,
    "src/systemd": 5,
    "src/template": 3,
}

Graph = dict[str, set[str]]


def symbols(build: str) -> dict[str, tuple[set[str], set[str]]]:
    """What each source file defines and what it wants, from its object file."""
    with open(f"{ROOT}/{build}/compile_commands.json", encoding="utf-8") as file:
        commands = json.load(file)
    objects = {
        c["output"]: os.path.relpath(os.path.join(c["directory"], c["file"]), ROOT)
        for c in commands
    }
    mine = [o for o, source in objects.items() if source.startswith(("src/", "drivers/"))]
    mine = [o for o in mine if os.path.exists(f"{ROOT}/{build}/{o}")]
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
    """Who uses whom, within a directory."""
    files = symbols(build)
    homes: dict[tuple[str, str], str] = {}
    for file, (defined, _) in files.items():
        for symbol in defined:
            homes[os.path.dirname(file), symbol] = file
    return {
        file: {homes[key] for s in wanted if (key := (os.path.dirname(file), s)) in homes} - {file}
        for file, (_, wanted) in files.items()
    }


def reach(graph: Graph, start: str) -> set[str]:
    """All that a file leads to."""
    seen: set[str] = set()
    todo = [start]
    while todo:
        for other in graph[todo.pop()] - seen:
            seen.add(other)
            todo.append(other)
    return seen


def circles(build: str) -> dict[str, list[str]]:
    """Files that lead back to themselves, by directory."""
    graph = calls(build)
    found: dict[str, list[str]] = collections.defaultdict(list)
    for file in sorted(graph):
        if file in reach(graph, file):
            found[os.path.dirname(file)].append(os.path.basename(file))
    return found


def problems(build: str) -> list[str]:
    """Directories whose number is not the one above."""
    found = circles(build)
    said = []
    for home in sorted(ALLOWED.keys() | found.keys()):
        files, most = found.get(home, []), ALLOWED.get(home, 0)
        if len(files) > most:
            said.append(
                f"{home}: {len(files)} files call each other in a circle, not {most}: "
                + " ".join(files)
            )
        elif len(files) < most:
            said.append(f"tests/cycles.py: {home} has {len(files)}, not {most}: say so there")
    return said


if __name__ == "__main__":
    for directory, names in sorted(circles("build-san").items()):
        print(f"{directory}: {len(names)}: {' '.join(names)}")
