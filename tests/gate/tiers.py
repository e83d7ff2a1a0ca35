# SPDX-License-Identifier: Apache-2.0
"""Each test belongs to one tier: the gate, or the extended run.

A test on real hosts is in the extended run if it has the pytest marker "extended". The marker must
be written in the test's own file, because the runner selects the files by their text.
"""

import ast
import re

GATE, EXTENDED = "gate", "extended"
BOTH = (GATE, EXTENDED)
MARKER = "pytest.mark.extended"

Tiers = tuple[str, ...]


def pytest_arguments(tiers: Tiers) -> list[str]:
    return [] if tiers == BOTH else ["-m", "extended" if EXTENDED in tiers else "not extended"]


def is_all_extended(source: str) -> bool:
    return bool(re.search(rf"^pytestmark = {re.escape(MARKER)}$", source, re.M))


def has_tests(source: str, tiers: Tiers) -> bool:
    if tiers == (GATE,):
        return not is_all_extended(source)
    return tiers == BOTH or MARKER in source


def extended_functions(source: str) -> set[str]:
    """Returns the test functions of a file that have no case in the gate."""
    return {
        node.name
        for node in ast.parse(source).body
        if isinstance(node, ast.FunctionDef) and node.name.startswith("test_")
        if is_all_extended(source) or MARKER in map(ast.unparse, node.decorator_list)
    }
