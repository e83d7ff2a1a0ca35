// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <stdio.h>

#include "base/quoted.h"
#include "base/regex.h"
#include "model/regexp.h"
#include "tests/unit/cmocka_all.h"

static const struct budget_limits limits = {"the test", .steps = 10000000};

static bool is_name_char(uint32_t c)
{
    return c == 'n' || ascii_is_digit((int)c);
}

static bool replaces_to(struct regex options, struct str pattern, struct str s, struct str expected)
{
    cleanup_with(regex_release) struct regex re = options;
    cleanup_buf struct buf out = {0};
    struct regex_walk walk = {0};
    size_t done = 0;
    budget_start_timing();
    if (regex_compile(&re, pattern, NULL) < 0)
        return false;
    for (struct regex_match m; regex_find(&re, s, &walk, &m) > 0; done = m.to) {
        buf_add(&out, s.p + done, m.from - done);
        regex_expand(&re, s, str_of("<$0|$1|$n>"), is_name_char, SIZE_MAX, &out);
    }
    buf_add(&out, s.p + done, s.n - done);
    return str_eq(buf_str(&out), expected);
}

/* Checks the pattern as HCL and as a constraint would use it. */
static bool works_in_jobs(struct str pattern, struct str s, struct str expected)
{
    struct budget budget = budget_make(limits, NULL);
    struct regexp *re = regexp_new(pattern.p, &budget, NULL);
    const bool agrees = re && regexp_matches(re, s, &budget, UINT64_MAX) != str_eq(s, expected);
    regexp_free(re);
    return agrees && replaces_to((struct regex){true, {&budget}}, pattern, s, expected);
}

static void patterns_mean_what_they_mean_in_go(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    FILE *table = fopen(*state, "re");
    unsigned failures = 0;
    assert_non_null(table);
    for (char line[1024]; fgets(line, sizeof(line), table);) {
        struct str row[3];
        const char *at = line, *why;
        for (size_t i = 0; i < ARRAY_LEN(row); i++, at++)
            assert_int_equal(quoted_parse(a, &at, line + strlen(line), &row[i], &why), 0);
        if (!replaces_to((struct regex){0}, row[0], row[1], row[2]) ||
            !works_in_jobs(row[0], row[1], row[2])) {
            print_error("%s", line);
            failures++;
        }
    }
    fclose(table);
    assert_int_equal(failures, 0);
}

static void extensions_work_in_jobs_but_not_in_templates(void **state unused_arg)
{
    static const char *const rows[][3] = {
        {"a(?!b)", "aba", "ab<a||>"},     {"(?<=a)b", "ab", "a<b||>"},
        {"(?<n>a)\\1", "aa", "<aa|a|a>"}, {"a++", "aa", "<aa||>"},
        {"(?x) a \\h", "a ", "<a ||>"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_with(regex_release) struct regex re = {0};
        assert_int_equal(regex_compile(&re, str_of(rows[i][0]), NULL), -EINVAL);
        assert_true(works_in_jobs(str_of(rows[i][0]), str_of(rows[i][1]), str_of(rows[i][2])));
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_prestate(patterns_mean_what_they_mean_in_go, argv[1]),
        cmocka_unit_test(extensions_work_in_jobs_but_not_in_templates),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
