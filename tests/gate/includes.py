# SPDX-License-Identifier: Apache-2.0
"""Checks #include lines against the table of directories in docs/source-layout.md."""

import re

from gate.process import ROOT


def use_table() -> dict[str, set[str]]:
    """Returns the directories that each directory may use, directly or through another."""
    direct = {}
    with open(f"{ROOT}/docs/source-layout.md", encoding="utf-8") as text:
        for line in text:
            row = re.match(r"\| `(?:src/)?([a-z/-]+)` \|.*\|([a-z, /-]*)\|$", line)
            if row:
                direct[row[1]] = {name.strip() for name in row[2].split(",") if name.strip()}
    allowed = {}
    for name in direct:
        reach, todo = {name}, [name]
        while todo:
            for other in direct.get(todo.pop(), ()):
                if other not in reach:
                    reach.add(other)
                    todo.append(other)
        allowed[name] = reach
    return allowed


def module_of(path: str, allowed: dict[str, set[str]]) -> str | None:
    """Returns the longest row above a path: client/task for client/task/attempt.h."""
    parts = path.split("/")
    prefixes = ("/".join(parts[:n]) for n in (2, 1) if len(parts) > n)
    return next((prefix for prefix in prefixes if prefix in allowed), None)


def forbidden_includes(code_files: list[str]) -> list[str]:
    allowed = use_table()
    problems = [
        f"docs/source-layout.md: {one} and {other} use each other"
        for one in allowed
        for other in allowed[one]
        if one < other and one in allowed.get(other, ())
    ]
    for name in code_files:
        path = name.removeprefix("src/")
        if path.split("/")[0] in ("tests", "dist", "main.c"):
            continue
        home = module_of(path, allowed)
        if not home:
            problems.append(f"{name}: {path.split('/')[0]} has no row in docs/source-layout.md")
            continue
        with open(f"{ROOT}/{name}", encoding="utf-8") as source:
            for used in re.findall(r'^#include "([a-z-]+/[^"]+)"', source.read(), re.M):
                if module_of(used, allowed) not in allowed[home]:
                    problems.append(f"{name}: includes {used}, which {home} may not use")
    return problems
