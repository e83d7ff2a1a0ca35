// SPDX-License-Identifier: Apache-2.0
/* Tests that a task's secrets are redacted from its events. */
#include "client/task/task_runner.h"
#include "tests/unit/cmocka_all.h"

static void secrets_are_removed_however_a_text_quotes_them(void **state)
{
    static struct skv secrets[] = {{"s.short", "abc"},
                                   {"s.part", "hunter"},
                                   {"s.whole", "hunter2-and-more"},
                                   {"s.key", "-----BEGIN KEY-----\nline two\n"}};
    static struct skv variables[] = {{"PASSWORD", "more-than-that"}};
    static const char *const rows[][2] = {
        {"abc is too short to be a secret", "abc is too short to be a secret"},
        {"/no/hunter2-and-more/x", "/no/*/x"},
        {"hunter2-and-more-than-that.", "*."},
        {"a text that was cut: more-th", "a text that was cut: *"},
        {"\"-----BEGIN KEY----- line\" was shortened", "\"*\" was shortened"},
        {"more-or-less stays", "more-or-less stays"},
    };
    const struct task_runner tr = {.ctx = &(struct alloc_context){.n_tasks = 1},
                                   .secrets.map = {secrets, ARRAY_LEN(secrets)},
                                   .template_env.map = {variables, ARRAY_LEN(variables)}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_free char *text = strdup(rows[i][0]);
        task_runner_redact(&tr, text);
        assert_string_equal(text, rows[i][1]);
    }
}

static void a_text_that_takes_too_long_to_search_is_not_shown(void **state)
{
    char secret[4000] = "", text[4000] = "x ";
    struct skv secrets[] = {{"s", memset(secret, 'a', sizeof(secret) - 1)}};
    const struct task_runner tr = {.ctx = &(struct alloc_context){.n_tasks = 1},
                                   .secrets.map = {secrets, 1}};
    memset(text + 2, 'a', 100);
    task_runner_redact(&tr, text);
    assert_string_equal(text, "x *");
    memset(text + 2, 'a', 3900);
    task_runner_redact(&tr, text);
    assert_string_equal(text, "* (the text could not be searched for secrets)");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_text_that_takes_too_long_to_search_is_not_shown),
        cmocka_unit_test(secrets_are_removed_however_a_text_quotes_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
