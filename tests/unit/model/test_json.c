// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/model/filled.h"

#include <errno.h>
#include <stdio.h>
#include <time.h>

#include "base/base64.h"
#include "model/access.h"
#include "model/json.h"
#include "tests/unit/model/slow_json.h"

/* jansson, like most readers, keeps integers in 64 signed bits. */
static void clip_unsigned(const struct field *f, void *obj)
{
    if (f->type == FT_UINT)
        *(uint64_t *)field_ptr(f, obj) &= INT64_MAX;
}

static void every_field_survives_json(void **state)
{
    for (size_t i = 0; i < ARRAY_LEN(all_schemas); i++)
        for (unsigned pretty = 0; pretty <= JSONF_PRETTY; pretty += JSONF_PRETTY) {
            const struct schema *s = all_schemas[i];
            struct arena *a = arena_new(0);
            struct buf b = {0};
            struct err err = {{0}};
            void *obj = filled(s, a, 0, 0), *back = NULL;
            each_field(s, obj, clip_unsigned);
            model_json(s, obj, &b, pretty | JSONF_SECRETS | JSONF_LOCAL);
            struct strs unknown = {0};
            int r =
                model_from_json_noting(s, a, buf_str(&b), "", JSONF_LOCAL, &unknown, &back, &err);
            if (r < 0 || unknown.n)
                fail_msg("%s: %s in %s", s->name, r < 0 ? err.text : unknown.items[0], b.p);
            if (!model_equal(s, obj, back, true))
                fail_msg("%s differs after a round trip: %s", s->name, b.p);
            buf_reset(&b);
            model_json(s, model_new(s, a), &b, pretty);
            assert_int_equal(model_from_json(s, a, buf_str(&b), "", 0, &back, &err), 0);
            if (!model_equal(s, model_new(s, a), back, true))
                fail_msg("%s: defaults differ after a round trip: %s", s->name, b.p);
            buf_free(&b);
            arena_free(a);
        }
}

static const char *printed(struct arena *a, const struct schema *s, const void *obj, unsigned flags)
{
    struct buf b = {0};
    model_json(s, obj, &b, flags);
    char *z = arena_strdup(a, b.p);
    buf_free(&b);
    return z;
}

static void make_awkward(const struct field *f, void *obj)
{
    static const char *const texts[] = {NULL,   "",  "a\"b", "\\",     "\t",
                                        "\x7f", "é", "\xff", "\u2028", "{[,: \\\"]}"};
    static const int64_t numbers[] = {0, -1, 9, 10, 100000000, INT64_MAX, INT_UNSET};
    static char long_text[280];
    static size_t turn;
    memset(long_text, 'x', sizeof(long_text) - 1);
    turn++;
    if (f->type == FT_STR)
        *(const char **)field_ptr(f, obj) =
            turn % 4 ? texts[turn % ARRAY_LEN(texts)] : long_text + turn % 41;
    if (f->type == FT_INT || f->type == FT_UINT)
        *(int64_t *)field_ptr(f, obj) = numbers[turn % ARRAY_LEN(numbers)];
}

static void the_quick_way_prints_what_the_general_one_prints(void **state)
{
    for (size_t i = 0; i < ARRAY_LEN(all_schemas); i++) {
        const struct schema *s = all_schemas[i];
        cleanup_arena struct arena *a = arena_new(0);
        void *objects[] = {model_new(s, a), arena_alloc(a, s->size), filled(s, a, 0, 0),
                           filled(s, a, 0, 1)};
        each_field(s, objects[3], make_awkward);
        for (size_t k = 0; k < ARRAY_LEN(objects); k++)
            for (unsigned flags = 0; flags < 2 * JSONF_AGENT; flags++) {
                cleanup_buf struct buf slow = {0};
                struct json_writer w = json_writer(&slow, flags);
                slow_obj(&w, s, objects[k]);
                assert_string_equal(printed(a, s, objects[k], flags), slow.p);
            }
    }
}

static void an_object_goes_nowhere_once_memory_is_short(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    for (unsigned pretty = 0; pretty <= JSONF_PRETTY; pretty += JSONF_PRETTY) {
        cleanup_buf struct buf b = {.failed = true};
        model_json(&job_schema, filled(&job_schema, a, 0, 0), &b, pretty);
        assert_true(b.failed && b.n == 0);
    }
}

static void numbers_and_dates_are_those_of_the_c_library(void **state)
{
    cleanup_buf struct buf b = {0};
    char z[40];
    for (uint64_t i = 0, ten = 1; i < 60; ten *= ++i % 3 ? 1 : 10) {
        struct json_writer w = json_writer(&b, 0);
        uint64_t n = i == 59 ? UINT64_MAX : ten + i % 3 - 1;
        buf_reset(&b);
        jw_uint(&w, n);
        snprintf(z, sizeof(z), "%llu", (unsigned long long)n);
        assert_string_equal(b.p, z);
    }
    for (time_t t = INT64_MIN / NSEC_SEC; t < INT64_MAX / NSEC_SEC; t += 86399) {
        buf_reset(&b);
        time_format_rfc3339(&b, t * NSEC_SEC + (t % 2 ? 50 * NSEC_MSEC : 0));
        strftime(z, sizeof(z), t % 2 ? "%FT%T.05Z" : "%FT%TZ", gmtime(&t));
        assert_string_equal(b.p, z);
    }
}

static void objects_print_as_gos_encoder_prints_them(void **state)
{
    struct arena *a = arena_new(0);
    struct port *p = model_new(&port_schema, a);
    p->label = "<a&b>\n\"\\\x01\xff\xe2\x80\xa8\xc3\xa9";
    assert_string_equal(printed(a, &port_schema, p, 0),
                        "{\"Label\":\"<a&b>\\n\\\"\\\\\\u0001\\ufffd\\u2028\xc3\xa9\",\"Value\":0,"
                        "\"To\":0,\"HostNetwork\":\"default\",\"IgnoreCollision\":false}");
    struct drain_strategy *d = model_new(&drain_strategy_schema, a);
    d->deadline = 5 * NSEC_SEC;
    d->started_at = INT64_C(1763634470317197475);
    assert_string_equal(printed(a, &drain_strategy_schema, d, JSONF_PRETTY),
                        "{\n    \"Deadline\": 5000000000,\n    \"IgnoreSystemJobs\": false,\n"
                        "    \"ForceDeadline\": \"0001-01-01T00:00:00Z\",\n"
                        "    \"StartedAt\": \"2025-11-20T10:27:50.317197475Z\"\n}");
    struct restart_policy *r = model_new(&restart_policy_schema, a);
    assert_string_equal(printed(a, &restart_policy_schema, r, 0),
                        "{\"Attempts\":null,\"Interval\":null,\"Delay\":null,\"Mode\":\"\","
                        "\"RenderTemplates\":null}");
    assert_string_equal(printed(a, &restart_policy_schema, NULL, 0), "null");
    arena_free(a);
}

static void secrets_are_never_printed(void **state)
{
    struct arena *a = arena_new(0);
    struct node *n = model_new(&node_schema, a);
    memset(&n->secret_id, 0x5e, sizeof(n->secret_id));
    const char *z = printed(a, &node_schema, n, 0);
    assert_null(strstr(z, "5e5e"));
    assert_non_null(strstr(z, "\"SecretID\":\"\""));
    arena_free(a);
}

static void maps_that_nomad_never_leaves_out_are_empty_objects(void **state)
{
    struct arena *a = arena_new(0);
    struct node *n = model_new(&node_schema, a);
    const char *z = printed(a, &node_schema, n, JSONF_AGENT);
    assert_non_null(strstr(z, "\"Links\":{},\"Meta\":{}"));
    assert_non_null(strstr(z, "\"HostNetworks\":null"));
    assert_non_null(strstr(printed(a, &node_schema, n, 0), "\"Links\":null"));
    arena_free(a);
}

static void the_job_of_an_allocation_is_printed_but_its_local_fields_are_not(void **state)
{
    struct arena *a = arena_new(0);
    struct allocation *al = model_new(&allocation_schema, a);
    al->job = model_new(&job_schema, a);
    al->job->id = "web";
    const char *z = printed(a, &allocation_schema, al, 0);
    assert_non_null(strstr(z, "\"Job\":{\"Stop\":false"));
    assert_null(strstr(z, "JobCreateIndex"));
    arena_free(a);
}

static struct job *read_job(struct arena *a, const char *text, unsigned flags, struct err *err)
{
    void *j = NULL;
    return model_from_json(&job_schema, a, str_of(text), "Job", flags, &j, err) < 0 ? NULL : j;
}

static void keys_match_whatever_their_case_and_null_leaves_the_default(void **state)
{
    struct arena *a = arena_new(0);
    struct err err = {{0}};
    struct job *j = read_job(a,
                             "{\"id\":\"web\",\"TYPE\":\"batch\",\"Priority\":null,\"x\":[1],"
                             "\"TaskGroups\":[{\"Count\":3.0,\"MaxRunDuration\":\"1h30m\","
                             "\"ShutdownDelay\":5000000000,\"Volumes\":{\"b\":null,\"a\":{}}}]}",
                             0, &err);
    assert_non_null(j);
    struct task_group *g = j->task_groups.items[0];
    assert_string_equal(j->id, "web");
    assert_int_equal(j->type, JOB_BATCH);
    assert_int_equal(j->priority, 50);
    assert_int_equal(g->count, 3);
    assert_int_equal(g->max_run_duration, 90 * NSEC_MIN);
    assert_int_equal(g->shutdown_delay, 5 * NSEC_SEC);
    assert_int_equal(g->volumes.n, 1);
    arena_free(a);
}

/* Nomad's clients send a token without an end so. */
static void a_duration_that_is_printed_as_text_may_be_empty(void **state)
{
    struct arena *a = arena_new(0);
    struct acl_token *t;
    struct err err;
    assert_int_equal(model_from_json(&acl_token_schema, a, str_of("{\"ExpirationTTL\":\"\"}"), "",
                                     0, (void **)&t, &err),
                     0);
    assert_int_equal(t->expiration_ttl, 0);
    arena_free(a);
}

static void errors_name_the_path_and_what_was_found(void **state)
{
    static const struct {
        const char *text, *want;
        unsigned flags;
    } cases[] = {
        {"{\"TaskGroups\":[{},{\"Count\":\"3\"}]}",
         "Job.TaskGroups[1].Count: wants a number, found a string", 0},
        {"{\"Meta\":{\"a\":1}}", "Job.Meta.a: wants a string, found a number", 0},
        {"{\"Datacenters\":[\"a\",{}]}", "Job.Datacenters[1]: wants a string, found an object", 0},
        {"{\"TaskGroups\":[null]}", "Job.TaskGroups[0]: wants an object, found null", 0},
        {"{\"Type\":\"cron\"}",
         "Job.Type: \"cron\" is none of service, batch, system, sysbatch, _core", 0},
        {"[]", "Job: wants an object, found a list", 0},
        {"{\n  \"ID\": x}", "JSON: line 2, column 9: invalid token near 'x'", 0},
        {"{\"ID\":\"a\"} trailing", "JSON: line 1, column 19: end of file expected near 'trailing'",
         0},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct arena *a = arena_new(0);
        struct err err = {{0}};
        assert_null(read_job(a, cases[i].text, cases[i].flags, &err));
        assert_string_equal(err.text, cases[i].want);
        arena_free(a);
    }
}

static void deep_values_are_refused_not_followed(void **state)
{
    struct arena *a = arena_new(0);
    struct buf b = {0};
    struct err err = {{0}};
    struct val v;
    for (int i = 0; i < 100; i++)
        buf_addc(&b, '[');
    for (int i = 0; i < 100; i++)
        buf_addc(&b, ']');
    assert_int_equal(val_from_json(a, buf_str(&b), &v, &err), -EMSGSIZE);
    buf_free(&b);
    arena_free(a);
}

static void headers_of_a_check_are_a_map_from_name_to_values(void **state)
{
    static const char text[] = "{\"Header\":{\"Accept\":[\"a\",\"b\"]}}";
    struct arena *a = arena_new(0);
    struct service_check *c;
    struct err err = {{0}};
    assert_int_equal(
        model_from_json(&service_check_schema, a, str_of(text), "", 0, (void **)&c, &err), 0);
    assert_non_null(
        strstr(printed(a, &service_check_schema, c, 0), "\"Header\":{\"Accept\":[\"a\",\"b\"]}"));
    arena_free(a);
}

static void values_of_any_shape_go_both_ways(void **state)
{
    static const char text[] = "{\"a\":[1,2.5,\"x\",true,null],\"b\":{},\"c\":[]}";
    struct arena *a = arena_new(0);
    struct buf b = {0};
    struct val v;
    assert_int_equal(val_from_json(a, str_of(text), &v, NULL), 0);
    val_to_json(v, &b, 0);
    assert_string_equal(b.p, text);
    buf_free(&b);
    arena_free(a);
}

static void the_writer_keeps_commas_and_indentation(void **state)
{
    struct buf b = {0};
    struct json_writer w = json_writer(&b, JSONF_PRETTY);
    jw_arr_begin(&w);
    jw_obj_begin(&w);
    jw_key(&w, "a");
    jw_arr_begin(&w);
    jw_arr_end(&w);
    jw_key(&w, "b");
    jw_num(&w, 0.1);
    jw_obj_end(&w);
    jw_num(&w, 1.0 / 0.0);
    jw_arr_end(&w);
    assert_string_equal(b.p,
                        "[\n    {\n        \"a\": [],\n        \"b\": 0.1\n    },\n    null\n]");
    buf_free(&b);
}

static void base64_goes_both_ways(void **state)
{
    static const char *const texts[] = {"", "Zg==", "Zm8=", "Zm9v", "Zm9vYg==", "Zm9vYmE="};
    struct arena *a = arena_new(0);
    struct str back;
    for (size_t n = 0; n < ARRAY_LEN(texts); n++) {
        struct buf b = {0};
        base64_encode(&b, str_n("foobar", n));
        assert_string_equal(nonull(b.p), texts[n]);
        assert_int_equal(base64_decode(a, str_of(texts[n]), &back), 0);
        assert_true(str_eq(back, str_n("foobar", n)));
        buf_free(&b);
    }
    assert_int_equal(base64_decode(a, str_of("Zm9"), &back), -EINVAL);
    assert_int_equal(base64_decode(a, str_of("Z=9v"), &back), -EINVAL);
    arena_free(a);
}

static void fields_that_are_not_known_are_noted_unless_they_say_nothing(void **state)
{
    struct arena *a = arena_new(0);
    struct strs unknown = {0};
    struct job *j;
    const char *text = "{\"ID\":\"a\",\"Priorty\":1,\"VaultToken\":\"\",\"Multiregion\":null,"
                       "\"TaskGroups\":[{\"Fleet\":{\"Cluster\":\"default\"}}]}";
    assert_int_equal(
        model_from_json_noting(&job_schema, a, str_of(text), "Job", 0, &unknown, (void **)&j, NULL),
        0);
    assert_string_equal(j->id, "a");
    assert_string_equal(json_unknown_text(a, &unknown),
                        "fields that are not known here are left out: Job.Priorty (did you mean "
                        "\"Priority\"?), Job.TaskGroups[0].Fleet");
    arena_free(a);
}

/* Finding the nearest name takes a while, and a request may have a hundred thousand. */
static void only_the_first_unknown_fields_are_explained(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf b = {0};
    struct strs unknown = {0};
    struct job *j;
    buf_addz(&b, "{\"ID\":\"a\"");
    for (int i = 0; i < 12; i++)
        buf_printf(&b, ",\"Priority%c\":1", 'a' + i);
    buf_addz(&b, "}");
    assert_int_equal(
        model_from_json_noting(&job_schema, a, buf_str(&b), "Job", 0, &unknown, (void **)&j, NULL),
        0);
    assert_int_equal(unknown.n, 12);
    assert_string_equal(unknown.items[9], "Job.Priorityj (did you mean \"Priority\"?)");
    assert_string_equal(unknown.items[10], "Job.Priorityk");
}

/* Returns whether a list with one extended object fits into the last `room` bytes of a buffer. */
static bool fits(struct buf *b, size_t room, const void *group, unsigned flags)
{
    buf_reset(b);
    b->n = b->max - 1 - room;
    struct json_writer w = json_writer(b, flags);
    jw_arr_begin(&w);
    jw_obj(&w, &task_group_schema, group);
    jw_obj_reopen(&w);
    jw_key(&w, "More");
    jw_obj_begin(&w);
    jw_obj_end(&w);
    jw_obj_end(&w);
    jw_arr_end(&w);
    assert_int_equal(b->failed, b->is_full);
    return !b->failed;
}

static void a_buffer_may_reach_its_limit_at_any_byte(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf b = {.max = 1 << 20};
    struct task_group *group = model_new(&task_group_schema, a);
    objs_add(a, &group->tasks, model_new(&task_schema, a));
    assert_non_null(buf_reserve(&b, (1 << 20) - 1));
    for (unsigned pretty = 0; pretty <= JSONF_PRETTY; pretty += JSONF_PRETTY) {
        size_t room = 0;
        while (!fits(&b, room, group, pretty))
            room++;
        assert_in_range(room, 500, 50000);
        assert_int_equal(b.p[b.n - 1], ']');
    }
}

static void exact_values_keep_their_numbers_and_nul_bytes(void **state)
{
    static const char *const cases[][2] = {
        {"[123456789012345678901234567890,1.50,1.0,1e3,-0,1E+999,-9223372036854775808]", NULL},
        {"{\"a\":\"1.5\\u0000\\\"2.5\\\\\",\"b\":-2.50}", NULL},
        {"{\"k\\u0000\" :[\"\\ud83d\\ude00\\ud83d\xff\",0.10]}",
         "{\"k\xef\xbf\xbd\":[\"\xf0\x9f\x98\x80\xef\xbf\xbd\xef\xbf\xbd\",0.10]}"},
    };
    static const char *const wrong[] = {"01.5", "1.", "1.5.5", "1e", "-", "1.5-2", "\"\\", "1.5x"};
    cleanup_arena struct arena *a = arena_new(0);
    struct val v;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_buf struct buf b = {0};
        assert_int_equal(val_from_json_exact(a, str_of(cases[i][0]), &v, NULL), 0);
        val_to_json(v, &b, JSONF_EXACT);
        assert_string_equal(b.p, cases[i][1] ? cases[i][1] : cases[i][0]);
    }
    for (size_t i = 0; i < ARRAY_LEN(wrong); i++)
        assert_int_equal(val_from_json_exact(a, str_of(wrong[i]), &v, NULL), -EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(exact_values_keep_their_numbers_and_nul_bytes),
        cmocka_unit_test(only_the_first_unknown_fields_are_explained),
        cmocka_unit_test(fields_that_are_not_known_are_noted_unless_they_say_nothing),
        cmocka_unit_test(every_field_survives_json),
        cmocka_unit_test(the_quick_way_prints_what_the_general_one_prints),
        cmocka_unit_test(an_object_goes_nowhere_once_memory_is_short),
        cmocka_unit_test(a_buffer_may_reach_its_limit_at_any_byte),
        cmocka_unit_test(numbers_and_dates_are_those_of_the_c_library),
        cmocka_unit_test(objects_print_as_gos_encoder_prints_them),
        cmocka_unit_test(maps_that_nomad_never_leaves_out_are_empty_objects),
        cmocka_unit_test(secrets_are_never_printed),
        cmocka_unit_test(the_job_of_an_allocation_is_printed_but_its_local_fields_are_not),
        cmocka_unit_test(keys_match_whatever_their_case_and_null_leaves_the_default),
        cmocka_unit_test(a_duration_that_is_printed_as_text_may_be_empty),
        cmocka_unit_test(errors_name_the_path_and_what_was_found),
        cmocka_unit_test(deep_values_are_refused_not_followed),
        cmocka_unit_test(headers_of_a_check_are_a_map_from_name_to_values),
        cmocka_unit_test(values_of_any_shape_go_both_ways),
        cmocka_unit_test(the_writer_keeps_commas_and_indentation),
        cmocka_unit_test(base64_goes_both_ways),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
