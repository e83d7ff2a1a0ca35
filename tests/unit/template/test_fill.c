// SPDX-License-Identifier: Apache-2.0
/* Compares our output with consul-template's. fill.txt holds templates and their expected output,
 * given the Nomad, Consul and Vault responses in answers.json. "!" marks an error, and "?1" a
 * template that waits for one key. */
#include <errno.h>

#include "rows.h"

#include "model/json.h"
#include "template/template.h"

static struct val read_json(struct arena *a, const char *path)
{
    struct err err = {{0}};
    struct val v;
    char *text = arena_alloc(a, 1 << 20);
    FILE *f = fopen(path, "re");
    assert_non_null(f);
    size_t n = fread(text, 1, 1 << 20, f);
    fclose(f);
    if (val_from_json(a, str_n(text, n), &v, &err) < 0)
        fail_msg("%s: %s", path, err.text);
    return v;
}

static int fill(struct arena *a, struct str text, struct val answers, struct buf *out,
                struct strs *missing, struct err *err)
{
    struct val_entry env[] = {{str_of("GREETING"), val_str(str_of("hi there"))},
                              {str_of("EMPTY"), val_str(str_of(""))}};
    struct template_inputs w = {.env = val_map_of(env, 2), .responses = answers};
    struct template *t;
    w.error_on_missing_key = str_has_prefix(text, "{{/* strict */}}");
    int r = template_parse(a, text, &t, err);
    return r < 0 ? r : template_fill(a, t, &w, out, missing, err);
}

static bool as_consul_template_has_it(void *with, struct arena *a, struct str text, const char *at,
                                      const char *end)
{
    cleanup_buf struct buf out = {0};
    struct err err = {{0}};
    struct strs missing = {0};
    int r = fill(a, text, *(const struct val *)with, &out, &missing, &err);
    bool same = *at == '!'   ? r < 0 && *err.text
                : *at == '?' ? r == 1 && missing.n == (size_t)atoi(at + 1)
                             : r == 0 && str_eq(buf_str(&out), row_field(a, &at, end));
    if (!same)
        print_error("%s\n  is   %d %s%s%s\n  not  %s\n", text.p, r,
                    r < 0 ? err.text : nonull(out.p), missing.n ? "?" : "",
                    missing.n ? missing.items[0] : "", at);
    return same;
}

static void rows_are_as_consul_template_has_them(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct val answers = read_json(a, TABLES "/answers.json");
    each_row(TABLES "/fill.txt", &answers, as_consul_template_has_it);
}

static void keys_without_an_answer_are_named_in_order(void **state)
{
    static const char text[] =
        "{{key \"b\"}}{{range service \"tag.web@dc2\" \"any\"}}{{end}}{{with secret \"kv/x\" "
        "\"ttl=1 h\"}}{{end}}{{nomadVar \"a\"}}{{key \"b\"}}{{index (nomadService \"x\") 0}}{{file "
        "\"/l\"}}";
    static const char *const want[] = {"key b", "service tag.web@dc2|any",
                                       "secret kv/x \"ttl=1 h\"", "nomadVar a", "nomadService x"};
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf out = {0};
    struct err err = {{0}};
    struct strs missing;
    assert_int_equal(fill(a, str_of(text), val_null(), &out, &missing, &err), 1);
    assert_int_equal(missing.n, ARRAY_LEN(want));
    for (size_t i = 0; i < missing.n; i++)
        assert_string_equal(missing.items[i], want[i]);
}

static void templates_without_end_stop(void **state)
{
    static const char *const texts[] = {
        "{{define \"a\"}}{{template \"a\"}}{{end}}{{template \"a\"}}",
        "{{define \"a\"}}{{if true}}{{with 1}}({{template \"a\" (print "
        "1)}}){{end}}{{end}}{{end}}{{template \"a\"}}",
        "{{range 99999999999}}{{end}}",
        "{{range "
        "99999999999}}xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx{{end}}",
        "{{$x := \"xxxxxxxx\"}}{{range 99}}{{$x = print $x $x}}{{end}}",
        "{{printf "
        "\"%999999d%999999d%999999d%999999d%999999d%999999d%999999d%999999d%999999d%999999d"
        "%999999d%999999d%999999d%999999d%999999d%999999d%999999d%999999d%999999d%999999d\" 1 1 1 "
        "1 1 1 1 1 "
        "1 1 1 1 1 1 1 1 1 1 1 1}}",
    };
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        cleanup_buf struct buf out = {0};
        struct err err = {{0}};
        struct strs missing;
        assert_int_equal(fill(a, str_of(texts[i]), val_null(), &out, &missing, &err), -EINVAL);
        if (!strstr(err.text, "(the limit is ") && !strstr(err.text, "larger"))
            fail_msg("%s", err.text);
    }
}

static void errors_have_no_secrets(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf out = {0};
    struct err err = {{0}};
    struct strs missing;
    struct val answers = read_json(a, TABLES "/answers.json");
    struct str text = str_of("\n {{with secret \"kv/db\"}}{{nomadService .Data.password | print}}"
                             "{{nomadService (print \"a \" .Data.password)}}{{end}}");
    assert_int_equal(fill(a, text, answers, &out, &missing, &err), 1);
    text = str_of("{{with secret \"kv/db\"}}{{nomadService (print \"a \" .Data.password)}}{{end}}");
    assert_int_equal(fill(a, text, answers, &out, &missing, &err), -EINVAL);
    assert_null(strstr(err.text, "s3cr3t-word"));
    assert_non_null(strstr(err.text, "[redacted]"));
}

static void places_are_those_of_the_file(void **state)
{
    struct template_options o = {.left = "[[", .right = "]]", .line = 40, .column = 9};
    struct strs denied = {(const char *[]){"no*Var"}, 1};
    cleanup_arena struct arena *a = arena_new(0);
    struct err err = {{0}};
    struct template *t;
    assert_int_equal(template_parse_as(a, str_of("{{x}}[[ nope ]]"), &o, &t, &err), -EINVAL);
    assert_string_equal(err.text, "template: 40:17: function \"nope\" not defined");
    assert_int_equal(template_parse_as(a, str_of("a\n[[ nope ]]"), &o, &t, &err), -EINVAL);
    assert_string_equal(err.text, "template: 41:4: function \"nope\" not defined");
    o.denied = &denied;
    assert_int_equal(template_parse_as(a, str_of("[[nomadVar `x`]]"), &o, &t, &err), -EINVAL);
    assert_string_equal(err.text, "template: 40:11: function \"nomadVar\" is disabled");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_are_as_consul_template_has_them),
        cmocka_unit_test(keys_without_an_answer_are_named_in_order),
        cmocka_unit_test(templates_without_end_stop),
        cmocka_unit_test(errors_have_no_secrets),
        cmocka_unit_test(places_are_those_of_the_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
