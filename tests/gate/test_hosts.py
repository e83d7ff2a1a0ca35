# SPDX-License-Identifier: Apache-2.0
"""Reruns of real-host tests, tried with real pytest processes on files that need no host."""

import pytest
from gate import hosts
from gate.results import Results
from gate.tiers import BOTH, EXTENDED, GATE, select_files

# The file counts its runs in a file beside it.
HEAD = """
import os, pathlib, pytest
counter = pathlib.Path(__file__).with_suffix(".count")
with counter.open("a") as file:
    file.write("x")
FIRST = counter.read_text() == "x"
def test_good(): pass
"""


@pytest.fixture
def outcome(tmp_path, monkeypatch):
    monkeypatch.setattr(hosts, "LOGS", tmp_path / "logs")
    monkeypatch.setattr(hosts, "as_root", lambda argv, env: argv)

    def of(text, rerun=True, arguments=(), beside=(), **options):
        (tmp_path / "test_x.py").write_text(HEAD + text)
        results = Results()
        layer = hosts.Layer(tmp_path, hosts.Options(rerun, {}, arguments, **options), results)
        layer.conclude(layer.run_together([["test_x.py", *beside]]))
        return results, len((tmp_path / "test_x.count").read_text())

    return of


def names(problems):
    return [one.name.partition("::")[2] for one in problems]


def test_a_file_that_passes_runs_once(outcome):
    results, runs = outcome("")
    assert (results.passed, results.failed, results.flaky, runs) == (1, [], [], 1)


def test_only_a_test_that_passes_the_second_time_is_flaky(outcome, tmp_path):
    results, runs = outcome(
        "def test_flaky(): assert not FIRST, 'the first reason'\ndef test_bad(): assert False\n"
    )
    assert (results.passed, runs) == (2, 3)
    assert results.flaky[0].why.startswith("test_x.py:8: AssertionError: the first reason: see ")
    assert (names(results.flaky), names(results.failed)) == (["test_flaky"], ["test_bad"])
    with open(results.flaky[0].why.split()[-1], encoding="utf-8") as log:
        assert "the first reason" in log.read()
    assert results.failed[0].repeat == f"tests/run {tmp_path.name} test_x.py"


@pytest.mark.parametrize("tiers, passed", [(BOTH, 3), ((GATE,), 1), ((EXTENDED,), 2)])
def test_the_marker_decides_the_tier_of_a_test(outcome, tiers, passed):
    marked = "".join(f"@pytest.mark.extended\ndef test_{name}(): pass\n" for name in "ab")
    results, _ = outcome(marked, tiers=tiers)
    assert (results.passed, results.failed, results.skipped) == (passed, [], [])


@pytest.mark.parametrize("tier, files", [(GATE, "ac"), (EXTENDED, "bc")])
def test_a_file_runs_unless_all_its_tests_are_in_the_other_tier(tmp_path, tier, files):
    texts = {
        "test_a.py": "import pytest\nrare = pytest.mark.extended\ndef test_a(): pass\n",
        "test_b.py": "from test_a import rare\n@rare\ndef test_b(): pass\n",
        "test_c.py": "import missing\n",
    }
    for name, text in texts.items():
        (tmp_path / name).write_text(text)
    assert select_files(tmp_path, list(texts), (tier,)) == [f"test_{x}.py" for x in files]


def test_a_rerun_adds_no_work_to_the_budget(outcome, tmp_path):
    results, runs = outcome(
        f"import sys\nsys.path.append('{hosts.ROOT}/tests/support')\n"
        "from work_count import count_work\n"
        "def test_a():\n    count_work('host boots')\n    assert not FIRST\n"
        "def test_b(): count_work('host boots')\n"
    )
    assert (results.work, runs) == ({"host boots": 2, f"{tmp_path.name} tests": 3}, 2)


def test_without_reruns_a_flaky_test_fails(outcome):
    results, runs = outcome("def test_flaky(): assert not FIRST\n", rerun=False)
    assert (names(results.failed), runs) == (["test_flaky"], 1)


def test_a_failure_is_not_excused_by_a_skip(outcome):
    results, _ = outcome("def test_x():\n    assert not FIRST\n    pytest.skip('no')\n")
    assert (names(results.failed), results.flaky) == (["test_x"], [])


@pytest.mark.parametrize("text", ["import missing\n", "def test_ends(): os._exit(0)\n"])
def test_a_file_that_does_not_run_to_its_end_fails(outcome, text):
    results, _ = outcome(text)
    assert hosts.WHOLE_FILE in names(results.failed)


def test_a_file_that_runs_to_its_end_the_second_time_is_flaky(outcome):
    results, _ = outcome("assert not FIRST\n")
    assert (results.failed, names(results.flaky)) == ([], [hosts.WHOLE_FILE])


def test_a_selection_that_matches_nothing_fails_once(outcome):
    results, runs = outcome("", arguments=("-k", "absent"))
    assert ([one.why for one in results.failed], runs) == (["no test was selected"], 1)


def test_a_test_that_fails_only_in_the_rerun_has_failed(outcome):
    results, runs = outcome("def test_a(): assert FIRST\ndef test_b(): assert not FIRST\n")
    assert (names(results.flaky), names(results.failed), runs) == (["test_b"], ["test_a"], 2)


def test_no_test_runs_on_what_a_failed_test_has_left(outcome):
    results, runs = outcome(
        "left = []\n"
        "def test_a():\n    left.append('job')\n    assert not FIRST\n    left.clear()\n"
        "@pytest.mark.parametrize('i', range(5))\ndef test_b(i): assert not left\n"
    )
    assert (results.passed, names(results.flaky), results.failed, runs) == (7, ["test_a"], [], 2)


def test_each_flaky_test_of_a_file_is_repeated_and_counted(outcome):
    results, _ = outcome(
        "@pytest.mark.parametrize('i', range(4))\n"
        "def test_a(i):\n"
        "    mark = counter.with_suffix(f'.{i}')\n"
        "    assert mark.exists() or mark.touch()\n"
    )
    assert (len(results.flaky), results.failed) == (4, [])


def test_a_test_has_no_third_try(outcome):
    results, runs = outcome(
        "def test_a(): assert len(counter.read_text()) > 2\ndef test_b(): assert False\n"
    )
    assert (names(results.failed), results.flaky, runs) == (["test_a", "test_b"], [], 2)


def test_a_file_that_skips_itself_fails_beside_one_that_passes(outcome, tmp_path):
    (tmp_path / "test_y.py").write_text("import pytest\npytest.importorskip('absent')\n")
    results, _ = outcome("", beside=["test_y.py"])
    assert [one.name.split()[1] for one in results.failed] == ["test_y.py::the"]
