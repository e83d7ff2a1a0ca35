// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/hcl/cases.h"

static void repeat(struct buf *b, const char *z, int n)
{
    for (int i = 0; i < n; i++)
        buf_addz(b, z);
}

/* before * n, middle, after * n */
static void check_nested(const char *before, const char *middle, const char *after, int n,
                         const char *want)
{
    cleanup_buf struct buf b = {0};
    buf_addz(&b, "x = ");
    repeat(&b, before, n);
    buf_addz(&b, middle);
    repeat(&b, after, n);
    buf_addz(&b, "\n");
    cleanup_run struct run run = run_attr_x(b.p, NULL);
    struct hcl_case c = {before, want};
    check_run(&run, &c);
}

static void nesting_is_limited(void **state)
{
    static const char *const pairs[][2] = {
        {"(", ")"},   {"[", "]"},  {"{a=", "}"},          {"-", ""},
        {"!", ""},    {"f(", ")"}, {"\"${", "}\""},       {"1+", ""},
        {"1?", ":2"}, {"x[", "]"}, {"[for v in ", ":v]"}, {"\"%{if true}${", "}%{endif}\""},
    };
    for (size_t i = 0; i < ARRAY_LEN(pairs); i++)
        check_nested(pairs[i][0], "1", pairs[i][1], 100000,
                     i == 7 || i == 10 ? "!levels deep" : "!nested more than 150 levels deep");
    check_nested("", "1", "+1", 1000, "!nested more than 150 levels deep");
    check_nested("", "v", ".a", 1000, "!nested more than 150 levels deep");
    check_nested("", "v", "[*]", 1000, "!nested more than 150 levels deep");
    check_nested("(", "1", ")", 50, "1");
    cleanup_buf struct buf b = {0};
    repeat(&b, "a {\n", 1000);
    cleanup_run struct run run = run_load(b.p, NULL);
    assert_int_equal(run.r, -EINVAL);
    assert_non_null(strstr(run.err.text, "nested more than"));
}

static void size_and_tokens_of_a_file_are_limited(void **state)
{
    cleanup_buf struct buf b = {0};
    repeat(&b, "[],", 300000);
    cleanup_buf struct buf c = {0};
    buf_printf(&c, "x = [%s]\n", b.p);
    cleanup_run struct run run = run_load(c.p, NULL);
    assert_int_equal(run.r, -EINVAL);
    assert_non_null(strstr(run.err.text, "more than 500000 words"));
    buf_reset(&b);
    repeat(&b, "# 0123456789012345678901234567890123456789012345678901234567890\n", 140000);
    cleanup_run struct run big = run_load(b.p, NULL);
    assert_int_equal(big.r, -EINVAL);
    assert_non_null(strstr(big.err.text, "larger than 8 MiB"));
}

static void work_memory_and_sizes_are_limited(void **state)
{
    static const struct hcl_case cases[] = {
        {"x = [for a in range(1000) : [for b in range(1000) : [for c in range(1000) : 1]]]\n",
         "!evaluating this file takes"},
        {"x = length([for a in range(1000) : [for b in range(1000) : "
         "length([for c in range(1000) : 1 == 2])]])\n",
         "!evaluating this file takes"},
        {"locals {\n a = \"0123456789012345678901234567890123456789\"\n"
         " b = join(local.a, [for i in range(1000) : local.a])\n"
         " c = join(local.b, [for i in range(1000) : local.b])\n}\nx = local.c\n",
         "!a text of more than 4 MiB"},
        {"x = format(\"%2000d\", 1)\n", "!a width or precision above 1024"},
        {"x = range(2000)\n", "!more than 1024 numbers"},
        {"x = range(0, 1, 0)\n", "!never reaches the end"},
        {"x = setproduct(range(1000), range(1000))\n", "!more than 500000 combinations"},
        {"x = regex_replace(join(\"\", [for i in range(1000) : \"a\"]), \"(a|aa)+[0-9]\", "
         "\"\")\n",
         "!too many steps"},
        {"x = can([for a in range(1000) : [for b in range(1000) : [for c in range(1000) : 1]]])\n",
         "!evaluating this file takes"},
        {"x = try([for a in range(1000) : [for b in range(1000) : [for c in range(1000) : 1]]], "
         "1)\n",
         "!evaluating this file takes"},
    };
    CHECK_FILES(cases);
}

/* Each local doubles the one before without taking memory. */
/* Each is looked for among all that have a name. */
static void many_names_in_a_yaml_text_end_in_an_error(void **state)
{
    enum { NAMES = 40000 };
    cleanup_buf struct buf b = {0};
    buf_addz(&b, "x = yamldecode(<<EOT\n");
    for (int i = 0; i < NAMES; i++)
        buf_printf(&b, "- &a%d x\n", i);
    for (int i = 0; i < NAMES; i++)
        buf_addz(&b, "- *a0\n");
    buf_addz(&b, "EOT\n)\n");
    cleanup_run struct run run = run_attr_x(b.p, NULL);
    check_run(&run, &(struct hcl_case){"many names", "!too many steps"});
}

static void values_that_share_their_parts_are_weighed(void **state)
{
    cleanup_buf struct buf b = {0};
    buf_addz(&b, "locals {\n l0 = [1, 1]\n");
    for (int i = 1; i < 60; i++)
        buf_printf(&b, " l%d = [local.l%d, local.l%d]\n", i, i - 1, i - 1);
    buf_addz(&b, "}\nx = local.l59 == local.l59\n");
    cleanup_run struct run run = run_attr_x(b.p, NULL);
    assert_int_equal(run.r, -EINVAL);
    assert_non_null(strstr(run.err.text, "more than 500000 elements"));
}

static void depth_of_values_and_of_locals_is_limited(void **state)
{
    cleanup_buf struct buf b = {0}, c = {0};
    buf_addz(&b, "locals {\n l00000 = [1]\n");
    buf_addz(&c, "locals {\n l03000 = 1\n");
    for (int i = 1; i < 3000; i++) {
        buf_printf(&b, " l%05d = [local.l%05d]\n", i, i - 1);
        buf_printf(&c, " l%05d = local.l%05d\n", i, i + 1);
    }
    buf_addz(&b, "}\n");
    buf_addz(&c, "}\nx = local.l00001\n");
    cleanup_run struct run deep = run_load(b.p, NULL);
    assert_int_equal(deep.r, -EINVAL);
    assert_non_null(strstr(deep.err.text, "levels deep"));
    cleanup_run struct run chain = run_attr_x(c.p, NULL);
    assert_int_equal(chain.r, -EINVAL);
    assert_non_null(strstr(chain.err.text, "nested too deeply (the limit is 1000 levels)"));
}

static void a_great_but_honest_file_is_read(void **state)
{
    cleanup_buf struct buf b = {0};
    for (int i = 0; i < 2000; i++)
        buf_printf(&b,
                   "task \"t%d\" {\n  config {\n    args = [\"-x\", \"${NOMAD_PORT_p%d}\"]\n"
                   "  }\n}\n",
                   i, i);
    cleanup_run struct run run = run_file(b.p, NULL);
    assert_int_equal(run.r, 0);
}

/* Each call reads all of a long argument and returns little. */
static void functions_pay_for_the_size_of_their_arguments(void **state)
{
    static const char *const calls[] = {
        "strlen(local.text)",
        "length(local.text)",
        "lookup({}, local.text, 1)",
        "format(\"%.0s\", local.text)",
        "compact(local.nulls)",
        "regex_replace(\"a\", \"(?i)a-€\", \"\")",
        "regex_replace(local.text, \"a*[bc]\", \"\")",
        "trim(local.text, local.text)",
    };
    for (size_t i = 0; i < ARRAY_LEN(calls); i++) {
        cleanup_buf struct buf b = {0};
        buf_addz(&b, "locals {\n text = \"");
        repeat(&b, "aaaaaaaaaa", 20000);
        buf_addz(&b,
                 "\"\n nulls = flatten([for i in range(10) : [for k in range(1000) : null]])\n");
        buf_printf(&b, "}\nx = length([for i in range(1000) : %s])\n", calls[i]);
        cleanup_run struct run run = run_attr_x(b.p, NULL);
        check_run(&run, &(struct hcl_case){calls[i], "!too many steps (the limit is 5000000)"});
    }
}

static void labels_tag_directives_and_an_agents_bcrypt_are_limited(void **state)
{
    cleanup_buf struct buf labels = {0}, tags = {0};
    repeat(&labels, "a ", 200);
    buf_addz(&labels, "{}\n");
    cleanup_run struct run block = run_load(labels.p, NULL);
    assert_non_null(strstr(block.err.text, "more than 150 labels"));
    buf_addz(&tags, "x = yamldecode(<<EOT\n");
    for (int i = 0; i < 5000; i++)
        buf_printf(&tags, "%%TAG !t%d! x\n", i);
    buf_addz(&tags, "--- 1\nEOT\n)\n");
    cleanup_run struct run yaml = run_attr_x(tags.p, NULL);
    check_run(&yaml, &(struct hcl_case){"%TAG", "!too many steps"});
    cleanup_run struct run hash = run_attr_x("x = bcrypt(\"a\", 14)\n", NULL);
    check_run(&hash, &(struct hcl_case){"bcrypt", "!too many steps"});
}

static bool cancelled_cb(void *ctx)
{
    return true;
}

static void an_evaluation_stops_when_it_is_cancelled(void **state)
{
    static const char text[] = "x = length([for a in range(1000) : range(100)])\n";
    cleanup_run struct run run = run_attr_x(text, &(struct hcl_options){.cancel = {cancelled_cb}});
    check_run(&run, &(struct hcl_case){text, "!the caller has gone"});
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nesting_is_limited),
        cmocka_unit_test(size_and_tokens_of_a_file_are_limited),
        cmocka_unit_test(work_memory_and_sizes_are_limited),
        cmocka_unit_test(many_names_in_a_yaml_text_end_in_an_error),
        cmocka_unit_test(values_that_share_their_parts_are_weighed),
        cmocka_unit_test(depth_of_values_and_of_locals_is_limited),
        cmocka_unit_test(a_great_but_honest_file_is_read),
        cmocka_unit_test(functions_pay_for_the_size_of_their_arguments),
        cmocka_unit_test(labels_tag_directives_and_an_agents_bcrypt_are_limited),
        cmocka_unit_test(an_evaluation_stops_when_it_is_cancelled),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
