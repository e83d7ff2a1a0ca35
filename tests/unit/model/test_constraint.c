// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include <errno.h>

#include "model/constraint.h"
#include "model/version.h"

static struct node *example(struct arena *a)
{
    struct node *n = model_new(&node_schema, a);
    n->id.b[0] = 1;
    n->id.b[15] = 7;
    n->name = "node-7";
    n->datacenter = "dc1";
    n->node_class = "big";
    smap_set(a, &n->attributes, "kernel.name", "linux");
    smap_set(a, &n->meta, "rack", "r1");
    return n;
}

static bool holds(struct arena *a, const struct node *n, const char *l, const char *op,
                  const char *r)
{
    struct compiled c;
    assert_int_equal(constraint_compile(a, l, op, r, &c), 0);
    bool yes = constraint_check(&c, n);
    constraint_clear(&c);
    return yes;
}

static void operators_decide_as_the_table_says(void **state)
{
    static const struct {
        const char *l, *op, *r;
        bool want;
    } cases[] = {
        {"a", "=", "a", true},
        {"a", "==", "b", false},
        {"a", "is", "a", true},
        {"a", "!=", "b", true},
        {"a", "not", "a", false},
        {"${attr.none}", "=", "a", false},
        {"${attr.none}", "!=", "a", true},
        {"${attr.none}", "=", "${attr.none}", false},
        {"${attr.none}", "!=", "${attr.none}", false},
        {"2", "<", "10", true},
        {"10", "<", "2", false},
        {"-1", "<=", "-1", true},
        {"+3", "=", "3", false},
        {"+3", "<=", "3", true},
        {"3", ">=", "3.0", true},
        {"1e3", ">", "999", true},
        {"9223372036854775807", ">", "9223372036854775806", true},
        {"99999999999999999999", ">", "100", true},
        {"nan", "<=", "nan", false},
        {"nan", ">", "1", false},
        {"1.5", ">", "1.25", true},
        {"2", ">=", "1.9", true},
        {"abc", "<", "abd", true},
        {"9a", "<", "10", false},
        {"${attr.none}", "<", "1", false},
        {"${attr.kernel.name}", "=", "linux", true},
        {"linux", "=", "${attr.kernel.name}", true},
        {"${meta.rack}", "=", "r1", true},
        {"${node.datacenter}", "=", "dc1", true},
        {"${node.class}", "=", "big", true},
        {"${node.pool}", "=", "default", true},
        {"${node.unique.name}", "=", "node-7", true},
        {"${node.unique.id}", "=", "01000000-0000-0000-0000-000000000007", true},
        {"${node.nothing}", "is_set", "", false},
        {"${meta.rack}", "is_set", "", true},
        {"${meta.other}", "is_set", "", false},
        {"${meta.other}", "is_not_set", "", true},
        {"${meta.rack}", "is_not_set", "", false},
        {"linux-5.10", "regexp", "^linux-[0-9]", true},
        {"linux", "regexp", "nux$", true},
        {"linux\n", "regexp", "nux$", false},
        {"linux", "regexp", "(", false},
        {"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!", "regexp", "^(a+)+$", false},
        {"foo,bar,baz", "set_contains", "foo, baz", true},
        {"foo,bar", "set_contains_all", "foo,qux", false},
        {"foo,bar", "set_contains_any", "qux, bar", true},
        {"foo,bar", "set_contains_any", "qux", false},
        {"1.2.3", "version", ">= 1.0, < 2", true},
        {"1.2.3", "semver", ">= 1.0.0", true},
        {"a", "distinct_hosts", "", true},
        {"a", "like", "a", false},
    };
    cleanup_arena struct arena *a = arena_new(0);
    struct node *n = example(a);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        if (holds(a, n, cases[i].l, cases[i].op, cases[i].r) != cases[i].want)
            fail_msg("%s %s %s", cases[i].l, cases[i].op, cases[i].r);
}

/* A letter for each value of the attribute: y, or . for no. */
static void every_operator_knows_what_to_make_of_a_missing_or_odd_value(void **state)
{
    static const char *const values[] = {NULL, "", "abc", "9", "10", "10.5", "1.2.3", "10, abc"};
    static const struct {
        const char *op, *r, *want;
    } cases[] = {
        {"=", "10", "....y..."},
        {"==", "10", "....y..."},
        {"is", "10", "....y..."},
        {"!=", "10", "yyyy.yyy"},
        {"not", "10", "yyyy.yyy"},
        {"<", "10", ".y.y..y."}, /* 1.2.3 and the list are no numbers: text */
        {"<=", "10", ".y.yy.y."},
        {">", "10", "..y..y.y"},
        {">=", "10", "..y.yy.y"},
        {"regexp", "^[0-9.]+$", "...yyyy."},
        {"regexp", "", ".yyyyyyy"},
        {"regexp", "(", "........"},
        {"version", ">= 9.5", "....yy.."},
        {"version", "~> 1.2", "......y."},
        {"version", "nonsense", "........"},
        {"semver", ">= 9.5.0", "....yy.."},
        {"semver", "~> 1.2", "........"},
        {"set_contains", "abc", "..y....y"},
        {"set_contains", "abc,10", ".......y"},
        {"set_contains", "", ".y......"},
        {"set_contains_all", "abc, 10", ".......y"},
        {"set_contains_any", "abc,9", "..yy...y"},
        {"is_set", "", ".yyyyyyy"},
        {"is_not_set", "", "y......."},
        {"distinct_hosts", "", "yyyyyyyy"},
        {"distinct_property", "", "yyyyyyyy"},
        {"nonsense", "10", "........"},
    };
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char got[ARRAY_LEN(values) + 1] = "";
        for (size_t k = 0; k < ARRAY_LEN(values); k++) {
            struct node *n = example(a);
            if (values[k])
                smap_set(a, &n->attributes, "x", values[k]);
            got[k] = holds(a, n, "${attr.x}", cases[i].op, cases[i].r) ? 'y' : '.';
        }
        if (!streq(got, cases[i].want))
            fail_msg("%s %s: %s, wanted %s", cases[i].op, cases[i].r, got, cases[i].want);
    }
}

static void what_a_job_file_may_not_say_is_refused_with_its_reason(void **state)
{
    static const struct {
        const char *l, *op, *r, *error;
    } cases[] = {
        {"${attr.kernel.name}", "=", "linux", NULL},
        {"${meta.rack}", "is_set", "", NULL},
        {"${node.pool}", "!=", "gpu", NULL},
        {"", "distinct_hosts", "true", NULL},
        {"", "distinct_hosts", "", NULL},
        {"${meta.rack}", "distinct_property", "", NULL},
        {"${meta.rack}", "distinct_property", "3", NULL},
        {"${attr.a}", "regexp", "${attr.b}", NULL},
        {"${attr.a}", "version", ">= 1.2, < 2", NULL},
        {"$5", "=", "$5", NULL},
        {"a", "regex", "b", "unknown operator \"regex\"; did you mean \"regexp\"?"},
        {"a", "", "b", "unknown operator \"\""},
        {"", "=", "b", "no attribute (LTarget) given"},
        {"a", "=", "", "operator = requires a value (RTarget)"},
        {"a", "set_contains_any", "", "operator set_contains_any requires a value (RTarget)"},
        {"a", "is_not_set", "b", "operator is_not_set does not take a value (RTarget)"},
        {"${attr.a", "=", "b", "attribute \"${attr.a\" is missing a closing brace"},
        {"${node.dc}", "=", "b", "unsupported attribute \"${node.dc}\""},
        {"a", "=", "${env.HOME}", "unsupported attribute \"${env.HOME}\""},
        {"a", "regexp", "a(b", "regular expression \"a(b\" does not parse: missing closing "},
        {"a", "version", ">> 1", "\">> 1\" is no version constraint"},
        {"a", "semver", "~> 1.2", "\"~> 1.2\" is no semver constraint"},
        {"a", "distinct_property", "0", "distinct_property allows \"0\" allocations a value"},
        {"a", "distinct_property", "two", "distinct_property allows \"two\" allocations a value"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct err err = {{0}};
        int r = constraint_validate(cases[i].l, cases[i].op, cases[i].r, NULL, &err);
        assert_int_equal(r, cases[i].error ? -EINVAL : 0);
        if (cases[i].error && !has_prefix(err.text, cases[i].error))
            fail_msg("%s %s %s: %s", cases[i].l, cases[i].op, cases[i].r, err.text);
    }
}

static void unique_targets_escape_the_class(void **state)
{
    static const struct {
        const char *target;
        bool escapes;
    } cases[] = {
        {"${node.unique.id}", true}, {"${node.unique.name}", true},  {"${attr.unique.host}", true},
        {"${meta.unique.x}", true},  {"${attr.kernel.name}", false}, {"${node.datacenter}", false},
        {"unique.literal", false},
    };
    struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct compiled c;
        assert_int_equal(constraint_compile(a, cases[i].target, "=", "x", &c), 0);
        assert_int_equal(c.escapes, cases[i].escapes);
    }
    arena_free(a);
}

static void versions_compare_as_users_of_nomad_know_it(void **state)
{
    static const struct {
        const char *v, *c;
        bool semver, want;
    } cases[] = {
        {"1.2.3", "~> 1.2.0", false, true},
        {"1.9.0", "~> 1.2", false, true},
        {"2.0.0", "~> 1.2", false, false},
        {"1.3.0", "~> 1.2.3", false, false},
        {"1.2.3", "~> 1.2.4", false, false},
        {"1.0", "1.0.0", false, true},
        {"v1.0.0", "= 1", false, true},
        {"1.2.3", "!= 1.2.3", false, false},
        {"1.7.0-beta", ">= 1.6.0", false, false},
        {"1.7.0-beta", ">= 1.7.0-alpha", false, true},
        {"1.7.0-beta", ">= 1.6.0-alpha", false, false},
        {"1.7.0", ">= 1.7.0-beta", false, true},
        {"1.7.0-beta", ">= 1.6.0", true, true},
        {"1.3.0-beta1", ">= 0.6.1", true, true},
        {"1.0.0-alpha.2", "< 1.0.0-alpha.10", true, true},
        {"1.0.0-alpha", "< 1.0.0-1", true, false},
        {"1.0.0-rc1", "< 1.0.0", true, true},
        {"1.2.3", "~> 1.2", true, false},
        {"1.2.3+ent", "= 1.2.3", false, true},
        {"1.2.3beta", "< 1.2.3", false, false},
        {"1.2.3beta", "= 1.2.3-beta", false, true},
        {"10.0", "> 9.1", false, true},
        {"abc", "> 1", false, false},
        {"1.0", "> x", false, false},
        {"1.0", "", false, false},
        {"1.0", "> 0.9,", false, false},
        {"4.9.0-8-amd64", ">= 4.9.0-1", false, true},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        if (version_matches(str_of(cases[i].v), str_of(cases[i].c), cases[i].semver) !=
            cases[i].want)
            fail_msg("%s %s", cases[i].v, cases[i].c);
    assert_int_equal(version_constraints_check(str_of(">= 1.0, < 2.0"), false), 0);
    assert_int_equal(version_constraints_check(str_of(">> 1"), false), -EINVAL);
}

static void globs_match_datacenters(void **state)
{
    static const struct {
        const char *pattern, *text;
        bool want;
    } cases[] = {
        {"*", "dc1", true},
        {"dc1", "dc1", true},
        {"dc1", "dc10", false},
        {"dc*", "dc10", true},
        {"*1", "dc10", false},
        {"*0", "dc10", true},
        {"d?1", "dc1", true},
        {"us-*-a", "us-east-a", true},
        {"us-*-a", "us-east-b", false},
        {"", "dc1", false},
        {"**", "", true},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        assert_int_equal(glob_matches(cases[i].pattern, cases[i].text), cases[i].want);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(operators_decide_as_the_table_says),
        cmocka_unit_test(every_operator_knows_what_to_make_of_a_missing_or_odd_value),
        cmocka_unit_test(what_a_job_file_may_not_say_is_refused_with_its_reason),
        cmocka_unit_test(unique_targets_escape_the_class),
        cmocka_unit_test(versions_compare_as_users_of_nomad_know_it),
        cmocka_unit_test(globs_match_datacenters),
    };
    return cmocka_run_group_tests_name("constraint", tests, NULL, NULL);
}
