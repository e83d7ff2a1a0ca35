// SPDX-License-Identifier: Apache-2.0
/* These tests check the text that the log passes to its output. */
#include <stdio.h>

#include "base/log.h"
#include "tests/unit/cmocka_all.h"

static char last_message[LOG_LINE_MAX];

static void keep_message(enum log_level level, const char *subsystem, const char *message)
{
    snprintf(last_message, sizeof(last_message), "%s", message);
}

/* Messages quote names that users have chosen, and operators read them in a terminal. */
static void control_characters_become_spaces(void **state)
{
    log_set_output(keep_message);
    log_warn("test", "volume \"%s\" failed", "a\nb\rc\033[2Jd\x7f\xc2\x9b\xc3\xa9");
    assert_string_equal(last_message, "volume \"a b c [2Jd   \xc3\xa9\" failed");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(control_characters_become_spaces)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
