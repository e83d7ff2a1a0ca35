# SPDX-License-Identifier: Apache-2.0
"""Runs linters on the files added since the first release. Older files are exempt.

`tests/run lint` calls them. The C linters use the compile commands of build-san.
"""

import json
import os
import re
import shlex
import sys

from gate.process import ROOT, run

FIRST_RELEASE = "1be882c"
TIDY_COMMANDS = "build-san/lint"
CPPCHECK = ["--enable=warning,performance,portability", "--std=c11", "--inline-suppr", "--quiet"]
CPPCHECK += ["--suppress=missingIncludeSystem", "--suppress=nullPointerRedundantCheck"]
CPPCHECK += ["--template={file}:{line}: {message} [{id}]", "-D_GNU_SOURCE", "-Isrc", "-I."]
# The tools around the tests. The tests themselves need no type annotations.
TYPED = ["tests/runner.py", "tests/cluster/installation.py", "tests/cluster/peers.py"]
TYPED += ["tests/cluster/peer_servers.py", "tests/cluster/consul_login.py"]
TYPED += ["tests/support/work_count.py", "tests/cluster/ledger.py"]
# This script imports seeds.py under another name than the runner, so mypy reads it separately.
TYPED_ALONE = ["tests/sim/mutants.py"]


def added_files() -> list[str] | None:
    """Returns the files added (not moved) since the first release, or None without Git history."""
    added = run(
        ["git", "diff", "--name-only", "--diff-filter=A", "--find-renames=40%", FIRST_RELEASE]
    )
    if not added.ok:
        return None
    untracked = run(["git", "ls-files", "--others", "--exclude-standard"])
    names = (added.output + untracked.output).splitlines()
    return [name for name in names if os.path.isfile(f"{ROOT}/{name}")]


def write_commands() -> dict[str, str]:
    """Writes the compile commands for clang-tidy without precompiled headers, which would hide
    missing includes. Returns the commands that had such a header, by their source files."""
    entries = json.loads((ROOT / "build-san/compile_commands.json").read_text(encoding="utf-8"))
    changed = {}
    for entry in entries:
        entry["command"], had_header = re.subn(r" -include-pch \S+", "", entry["command"])
        if had_header:
            changed[entry["file"].removeprefix("../")] = entry["command"]
    (ROOT / TIDY_COMMANDS).mkdir(exist_ok=True)
    (ROOT / TIDY_COMMANDS / "compile_commands.json").write_text(json.dumps(entries), "utf-8")
    return changed


def parse(command: str) -> list[str]:
    """Returns the compiler's errors for a compile command, and writes no file."""
    argv = shlex.split(command)
    done = run([*argv[: argv.index("-MD")], "-fsyntax-only", argv[-1]], cwd=ROOT / "build-san")
    return [] if done.ok else [*done.output.splitlines(), f"{argv[-1]}: {done.status}"]


def tidy(sources: list[str], headers: list[str]) -> list[str]:
    """Returns the findings in the sources, and in those of the headers that they include."""
    argv = ["clang-tidy", "-p", TIDY_COMMANDS, "--quiet", "--extra-arg=-Wno-unknown-warning-option"]
    argv += ["--header-filter=/(" + "|".join(map(re.escape, headers)) + ")$"]
    done = run(argv + sources)
    found = [line for line in done.output.splitlines() if re.search(r": (error|warning): ", line)]
    return found or ([] if done.ok else [f"{' '.join(sources)}: clang-tidy: {done.status}"])


def cppcheck(name: str) -> list[str]:
    return run(["cppcheck", *CPPCHECK, name]).output.splitlines()


def python_findings(names: list[str]) -> list[str]:
    sources = [name for name in names if name.endswith(".py")]
    if not sources:
        return []
    # E203 and W503 contradict the formatter's style.
    argv = [sys.executable, "-m", "flake8", "--max-line-length=100", "--extend-ignore=E203,W503"]
    return run(argv + sources).output.splitlines()


def type_findings() -> list[str]:
    """Checks the files in TYPED and the modules that they import."""
    options = ["--strict", "--cache-dir=build/mypy-cache", "--no-error-summary"]
    found = []
    for files in (TYPED, TYPED_ALONE):
        done = run([sys.executable, "-m", "mypy", *options, *files])
        found += [] if done.ok else done.output.splitlines() or [f"mypy: {done.status}"]
    return found


def page_findings() -> list[str]:
    """Runs the type checker, the linter and the formatter on the web UI."""
    found = []
    for tool, *args in (
        ["tsc", "-p", "tests/ui"],
        ["eslint", "-c", "tests/ui/eslint.config.js", "src/ui", "tests/ui"],
        ["prettier", "--print-width=100", "--no-editorconfig", "--check", "src/ui", "tests/ui"],
    ):
        done = run([f"tests/ui/node_modules/.bin/{tool}", *args])
        found += [] if done.ok else [f"{tool}: {done.status}", *done.output.splitlines()]
    return found
