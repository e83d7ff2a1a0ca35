// SPDX-License-Identifier: Apache-2.0
/* Tests the HTTP response cache. */
#include "acl/acl.h"
#include "http/answers.h"
#include "tests/unit/cmocka_all.h"

static const struct answer_key jobs = {"/v1/jobs", "secret", NULL, CODING_GZIP};

static void keep(struct answers *all, const struct answer_key *key, uint64_t version,
                 const char *text, size_t room)
{
    struct kept_answer *old = answers_find(all, key), *a = answers_begin(all, key, old);
    a->version = version;
    buf_reset(&a->plain);
    buf_reserve(&a->plain, room);
    buf_addz(&a->plain, text);
    answers_keep(all, a);
    answer_unref(a);
    answer_unref(old);
}

/* 0: none is kept. */
static uint64_t version_kept(struct answers *all, const struct answer_key *key)
{
    struct kept_answer *a = answers_find(all, key);
    uint64_t version = a ? a->version : 0;
    answer_unref(a);
    return version;
}

static void an_answer_is_only_for_who_asks_the_same(void **state)
{
    struct answers all = ANSWERS_NONE;
    cleanup_arena struct arena *a = arena_new(0);
    keep(&all, &jobs, 7, "[]", 0);
    assert_int_equal(version_kept(&all, &jobs), 7);
    for (int i = 0; i < 20 * ANSWERS_SLOTS; i++) { /* some have its slot */
        struct answer_key others[] = {jobs, jobs, jobs, jobs};
        others[0].uri = others[1].token = arena_printf(a, "%d", i);
        others[2].acl = &acl_of_nodes;
        others[3].coding = CODING_NONE;
        for (size_t k = 0; k < ARRAY_LEN(others); k++)
            assert_null(answers_find(&all, &others[k]));
    }
    answers_clear(&all);
}

static void what_is_being_sent_stays_as_it_is(void **state)
{
    struct answers all = ANSWERS_NONE;
    keep(&all, &jobs, 2, "second", 0);
    struct kept_answer *sent = answers_find(&all, &jobs);
    keep(&all, &jobs, 1, "overtaken", 0);
    assert_int_equal(version_kept(&all, &jobs), 2);
    keep(&all, &jobs, 3, "too large", ANSWERS_BYTES);
    assert_int_equal(version_kept(&all, &jobs), 0);
    assert_int_equal(all.bytes, 0);
    assert_string_equal(sent->plain.p, "second");
    answer_unref(sent);
}

static void what_nobody_asks_for_goes_first(void **state)
{
    const struct answer_key nodes = {"/v1/nodes"}, evals = {"/v1/evaluations"};
    struct answers all = ANSWERS_NONE;
    keep(&all, &jobs, 1, "", ANSWERS_BYTES / 3);
    keep(&all, &nodes, 2, "", ANSWERS_BYTES / 3);
    answers_sweep(&all);
    assert_int_equal(version_kept(&all, &jobs), 1);
    keep(&all, &evals, 3, "", ANSWERS_BYTES / 3);
    assert_int_equal(version_kept(&all, &nodes), 0);
    for (int i = 0; i <= ANSWERS_SWEEPS; i++) {
        answers_sweep(&all);
        assert_int_equal(version_kept(&all, &jobs), 1);
    }
    assert_int_equal(version_kept(&all, &evals), 0);
    answers_clear(&all);
}

static void small_answers_take_no_large_ones_place(void **state)
{
    struct answers all = ANSWERS_NONE;
    cleanup_arena struct arena *a = arena_new(0);
    keep(&all, &jobs, 1, "", 100000);
    for (int i = 0; i < 20 * ANSWERS_SLOTS; i++) {
        const struct answer_key job = {arena_printf(a, "/v1/job/%d", i)};
        keep(&all, &job, 2, "", 0);
        assert_int_equal(version_kept(&all, &job), 2);
    }
    assert_int_equal(version_kept(&all, &jobs), 1);
    answers_clear(&all);
}

static void the_coding_is_one_that_the_client_reads(void **state)
{
    assert_int_equal(coding_accepted(NULL), CODING_NONE);
    assert_int_equal(coding_accepted("br, gzip;q=0"), CODING_NONE);
    assert_int_equal(coding_accepted("GZIP, zstd; q=0.0"), CODING_GZIP);
    assert_int_equal(coding_accepted("gzip, deflate, zstd;q=0.5"), CODING_ZSTD);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_answer_is_only_for_who_asks_the_same),
        cmocka_unit_test(what_is_being_sent_stays_as_it_is),
        cmocka_unit_test(what_nobody_asks_for_goes_first),
        cmocka_unit_test(small_answers_take_no_large_ones_place),
        cmocka_unit_test(the_coding_is_one_that_the_client_reads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
