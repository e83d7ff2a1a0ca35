// SPDX-License-Identifier: Apache-2.0
#include <limits.h>

#include "base/retry.h"
#include "tests/unit/cmocka_all.h"

static void the_delay_doubles_up_to_its_limit(void **state unused_arg)
{
    const struct retry_policy policy = {NSEC_SEC, 10 * NSEC_SEC};
    const nsec_t seconds[] = {1, 2, 4, 8, 10, 10};
    unsigned failures = 0;
    for (size_t i = 0; i < ARRAY_LEN(seconds); i++)
        assert_in_range(retry_delay(&policy, &failures), seconds[i] * NSEC_SEC / 2,
                        seconds[i] * NSEC_SEC);
    assert_int_equal(failures, ARRAY_LEN(seconds));
}

static void no_number_of_failures_overflows(void **state unused_arg)
{
    const struct retry_policy policy = {NSEC_SEC, INT64_MAX};
    unsigned failures = UINT_MAX;
    assert_in_range(retry_delay(&policy, &failures), INT64_MAX / 2, INT64_MAX);
    assert_int_equal(failures, UINT_MAX);
}

static void callers_that_failed_together_retry_at_different_times(void **state unused_arg)
{
    const struct retry_policy policy = {NSEC_HOUR, NSEC_HOUR};
    assert_int_not_equal(retry_delay(&policy, &(unsigned){0}),
                         retry_delay(&policy, &(unsigned){0}));
    assert_int_equal(jitter(0), 0);
    assert_int_equal(jitter(-1), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_delay_doubles_up_to_its_limit),
        cmocka_unit_test(no_number_of_failures_overflows),
        cmocka_unit_test(callers_that_failed_together_retry_at_different_times),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
