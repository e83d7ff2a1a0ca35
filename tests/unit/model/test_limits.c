// SPDX-License-Identifier: Apache-2.0
/* Tests the cost of large and hostile inputs to the decoders, collections, constraints and diff. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>

#include "model/alloc.h"
#include "model/constraint.h"
#include "model/diff.h"
#include "model/json.h"
#include "model/msgpack.h"
#include "model/version.h"
#include "tests/unit/repeat.h"

enum { MIB = 1 << 20 };

static void assert_has(const char *text, const char *part)
{
    if (!strstr(text, part))
        fail_msg("\"%s\" lacks \"%s\"", text, part);
}

static void a_map_takes_linear_memory_in_any_order_of_keys(void **state)
{
    enum { N = 5000 };
    cleanup_arena struct arena *a = arena_new(0);
    struct smap m = {0};
    for (size_t i = 0; i < N; i++) {
        const char *key = arena_printf(a, "%05zu", i * 7919 % N);
        assert_int_equal(smap_set(a, &m, key, key), 0);
    }
    assert_in_range(arena_bytes(a), 0, N * 200);
    assert_int_equal(m.n, N);
    for (size_t i = 0; i < N; i++) {
        assert_int_equal(strtoul(m.items[i].key, NULL, 10), i);
        assert_ptr_equal(m.items[i].value, m.items[i].key);
    }
    struct smap copy = m;
    assert_int_equal(smap_set(a, &copy, "!", ""), 0);
    assert_string_equal(copy.items[0].key, "!");
    assert_string_equal(m.items[0].key, "00000");
}

static void json_that_would_expand_is_refused_before_it_does(void **state)
{
    cleanup_arena struct arena *texts = arena_new(0), *a = arena_new(0);
    const char *text = arena_printf(texts, "{\"Tasks\":[%s{}]}", repeated(texts, "{},", 200000));
    struct err err = {{0}};
    struct val v;
    void *group;
    assert_int_equal(model_from_json(&task_group_schema, a, str_of(text), "", 0, &group, &err),
                     -EMSGSIZE);
    assert_has(err.text, "too much memory (the limit is 29 MiB)");
    assert_int_equal(val_from_json(a, str_of(text), &v, &err), -EMSGSIZE);
    assert_in_range(arena_bytes(a), 0, MIB);
}

/* The tree fits the budget; the tasks do not. */
static void json_objects_count_with_their_structs(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *text = arena_printf(a, "{\"Tasks\":[%s{}]}", repeated(a, "{},", 70000));
    void *group;
    assert_int_equal(model_from_json(&task_group_schema, a, str_of(text), "", 0, &group, NULL),
                     -EMSGSIZE);
}

static void the_paths_of_unknown_fields_count(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *text = arena_printf(a, "{\"Volumes\":{\"%s\":{%s\"z\":1}}}",
                                    repeated(a, "k", 100000), repeated(a, "\"u#\":1,", 1000));
    struct strs unknown = {0};
    void *group;
    assert_int_equal(
        model_from_json_noting(&task_group_schema, a, str_of(text), "", 0, &unknown, &group, NULL),
        -EMSGSIZE);
}

static void msgpack_that_would_expand_is_refused_before_it_does(void **state)
{
    enum { N = 200000 };
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf b = {0};
    struct err err = {{0}};
    void *group;
    msgpack_map(&b, 1);
    msgpack_text(&b, "Tasks");
    msgpack_array(&b, N);
    for (size_t i = 0; i < N; i++)
        msgpack_map(&b, 0);
    struct reader r = reader_of(b.p, b.n);
    assert_int_equal(model_from_msgpack(&task_group_schema, a, &r, &group, &err), -EMSGSIZE);
    assert_has(err.text, "too much memory (the limit is 20 MiB)");
    assert_in_range(arena_bytes(a), 0, MIB);
}

/* The document needs several times the fixed part of the budget. */
static void a_large_document_of_ordinary_content_opens(void **state)
{
    enum { N = 20000 };
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf json = {0}, packed = {0};
    struct task_group *g = model_new(&task_group_schema, a), *read;
    struct task *t = model_new(&task_schema, a);
    for (size_t i = 0; i < N; i++)
        objs_add(a, &g->tasks, t);
    model_json(&task_group_schema, g, &json, 0);
    assert_int_equal(
        model_from_json(&task_group_schema, a, buf_str(&json), "", 0, (void **)&read, NULL), 0);
    assert_int_equal(read->tasks.n, N);
    for (size_t i = 0; i < 3 * (size_t)N; i++)
        objs_add(a, &g->tasks, t);
    model_msgpack(&task_group_schema, g, &packed);
    struct reader r = reader_of(packed.p, packed.n);
    assert_int_equal(model_from_msgpack(&task_group_schema, a, &r, (void **)&read, NULL), 0);
    assert_int_equal(read->tasks.n, 4 * N);
}

static int unpack_field(struct arena *a, const struct schema *s, const char *name, struct str text,
                        void **ret, struct err *err)
{
    cleanup_buf struct buf b = {0};
    msgpack_map(&b, 1);
    msgpack_text(&b, name);
    msgpack_raw(&b, text);
    struct reader r = reader_of(b.p, b.n);
    return model_from_msgpack(s, a, &r, ret, err);
}

static void a_nul_never_cuts_a_string_short(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct err err = {{0}};
    struct task_event *event;
    void *job;
    assert_int_equal(unpack_field(a, &job_schema, "ID", str_n("a\0b", 3), &job, &err), -EINVAL);
    assert_string_equal(err.text, "Job.ID: the text holds a NUL byte");
    assert_int_equal(unpack_field(a, &task_event_schema, "DisplayMessage", str_n("a\0b", 3),
                                  (void **)&event, &err),
                     0);
    assert_string_equal(event->display_message, "a b");
    assert_int_equal(
        model_from_json(&job_schema, a, str_of("{\"ID\":\"a\\u0000b\"}"), "", 0, &job, &err),
        -EINVAL);
    assert_has(err.text, "a string holds a NUL character");
}

static bool holds(struct arena *a, const char *left, const char *op, const char *right)
{
    struct compiled c;
    assert_int_equal(constraint_compile(a, left, op, right, &c), 0);
    bool yes = constraint_check(&c, model_new(&node_schema, a));
    constraint_clear(&c);
    return yes;
}

/* PCRE2's own limit starts again at each of the letters, and never ends this match. */
static void a_match_is_limited_over_the_whole_subject(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    assert_true(holds(a, "aaa-b", "regexp", "a*?b"));
    assert_false(holds(a, arena_printf(a, "%s-b", repeated(a, "a", 5000)), "regexp", "a*?b"));
}

static void a_pattern_that_is_slow_to_compile_is_refused(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct err err = {{0}};
    const char *slow = arena_printf(a, "(?i)%s", repeated(a, "[ -\\x{10ffff}]", 20));
    assert_int_equal(constraint_validate("a", "regexp", slow, NULL, &err), -EINVAL);
    assert_has(err.text, "takes too many steps");
}

static void long_patterns_and_sets_of_real_constraints_work(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *hosts = arena_printf(a, "^(%sz)$", repeated(a, "host-#|", 1500));
    const char *set = arena_printf(a, "%sz", repeated(a, "k#, ", 1000));
    assert_true(holds(a, "host-1499", "regexp", hosts));
    assert_false(holds(a, "host-1500", "regexp", hosts));
    assert_true(holds(a, set, "set_contains", "z,k999, k0"));
    assert_false(holds(a, set, "set_contains", "z,k1000"));
    assert_true(holds(a, set, "set_contains_any", "k1000,k7"));
}

static void a_version_has_a_limited_length(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *version = arena_printf(a, "1.0.0-%s", repeated(a, "a", 300));
    assert_false(version_matches(str_of(version), str_of("!= 2"), false));
}

static struct job *job_of(struct arena *a, const char *text)
{
    struct job *j;
    assert_int_equal(model_from_json(&job_schema, a, str_of(text), "", 0, (void **)&j, NULL), 0);
    return j;
}

static void the_diff_of_long_arguments_takes_linear_memory(void **state)
{
    cleanup_arena struct arena *a = arena_new(0), *result = arena_new(0);
    const char *text =
        arena_printf(a, "{\"TaskGroups\":[{\"Tasks\":[{\"Config\":{\"args\":[%s1]}}]}]}",
                     repeated(a, "#,", 5000));
    assert_non_null(job_diff(result, NULL, job_of(a, text), true, NULL));
    assert_in_range(arena_bytes(result), 0, 4 * MIB);
}

static void equal_blocks_are_paired_one_to_one_in_any_order(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct job *old = job_of(a, "{\"Constraints\":[{\"RTarget\":\"a\"},{\"RTarget\":\"b\"},"
                                      "{\"RTarget\":\"a\"},{\"RTarget\":\"a\"}]}");
    const struct job *new = job_of(a, "{\"Constraints\":[{\"RTarget\":\"b\"},{\"RTarget\":\"a\"},"
                                      "{\"LTarget\":\"a\"},{\"RTarget\":\"a\"}]}");
    const struct job_diff *d = job_diff(a, old, new, false, NULL);
    assert_int_equal(d->objects.n, 2);
    assert_int_equal(((struct object_diff *)d->objects.items[0])->type, DIFF_DELETED);
    assert_int_equal(((struct object_diff *)d->objects.items[1])->type, DIFF_ADDED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_map_takes_linear_memory_in_any_order_of_keys),
        cmocka_unit_test(json_that_would_expand_is_refused_before_it_does),
        cmocka_unit_test(json_objects_count_with_their_structs),
        cmocka_unit_test(the_paths_of_unknown_fields_count),
        cmocka_unit_test(msgpack_that_would_expand_is_refused_before_it_does),
        cmocka_unit_test(a_large_document_of_ordinary_content_opens),
        cmocka_unit_test(a_nul_never_cuts_a_string_short),
        cmocka_unit_test(a_match_is_limited_over_the_whole_subject),
        cmocka_unit_test(a_pattern_that_is_slow_to_compile_is_refused),
        cmocka_unit_test(long_patterns_and_sets_of_real_constraints_work),
        cmocka_unit_test(a_version_has_a_limited_length),
        cmocka_unit_test(the_diff_of_long_arguments_takes_linear_memory),
        cmocka_unit_test(equal_blocks_are_paired_one_to_one_in_any_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
