// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include "base/budget.h"

static void assert_message(const struct budget *b, const char *want)
{
    struct err err;
    assert_int_equal(budget_error(b, &err, -7), -7);
    assert_string_equal(err.text, want);
}

static void steps_are_granted_up_to_the_limit_exactly(void **state)
{
    struct budget b = budget_make((struct budget_limits){"it", .steps = 200000}, NULL);
    for (int i = 0; i < 200000; i++)
        assert_true(budget_step(&b, 1));
    assert_false(budget_step(&b, 1));
    assert_message(&b, "it takes too many steps (the limit is 200000)");
    b = budget_make((struct budget_limits){"it", .steps = 5}, NULL);
    assert_true(budget_step(&b, 2));
    assert_false(budget_step(&b, UINT64_MAX));
}

static void a_refusal_of_one_kind_ends_all_work(void **state)
{
    struct budget b = budget_make((struct budget_limits){"it", .depth = 1}, NULL);
    assert_true(budget_enter(&b));
    budget_leave(&b);
    assert_true(budget_enter(&b));
    assert_false(budget_enter(&b));
    budget_leave(&b);
    assert_false(budget_enter(&b) || budget_step(&b, 0) || budget_fits(&b, 0));
    assert_message(&b, "it is nested too deeply (the limit is 1 levels)");
}

static void memory_is_what_the_arena_gained_and_what_is_held(void **state)
{
    enum { MIB = 1 << 20 };
    cleanup_arena struct arena *a = arena_new(0);
    assert_non_null(arena_alloc(a, MIB));
    struct budget b = budget_make((struct budget_limits){"it", .bytes = 2 << 20}, a);
    assert_non_null(arena_alloc(a, MIB));
    assert_true(budget_fits(&b, MIB));
    assert_true(budget_hold(&b, MIB));
    assert_false(budget_fits(&b, 1));
    assert_message(&b, "it takes too much memory (the limit is 2 MiB)");
}

static bool cancel_at_third_poll_cb(void *polls)
{
    return ++*(int *)polls == 3;
}

static void cancellation_is_polled_now_and_then(void **state)
{
    int polls = 0;
    struct budget b = budget_make((struct budget_limits){"it", .steps = 1000000}, NULL);
    b.cancel = (struct budget_cancel){cancel_at_third_poll_cb, &polls};
    while (budget_step(&b, 1))
        ;
    assert_int_equal(polls, 3);
    assert_in_range(b.steps, 10000, 500000);
    assert_message(&b, "it was cancelled because the caller has gone");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(steps_are_granted_up_to_the_limit_exactly),
        cmocka_unit_test(a_refusal_of_one_kind_ends_all_work),
        cmocka_unit_test(memory_is_what_the_arena_gained_and_what_is_held),
        cmocka_unit_test(cancellation_is_polled_now_and_then),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
