// SPDX-License-Identifier: Apache-2.0
/* Tests the cost of large and hostile templates, and what their errors reveal. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>

#include "model/json.h"
#include "template/template.h"
#include "tests/unit/repeat.h"

static void assert_has(const char *text, const char *part)
{
    if (!strstr(text, part))
        fail_msg("\"%s\" lacks \"%s\"", text, part);
}

/* Returns the output, "waits", or the error. */
static const char *fill(struct arena *a, const char *text)
{
    static const char answers[] =
        "{\"nomadVar v\":{\"Items\":{\"pw\":\"hunter2\\\"x\"}},\"service web\":[{\"ID\":\"a\"}]}";
    cleanup_buf struct buf out = {0};
    struct template_inputs w = {0};
    struct template *t;
    struct strs missing;
    struct err err = {{0}};
    assert_int_equal(val_from_json(a, str_of(answers), &w.responses, NULL), 0);
    int r = template_parse(a, str_of(text), &t, &err);
    r = r < 0 ? r : template_fill(a, t, &w, &out, &missing, &err);
    return r == 1 ? "waits" : arena_strdup(a, r < 0 ? err.text : nonull(out.p));
}

static void every_kind_of_nesting_is_limited(void **state)
{
    static const char *const kinds[][2] = {
        {"", "{{block \"b#\" 1}}"},
        {"", "{{if 1}}"},
        {"", "{{with 1}}"},
        {"", "{{range 1}}"},
        {"{{", "("},
        {"{{if 0}}", "{{else if 0}}"},
        {"", "{{if 1}}{{block \"b#\" 1}}"},
    };
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        const char *text = arena_printf(a, "%s%s", kinds[i][0], repeated(a, kinds[i][1], 20000));
        assert_has(fill(a, text), "nested too deeply (the limit is 500 levels)");
    }
}

static void the_tree_has_a_limited_size(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    assert_has(fill(a, arena_printf(a, "{{print%s}}", repeated(a, " 1", 500000))),
               "too much memory (the limit is 38 MiB)");
}

static void a_delimiter_has_a_limited_length(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct template_options o = {.right = repeated(a, "}", 257)};
    struct template *t;
    assert_int_equal(template_parse_as(a, str_of("x"), &o, &t, NULL), -EINVAL);
}

static void many_variables_and_definitions_keep_their_scopes(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *many = repeated(a, "{{$v# := #}}{{define \"d#\"}}#{{end}}", 20000);
    assert_string_equal(fill(a, arena_printf(a,
                                             "%s{{if 1}}{{$v7 := 1}}{{$v7}} {{end}}{{$v7}} "
                                             "{{template \"d19999\"}}",
                                             many)),
                        "1 7 19999");
    assert_has(fill(a, "{{$v := 1}}{{block \"b\" 1}}{{$v}}{{end}}"), "undefined variable");
    assert_has(fill(a, "{{if 1}}{{$v := 1}}{{end}}{{$v}}"), "undefined variable");
}

static void the_keys_of_a_template_are_limited(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    assert_string_equal(fill(a, "{{range loop 4000}}{{key (print (modulo 2000 .))}}{{end}}"),
                        "waits");
    assert_has(fill(a, "{{range loop 2001}}{{key (print .)}}{{end}}"),
               "too many keys (the limit is 2000)");
    assert_has(fill(a, "{{key (sprig_repeat 20000 \"k\")}}"), "too long (the limit is 16 KiB)");
}

static void an_error_shows_no_value_that_was_computed_from_a_secret(void **state)
{
    static const char *const uses[] = {
        ".pw.Value | parseInt",
        ".pw.Value | toUpper | parseInt",
        ".pw.Value | toUpper | mustEnv",
        ".pw.Value | toUpper | sprig_repeat 500 | sprig_fail",
    };
    for (size_t i = 0; i < ARRAY_LEN(uses); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        const char *error =
            fill(a, arena_printf(a, "{{with nomadVar \"v\"}}{{%s}}{{end}}", uses[i]));
        assert_has(error, "[redacted]");
        if (strcasestr(error, "hunter"))
            fail_msg("%s", error);
    }
}

#define DEEP_LIST "{{$v := sprig_list}}{{range loop 120}}{{$v = sprig_list $v}}{{end}}"

static void a_value_that_is_too_deep_is_reported(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    assert_has(fill(a, DEEP_LIST "{{sprig_deepEqual $v $v}}"), "nested too deeply");
    assert_has(fill(a, DEEP_LIST "{{spew_sdump $v}}"), "nested too deeply");
}

static void by_meta_keeps_a_long_key(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *text =
        arena_printf(a, "{{range $k, $v := service `web` | byMeta `%s`}}{{len $k}}{{end}}",
                     repeated(a, "k", 400));
    assert_string_equal(fill(a, text), "405");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_kind_of_nesting_is_limited),
        cmocka_unit_test(the_tree_has_a_limited_size),
        cmocka_unit_test(a_delimiter_has_a_limited_length),
        cmocka_unit_test(many_variables_and_definitions_keep_their_scopes),
        cmocka_unit_test(the_keys_of_a_template_are_limited),
        cmocka_unit_test(an_error_shows_no_value_that_was_computed_from_a_secret),
        cmocka_unit_test(a_value_that_is_too_deep_is_reported),
        cmocka_unit_test(by_meta_keeps_a_long_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
