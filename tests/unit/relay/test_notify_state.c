// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include "relay/notify_state.h"

static struct notify_state start_with_watchdog(nsec_t seconds)
{
    struct notify_state s;
    notify_state_init(&s, &(struct notify_report){.watchdog = seconds * NSEC_SEC}, 0);
    assert_true(notify_state_advance(&s, 0));
    return s;
}

/* Returns the published flags, apart from NOTIFY_SERVED. */
static uint64_t send_at(struct notify_state *s, nsec_t second, const char *message)
{
    notify_state_receive(s, str_of(message), second * NSEC_SEC);
    (void)notify_state_advance(s, second * NSEC_SEC);
    return s->published.flags ^ NOTIFY_SERVED;
}

static void only_a_whole_assignment_counts(void **state)
{
    struct notify_state s = start_with_watchdog(0);
    assert_int_equal(send_at(&s, 1, "READY=10\nXREADY=1\nSTATUS=READY=1\nMAINPID=1"), 0);
    assert_string_equal(s.published.status, "READY=1");
    assert_int_equal(send_at(&s, 1, "STATUS=up\nREADY=1\n"), NOTIFY_READY);
    assert_string_equal(s.published.status, "up");
    assert_int_equal(notify_state_next(&s), INT64_MAX);
}

static void the_watchdog_runs_from_readiness_and_from_each_ping(void **state)
{
    struct notify_state s = start_with_watchdog(10);
    assert_int_equal(send_at(&s, 100, ""), 0);
    assert_int_equal(send_at(&s, 100, "READY=1"), NOTIFY_READY);
    assert_int_equal(send_at(&s, 109, "WATCHDOG=1"), NOTIFY_READY);
    assert_int_equal(send_at(&s, 118, "READY=1\nRELOADING=1"), NOTIFY_READY);
    assert_int_equal(notify_state_next(&s), 119 * NSEC_SEC);
    assert_int_equal(send_at(&s, 119, ""), NOTIFY_READY | NOTIFY_WATCHDOG_MISSED);
    assert_int_equal(notify_state_next(&s), INT64_MAX);
}

static void stopping_and_extensions_defer_the_watchdog(void **state)
{
    struct notify_state s = start_with_watchdog(3);
    send_at(&s, 1, "EXTEND_TIMEOUT_USEC=900000000\nREADY=1");
    assert_int_equal(send_at(&s, 8, ""), NOTIFY_READY);
    send_at(&s, 8, "WATCHDOG=1");
    assert_int_equal(notify_state_next(&s), 11 * NSEC_SEC);
    send_at(&s, 9, "EXTEND_TIMEOUT_USEC=20000000");
    assert_int_equal(send_at(&s, 21, "STOPPING=1"), NOTIFY_READY);
    assert_int_equal(send_at(&s, 110, ""), NOTIFY_READY);
    assert_int_equal(send_at(&s, 111, ""), NOTIFY_READY | NOTIFY_WATCHDOG_MISSED);
}

static void a_late_or_new_relay_does_not_blame_the_task(void **state)
{
    struct notify_state next, s = start_with_watchdog(10);
    send_at(&s, 1, "READY=1\nWATCHDOG_USEC=20000000");
    assert_int_equal(send_at(&s, 500, "WATCHDOG=1"), NOTIFY_READY);
    notify_state_init(&next, &s.published, 900 * NSEC_SEC);
    assert_true(notify_state_advance(&next, 900 * NSEC_SEC));
    assert_int_equal(notify_state_next(&next), 920 * NSEC_SEC);
}

static void an_extension_is_published_before_the_previous_one_ends(void **state)
{
    struct notify_state s = start_with_watchdog(0);
    for (nsec_t second = 1; second < 100; second++) {
        send_at(&s, second, "EXTEND_TIMEOUT_USEC=5000000");
        assert_in_range(s.published.extended_until, (second + 2) * NSEC_SEC,
                        (second + 5) * NSEC_SEC);
    }
}

static void a_flood_of_messages_causes_few_reports_and_the_last_one_arrives(void **state)
{
    struct notify_state s = start_with_watchdog(0);
    unsigned reports = 0;
    for (nsec_t ms = 0; ms < 60000; ms++) {
        notify_state_receive(&s, str_of(ms % 7 ? "STATUS=a" : "STATUS=b"), ms * NSEC_MSEC);
        reports += notify_state_advance(&s, ms * NSEC_MSEC);
    }
    assert_in_range(reports, 5, 8);
    send_at(&s, 60, "STATUS=last");
    assert_true(notify_state_next(&s) <= NSEC_MIN + NOTIFY_LONGEST_PAUSE);
    assert_true(notify_state_advance(&s, notify_state_next(&s)));
    assert_string_equal(s.published.status, "last");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_whole_assignment_counts),
        cmocka_unit_test(the_watchdog_runs_from_readiness_and_from_each_ping),
        cmocka_unit_test(stopping_and_extensions_defer_the_watchdog),
        cmocka_unit_test(a_late_or_new_relay_does_not_blame_the_task),
        cmocka_unit_test(an_extension_is_published_before_the_previous_one_ends),
        cmocka_unit_test(a_flood_of_messages_causes_few_reports_and_the_last_one_arrives),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
