// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include "agent/renewal_policy.h"

#define DAY (24 * NSEC_HOUR)

static const struct validity ninety_days = {100 * DAY, 190 * DAY};

static void renewals_are_spread_over_a_week_before_any_is_overdue(void **state)
{
    const struct issued_certificate first = {{{0}}, ninety_days}, last = {{{255}}, ninety_days};
    assert_false(renewal_is_due(&first, 130 * DAY - 1));
    assert_true(renewal_is_due(&first, 130 * DAY));
    assert_false(renewal_is_due(&last, 137 * DAY));
    assert_true(renewal_is_due(&last, 138 * DAY));
    assert_false(renewal_is_overdue(ninety_days, 145 * DAY));
    assert_true(renewal_is_overdue(ninety_days, 146 * DAY));
}

static void a_certificate_from_a_wrong_clock_is_replaced(void **state)
{
    const struct issued_certificate c = {.validity = ninety_days};
    assert_true(renewal_is_due(&c, 99 * DAY));
    assert_true(renewal_is_due(&c, 191 * DAY));
}

static void retries_fit_the_lifetime(void **state)
{
    assert_int_equal(renewal_retry_policy(ninety_days).max, NSEC_MIN);
    assert_int_equal(renewal_retry_policy((struct validity){0, 5 * NSEC_MIN}).max, 6 * NSEC_SEC);
    assert_int_equal(renewal_retry_policy((struct validity){0}).max, NSEC_SEC);
}

static void a_server_requests_only_names_that_a_certificate_can_have(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct agent_config *c = agent_config_new(a);
    struct strs names;
    c->name = "rack 7";
    c->advertise.http = "[fd00::1]:8443";
    strs_add(a, &c->tls.additional_names, "nomad.example.com");
    assert_int_equal(renewal_server_names(a, c, &names), 0);
    assert_int_equal(names.n, 2);
    assert_string_equal(names.items[0], "fd00::1");
    assert_string_equal(names.items[1], "nomad.example.com");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(renewals_are_spread_over_a_week_before_any_is_overdue),
        cmocka_unit_test(a_certificate_from_a_wrong_clock_is_replaced),
        cmocka_unit_test(retries_fit_the_lifetime),
        cmocka_unit_test(a_server_requests_only_names_that_a_certificate_can_have),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
