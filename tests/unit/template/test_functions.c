// SPDX-License-Identifier: Apache-2.0
/* functions.jsonl has what consul-template makes of some thousand templates (facts/main.go), and
 * differing.jsonl the rows where this engine does something else, with the reason. */
#include "../cmocka_all.h"

#include "json_file.h"
#include "template/template.h"

enum { DETAILS_MAX = 40 };

/* 2026-02-03T04:05:06.789012345Z */
#define NOW (INT64_C(1770091506) * NSEC_SEC + 789012345)

static struct val json_of(struct arena *a, struct str text)
{
    struct err err = {{0}};
    struct val v = val_null();
    if (val_from_json(a, text, &v, &err) < 0)
        fail_msg("%s: " STR_FMT, err.text, STR_ARG(text));
    return v;
}

/* Returns the rendered template. On failure, returns a null string and sets `err`. */
static struct str render(struct arena *a, const struct template_inputs *w, struct str text,
                         struct err *err)
{
    static const char *names[] = {"executeTemplate", "plugin", "writeToFile"};
    static const struct strs denied = {names, ARRAY_LEN(names)};
    cleanup_buf struct buf out = {0};
    struct template *t;
    struct strs missing = {0};
    int r = template_parse_as(a, text, &(struct template_options){.denied = &denied}, &t, err);
    if (r == 0)
        r = template_fill(a, t, w, &out, &missing, err);
    if (r > 0)
        err_set(err, -EINVAL, "asks for %s", missing.items[0]);
    return str_n(r ? NULL : arena_strndup(a, nonull(out.p), out.n), out.n);
}

static struct val read_json(struct arena *a, const char *path)
{
    struct err err = {{0}};
    struct val v = val_null();
    if (json_file_read(a, path, false, &v, &err) < 0)
        fail_msg("%s", err.text);
    return v;
}

static struct val read_rows(struct arena *a, const char *path)
{
    struct err err = {{0}};
    struct val v = val_null();
    if (json_file_read(a, path, true, &v, &err) < 0)
        fail_msg("%s", err.text);
    return v;
}

/* A map: template to reason. */
static struct val differing(struct arena *a)
{
    struct val rows = read_rows(a, TABLES "/differing.jsonl");
    struct val_entry *e = arena_array(a, struct val_entry, rows.list.n + 1);
    for (size_t i = 0; i < rows.list.n; i++) {
        assert_true(rows.list.items[i].list.n == 2);
        e[i] = (struct val_entry){rows.list.items[i].list.items[0].s,
                                  rows.list.items[i].list.items[1]};
    }
    return val_map_of(e, rows.list.n);
}

static void functions_give_what_consul_template_gives(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct val rows = read_rows(a, TABLES "/functions.jsonl"), known = differing(a);
    struct val world = read_json(a, TABLES "/world.json"); /* facts/main.go has the same */
    const struct template_inputs w = {.env = *val_get(world, str_of("env")),
                                      .responses = *val_get(world, str_of("answers")),
                                      .now = NOW};
    size_t wrong = 0;
    bool all = getenv("NOMAD_TEST_ALL_ROWS") != NULL;
    for (size_t i = 0; i < rows.list.n; i++) {
        cleanup_arena struct arena *each = arena_new(0);
        struct err err = {{0}};
        const struct val *row = rows.list.items[i].list.items;
        struct str got = render(each, &w, row[0].s, &err);
        bool same = row[1].type == VAL_NULL ? !got.p : got.p && str_eq(got, row[1].s);
        if (same == !val_get(known, row[0].s))
            continue;
        if (++wrong <= DETAILS_MAX || all)
            print_error(STR_FMT "\n  %s\n  want %.300s\n  got  %.300s%.300s\n", STR_ARG(row[0].s),
                        same ? "agrees, but is among those that differ" : "",
                        row[1].type == VAL_NULL ? "(an error)" : row[1].s.p, nonull(got.p),
                        err.text);
    }
    if (wrong)
        fail_msg("%zu of %zu rows are not as expected", wrong, rows.list.n);
    assert_true(rows.list.n > 1500);
}

static void an_address_of_the_machine_is_queried(void **state)
{
    static const char answers[] =
        "{\"sockaddr\":[{\"Interface\":\"eth0\",\"CIDR\":\"10.0.0.7/8\",\"Default\":true}]}";
    static const struct {
        const char *text, *want, *error;
    } rows[] = {
        {"{{ sockaddr \"GetInterfaceIP \\\"eth0\\\"\" }}", "10.0.0.7", ""},
        {"{{ sockaddr \"GetInterfaceIP\" \"\\\"eth0\\\"\" }}", "10.0.0.7", ""},
        {"{{ sockaddr \"GetPublicIP\" }}", "", ""},
        {"{{ sockaddr \"GetMoney\" }}", NULL, "\"GetMoney\" is not known here"},
    };
    cleanup_arena struct arena *a = arena_new(0);
    const struct template_inputs w = {.env = val_map_of(NULL, 0),
                                      .responses = json_of(a, str_of(answers))};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct err err = {{0}};
        struct str got = render(a, &w, str_of(rows[i].text), &err);
        assert_string_equal(nonull(got.p), nonull(rows[i].want));
        assert_non_null(strstr(err.text, rows[i].error));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_address_of_the_machine_is_queried),
        cmocka_unit_test(functions_give_what_consul_template_gives),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
