# SPDX-License-Identifier: Apache-2.0
"""Each test belongs to one tier: the gate, or the extended run.

A test on real hosts is in the extended run if it has the pytest marker "extended".
"""

import ast
import re
from pathlib import Path

from gate.process import PYTHON, run

GATE, EXTENDED = "gate", "extended"
BOTH = (GATE, EXTENDED)
MARKER = "pytest.mark.extended"

Tiers = tuple[str, ...]


def pytest_arguments(tiers: Tiers) -> list[str]:
    return [] if tiers == BOTH else ["-m", "extended" if EXTENDED in tiers else "not extended"]


def is_all_extended(source: str) -> bool:
    return bool(re.search(rf"^pytestmark = {re.escape(MARKER)}$", source, re.M))


def files_with_tests(directory: Path, files: list[str], tier: str) -> set[str]:
    argv = [PYTHON, "-m", "pytest", "--collect-only", "-qq", "--assert=plain"]
    argv += ["-p", "no:cacheprovider", *pytest_arguments((tier,)), *files]
    return set(re.findall(r"^(?:\S*/)?(test_\w+\.py): \d+$", run(argv, cwd=directory).output, re.M))


def select_files(directory: Path, files: list[str], tiers: Tiers) -> list[str]:
    """Leaves out the files whose tests are all in the other tier. A file in which pytest finds no
    test at all stays, so that it fails."""
    if tiers == BOTH:
        return files
    rest = sorted({*files} - files_with_tests(directory, files, tiers[0]))
    other = EXTENDED if GATE in tiers else GATE
    elsewhere = files_with_tests(directory, rest, other) if rest else set()
    return [file for file in files if file not in elsewhere]


def extended_functions(source: str) -> set[str]:
    """Returns the test functions of a file that have no case in the gate."""
    return {
        node.name
        for node in ast.parse(source).body
        if isinstance(node, ast.FunctionDef) and node.name.startswith("test_")
        if is_all_extended(source) or MARKER in map(ast.unparse, node.decorator_list)
    }
