// SPDX-License-Identifier: Apache-2.0
/* Tests which tokens the cache of verified claims keeps. */
#include "server/keys/claims_cache.h"
#include "tests/unit/cmocka_all.h"

static void add(struct claims_cache *c, int token, nsec_t now)
{
    const struct token_claims claims = {.end = token};
    claims_cache_add(c, str_n((const char *)&token, sizeof(token)), &claims, now);
}

static bool knows(struct claims_cache *c, int token, nsec_t now)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct token_claims claims = {.end = token};
    const bool found =
        claims_cache_find(c, a, str_n((const char *)&token, sizeof(token)), now, &claims);
    assert_int_equal(claims.end, token);
    return found;
}

static void the_claims_belong_to_the_whole_token_and_outlive_their_entry(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct claims_cache c;
    char name[] = "node-1";
    struct token_claims given = {.node.name = name}, found;
    claims_cache_init(&c);
    claims_cache_add(&c, str_of("a.b.c"), &given, 0);
    memset(name, 'x', strlen(name));
    assert_false(claims_cache_find(&c, a, str_of("a.b.d"), 0, &found));
    assert_true(claims_cache_find(&c, a, str_of("a.b.c"), 0, &found));
    claims_cache_clear(&c);
    assert_string_equal(found.node.name, "node-1");
}

static void an_entry_is_dropped_half_an_hour_after_its_last_use(void **state)
{
    struct claims_cache c;
    claims_cache_init(&c);
    add(&c, 1, 0);
    add(&c, 2, 0);
    assert_true(knows(&c, 1, 29 * NSEC_MIN));
    assert_false(knows(&c, 2, 31 * NSEC_MIN));
    assert_true(knows(&c, 1, 58 * NSEC_MIN));
    claims_cache_clear(&c);
}

static void a_full_cache_drops_the_least_recently_used_entry(void **state)
{
    struct claims_cache c;
    claims_cache_init(&c);
    for (int i = 0; i < CLAIMS_CACHE_MAX; i++)
        add(&c, i, 0);
    assert_true(knows(&c, 0, 0));
    add(&c, CLAIMS_CACHE_MAX, 0);
    assert_false(knows(&c, 1, 0));
    assert_true(knows(&c, 0, 0) && knows(&c, 2, 0) && knows(&c, CLAIMS_CACHE_MAX, 0));
    claims_cache_clear(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_claims_belong_to_the_whole_token_and_outlive_their_entry),
        cmocka_unit_test(an_entry_is_dropped_half_an_hour_after_its_last_use),
        cmocka_unit_test(a_full_cache_drops_the_least_recently_used_entry),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
