// SPDX-License-Identifier: Apache-2.0
/* Compares our output with Go's. Each line of language.txt holds a template and its output as
 * quoted Go strings. "!" precedes the expected end of an error message. */
#include "rows.h"

#include "model/json.h"
#include "template/template.h"

static const char data[] =
    "{\"ID\":\"8b2f-7\",\"Count\":3,\"Load\":0.5,\"Stop\":false,\"None\":null,\"Neg\":-17,"
    "\"Big\":1e21,\"Small\":1.5e-7,\"Text\":\"Tab\\t\\\"q\\\" ün\u00ef €\",\"Bad\":\"a\\u00adb\","
    "\"Names\":[\"a\",\"b\",\"c\"],\"Meta\":{\"k.1\":\"v\",\"z\":\"w\"},\"Empty\":{},\"Nil\":[],"
    "\"Deep\":{\"A\":{\"B\":{\"C\":[1,[2,3],{\"x\":true}]}}},"
    "\"Groups\":[{\"Name\":\"front\",\"Count\":2},{\"Name\":\"back\",\"Count\":0}]}";

static bool as_go_has_it(void *with, struct arena *a, struct str text, const char *at,
                         const char *end)
{
    cleanup_buf struct buf out = {0};
    struct err err = {{0}};
    struct template *t;
    bool wrong = *at == '!';
    at += wrong;
    struct str want = row_field(a, &at, end);
    int r = template_parse(a, text, &t, &err);
    r = r < 0 ? r : template_render(a, t, *(const struct val *)with, &out, &err);
    bool same = wrong ? r < 0 && str_has_suffix(str_of(err.text), want.p)
                      : r == 0 && str_eq(buf_str(&out), want);
    if (!same)
        print_error("%s\n  is   %s%s\n  not %s%s\n", text.p, r < 0 ? "!" : "",
                    r < 0 ? err.text : nonull(out.p), wrong ? "!" : "", want.p);
    return same;
}

static void rows_are_as_go_has_them(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *path = getenv("LANGUAGE_TABLE");
    struct val v;
    struct err err = {{0}};
    assert_int_equal(val_from_json(a, str_of(data), &v, &err), 0);
    each_row(path ? path : LANGUAGE_TABLE, &v, as_go_has_it);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(rows_are_as_go_has_them)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
