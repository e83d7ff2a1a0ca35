# SPDX-License-Identifier: Apache-2.0
"""Tests that the judge of tests/cluster/ledger.py finds each violation and accepts each excuse."""

import pytest
from cluster.ledger import Absence, Allocation, Ledger, Line, Release, Report, Work
from cluster.ledger import judge, parse_lines

EVENT = "Starts without the data of allocation a: its node is lost"


def line(time, verb, alloc, value="-", job="j", revision=0):
    """Each allocation runs on a node with the same name."""
    return Line(time, verb, job, 0, alloc, revision, value, alloc)


def finished(alloc, start, end, **more):
    return [line(start, "start", alloc, **more), line(end, "end", alloc, **more)]


def batch(lines, outcome, work=Work(1), **more):
    reports = {"j": [Report(100, "`job why`", outcome, count=1)]}
    return Ledger(sorted(lines), {"j": work}, reports, **more)


def service(*lines, events=(), **more):
    """Allocation a has written token 1@a. Its successors are b and c."""
    allocations = {"a": Allocation(0, 0, 0), "b": Allocation(5, 0, 0, {*events})}
    first = [line(1, "found", "a"), line(2, "wrote", "a", "1@a")]
    return Ledger([*first, *lines], allocations=allocations, **more)


def violations(ledger, **options):
    return [message.partition(":")[0] for message in judge(ledger, **options)]


def test_an_incomplete_line_is_ignored():
    assert parse_lines("1.5 start j 0 a 0 -\n2.5 en", "a") == [line(1.5, "start", "a")]


def test_a_success_needs_an_earlier_end():
    assert not violations(batch(finished("a", 1, 99), "complete"))
    assert violations(batch(finished("a", 1, 101), "complete")) == ["false success"]


def test_the_start_of_a_dependent_claims_a_success():
    ledger = batch([line(1, "start", "a"), *finished("b", 2, 3, job="next")], "failed")
    ledger.work["next"] = Work(1, ("j",))
    (message,) = judge(ledger)
    assert message.startswith("false success: j[0] had not finished at 00:00:02.000")
    assert "allocation a (revision 0) on a started at 00:00:01.000" in message


def test_a_sysbatch_job_must_finish_on_each_node_where_it_started():
    lines = [*finished("a", 1, 2), line(1, "start", "b")]
    assert violations(batch(lines, "complete", Work(None))) == ["dropped work"]


def test_unfinished_work_is_retried_or_fails_for_a_reason():
    lines, retried = [line(1, "start", "a")], Work(1, is_retried=True)
    assert violations(batch(lines, "open")) == ["dropped work"]
    assert not violations(batch(lines, "failed"))
    assert violations(batch(lines, "failed", retried)) == ["abandoned work"]
    assert not violations(batch(lines, "failed", retried, cancelled={"j"}))


def test_a_dependent_may_fail_if_its_dependency_was_cancelled():
    ledger = batch(finished("a", 1, 2), "complete", Work(1, is_retried=True))
    ledger.work["next"] = Work(1, ("j",), is_retried=True)
    ledger.reports["next"] = [Report(2, "`job why`", "failed", count=1)]
    assert violations(ledger) == ["abandoned work"]
    ledger.cancelled.add("j")
    assert not violations(ledger)


@pytest.mark.parametrize(
    "start, absence, is_excused",
    [
        (30, Absence("a", 15, 25), True),
        (30, Absence("a", 21, 25), True),  # The node had no time to report.
        (30, Absence("a", 25, 29), False),
        (30, Absence("a", 5, 10), False),
        (30, Absence("b", 15, 25), False),
        (8, Absence("a", 5, 10), True),  # The runs overlap.
        (8, Absence("b", 5, 10), False),
    ],
)
def test_only_an_absence_before_the_report_excuses_a_repetition(start, absence, is_excused):
    lines = finished("a", 1, 20) + finished("b", start, 40)
    found = violations(batch(lines, "complete", absences=[absence]))
    assert found == ([] if is_excused else ["repeated work"])


def test_a_new_version_excuses_a_repetition():
    first = finished("a", 1, 2)
    assert not violations(batch(first + finished("b", 3, 4, revision=1), "complete"))
    scaled = {"a": Allocation(0, 0, 0), "b": Allocation(3, 1, 1)}
    assert not violations(batch(first + finished("b", 3, 4), "complete", allocations=scaled))


@pytest.mark.parametrize("token, is_kept", [("1@a", True), ("2@a", True), ("-", False)])
def test_a_replacement_needs_the_latest_token(token, is_kept):
    assert violations(service(line(6, "found", "b", token))) == ([] if is_kept else ["lost disk"])


def test_an_outdated_copy_is_a_loss():
    ledger = service(line(3, "wrote", "a", "2@a"), line(6, "found", "b", "1@a"))
    assert violations(ledger) == ["lost disk"]


def test_an_event_with_a_reason_excuses_a_loss_unless_the_disk_is_required():
    empty = line(6, "found", "b")
    assert not violations(service(empty, events=[EVENT]))
    assert violations(service(empty, events=["Starts without the data"]))
    assert violations(service(empty, events=[EVENT], required_disks={"j"}))
    assert violations(service(empty, events=[EVENT]), accept_events=False)
    assert violations(service(empty, line(7, "wrote", "b", "1@b"), empty, events=[EVENT]))


def test_writes_of_a_replaced_allocation_do_not_count():
    lines = [line(6, "found", "b"), line(7, "wrote", "b", "1@b"), line(8, "wrote", "a", "2@a")]
    assert not violations(service(*lines, line(9, "found", "c", "1@b"), events=[EVENT]))
    assert violations(service(*lines, line(9, "found", "c", "2@a"), events=[EVENT]))


def test_only_a_released_instance_starts_afresh():
    empty = line(6, "found", "b")
    assert not violations(service(empty, releases=[Release("j", 0, 3, 4)]))
    assert violations(service(empty, releases=[Release("j", 1, 3, 4)]))
    assert violations(service(empty, releases=[Release("j", 0, -2, -1)]))
