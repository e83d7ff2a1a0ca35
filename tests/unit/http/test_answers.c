// SPDX-License-Identifier: Apache-2.0
#include "acl/acl.h"
#include "http/answers.h"
#include "tests/unit/cmocka_all.h"

static const struct answer_key jobs = {"/v1/jobs", "secret", NULL, CODING_GZIP};

static void keep(struct answers *all, uint64_t version, const char *text, size_t room)
{
    struct kept_answer *a = answers_begin(all, &jobs, version);
    buf_reserve(&a->plain, room);
    buf_addz(&a->plain, text);
    answers_keep(all, a);
    answer_unref(a);
}

static void an_answer_is_only_for_who_asks_the_same(void **state)
{
    struct answers all = ANSWERS_NONE;
    cleanup_arena struct arena *a = arena_new(0);
    keep(&all, 7, "[]", 0);
    assert_null(answers_find(&all, &jobs, 8));
    for (int i = 0; i < 20 * ANSWERS_SLOTS; i++) { /* some have its slot */
        struct answer_key others[] = {jobs, jobs, jobs, jobs};
        others[0].uri = others[1].token = arena_printf(a, "%d", i);
        others[2].acl = &acl_of_nodes;
        others[3].coding = CODING_NONE;
        for (size_t k = 0; k < ARRAY_LEN(others); k++)
            assert_null(answers_find(&all, &others[k], 7));
    }
    answers_clear(&all);
}

static void what_is_being_sent_stays_as_it_is(void **state)
{
    struct answers all = ANSWERS_NONE;
    keep(&all, 1, "first", 0);
    keep(&all, 2, "second", 0);
    struct kept_answer *sent = answers_find(&all, &jobs, 2);
    keep(&all, 3, "too large", ANSWERS_BYTES);
    assert_null(answers_find(&all, &jobs, 3));
    assert_int_equal(all.bytes, 0);
    assert_string_equal(sent->plain.p, "second");
    answer_unref(sent);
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
        cmocka_unit_test(the_coding_is_one_that_the_client_reads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
