# SPDX-License-Identifier: Apache-2.0
"""Tests the search for call cycles."""

import cycles


def test_a_cycle_across_directories_counts_for_their_parent(monkeypatch):
    files = {
        "src/a/one.c": ({"one"}, {"two", "strlen"}),
        "src/b/two.c": ({"two"}, {"one", "leaf"}),
        "src/b/leaf.c": ({"leaf"}, set()),
    }
    monkeypatch.setattr(cycles, "symbols", lambda build: files)
    assert cycles.cycles(cycles.calls("build")) == {"src": ["a/one.c", "b/two.c"]}
