// SPDX-License-Identifier: Apache-2.0
/* Tests the HTTP response cache. */
#include "acl/acl.h"
#include "http/response_cache.h"
#include "tests/unit/cmocka_all.h"

static const struct response_key jobs = {"/v1/jobs", "secret", NULL, CODING_GZIP};

static void keep(struct response_cache *all, const struct response_key *key, uint64_t version,
                 const char *text, size_t room)
{
    struct cached_response *old = response_cache_find(all, key),
                           *a = response_cache_begin(all, key, old);
    a->version = version;
    buf_reset(&a->plain);
    buf_reserve(&a->plain, room);
    buf_addz(&a->plain, text);
    response_cache_store(all, a);
    cached_response_unref(a);
    cached_response_unref(old);
}

/* Returns the version of the cached response, or 0 if there is none. */
static uint64_t version_kept(struct response_cache *all, const struct response_key *key)
{
    struct cached_response *a = response_cache_find(all, key);
    uint64_t version = a ? a->version : 0;
    cached_response_unref(a);
    return version;
}

static void a_response_serves_only_identical_requests(void **state)
{
    struct response_cache all = RESPONSE_CACHE_INIT;
    cleanup_arena struct arena *a = arena_new(0);
    keep(&all, &jobs, 7, "[]", 0);
    assert_int_equal(version_kept(&all, &jobs), 7);
    for (int i = 0; i < 20 * RESPONSE_CACHE_SLOTS; i++) { /* Some keys collide with its slot. */
        struct response_key others[] = {jobs, jobs, jobs, jobs};
        others[0].uri = others[1].token = arena_printf(a, "%d", i);
        others[2].acl = &acl_of_nodes;
        others[3].coding = CODING_NONE;
        for (size_t k = 0; k < ARRAY_LEN(others); k++)
            assert_null(response_cache_find(&all, &others[k]));
    }
    response_cache_clear(&all);
}

static void what_is_being_sent_stays_as_it_is(void **state)
{
    struct response_cache all = RESPONSE_CACHE_INIT;
    keep(&all, &jobs, 2, "second", 0);
    struct cached_response *sent = response_cache_find(&all, &jobs);
    keep(&all, &jobs, 1, "overtaken", 0);
    assert_int_equal(version_kept(&all, &jobs), 2);
    keep(&all, &jobs, 3, "too large", RESPONSE_CACHE_BYTES);
    assert_int_equal(version_kept(&all, &jobs), 0);
    assert_int_equal(all.bytes, 0);
    assert_string_equal(sent->plain.p, "second");
    cached_response_unref(sent);
}

static void unused_responses_are_evicted_first(void **state)
{
    const struct response_key nodes = {"/v1/nodes"}, evals = {"/v1/evaluations"};
    struct response_cache all = RESPONSE_CACHE_INIT;
    keep(&all, &jobs, 1, "", RESPONSE_CACHE_BYTES / 3);
    keep(&all, &nodes, 2, "", RESPONSE_CACHE_BYTES / 3);
    response_cache_sweep(&all);
    assert_int_equal(version_kept(&all, &jobs), 1);
    keep(&all, &evals, 3, "", RESPONSE_CACHE_BYTES / 3);
    assert_int_equal(version_kept(&all, &nodes), 0);
    for (int i = 0; i <= RESPONSE_CACHE_SWEEPS; i++) {
        response_cache_sweep(&all);
        assert_int_equal(version_kept(&all, &jobs), 1);
    }
    assert_int_equal(version_kept(&all, &evals), 0);
    response_cache_clear(&all);
}

static void small_answers_take_no_large_ones_place(void **state)
{
    struct response_cache all = RESPONSE_CACHE_INIT;
    cleanup_arena struct arena *a = arena_new(0);
    keep(&all, &jobs, 1, "", 100000);
    for (int i = 0; i < 20 * RESPONSE_CACHE_SLOTS; i++) {
        const struct response_key job = {arena_printf(a, "/v1/job/%d", i)};
        keep(&all, &job, 2, "", 0);
        assert_int_equal(version_kept(&all, &job), 2);
    }
    assert_int_equal(version_kept(&all, &jobs), 1);
    response_cache_clear(&all);
}

static void the_coding_is_one_that_the_client_reads(void **state)
{
    assert_int_equal(coding_accepted(NULL), CODING_NONE);
    assert_int_equal(coding_accepted("br, gzip;q=0"), CODING_NONE);
    assert_int_equal(coding_accepted("GZIP, zstd; q=0.0"), CODING_GZIP);
    assert_int_equal(coding_accepted("gzip, deflate, zstd;q=0.5"), CODING_ZSTD);
}

static void keep_list(struct response_cache *all, const char *uri, bool is_provisional)
{
    const struct response_key key = {uri, "secret", .list_uri = "/v1/jobs"};
    struct cached_response *a = response_cache_begin(all, &key, NULL);
    if (is_provisional)
        response_cache_make_provisional(all, a);
    a->version = 1;
    buf_addz(&a->plain, uri);
    rows_add(&a->rows, NULL, (struct row_key){1});
    response_cache_store(all, a);
    cached_response_unref(a);
}

static void rows_are_lent_only_to_the_same_list_of_the_same_caller(void **state)
{
    struct response_cache all = RESPONSE_CACHE_INIT;
    const struct response_key same = {"/v1/jobs?prefix=b", "secret", .list_uri = "/v1/jobs"};
    struct response_key others[] = {same, same, same, same};
    others[0].token = "other";
    others[1].acl = &acl_of_nodes;
    others[2].list_uri = "/v1/jobs?meta=true";
    others[3].list_uri = NULL;
    keep_list(&all, "/v1/jobs?prefix=a", false);
    for (size_t i = 0; i < ARRAY_LEN(others); i++)
        assert_null(response_cache_find_similar(&all, &others[i]));
    struct cached_response *found = response_cache_find_similar(&all, &same);
    assert_string_equal(found->plain.p, "/v1/jobs?prefix=a");
    cached_response_unref(found);
    response_cache_clear(&all);
}

static void a_provisional_response_stays_only_if_it_is_requested_again(void **state)
{
    struct response_cache all = RESPONSE_CACHE_INIT;
    const struct response_key once = {"once", "secret"}, twice = {"twice", "secret"};
    keep_list(&all, "twice", true);
    struct cached_response *being_sent = all.provisional->entry;
    being_sent->refs++;
    keep_list(&all, "once", true);
    keep_list(&all, "twice", true);
    keep_list(&all, "last", true);
    assert_int_equal(version_kept(&all, &once), 0);
    assert_int_equal(version_kept(&all, &twice), 1);
    assert_string_equal(all.provisional->entry->plain.p, "last");
    assert_string_equal(being_sent->plain.p, "twice");
    cached_response_unref(being_sent);
    response_cache_clear(&all);
}

static void a_provisional_list_stays_if_it_is_the_best_source_of_rows(void **state)
{
    struct response_cache all = RESPONSE_CACHE_INIT;
    const char *const uris[] = {"longest", "short", "last"};
    for (size_t i = 0; i < ARRAY_LEN(uris); i++) {
        const struct response_key key = {uris[i], "secret", .list_uri = "/v1/jobs"};
        cached_response_unref(response_cache_find_similar(&all, &key));
        keep_list(&all, uris[i], true);
    }
    assert_int_equal(version_kept(&all, &(struct response_key){"longest", "secret"}), 1);
    assert_int_equal(version_kept(&all, &(struct response_key){"short", "secret"}), 0);
    response_cache_clear(&all);
}

static void a_short_list_does_not_keep_the_memory_of_a_long_one(void **state)
{
    struct response_cache all = RESPONSE_CACHE_INIT;
    cleanup_buf struct buf long_text = {0};
    buf_printf(&long_text, "%1000000s", "");
    keep_list(&all, long_text.p, true);
    keep_list(&all, "short", true);
    assert_string_equal(all.provisional->entry->plain.p, "short");
    assert_in_range(all.bytes, 1, 10000);
    response_cache_clear(&all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_short_list_does_not_keep_the_memory_of_a_long_one),
        cmocka_unit_test(a_provisional_list_stays_if_it_is_the_best_source_of_rows),
        cmocka_unit_test(a_response_serves_only_identical_requests),
        cmocka_unit_test(what_is_being_sent_stays_as_it_is),
        cmocka_unit_test(unused_responses_are_evicted_first),
        cmocka_unit_test(small_answers_take_no_large_ones_place),
        cmocka_unit_test(the_coding_is_one_that_the_client_reads),
        cmocka_unit_test(rows_are_lent_only_to_the_same_list_of_the_same_caller),
        cmocka_unit_test(a_provisional_response_stays_only_if_it_is_requested_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
