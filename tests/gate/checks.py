# SPDX-License-Identifier: Apache-2.0
"""The lint layer: checks of the source tree and of the builds that run no product code."""

import math
import re
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import cycles
import lint
import unread_fields
from gate import tiers
from gate.builds import Builds
from gate.changes import Graph, changed_since, git
from gate.includes import forbidden_includes
from gate.manual import broken_links, unlisted_pages, untested_commands
from gate.mutation import outdated_mutants
from gate.pools import COMPUTE
from gate.process import PYTHON, ROOT, run
from gate.programs import list_programs
from gate.results import Results

REPEAT = "tests/run lint"
NO_HISTORY = "git cannot read the project's whole history in this checkout"
SOURCE_DIRECTORIES = ("src", "drivers", "fingerprint", "tests", "dist")
# These are Debian 12's versions. Later ones format macros differently, and report leaks and null
# pointers wherever an error path goes through a function of another file.
PINNED_VERSIONS = {"clang-format": "14.0", "cppcheck": "2.10"}
MAX_LINES = 1200
MAX_BINARY_BYTES = 8 << 20
# A fresh clone does not differ from its upstream branch, so the gate also lints this many commits.
LINTED_COMMITS = 50
FILES_PER_LINTER = 10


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


def guard_rows() -> list[list[str]]:
    """Returns the names in each row of the tables of guards in tests/README.md."""
    tables = read("tests/README.md").partition("## Bugs that orchestrators keep having")[2]
    rows = (re.findall(r"`([^`]+)`", row) for row in tables.splitlines() if row.startswith("| "))
    return [names for names in rows if names]


def unknown_guards(files: list[str]) -> list[str]:
    """Returns the names in the table of tests/README.md that no test has."""
    known = {name.removeprefix("tests/") for name in files} | set(files)
    for name in files:
        if re.match(r"tests/.*\.(c|py)$", name):
            known.update(re.findall(r"\w+", read(name)))
    named = [name for row in guard_rows() for name in row]
    unknown = [f"tests/README.md: there is no {name}" for name in named if name not in known]
    return unknown if named else ["tests/README.md: the table of guards is missing"]


def tier_errors(files: list[str]) -> list[str]:
    """Each row of guards needs a test in the gate."""
    extended: set[str] = set()
    for name in files:
        if re.fullmatch(r"tests/(cluster|vm)/\w+\.py", name) and "mark.extended" in read(name):
            extended |= tiers.extended_functions(read(name))
            if tiers.is_all_extended(read(name)):
                extended.add(name.removeprefix("tests/"))
    rows = (", ".join(row) for row in guard_rows() if {*row} <= extended)
    return [f"tests/README.md: the gate runs none of {row}" for row in rows]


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


def symbols_of_shared_suites(sanitized: Path) -> list[str]:
    """A global symbol of one test file would replace the product's in all files of its program."""
    commands = (program.argv for program in list_programs(sanitized) if len(program.argv) > 1)
    objects = [f"{argv[0]}.p/{argv[1]}.o" for argv in commands if argv[1].endswith(".c")]
    lines = run(["nm", "-A", "--extern-only", "--defined-only", *objects]).output.splitlines()
    return [f"{line}: see tests/unit/suite.h" for line in lines if "__asan_" not in line]


def runner_test_failures() -> list[str]:
    done = run([PYTHON, "-m", "pytest", "-q", "--tb=short", "-p", "no:cacheprovider", "tests/gate"])
    return [] if done.ok else done.tail(40).splitlines()


def changed_for_lint() -> list[str] | None:
    """Returns the changes since the upstream branch and those of the last commits, or None if
    everything must be linted."""
    recent = f"HEAD~{LINTED_COMMITS}"
    return changed_since((git("merge-base", recent, "@{upstream}") or [recent])[0])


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


def count_findings(name: str, findings: list[str] | None, results: Results, repeat: str) -> None:
    if findings is None:
        results.skip(f"lint {name}", NO_HISTORY, repeat)
    elif findings:
        results.fail(f"lint {name}", f"{len(findings)} findings", repeat, "\n".join(findings[:60]))
    else:
        results.ok()


def sources_to_lint(changed: list[str], sources: list[str], graph: Graph) -> list[str]:
    """Returns the changed sources, and enough others that each changed header is read once."""
    chosen = {*sources} & {*changed}
    for header in (name for name in changed if name.endswith(".h")):
        users = {*sources} & graph.sources_using([header])
        if users and not users & chosen:
            chosen.add(min(users))
    return sorted(chosen)


def run_c_linters(builds: Builds, results: Results, changed: list[str] | None) -> None:
    """Lints the changed files, or with None all. Those of the first release are only parsed."""
    if not (sanitized := builds.get("sanitized")):
        return
    if (added := lint.added_files()) is None:
        results.skip("lint C linters", NO_HISTORY, REPEAT)
        return
    commands = lint.write_commands()
    headers = [name for name in added if name.endswith(".h")]
    sources = [name for name in added if name.endswith(".c")]
    older = sorted(n for n in commands.keys() - added if changed is None or n in changed)
    if changed is not None:
        sources = sources_to_lint(changed, sources, Graph.load(sanitized))
    with_cppcheck = is_pinned_version("cppcheck", results)
    seconds = []

    def lint_from(first: int) -> list[str]:
        began, names = time.monotonic(), (sources + older)[first : first + FILES_PER_LINTER]
        found = [line for name in names if name in older for line in lint.parse(commands[name])]
        names = [name for name in names if name not in older]
        found += lint.tidy(names, headers) if names else []
        found += [line for name in names if with_cppcheck for line in lint.cppcheck(name)]
        seconds.append(time.monotonic() - began)
        return found

    found = COMPUTE.map(lint_from, range(0, len(sources + older), FILES_PER_LINTER))
    results.report_time("lint", "C linters", sum(seconds), f"{len(sources)} files")
    findings = list(dict.fromkeys(line for lines in found for line in lines))
    count_findings("C linters", findings, results, f"{REPEAT} all" if changed is None else REPEAT)


def run_checks(builds: Builds, results: Results, changed: list[str] | None) -> None:
    """Only the C linters are limited to the changed files."""
    queued: dict[str, Callable[[], list[str] | None]] = {}

    def check(name: str, find: Callable[..., list[str] | None], *arguments: object) -> None:
        queued[name] = lambda: find(*arguments)

    def run_queued() -> None:
        # These checks go before other work, because they are short and fail most often.
        COMPUTE.map(run_check, queued, lambda _: math.inf)
        queued.clear()

    def run_check(name: str) -> None:
        began = time.monotonic()
        findings = queued[name]()
        results.report_time("lint", name, time.monotonic() - began)
        count_findings(name, findings, results, REPEAT)

    files = all_files()
    code = [n for n in files if n.split("/")[0] in SOURCE_DIRECTORIES and n.endswith((".c", ".h"))]
    if is_pinned_version("clang-format", results):
        check("format", format_errors, code)
    check("licence lines", missing_licence_lines, code)
    check("file length", long_files, code)
    check("includes", forbidden_includes, code)
    check("shell syntax", shell_syntax_errors, files)
    check("tests/README.md", unknown_guards, files)
    check("tiers", tier_errors, files)
    check("mutants", outdated_mutants)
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
        check("shared test programs", symbols_of_shared_suites, sanitized)
        check("unread fields", unread_fields.findings, sanitized)
        check("call cycles", cycles.problems, sanitized.name)
    run_queued()
    run_c_linters(builds, results, changed)
