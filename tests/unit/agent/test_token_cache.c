// SPDX-License-Identifier: Apache-2.0
/* Tests the agent's token cache and its expiry. */
#include "tests/unit/cmocka_all.h"

#include <stdio.h>

#include "agent/token_cache.h"
#include "base/arena.h"

static bool is_known(struct token_cache *c, const char *secret)
{
    struct acl *acl = token_cache_get_acl(c, secret);
    acl_unref(acl);
    return acl;
}

static void a_name_is_cached_before_the_permissions_are(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct token_cache c;
    struct cached_token who = {.accessor = {{7}}, .name = "ci \"x\"\n"}, got;
    token_cache_init(&c, NSEC_HOUR);
    assert_false(token_cache_get_name(&c, "s", a, &got));
    token_cache_put(&c, "s", &who);
    assert_true(token_cache_get_name(&c, "s", a, &got));
    assert_string_equal(got.name, who.name);
    assert_true(uuid_eq(&got.accessor, &who.accessor));
    assert_false(is_known(&c, "s"));
    who.acl = acl_new(NULL, 0, NULL, true);
    token_cache_put(&c, "s", &who);
    acl_unref(who.acl);
    assert_true(is_known(&c, "s") && token_cache_get_name(&c, "s", a, &got));
    assert_false(is_known(&c, "") || is_known(&c, "t"));
    token_cache_free(&c);
}

static void nobody_is_known_longer_than_the_token_lasts(void **state)
{
    const struct cached_token over = {.expires = now_wall() - 1, .acl = &acl_management},
                              lasts = {.expires = now_wall() + NSEC_HOUR, .acl = &acl_management};
    struct token_cache c;
    token_cache_init(&c, NSEC_HOUR);
    token_cache_put(&c, "lasts", &lasts);
    token_cache_put(&c, "over", &over);
    assert_true(is_known(&c, "lasts"));
    assert_false(is_known(&c, "over"));
    token_cache_free(&c);
    token_cache_init(&c, 0); /* token_ttl = "0s" */
    token_cache_put(&c, "lasts", &lasts);
    assert_false(is_known(&c, "lasts"));
    token_cache_free(&c);
}

static void strangers_do_not_fill_the_memory(void **state)
{
    const struct cached_token who = {.acl = &acl_management};
    struct token_cache c;
    char secret[16];
    token_cache_init(&c, NSEC_HOUR);
    for (int i = 0; i < 3 * TOKEN_CACHE_MAX; i++) {
        snprintf(secret, sizeof(secret), "%d", i);
        token_cache_put(&c, secret, &who);
        assert_true(is_known(&c, secret));
    }
    assert_true(c.entries.n <= TOKEN_CACHE_MAX);
    token_cache_free(&c);
}

static void expired_entries_are_evicted_without_a_lookup(void **state)
{
    const struct cached_token who = {.acl = &acl_management};
    struct token_cache c;
    token_cache_init(&c, 0);
    token_cache_put(&c, "first", &who);
    token_cache_put(&c, "second", &who);
    assert_int_equal(c.entries.n, 1);
    token_cache_free(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_is_cached_before_the_permissions_are),
        cmocka_unit_test(nobody_is_known_longer_than_the_token_lasts),
        cmocka_unit_test(strangers_do_not_fill_the_memory),
        cmocka_unit_test(expired_entries_are_evicted_without_a_lookup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
