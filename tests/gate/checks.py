# SPDX-License-Identifier: Apache-2.0
"""The lint layer: checks of the source tree and of the builds that run no product code."""

import re
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import cycles
import lint
import unread_fields
from gate.builds import Builds
from gate.changes import Graph, changed_since, git
from gate.includes import forbidden_includes
from gate.manual import broken_links, unlisted_pages, untested_commands
from gate.process import PYTHON, ROOT, in_parallel, run
from gate.programs import list_programs
from gate.results import Results, say, say_time

REPEAT = "tests/run lint"
NO_HISTORY = "git cannot read the project's whole history in this checkout"
SOURCE_DIRECTORIES = ("src", "drivers", "fingerprint", "tests", "dist")
# These are Debian 12's versions. Later ones format macros differently, and report leaks and null
# pointers wherever an error path goes through a function of another file.
PINNED_VERSIONS = {"clang-format": "14.0", "cppcheck": "2.10"}
MAX_LINES = 1200
MAX_BINARY_BYTES = 5 << 20
LINT_BASE = "tests/lint-base"
# A change to one of these can cause findings in any file.
LINT_RULES = {".clang-tidy", "tests/lint.py"}
# Above this number of C files the run suggests a newer LINT_BASE.
MANY_FILES = 150


def read(name: str) -> str:
    return (ROOT / name).read_text(encoding="utf-8")


def all_files() -> list[str]:
    names = git("ls-files", "--cached", "--others", "--exclude-standard")
    if names is None:
        tops = (*SOURCE_DIRECTORIES, "docs")
        paths = (path for top in tops for path in (ROOT / top).rglob("*"))
        names = [str(path.relative_to(ROOT)) for path in paths if "node_modules" not in path.parts]
    return [name for name in names if (ROOT / name).is_file()]


def missing_licence_lines(code_files: list[str]) -> list[str]:
    bare = (n for n in code_files if "SPDX-License-Identifier" not in read(n).partition("\n")[0])
    return [f"{name}: the first line is no SPDX line" for name in bare]


def long_files(code_files: list[str]) -> list[str]:
    lengths = {name: read(name).count("\n") for name in code_files if name.endswith(".c")}
    return [f"{name}: {lines} lines" for name, lines in lengths.items() if lines > MAX_LINES]


def shell_syntax_errors(files: list[str]) -> list[str]:
    scripts = [name for name in files if (ROOT / name).read_bytes().startswith(b"#!/bin/bash")]
    return [line for name in scripts for line in run(["bash", "-n", name]).output.splitlines()]


def unknown_guards(files: list[str]) -> list[str]:
    """Returns the names in the table of tests/README.md that no test has."""
    table = read("tests/README.md").partition("## Bugs that orchestrators keep having")[2]
    rows = [row for row in table.splitlines() if row.startswith("| ")]
    known = {name.removeprefix("tests/") for name in files} | set(files)
    for name in files:
        if re.match(r"tests/.*\.(c|py)$", name):
            known.update(re.findall(r"\w+", read(name)))
    named = re.findall(r"`([^`]+)`", "\n".join(rows))
    unknown = [f"tests/README.md: there is no {name}" for name in named if name not in known]
    return unknown if named else ["tests/README.md: the table of guards is missing"]


def format_errors(code_files: list[str]) -> list[str] | None:
    """Checks the files that changed since .clang-format did. The others follow its older rules."""
    commit = git("log", "-1", "--format=%H", "--", ".clang-format")
    changed = changed_since(commit[0]) if commit else None
    # In a shallow clone every file seems to come from its oldest commit.
    if changed is None or git("rev-parse", "--is-shallow-repository") != ["false"]:
        return None
    done = run(["clang-format", "--dry-run", "-Werror", *sorted({*code_files} & {*changed})])
    errors = [line for line in done.output.splitlines() if "error:" in line]
    return errors or ([] if done.ok else [f"clang-format: {done.status}"])


def oversized_binary(release: Path) -> list[str]:
    with tempfile.TemporaryDirectory() as work:
        done = run(["strip", "-o", f"{work}/nomad", release / "nomad"])
        size = Path(work, "nomad").stat().st_size if done.ok else 0
    return [f"{size} bytes stripped"] if size > MAX_BINARY_BYTES else done.output.splitlines()


def manual_page_warnings(release: Path) -> list[str]:
    with tempfile.TemporaryDirectory() as work:
        made = run([release / "docs/manual", work, "2026-01-01", "0"])
        pages = [*sorted(Path(work).glob("man*/*")), *(ROOT / "docs").glob("*.[1-8]")]
        found = run(["mandoc", "-T", "lint", "-W", "warning", *pages])
    return (made.output + found.output).splitlines()


def programs_without_layer(sanitized: Path) -> list[str]:
    lost = (p.name for p in list_programs(sanitized) if not {"unit", "sim"} & {*p.suites})
    return [f"{name}: its test() needs suite 'unit' or 'sim', or it never runs" for name in lost]


def runner_test_failures() -> list[str]:
    done = run([PYTHON, "-m", "pytest", "-q", "--tb=short", "-p", "no:cacheprovider", "tests/gate"])
    return [] if done.ok else done.tail(40).splitlines()


def changed_for_lint() -> list[str] | None:
    """Returns the changes since the commit in LINT_BASE, or None if everything must be linted."""
    changed = changed_since(read(LINT_BASE).split()[-1])
    return None if changed is None or LINT_RULES & {*changed} else changed


def python_findings() -> list[str] | None:
    added = lint.added_files()
    return None if added is None else lint.python_findings(added)


def is_pinned_version(tool: str, results: Results) -> bool:
    """Counts a skip if the system has another version of the tool."""
    found = re.search(r"\d+\.\d+", run([tool, "--version"]).output)
    if not found:
        results.fail(f"lint {tool}", "it does not tell its version", REPEAT)
    elif found[0] != PINNED_VERSIONS[tool]:
        results.skip(f"lint {tool}", "the system has another version than Debian 12", REPEAT)
    return found is not None and found[0] == PINNED_VERSIONS[tool]


def c_findings(changed: list[str] | None, sanitized: Path, cppcheck: bool) -> list[str] | None:
    added = lint.added_files()
    if added is None:
        return None
    names = [name for name in added if name.endswith(".c")]
    if changed is not None:
        names = sorted({*names} & Graph.load(sanitized).sources_using(changed))
    say(f"  linting {len(names)} C files")
    if len(names) > MANY_FILES:
        say(f"  After this run has passed, put its commit into {LINT_BASE} to lint fewer.")
    return lint.c_findings(names, [name for name in added if name.endswith(".h")], cppcheck)


def run_checks(builds: Builds, results: Results, changed: list[str] | None) -> None:
    """The C linters read the changed files and the users of changed headers; with None, all."""
    queued: list[Callable[[], None]] = []

    def check(name: str, find: Callable[..., list[str] | None], *arguments: object) -> None:
        queued.append(lambda: run_check(name, find, *arguments))

    def run_queued() -> None:
        in_parallel(lambda call: call(), queued)
        queued.clear()

    def run_check(name: str, find: Callable[..., list[str] | None], *arguments: object) -> None:
        began = time.monotonic()
        findings = find(*arguments)
        say_time(name, time.monotonic() - began)
        if findings is None:
            results.skip(f"lint {name}", NO_HISTORY, REPEAT)
        elif findings:
            output = "\n".join(findings[:60])
            results.fail(f"lint {name}", f"{len(findings)} findings", REPEAT, output)
        else:
            results.ok()

    files = all_files()
    code = [n for n in files if n.split("/")[0] in SOURCE_DIRECTORIES and n.endswith((".c", ".h"))]
    if is_pinned_version("clang-format", results):
        check("format", format_errors, code)
    check("licence lines", missing_licence_lines, code)
    check("file length", long_files, code)
    check("includes", forbidden_includes, code)
    check("shell syntax", shell_syntax_errors, files)
    check("tests/README.md", unknown_guards, files)
    check("Markdown links", broken_links, ROOT, files)
    check("index of the manual", unlisted_pages, ROOT)
    check("commands in the manual", untested_commands, ROOT)
    check("web interface", lint.page_findings)
    check("Python linter", python_findings)
    check("Python types", lint.type_findings)
    check("tests of the runner", runner_test_failures)
    run_queued()
    if release := builds.get("release"):
        check("binary size", oversized_binary, release)
        check("manual pages", manual_page_warnings, release)
    if sanitized := builds.get("sanitized"):
        check("test suites", programs_without_layer, sanitized)
        check("unread fields", unread_fields.findings, sanitized)
        check("call cycles", cycles.problems, sanitized.name)
        check("C linters", c_findings, changed, sanitized, is_pinned_version("cppcheck", results))
    run_queued()
