# SPDX-License-Identifier: Apache-2.0
"""Counts can fail a run, whereas times only order the work."""

import threading

import pytest
from gate import budget, times
from gate.pools import Pool, concurrently
from gate.results import Results


@pytest.mark.parametrize(
    "work, is_whole, failed",
    [
        ({"boots": 3}, True, []),
        ({"boots": 4}, True, ["budget of boots"]),
        ({"boots": 4}, False, ["budget of boots"]),
        ({"boots": 1, "unlisted": 1}, True, ["budget of unlisted"]),
        ({}, True, ["budget of boots"]),
        ({}, False, []),
    ],
)
def test_work_is_compared_with_its_limit(work, is_whole, failed):
    results = Results(skipped=[("lint cppcheck", "another version")])
    results.count_work(work)
    budget.check({"boots": 3}, results, is_whole, "again")
    assert [one.name for one in results.failed] == failed


def test_the_budget_has_a_column_for_each_tier(tmp_path):
    (tmp_path / "budget").write_text("\ufeff# comment\r\n\r\nVM  boots\t1,000 2 # why\r\n")
    limits = budget.load(tmp_path / "budget")
    assert limits == {"gate": {"VM boots": 1000}, "extended": {"VM boots": 2}}


@pytest.mark.parametrize("line", ["b 1", "b 1 -2", "b 1 2 3", "1 2", "b 1.5 2", "a 3 4"])
def test_a_malformed_budget_names_its_line(tmp_path, line):
    (tmp_path / "budget").write_text(f"a 1 2\n{line}\n")
    with pytest.raises(ValueError, match="budget:2: "):
        budget.load(tmp_path / "budget")


def test_a_slow_run_is_shown_beside_the_recorded_one_and_passes(tmp_path, capsys):
    path = tmp_path / "times.json"
    path.write_text('{"extended": {"vm": {"total": 7}}}')
    times.Times({}, [("unit", "long", 59), ("unit", "short", 1)]).record("gate", path)
    recorded = times.load(path)
    assert recorded["gate"] == {"unit": {"long": 59, "total": 60}}
    assert recorded["extended"] == {"vm": {"total": 7}}
    results = Results(passed=1, times=times.Times(recorded))
    results.report_time("unit", "long", 6000)
    assert results.finish(compare_times=True) == 0
    assert "100.0       1.0  unit\n" in capsys.readouterr().out


def test_a_pool_starts_the_longest_call_first_and_keeps_the_order_of_the_values():
    started = []
    assert Pool(1).map(lambda n: started.append(n) or -n, [1, 3, 2], float) == [-1, -3, -2]
    assert started == [3, 2, 1]


def test_the_callers_of_a_pool_share_its_workers():
    pool, both = Pool(2), threading.Barrier(2, timeout=60)
    arrivals = concurrently(*[lambda: pool.map(lambda _: both.wait(), [0])] * 2)
    assert sorted(arrivals) == [[0], [1]]


def test_an_error_reaches_the_caller_and_leaves_the_pool_usable():
    pool = Pool(1)
    with pytest.raises(ZeroDivisionError):
        pool.map(lambda n: 1 / n, [0, 1])
    assert pool.map(str, [1]) == ["1"]
