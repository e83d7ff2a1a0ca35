// SPDX-License-Identifier: Apache-2.0
/* setup vault -check on a cluster that is not ready, which our own agents cannot form. */
#include "tests/unit/cmocka_all.h"

#include <string.h>

#include "tests/unit/cli/fake.h"

static void the_check_lists_old_nodes_and_jobs_without_an_identity(void **state)
{
    static const struct canned responses[] = {
        {"GET", "/v1/jobs", 200, "[{\"ID\":\"legacy\"}]"},
        {"GET", "/v1/nodes", 200,
         "[{\"ID\":\"aaaaaaaa-1111-1111-1111-111111111111\",\"Version\":\"1.6.9\"},"
         "{\"Name\":\"current\",\"Version\":\"1.10.0-dev\"}]"},
        {NULL},
    };
    fake_start(responses);
    struct ran r = run_cli("setup vault -check -verbose");
    assert_non_null(strstr(r.out, "legacy"));
    assert_non_null(strstr(r.out, "aaaaaaaa-1111"));
    assert_null(strstr(r.out, "current"));
    assert_null(strstr(r.out, "is ready"));
    r = run_cli("setup vault -check -t {{.OutdatedNodes|len}}");
    assert_string_equal(r.out, "1\n");
    fake_stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_check_lists_old_nodes_and_jobs_without_an_identity),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
