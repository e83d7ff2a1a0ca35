// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include "cli/usage_advice.h"

#define MIB (INT64_C(1) << 20)

static const struct resources usual = {.cpu = 1000, .memory_mb = 512};

/* The run has used 200 MHz on average and 100 MiB at most. */
static struct task_usage steady_run(void)
{
    struct task_usage u = task_usage_unknown();
    u.run_time = 10 * NSEC_HOUR;
    u.cpu_time = NSEC_HOUR;
    u.core_mhz = 2000;
    u.memory_peak = 100 * MIB;
    return u;
}

static struct usage_advice expect(struct resources requested, struct task_usage u, int64_t cpu,
                                  int64_t memory_mb, unsigned notes)
{
    const struct usage_advice a = usage_advise(&requested, true, &(struct objs){(void *[]){&u}, 1});
    assert_int_equal(a.cpu, cpu);
    assert_int_equal(a.memory_mb, memory_mb);
    assert_int_equal(a.notes, notes);
    return a;
}

static void the_busiest_allocation_decides_each_value(void **state)
{
    struct task_usage a = steady_run(), b = a;
    expect(usual, a, 250, 128, 0);
    a.cpu_time *= 2;
    b.memory_peak *= 2;
    const struct usage_advice both =
        usage_advise(&usual, true, &(struct objs){(void *[]){&a, &b}, 2});
    assert_int_equal(both.cpu, 500);
    assert_int_equal(both.memory_mb, 256);
}

static void unknown_usage_and_reserved_cores_get_no_suggestion(void **state)
{
    expect(usual, task_usage_unknown(), INT_UNSET, INT_UNSET, 1U << ADVICE_SHORT_RUN);
    expect((struct resources){.cores = 1}, steady_run(), INT_UNSET, 128, 0);
}

static void the_page_cache_neither_raises_a_request_nor_hides_a_peak(void **state)
{
    struct task_usage u = steady_run();
    u.memory_peak = 512 * MIB;
    u.cache_peak = 500 * MIB;
    expect(usual, u, 250, 512, 1U << ADVICE_PAGE_CACHE);
    u.working_set_peak = 200 * MIB;
    expect((struct resources){.memory_mb = 64}, u, 250, 256, 1U << ADVICE_PAGE_CACHE);
    u = steady_run();
    u.cache_peak = 98 * MIB;
    expect(usual, u, 250, 128, 1U << ADVICE_PAGE_CACHE);
}

static void a_killed_task_gets_more_than_the_limit_that_killed_it(void **state)
{
    struct task_usage u = steady_run();
    u.oom_kills = 1;
    u.oom_limit = u.memory_peak = 512 * MIB;
    expect(usual, u, 250, 768, 1U << ADVICE_OOM_KILLED);
}

static void a_task_that_was_held_back_or_only_sampled_gets_no_less(void **state)
{
    struct task_usage throttled = steady_run(), stalled = throttled, sampled = throttled;
    throttled.throttled_time = NSEC_HOUR;
    expect(usual, throttled, 1000, 128, 1U << ADVICE_THROTTLED);
    expect((struct resources){.cpu = 200}, throttled, 300, 128, 1U << ADVICE_THROTTLED);
    stalled.cpu_stall_time = stalled.memory_stall_time = 3 * NSEC_HOUR;
    expect(usual, stalled, 1000, 512, 1U << ADVICE_CPU_STALLED | 1U << ADVICE_MEMORY_STALLED);
    sampled.is_memory_sampled = sampled.are_counters_sampled = true;
    expect(usual, sampled, 1000, 512, 1U << ADVICE_SAMPLED);
    sampled.memory_bound = 200 * MIB;
    expect(usual, sampled, 1000, 256, 1U << ADVICE_SAMPLED);
}

static void samples_do_not_lower_a_reservation_below_the_peak(void **state)
{
    struct task_usage u = steady_run();
    u.working_set_peak = 50 * MIB;
    assert_int_equal(expect((struct resources){.memory_max_mb = 900}, u, 250, 64, 0).memory_max_mb,
                     128);
    expect((struct resources){.memory_mb = 150, .memory_max_mb = 900}, u, 250, 112, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_busiest_allocation_decides_each_value),
        cmocka_unit_test(unknown_usage_and_reserved_cores_get_no_suggestion),
        cmocka_unit_test(the_page_cache_neither_raises_a_request_nor_hides_a_peak),
        cmocka_unit_test(a_killed_task_gets_more_than_the_limit_that_killed_it),
        cmocka_unit_test(a_task_that_was_held_back_or_only_sampled_gets_no_less),
        cmocka_unit_test(samples_do_not_lower_a_reservation_below_the_peak),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
