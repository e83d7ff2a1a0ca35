# SPDX-License-Identifier: Apache-2.0
"""The rules that decide whether a run passes."""

import pytest
from gate.process import ROOT, Finished, run
from gate.programs import cases_of
from gate.results import AllowedSkip, Results, load_allowed_skips


def test_a_skip_fails_unless_its_name_and_reason_are_listed():
    results = Results([AllowedSkip("cluster *", "no vault")])
    results.skip("cluster a", "no vault", "again")
    results.skip("cluster b", "no docker", "again")
    results.skip("vm c", "no vault", "again")
    assert results.skipped == [("cluster a", "no vault")]
    assert [one.name for one in results.failed] == ["cluster b", "vm c"]


def test_the_checked_in_list_allows_no_missing_package():
    results = Results(load_allowed_skips(ROOT / "tests/allowed-skips.txt"))
    results.skip("cluster test_docker.py::x", "dockerd is not installed (dist/deps test)", "again")
    results.skip("unit client-fetch: repositories_are_cloned", None, "again")
    assert len(results.failed) == 2


def test_a_malformed_list_names_its_line(tmp_path):
    (tmp_path / "skips").write_text("\ufeff# comment\r\na | b\r\nno reason\r\n")
    with pytest.raises(ValueError, match="skips:3: expected"):
        load_allowed_skips(tmp_path / "skips")


@pytest.mark.parametrize("flaky, code", [(3, 0), (4, 1)])
def test_more_than_three_flaky_tests_fail_the_run(flaky, code, capsys):
    results = Results()
    for number in range(flaky):
        results.passed_on_rerun(f"test{number}", "first.log", "tests/run again")
    assert results.finish() == code
    printed = capsys.readouterr().out
    assert printed.count("first.log\n         repeat: tests/run again") == flaky
    assert printed.endswith(f"{flaky} passed, {code} failed, 0 skipped\n")


def test_a_run_without_tests_fails():
    assert Results().finish() == 1


RAN = "[ RUN      ] one\n[       OK ] one\n"


@pytest.mark.parametrize(
    "code, output, cases",
    [
        (0, RAN, [("OK", "one")]),
        (0, "", [("FAILED", "the program")]),
        (0, "[ RUN      ] x\nno tool: [  SKIPPED ] x\n" + RAN, [("SKIPPED", "x"), ("OK", "one")]),
        (0, "[ RUN      ] lost\n" + RAN, [("FAILED", "lost"), ("OK", "one")]),
        (77, "", [("SKIPPED", "all cases")]),
        (23, RAN + "LeakSanitizer", [("OK", "one"), ("FAILED", "the program")]),
        (None, RAN + "[ RUN      ] two\n", [("OK", "one"), ("FAILED", "two")]),
        (0, "[ RUN      ] exits\n", [("FAILED", "exits")]),
        (1, "[ RUN      ] one\n[  FAILED  ] one\n[  FAILED  ] one\n", [("FAILED", "one")]),
    ],
)
def test_the_cases_of_a_program_are_counted(code, output, cases):
    assert cases_of(Finished(code, output, 0)) == cases


def test_a_process_that_hangs_is_stopped_with_its_children():
    done = run(["sh", "-c", "sleep 1000 & wait"], timeout=0.1)
    assert (done.code, done.ok) == (None, False)
