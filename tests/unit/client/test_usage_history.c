// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include "client/task/usage_history.h"

static void add_reading(struct usage_history *h, int minute, int cpu_seconds)
{
    usage_history_add(
        h, (struct usage_reading){minute * NSEC_MIN, (uint64_t)cpu_seconds * 1000000, minute},
        2000);
}

static void check_sample(const struct usage_history *h, size_t i, int minute, int mhz)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct val list = usage_history_to_val(h, a);
    assert_true(i < list.list.n);
    const struct val sample = list.list.items[i];
    assert_int_equal(val_as_double(*val_get(sample, str_of("Timestamp"))), minute * NSEC_MIN);
    assert_int_equal(val_as_double(*val_get(sample, str_of("CPU"))), mhz);
    assert_int_equal(val_as_double(*val_get(sample, str_of("Memory"))), minute);
}

static void the_latest_samples_are_kept_oldest_first(void **state)
{
    struct usage_history h = {0};
    for (int minute = 1; minute <= 100; minute++)
        add_reading(&h, minute, minute * 30);
    assert_int_equal(h.n, USAGE_HISTORY_MAX);
    check_sample(&h, 0, 101 - USAGE_HISTORY_MAX, 1000);
    check_sample(&h, USAGE_HISTORY_MAX - 1, 100, 1000);
}

static void an_unknown_average_yields_no_sample(void **state)
{
    struct usage_history h = {0};
    add_reading(&h, 1, 500);
    add_reading(&h, 1, 501);
    add_reading(&h, 2, 3);
    assert_int_equal(h.n, 0);
}

static void the_history_continues_across_a_restart_of_the_task(void **state)
{
    struct usage_history h = {0};
    usage_history_reset_counter(&h, NSEC_MIN);
    add_reading(&h, 2, 120);
    usage_history_reset_counter(&h, 5 * NSEC_MIN);
    add_reading(&h, 6, 6);
    check_sample(&h, 0, 2, 4000);
    check_sample(&h, 1, 6, 200);
}

static void samples_from_the_future_are_dropped(void **state)
{
    struct usage_history h = {0};
    static const int minutes[] = {1, 2, 60, 3, 4};
    for (size_t i = 0; i < ARRAY_LEN(minutes); i++)
        add_reading(&h, minutes[i], 0);
    assert_int_equal(h.n, 2);
    check_sample(&h, 1, 4, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_latest_samples_are_kept_oldest_first),
        cmocka_unit_test(an_unknown_average_yields_no_sample),
        cmocka_unit_test(the_history_continues_across_a_restart_of_the_task),
        cmocka_unit_test(samples_from_the_future_are_dropped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
