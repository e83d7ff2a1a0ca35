// SPDX-License-Identifier: Apache-2.0
/* Tests the cost of large and hostile jobs and job files. */
#include <errno.h>

#include "model/msgpack.h"
#include "tests/unit/jobspec/jobs.h"
#include "tests/unit/repeat.h"

#define JOB "{\"ID\":\"j\",\"Type\":\"batch\","
#define GROUP JOB "\"TaskGroups\":[{\"Name\":\"g\","
#define TASK_FIELDS "\"Name\":\"t\",\"Driver\":\"exec\""
#define TASK GROUP "\"Tasks\":[{" TASK_FIELDS ","
#define PORTS GROUP "\"Tasks\":[{" TASK_FIELDS "}],\"Networks\":[{\"DynamicPorts\":["
#define FILE_TASK "job \"j\" {\ntask \"t\" {\n"

/* The input is `before`, `n` times `item`, and `after`. */
struct large_case {
    const char *before, *item;
    size_t n;
    const char *after, *want;
};

static const char *text_of(struct arena *a, const struct large_case *c)
{
    return arena_printf(a, "%s%s%s", c->before, repeated(a, c->item, c->n), c->after);
}

static struct job *job_of(struct arena *a, const struct large_case *c)
{
    struct job *j;
    struct err err;
    if (model_from_json(&job_schema, a, str_of(text_of(a, c)), "", 0, (void **)&j, &err) < 0)
        fail_msg("%s: %s", c->item, err.text);
    return j;
}

static void assert_has(const char *text, const struct large_case *c)
{
    if (!strstr(nonull(text), c->want))
        fail_msg("%s: \"%.500s\" lacks \"%s\"", c->item, nonull(text), c->want);
}

static struct strs errors_of(struct arena *a, struct job *j)
{
    struct strs errors = {0};
    assert_int_equal(job_canonicalize(a, j), 0);
    assert_int_equal(job_validate(a, j, &errors), 0);
    return errors;
}

static void a_submitted_job_has_a_limited_size(void **state)
{
    static const struct large_case cases[] = {
        {PORTS, "{},", 10000, "{}]}]}]}",
         "DynamicPorts has too many items: 10001 (the limit is 10000)"},
        {GROUP "\"Tasks\":[", "{},", 1000, "{}]}]}", "TaskGroup.Tasks has too many items"},
        {JOB "\"Multiregion\":{\"Regions\":[", "{},", 100, "{}]}}", "(the limit is 100)"},
        {JOB "\"Periodic\":{\"Specs\":[", "\"\",", 256, "\"\"]}}", "(the limit is 256)"},
        {JOB "\"Datacenters\":[", "\"\",", 50000, "\"\"]}", "(the limit is 50000)"},
        {JOB "\"Name\":\"", "n", 513, "\"}", "Job.Name is too long: 513 bytes (the limit is 512)"},
        {GROUP "\"RestartPolicy\":{\"Mode\":\"", "n", 513, "\"}}]}", "Mode is too long"},
        {GROUP "\"Networks\":[{\"CNI\":{\"Args\":{\"k\":\"", "v", 70000, "\"}}}]}]}",
         "the CNI arguments are too large (the limit is 64 KiB)"},
        {GROUP "\"Networks\":[{\"Hostname\":\"", "h", 513, "\"}]}]}", "Hostname is too long"},
        {GROUP "\"Networks\":[{\"DNS\":{\"Options\":[\"", "o", 9000, "\"]}}]}]}",
         "a dns block is too large"},
        {GROUP "\"Networks\":[{\"DNS\":{\"Servers\":[", "\"\",", 600, "\"\"]}}]}]}",
         "a dns block is too large"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct err err = {{0}};
        assert_int_equal(job_check_limits(job_of(a, &cases[i]), &err), -EINVAL);
        assert_has(err.text, &cases[i]);
    }
}

static void the_parts_of_a_job_are_limited_together(void **state)
{
    static const struct large_case cases[] = {
        {GROUP "\"Constraints\":[", "{},", 1000, "{}]}]}", "too many blocks (the limit is 50000)"},
        {TASK "\"Config\":{\"a\":[", "1,", 5000, "1]}}]}]}", "too many values"},
        {TASK "\"User\":\"", "0123456789", 20000, "\"}]}]}", "too much text (the limit is 8 MiB)"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct job *j = job_of(a, &cases[i]);
        struct err err = {{0}};
        assert_int_equal(job_check_limits(j, &err), 0);
        for (int k = 0; k < 50; k++)
            objs_add(a, &j->task_groups, j->task_groups.items[0]);
        assert_int_equal(job_check_limits(j, &err), -EINVAL);
        assert_has(err.text, &cases[i]);
    }
}

/* Scaling validates the stored job again. */
static void a_job_beyond_the_limits_of_size_is_still_valid(void **state)
{
    static const struct large_case ports = {PORTS, "{\"Label\":\"p#\"},", 60000,
                                            "{\"Label\":\"z\"}]}]}]}"};
    cleanup_arena struct arena *a = arena_new(0);
    assert_int_equal(errors_of(a, job_of(a, &ports)).n, 0);
}

static void a_job_with_many_errors_gets_a_short_answer(void **state)
{
    static const struct large_case equal_ports = {PORTS, "{\"Label\":\"p\"},", 500, "{}]}]}]}",
                                                  "only the first 100 are listed"};
    cleanup_arena struct arena *a = arena_new(0);
    struct strs errors = errors_of(a, job_of(a, &equal_ports));
    assert_int_equal(errors.n, 101);
    assert_has(errors.items[100], &equal_ports);
}

static void costly_checks_share_one_budget(void **state)
{
    /* The hyphen is no range, so each is charged in full and compiles at once. */
    static const struct large_case patterns = {
        JOB "\"Constraints\":[",
        "{\"LTarget\":\"a\",\"Operand\":\"regexp\",\"RTarget\":\"(?i)a-€\"},", 100, "{}]}",
        "validating the job takes too many steps (the limit is 20000000)"};
    cleanup_arena struct arena *a = arena_new(0);
    struct strs errors = errors_of(a, job_of(a, &patterns));
    assert_has(job_errors_text(a, &errors), &patterns);
}

static void a_small_job_file_cannot_expand_without_bound(void **state)
{
    static const struct large_case cases[] = {
        {"locals {\nt = \"", "0123456789", 10000,
         "\"\n}\njob \"j\" {\ndatacenters = [for i in range(1000) : local.t]\n}\n",
         "too much memory"},
        {"job \"j\" {\ndynamic \"group\" {\nfor_each = range(1000)\nlabels = [\"g\"]\ncontent {\n"
         "volume \"",
         "0123456789", 1000, "\" {}\n}\n}\n}\n", "is too long"},
        {"job \"j\" {\n", "secret \"s#\" {}\ntask \"t#\" {}\n", 500, "}\n", "too many steps"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct err err = {{0}};
        assert_null(job_read(a, text_of(a, &cases[i]), &err));
        assert_has(err.text, &cases[i]);
    }
}

static void repeated_env_blocks_take_linear_memory(void **state)
{
    static const struct large_case blocks = {FILE_TASK, "env {\nK# = 1\n}\n", 3000, "}\n}\n"};
    cleanup_arena struct arena *a = arena_new(0);
    struct err err = {{0}};
    const struct job *j = job_read(a, text_of(a, &blocks), &err);
    assert_non_null(j);
    const struct task_group *g = j->task_groups.items[0];
    assert_int_equal(((const struct task *)g->tasks.items[0])->env.n, 3000);
    assert_in_range(arena_bytes(a), 0, 4 << 20);
}

static void a_nul_never_cuts_a_string_of_a_job_file_short(void **state)
{
    static const struct job_case cases[] = {
        {"name = \"a\\u0000b\"", "!NUL character"},
        {"datacenters = [\"a\\u0000b\"]", "!NUL character"},
        {"meta {\n k = \"a\\u0000b\"\n}", "!NUL character"},
        {"meta {\n \"a\\u0000b\" = 1\n}", "!NUL character"},
        {"group \"a\\u0000b\" {}", "!NUL character"},
        {"constraint {\n regexp = \"a\\u0000b\"\n}", "!NUL character"},
        {"task \"t\" {\n config {\n args = [\"a\\u0000b\"]\n}\n}", "!NUL character"},
    };
    check_job_cases("job \"j\" {\n", "\n}\n", cases, ARRAY_LEN(cases));
}

/* Returns an object with all its single nested blocks, and checks the blocks of its lists. */
static void *checked_block(const struct schema *s, struct arena *a)
{
    void *obj = model_new(s, a);
    for (const struct field *f = s->fields; f < s->fields + s->n_fields; f++) {
        void *nested = f->sub ? checked_block(f->sub, a) : NULL;
        if (f->type == FT_OBJ)
            *(void **)field_ptr(f, obj) = nested;
    }
    cleanup_buf struct buf encoded = {0};
    model_msgpack(s, obj, &encoded);
    assert_in_range(encoded.n, 1, 4 << 10); /* Numbers and omitted fields may double it. */
    return obj;
}

/* job_check_cost() relies on this when it does not encode a small job. */
static void no_block_of_a_job_needs_8_kib_of_msgpack(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    checked_block(&job_schema, a);
}

/* An earlier release may have stored such a job. Measuring it stops at its long name. */
static void a_job_whose_size_is_unknown_does_not_count_as_small(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct large_case large = {
        GROUP "\"Count\":500,\"Tasks\":[{" TASK_FIELDS ",\"Templates\":[{\"EmbeddedTmpl\":\"",
        "xxxxxxxxxx", 300000, "\"}]}]}]}", "too large for their counts"};
    struct job *j = job_of(a, &large);
    struct err err = {0};
    j->name = repeated(a, "n", 10000);
    assert_int_equal(job_check_cost(j, &err), -EINVAL);
    assert_has(err.text, &large);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_job_whose_size_is_unknown_does_not_count_as_small),
        cmocka_unit_test(no_block_of_a_job_needs_8_kib_of_msgpack),
        cmocka_unit_test(a_submitted_job_has_a_limited_size),
        cmocka_unit_test(the_parts_of_a_job_are_limited_together),
        cmocka_unit_test(a_job_beyond_the_limits_of_size_is_still_valid),
        cmocka_unit_test(a_job_with_many_errors_gets_a_short_answer),
        cmocka_unit_test(costly_checks_share_one_budget),
        cmocka_unit_test(a_small_job_file_cannot_expand_without_bound),
        cmocka_unit_test(repeated_env_blocks_take_linear_memory),
        cmocka_unit_test(a_nul_never_cuts_a_string_of_a_job_file_short),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
