// SPDX-License-Identifier: Apache-2.0
/* Tests the agent's token cache and its expiry. */
#include "tests/unit/cmocka_all.h"

#include <stdio.h>

#include "agent/callers.h"
#include "base/arena.h"

static bool is_known(struct callers *c, const char *secret)
{
    struct acl *acl = callers_rights(c, secret);
    acl_unref(acl);
    return acl;
}

static void a_caller_is_known_by_name_before_its_rights_are(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct callers c;
    struct caller who = {.accessor = {{7}}, .name = "ci \"x\"\n"}, got;
    callers_init(&c, NSEC_HOUR);
    assert_false(callers_name(&c, "s", a, &got));
    callers_keep(&c, "s", &who);
    assert_true(callers_name(&c, "s", a, &got));
    assert_string_equal(got.name, who.name);
    assert_true(uuid_eq(&got.accessor, &who.accessor));
    assert_false(is_known(&c, "s"));
    who.acl = acl_new(NULL, 0, NULL, true);
    callers_keep(&c, "s", &who);
    acl_unref(who.acl);
    assert_true(is_known(&c, "s") && callers_name(&c, "s", a, &got));
    assert_false(is_known(&c, "") || is_known(&c, "t"));
    callers_free(&c);
}

static void nobody_is_known_longer_than_the_token_lasts(void **state)
{
    const struct caller over = {.expires = now_wall() - 1, .acl = &acl_management},
                        lasts = {.expires = now_wall() + NSEC_HOUR, .acl = &acl_management};
    struct callers c;
    callers_init(&c, NSEC_HOUR);
    callers_keep(&c, "lasts", &lasts);
    callers_keep(&c, "over", &over);
    assert_true(is_known(&c, "lasts"));
    assert_false(is_known(&c, "over"));
    callers_free(&c);
    callers_init(&c, 0); /* token_ttl = "0s" */
    callers_keep(&c, "lasts", &lasts);
    assert_false(is_known(&c, "lasts"));
    callers_free(&c);
}

static void strangers_do_not_fill_the_memory(void **state)
{
    const struct caller who = {.acl = &acl_management};
    struct callers c;
    char secret[16];
    callers_init(&c, NSEC_HOUR);
    for (int i = 0; i < 3 * CALLERS_MAX; i++) {
        snprintf(secret, sizeof(secret), "%d", i);
        callers_keep(&c, secret, &who);
        assert_true(is_known(&c, secret));
    }
    assert_true(c.known.n <= CALLERS_MAX);
    callers_free(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_caller_is_known_by_name_before_its_rights_are),
        cmocka_unit_test(nobody_is_known_longer_than_the_token_lasts),
        cmocka_unit_test(strangers_do_not_fill_the_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
