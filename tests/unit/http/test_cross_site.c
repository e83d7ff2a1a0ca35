// SPDX-License-Identifier: Apache-2.0
#include "http/cross_site.h"
#include "tests/unit/cmocka_all.h"

#define FORGED(allowed, ...)                                                                       \
    may_be_forged(&(struct request_source){.host = "agent:4646", __VA_ARGS__}, allowed)

static void programs_and_the_agents_own_pages_pass(void **state)
{
    (void)state;
    assert_false(FORGED(NULL, .agent = "curl/7.88.1"));
    assert_false(FORGED(NULL, .agent = "node", .language = "*"));
    assert_false(FORGED(NULL, .agent = "Mozilla/5.0 WindowsPowerShell/5.1"));
    assert_false(FORGED(NULL, .origin = "http://Agent:4646"));
    assert_false(FORGED(NULL, .origin = "https://proxy", .fetch_site = "same-origin"));
    assert_false(FORGED(NULL, .origin = "http://proxy", .has_custom_header = true));
}

static void other_sites_pass_only_if_they_are_allowed(void **state)
{
    (void)state;
    assert_true(FORGED(NULL, .origin = "http://agent:8080"));
    assert_true(FORGED(NULL, .origin = "null"));
    assert_true(FORGED(NULL, .fetch_site = "same-site"));
    assert_true(FORGED(NULL, .agent = "Mozilla/5.0", .language = "en"));
    assert_true(FORGED("http://board", .origin = "http://other"));
    assert_false(FORGED("http://board", .origin = "http://board", .fetch_site = "cross-site"));
    assert_false(FORGED("*", .origin = "http://other"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(programs_and_the_agents_own_pages_pass),
        cmocka_unit_test(other_sites_pass_only_if_they_are_allowed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
