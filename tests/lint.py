# SPDX-License-Identifier: Apache-2.0
"""Linters for files that came after the first release; those that it had keep their shape.

`tests/run lint` calls them. The C linters use the compile commands of build-san.
"""

import concurrent.futures
import os
import re
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
FIRST_RELEASE = "1be882c"
CPPCHECK = ["--enable=warning,performance,portability", "--std=c11", "--inline-suppr", "--quiet"]
CPPCHECK += ["--suppress=missingIncludeSystem", "--suppress=nullPointerRedundantCheck"]
CPPCHECK += ["--template={file}:{line}: {message} [{id}]", "-D_GNU_SOURCE", "-Isrc", "-I."]
# The tools around the tests. The tests themselves need no type annotations.
TYPED = ["tests/runner.py", "tests/cluster/installation.py", "tests/cluster/peers.py"]
TYPED += ["tests/cluster/peer_servers.py", "tests/cluster/consul_login.py"]


def output(argv: list[str]) -> tuple[int, str]:
    done = subprocess.run(
        argv,
        cwd=ROOT,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        errors="replace",
        check=False,
    )
    return done.returncode, done.stdout


def added_files() -> list[str] | None:
    """What the first release did not have, moved files left out; None without its history."""
    code, text = output(
        ["git", "diff", "--name-only", "--diff-filter=A", "--find-renames=40%", FIRST_RELEASE]
    )
    if code != 0:
        return None
    fresh = output(["git", "ls-files", "--others", "--exclude-standard"])[1]
    names = (text + fresh).splitlines()
    return [name for name in names if os.path.isfile(f"{ROOT}/{name}")]


def tidy(name: str, headers: list[str]) -> list[str]:
    argv = ["clang-tidy", "-p", "build-san", "--quiet", "--extra-arg=-Wno-unknown-warning-option"]
    argv += ["--header-filter=/(" + "|".join(map(re.escape, headers)) + ")$"]
    code, text = output(argv + [name])
    found = [line for line in text.splitlines() if re.search(r": (error|warning): ", line)]
    return found or ([f"{name}: clang-tidy ended with {code}"] if code else [])


def cppcheck(name: str) -> list[str]:
    return output(["cppcheck", *CPPCHECK, name])[1].splitlines()


def c_findings(sources: list[str], headers: list[str], with_cppcheck: bool) -> list[str]:
    """Returns the findings in the sources, and in those of the headers that they include."""
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        found = [*pool.map(lambda n: tidy(n, headers), sources)]
        found += pool.map(cppcheck, sources) if with_cppcheck else []
    return list(dict.fromkeys(line for lines in found for line in lines))


def python_findings(names: list[str]) -> list[str]:
    sources = [name for name in names if name.endswith(".py")]
    if not sources:
        return []
    # E203 and W503 contradict the formatter's style.
    argv = [sys.executable, "-m", "flake8", "--max-line-length=100", "--extend-ignore=E203,W503"]
    return output(argv + sources)[1].splitlines()


def type_findings() -> list[str]:
    """Checks the files in TYPED and the modules that they import."""
    options = ["--strict", "--cache-dir=build/mypy-cache", "--no-error-summary"]
    code, text = output([sys.executable, "-m", "mypy", *options, *TYPED])
    return (text.splitlines() or [f"mypy ended with {code}"]) if code else []


def page_findings() -> list[str]:
    """Of the web interface: types, linter and format."""
    found = []
    for tool, *args in (
        ["tsc", "-p", "tests/ui"],
        ["eslint", "-c", "tests/ui/eslint.config.js", "src/ui", "tests/ui"],
        ["prettier", "--print-width=100", "--no-editorconfig", "--check", "src/ui", "tests/ui"],
    ):
        code, text = output([f"tests/ui/node_modules/.bin/{tool}", *args])
        found += [f"{tool} ended with {code}", *text.splitlines()] if code else []
    return found
