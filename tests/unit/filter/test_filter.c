// SPDX-License-Identifier: Apache-2.0
#include "../cmocka_all.h"

#include <errno.h>

#include "filter/filter.h"
#include "model/job.h"
#include "model/node.h"
#include "tests/unit/repeat.h"

struct fixture {
    struct arena *a;
    struct job *job;
    struct node *node;
};

static struct task_group *group(struct arena *a, const char *name, int64_t count)
{
    struct task_group *g = model_new(&task_group_schema, a);
    g->name = name;
    g->count = count;
    return g;
}

static int setup(void **state)
{
    struct fixture *x = calloc(1, sizeof(*x));
    struct driver_info *docker;
    x->a = arena_new(0);
    x->job = model_new(&job_schema, x->a);
    x->job->id = x->job->name = "web-7";
    x->job->priority = 50;
    strs_add(x->a, &x->job->datacenters, "dc1");
    strs_add(x->a, &x->job->datacenters, "dc2");
    smap_set(x->a, &x->job->meta, "a.b", "c");
    smap_set(x->a, &x->job->meta, "path", "/usr/bin");
    objs_add(x->a, &x->job->task_groups, group(x->a, "front", 2));
    objs_add(x->a, &x->job->task_groups, group(x->a, "back", 0));
    x->node = model_new(&node_schema, x->a);
    uuid_parse(str_of("12345678-1111-2222-3333-444444444444"), &x->node->id);
    uuid_parse(str_of("99999999-1111-2222-3333-444444444444"), &x->node->secret_id);
    x->node->status = NODE_DOWN;
    smap_set(x->a, &x->node->attributes, "os.name", "debian");
    docker = model_new(&driver_info_schema, x->a);
    docker->healthy = true;
    omap_set(x->a, &x->node->drivers, "docker", docker);
    *state = x;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *x = *state;
    arena_free(x->a);
    free(x);
    return 0;
}

static bool eval_filter(struct fixture *x, const struct schema *s, const void *obj,
                        const char *text)
{
    struct err err = {{0}};
    struct filter *f;
    struct budget budget = filter_budget();
    if (filter_parse(x->a, str_of(text), &budget, &f, &err) < 0 || filter_check(f, s, &err) < 0)
        fail_msg("%s: %s", text, err.text);
    int yes = filter_matches(f, s, obj);
    filter_free(f);
    assert_in_range(yes, 0, 1);
    return yes;
}

static void refused(struct fixture *x, const char *text, const char *why)
{
    struct err err = {{0}};
    struct filter *f = NULL;
    struct budget budget = filter_budget();
    int r = filter_parse(x->a, str_of(text), &budget, &f, &err);
    if (r == 0)
        r = filter_check(f, &job_schema, &err);
    filter_free(f);
    if (r == 0 || !strstr(err.text, why))
        fail_msg("%s: \"%s\" instead of \"%s\"", text, err.text, why);
}

static const char *const of_job[] = {
    "ID == \"web-7\"",
    "ID == `web-7`",
    "ID != web",
    "Priority == 50 and Priority != 51",
    "Status == pending",
    "Stop == false",
    "dc1 in Datacenters",
    "\"dc2\" in Datacenters",
    "Datacenters contains dc1",
    "dc3 not in Datacenters",
    "Datacenters not contains \"dc3\"",
    "ID contains eb",
    "\"eb-\" in ID",
    "ID matches \"^web-[0-9]$\"",
    "ID matches \"^web-\\\\d$\"",
    "ID not matches `^\\d`",
    "Meta[\"a.b\"] == c",
    "\"/Meta/a.b\" == c",
    "Meta.path == \"/usr/bin\"",
    "path in Meta",
    "\"a.c\" not in Meta",
    "Meta is not empty",
    "Meta.nothing is empty and Meta.nothing != x and not Meta.nothing == x",
    "Constraints is empty",
    "Periodic is nil or ParentID is empty",
    "Payload is empty",
    "TaskGroups.0.Name == front",
    "TaskGroups[\"1\"].Name == back",
    "TaskGroups.7.Name != back",
    "any TaskGroups as g { g.Count == 0 }",
    "not (all TaskGroups as g { g.Count == 0 })",
    "all TaskGroups as i, g { i != 2 and g.Name matches \"^(front|back)$\" }",
    "any TaskGroups as _, g { g.Count == 2 }",
    "any TaskGroups as i, _ { i == 1 }",
    "any Meta as k { k == path }",
    "any Meta as k, v { k == path and v == \"/usr/bin\" }",
    "all Constraints as c { c.Operand == x }",
    "ID == x and ID == y or Priority == 50",
    "Priority == 50 or ID == x and ID == y",
    "not ID == x and not (ID == y)",
    "((ID == \"web-7\"))",
    "  ID==\"web-7\"\n\tand\nName==\"web\\u002d7\" ",
};

static void jobs_are_found_by_their_fields(void **state)
{
    struct fixture *x = *state;
    for (size_t i = 0; i < ARRAY_LEN(of_job); i++) {
        if (!eval_filter(x, &job_schema, x->job, of_job[i]))
            fail_msg("not true: %s", of_job[i]);
        const char *opposite = arena_printf(x->a, "not (%s)", of_job[i]);
        if (eval_filter(x, &job_schema, x->job, opposite))
            fail_msg("true: %s", opposite);
    }
}

static void nodes_are_found_by_ids_enumerations_and_maps_of_objects(void **state)
{
    struct fixture *x = *state;
    static const char *const yes[] = {
        "Status == \"down\"",
        "ID matches \"^12345678\"",
        "ID == \"12345678-1111-2222-3333-444444444444\"",
        "Attributes[\"os.name\"] == \"debian\"",
        "Drivers.docker.Healthy == true",
        "Drivers.qemu.Healthy != true and not Drivers.qemu.Healthy == false",
        "DrainStrategy is nil",
        "DrainStrategy.IgnoreSystemJobs == false",
    };
    for (size_t i = 0; i < ARRAY_LEN(yes); i++)
        if (!eval_filter(x, &node_schema, x->node, yes[i]))
            fail_msg("not true: %s", yes[i]);
    assert_false(eval_filter(x, &node_schema, x->node, "Status == ready"));
}

static void what_does_not_parse_says_where(void **state)
{
    struct fixture *x = *state;
    refused(x, "", "1:1 (0): the expression has no end");
    refused(x, "ID", "1:3 (2): an operator is expected");
    refused(x, "ID = x", "1:4 (3): an operator is expected");
    refused(x, "ID ==", "1:6 (5): the expression has no end");
    refused(x, "ID == \"x", "1:7 (6): the text has no end");
    refused(x, "ID == \"\\d\"", "no escape begins so");
    refused(x, "ID == x y", "1:9 (8): \"and\", \"or\" or the end");
    refused(x, "ID == 10s", "this is no number");
    refused(x, "(ID == x", ") is expected");
    refused(x, "ID == x and\n(", "2:2 (13)");
    refused(x, "ID is x", "empty or nil");
    refused(x, "5 == 5", "the name of a field is expected");
    refused(x, "x in 5", "the name of a field is expected");
    refused(x, "ID matches \"(\"", "does not parse");
    refused(x, "any TaskGroups { Count == 1 }", "\"as\"");
    refused(x, "Meta[os] == x", "a key in quotes");
}

static void what_no_object_has_is_refused_without_any_object(void **state)
{
    struct fixture *x = *state;
    refused(x, "Foo == 1",
            "error finding value in datum: /Foo at part 0: couldn't find key: struct field with "
            "name \"Foo\": Job has no field \"Foo\"");
    refused(x, "ID == x or status == y", "did you mean \"Status\"?");
    refused(x, "any TaskGroups as g { g.Nam == x }", "did you mean \"Name\"?");
    refused(x, "Priority == high", "Priority is a number: it cannot be compared with \"high\"");
    refused(x, "Meta == x", "Meta is a map");
    refused(x, "Priority contains 5", "Priority is a number");
    refused(x, "Priority is empty", "Priority is a number: it cannot be empty");
    refused(x, "any ID as i { i == x }", "ID is not a list or a map");
    refused(x, "TaskGroups.x.Name == y", "\"x\" is no position in a list");
    refused(x, "Meta.os.name == linux", "a key with a dot");
    refused(x, "x in TaskGroups", "TaskGroups is a list");
}

static void secrets_cannot_be_guessed(void **state)
{
    struct fixture *x = *state;
    struct err err = {{0}};
    struct filter *f;
    struct budget budget = filter_budget();
    assert_int_equal(filter_parse(x->a, str_of("SecretID matches \"^9\""), &budget, &f, &err), 0);
    assert_true(filter_check(f, &node_schema, &err) < 0);
    filter_free(f);
}

static void nesting_ends(void **state)
{
    struct fixture *x = *state;
    char text[4096];
    memset(text, '(', sizeof(text));
    text[sizeof(text) - 1] = 0;
    refused(x, text, "nested too deeply");
    for (size_t i = 0; i + 4 < sizeof(text); i += 4)
        memcpy(text + i, "not ", 5);
    refused(x, text, "nested too deeply");
}

/* Returns the last result. The fixed part of the budget is a hundredth of the real one. */
static int filter_rows(struct fixture *x, const char *text, size_t rows)
{
    struct budget budget = filter_budget();
    struct filter *f;
    assert_true(budget_step(&budget, FILTER_STEPS - FILTER_STEPS / 100));
    assert_int_equal(filter_parse(x->a, str_of(text), &budget, &f, NULL), 0);
    int r = filter_check(f, &job_schema, NULL);
    for (size_t i = 0; r >= 0 && i < rows; i++)
        r = filter_matches(f, &job_schema, x->job);
    filter_free(f);
    return r;
}

/* These tests count steps. The time of a match would mostly be that of the sanitizer's malloc(). */
bool __wrap_budget_charge_time(struct budget *b);
bool __wrap_budget_charge_time(struct budget *b)
{
    return budget_step(b, 0);
}

static const char *nested(struct fixture *x, const char *each, const char *inner, size_t n)
{
    return arena_printf(x->a, "%s%s%s", repeated(x->a, each, n), inner, repeated(x->a, "}", n));
}

static void the_steps_of_a_request_are_limited_over_all_rows(void **state)
{
    struct fixture *x = *state;
    const char *all = "all Datacenters as a {", *any = "not any Datacenters as a {";
    assert_int_equal(filter_rows(x, nested(x, all, "ID != ``", 60), 1), -E2BIG);
    assert_int_equal(
        filter_rows(x, arena_printf(x->a, "%s%s}", any, nested(x, all, "ID != ``", 60)), 1),
        -E2BIG);
    assert_int_equal(filter_rows(x, nested(x, all, "ID != ``", 8), 1), 1);
    assert_int_equal(filter_rows(x, nested(x, all, "ID != ``", 8), 1000), -E2BIG);
}

static void an_ordinary_filter_works_on_a_list_of_any_length(void **state)
{
    static const char text[] = "ID matches `^web-[0-9]+$` and `dc2` in Datacenters and "
                               "any TaskGroups as g { g.Count == 0 and g.Name != front }";
    assert_int_equal(filter_rows(*state, text, 20000), 1);
}

static void long_texts_and_regular_expressions_are_charged(void **state)
{
    struct fixture *x = *state;
    x->job->name = repeated(x->a, "a", 100000);
    assert_int_equal(filter_rows(x, "Name contains b", 1), 0);
    assert_int_equal(filter_rows(x, "Name contains b", 100), -E2BIG);
    assert_int_equal(filter_rows(x, "Name contains b", 10), 0);
    assert_int_equal(filter_rows(x, "Name contains aaabaa", 10), -E2BIG);
    assert_int_equal(filter_rows(x, "Name contains aaaaaaaaaaaaaaaaaaaa", 10), 1);
    assert_int_equal(filter_rows(x, "Name matches `a*[bc]`", 1), -E2BIG);
    x->job->name = x->job->id;
    refused(x, repeated(x->a, "ID matches `(?i)a-€` or ", 100), "too many steps");
    refused(x, repeated(x->a, "ID == a or ", 10000), "too long (the limit is 64 KiB)");
}

static void an_unfinished_match_is_never_taken_for_a_mismatch(void **state)
{
    struct fixture *x = *state;
    x->job->name = repeated(x->a, "a", 600);
    assert_int_equal(filter_rows(x, "Name not matches `^(\\w|-)+$`", 1), 0);
    assert_int_equal(filter_rows(x, "Name not matches `(*LIMIT_DEPTH=9)^(\\w|-)+$`", 1), -E2BIG);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(jobs_are_found_by_their_fields),
        T(nodes_are_found_by_ids_enumerations_and_maps_of_objects),
        T(what_does_not_parse_says_where),
        T(what_no_object_has_is_refused_without_any_object),
        T(secrets_cannot_be_guessed),
        T(nesting_ends),
        T(the_steps_of_a_request_are_limited_over_all_rows),
        T(an_ordinary_filter_works_on_a_list_of_any_length),
        T(long_texts_and_regular_expressions_are_charged),
        T(an_unfinished_match_is_never_taken_for_a_mismatch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
