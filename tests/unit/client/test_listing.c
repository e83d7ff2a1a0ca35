// SPDX-License-Identifier: Apache-2.0
/* What a client makes of the servers' lists of its allocations. */
#include "client/node/listing.h"
#include "tests/unit/cmocka_all.h"

static const char *const ids[] = {
    "10000000-0000-0000-0000-000000000000",
    "20000000-0000-0000-0000-000000000000",
    "30000000-0000-0000-0000-000000000000",
};

/* The first one as of entry 50, the second as of 70. */
static uint64_t known(void *ctx unused_arg, const struct uuid *id)
{
    return id->b[0] == 0x10 ? 50 : id->b[0] == 0x20 ? 70 : 0;
}

static struct listing listed(struct arena *a, uint64_t index, uint64_t seen, uint64_t second,
                             bool consistent)
{
    struct ikv items[] = {{ids[0], 60}, {ids[1], (int64_t)second}, {ids[2], 40}};
    struct client_allocs_reply reply = {.m.index = index, .allocs = {items, 3}};
    struct listing_past past = {seen, known, NULL};
    struct listing l;
    assert_int_equal(listing_evaluate(a, &reply, consistent, &past, &l), 0);
    return l;
}

static void what_is_new_or_has_changed_is_fetched(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct listing l = listed(a, 80, 80, 70, false);
    assert_false(l.is_stale || l.other_state);
    assert_int_equal(l.fetch.n, 2);
    assert_int_equal(l.fetch.items[0].b[0], 0x10);
    assert_int_equal(l.fetch.items[1].b[0], 0x30);
    assert_int_equal(l.min_index, 59); /* beyond it, both are there in that version */
}

static void a_server_that_lags_behind_is_not_followed(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct listing l = listed(a, 79, 80, 70, false);
    assert_true(l.is_stale);
    assert_int_equal(l.fetch.n, 0);
    l = listed(a, 80, 80, 69, false); /* an allocation has gone back */
    assert_true(l.is_stale);
}

/* Nothing that was known counts: versions of another state say nothing of this one. */
static void an_older_state_that_the_leader_vouches_for_is_followed_whole(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct listing l = listed(a, 79, 80, 70, true);
    assert_true(!l.is_stale && l.other_state);
    assert_int_equal(l.fetch.n, 3);
    assert_int_equal(l.min_index, 69);
    l = listed(a, 80, 80, 69, true);
    assert_true(l.other_state);
    assert_int_equal(l.fetch.n, 3);
    l = listed(a, 80, 80, 70, true);
    assert_false(l.other_state);
}

static void a_state_is_blank_if_it_is_another_and_has_nothing_for_the_node(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct client_allocs_reply none = {.m.index = 1};
    struct listing_past past = {80, known, NULL};
    struct listing l;
    assert_int_equal(listing_evaluate(a, &none, true, &past, &l), 0);
    assert_true(listing_is_blank_state(&none, &l));
    past.seen = 1; /* all of it was removed, and the client knows */
    assert_int_equal(listing_evaluate(a, &none, true, &past, &l), 0);
    assert_false(listing_is_blank_state(&none, &l));
}

static void what_a_server_does_not_have_yet_is_asked_for_again(void **state)
{
    const struct full_allocs_reply late = {.m.index = 59}, there = {.m.index = 60};
    assert_false(listing_reply_is_current(&late, 59));
    assert_true(listing_reply_is_current(&there, 59));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_new_or_has_changed_is_fetched),
        cmocka_unit_test(a_server_that_lags_behind_is_not_followed),
        cmocka_unit_test(an_older_state_that_the_leader_vouches_for_is_followed_whole),
        cmocka_unit_test(a_state_is_blank_if_it_is_another_and_has_nothing_for_the_node),
        cmocka_unit_test(what_a_server_does_not_have_yet_is_asked_for_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
