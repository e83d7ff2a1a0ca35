// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include "client/task/usage_meter.h"

#define MIB (INT64_C(1) << 20)

static struct task_usage ended, current, baseline;
static struct usage_meter meter;

static struct cgstat_sample reading(uint64_t seconds, uint64_t mib, uint64_t peak_mib)
{
    return (struct cgstat_sample){.have =
                                      CGSTAT_CPU | CGSTAT_MEMORY | CGSTAT_PEAK | CGSTAT_PRESSURE,
                                  .cpu_usec = seconds * 1000000,
                                  .io_stall_usec = seconds,
                                  .mem_current = mib << 20,
                                  .mem_peak = peak_mib << 20};
}

static int setup(void **state)
{
    ended = current = baseline = task_usage_unknown();
    meter = (struct usage_meter){&ended, &current, &baseline};
    return 0;
}

static void start_in(struct cgstat_sample slice)
{
    const struct slice_remainder r = slice_remainder_of(&slice);
    usage_meter_start(&meter, NSEC_SEC);
    usage_meter_set_baseline(&meter, &r);
}

static struct task_usage finish_in(struct cgstat_sample slice, const struct cgstat_sample *sibling,
                                   int64_t oom_limit)
{
    struct slice_remainder r = slice_remainder_of(&slice);
    if (sibling)
        slice_remainder_subtract(&r, sibling);
    return usage_meter_finish(&meter, &(struct attempt_end){11 * NSEC_SEC, NULL, &r, oom_limit});
}

static void a_task_that_was_never_read_gets_the_growth_of_its_slice(void **state)
{
    start_in(reading(2, 5, 9));
    const struct task_usage u = finish_in(reading(5, 5, 45), NULL, 0);
    assert_int_equal(u.cpu_time, 3 * NSEC_SEC);
    assert_int_equal(u.io_stall_time, 3 * NSEC_USEC);
    assert_int_equal(u.memory_peak, 40 * MIB);
    assert_int_equal(u.throttled_time, INT_UNSET);
    assert_int_equal(u.read_bytes, INT_UNSET);
    assert_false(u.is_memory_sampled || u.are_counters_sampled || u.are_stalls_sampled);
}

static void the_share_of_a_running_sibling_is_left_out(void **state)
{
    const struct cgstat_sample sibling = reading(4, 10, 20);
    start_in(reading(0, 0, 0));
    const struct task_usage u = finish_in(reading(5, 10, 70), &sibling, 0);
    assert_int_equal(u.cpu_time, NSEC_SEC);
    assert_int_equal(u.memory_peak, 50 * MIB);
    assert_int_equal(u.io_stall_time, INT_UNSET);
    assert_true(u.is_memory_sampled && u.are_stalls_sampled && !u.are_counters_sampled);
    assert_int_equal(ended.memory_bound, 70 * MIB);
    start_in(reading(5, 0, 70));
    usage_meter_finish(&meter, &(struct attempt_end){0});
    assert_int_equal(ended.memory_bound, INT_UNSET);
}

static void an_earlier_peak_of_the_slice_is_not_the_tasks(void **state)
{
    start_in(reading(0, 0, 200));
    assert_int_equal(finish_in(reading(1, 0, 200), NULL, 0).memory_peak, INT_UNSET);
    start_in(reading(1, 0, 200));
    assert_int_equal(finish_in(reading(2, 0, 200), NULL, 64 * MIB).memory_peak, 64 * MIB);
    assert_int_equal(ended.oom_kills, 1);
}

static void attempts_add_their_times_and_keep_the_highest_peak(void **state)
{
    start_in(reading(0, 0, 0));
    finish_in(reading(1, 0, 50), NULL, 0);
    start_in(reading(1, 0, 50));
    finish_in(reading(3, 0, 50), NULL, 0);
    assert_int_equal(ended.cpu_time, 3 * NSEC_SEC);
    assert_int_equal(ended.run_time, 20 * NSEC_SEC);
    assert_int_equal(ended.memory_peak, 50 * MIB);
    assert_false(ended.is_memory_sampled);
}

static void without_the_slice_the_last_reading_is_a_sample(void **state)
{
    struct cgstat_sample own = reading(1, 8, 9);
    own.have |= CGSTAT_IO;
    cgstat_parse_io(str_of("8:0 rbytes=1 wbytes=20 rios=9\n7:0 \n8:16 rbytes=300 wbytes=4000"),
                    &own);
    start_in(reading(0, 0, 0));
    usage_meter_read(&meter, &own, 3 * NSEC_SEC);
    const struct task_usage u = usage_meter_finish(&meter, &(struct attempt_end){0});
    assert_int_equal(u.run_time, 2 * NSEC_SEC);
    assert_int_equal(u.read_bytes, 301);
    assert_int_equal(u.written_bytes, 4020);
    assert_true(u.is_memory_sampled && u.are_counters_sampled);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_task_that_was_never_read_gets_the_growth_of_its_slice, setup),
        cmocka_unit_test_setup(the_share_of_a_running_sibling_is_left_out, setup),
        cmocka_unit_test_setup(an_earlier_peak_of_the_slice_is_not_the_tasks, setup),
        cmocka_unit_test_setup(attempts_add_their_times_and_keep_the_highest_peak, setup),
        cmocka_unit_test_setup(without_the_slice_the_last_reading_is_a_sample, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
