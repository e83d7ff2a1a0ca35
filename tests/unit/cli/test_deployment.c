// SPDX-License-Identifier: Apache-2.0
/* Tests the output of the deployment commands, and when monitoring ends. */
#include <stdlib.h>
#include <string.h>

#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

#define BAD "dddddddd-2222-3333-4444-555555555555"
#define NEXT "eeeeeeee-2222-3333-4444-555555555555"
#define ALLOC "11111111-2222-3333-4444-555555555555"
#define DEPLOYMENT(id, version, status, text, healthy)                                             \
    "{\"ID\":\"" id "\",\"JobID\":\"web\",\"JobVersion\":" version ",\"Status\":\"" status         \
    "\",\"StatusDescription\":\"" text "\",\"TaskGroups\":{\"app\":{\"DesiredTotal\":2,"           \
    "\"PlacedAllocs\":1,\"HealthyAllocs\":" healthy "}}}"
#define FAILED "Failed due to unhealthy allocations - rolling back to job version 0"
#define LISTED                                                                                     \
    {                                                                                              \
        "GET", "/v1/deployments", 200, "[" DEPLOYMENT(BAD, "1", "running", "x", "0") "]"           \
    }

static struct ran run_with(const struct canned *list, const char *line)
{
    fake_start(list);
    struct ran r = run_cli(line);
    fake_stop();
    return r;
}

static void has(const char *text, const char *part)
{
    if (!strstr(text, part))
        fail_msg("no \"%s\" in: %s", part, text);
}

static void a_failure_is_explained_and_the_way_back_followed(void **state)
{
    const struct canned list[] = {
        LISTED,
        {"GET", "/v1/deployment/" BAD, 200,
         DEPLOYMENT(BAD, "1", "running", "Deployment is running", "0")},
        {"GET", "/v1/deployment/" BAD, 200, DEPLOYMENT(BAD, "1", "failed", FAILED, "0")},
        {"GET", "/v1/deployment/allocations/" BAD, 200,
         "[{\"ID\":\"" ALLOC "\",\"NodeName\":\"n1\",\"DeploymentStatus\":{\"Healthy\":false},"
         "\"TaskStates\":{\"main\":{\"Failed\":true,\"Events\":[{\"DisplayMessage\":\"Exit Code: "
         "3\"},{\"Type\":\"Not Restarting\",\"DisplayMessage\":\"no more tries\"}]}}}]"},
        {"GET", "/v1/client/fs/logs/" ALLOC, 200, "cannot open database\n"},
        {"GET", "/v1/job/web/deployment", 200, DEPLOYMENT(BAD, "1", "failed", FAILED, "0")},
        {"GET", "/v1/job/web/deployment", 200, DEPLOYMENT(NEXT, "2", "running", "x", "0")},
        {"GET", "/v1/deployment/" NEXT, 200,
         DEPLOYMENT(NEXT, "2", "successful", "Deployment completed successfully", "2")},
        {NULL},
    };
    struct ran r = run_with(list, "deployment status -monitor dddd");
    has(r.out, "\n    Deployment is running: app 0/2 healthy\n    " FAILED ": app 0/2 healthy\n");
    has(r.out, "\n11111111 on n1, task \"main\": Exit Code: 3; no more tries\n"
               "    | cannot open database\n");
    has(r.out, "\n==> Reverting the job: monitoring deployment \"eeeeeeee\"\n");
    has(r.out, "Deployment completed successfully: app 2/2 healthy\n");
    assert_int_equal(r.code, 1);
}

static void groups_are_promoted_by_name_or_all(void **state)
{
    const struct canned list[] = {
        LISTED,
        {"PUT", "/v1/deployment/promote/" BAD, 200, "{\"EvalID\":\"" NEXT "\"}"},
        {NULL},
    };
    struct ran r = run_with(list, "deployment promote -detach dddd");
    assert_string_equal(r.out, "Evaluation ID: " NEXT "\n");
    assert_string_equal(fake_body, "{\"All\":true}");
    run_with(list, "deployment promote -detach -group app -group db dddd");
    assert_string_equal(fake_body, "{\"Groups\":[\"app\",\"db\"]}");
    has(run_with(list, "deployment pause dddd").err, "Error changing the deployment: ");
    has(run_with(list, "deployment promote d").err, "at least two characters");
}

static void events_and_logs_of_a_task_cannot_control_the_terminal(void **state)
{
    const struct canned list[] = {
        LISTED,
        {"GET", "/v1/deployment/" BAD, 200, DEPLOYMENT(BAD, "1", "failed", "Failed\\r", "0")},
        {"GET", "/v1/deployment/allocations/" BAD, 200,
         "[{\"ID\":\"" ALLOC
         "\",\"NodeName\":\"n1\\u009b2J\",\"DeploymentStatus\":{\"Healthy\":false},"
         "\"TaskStates\":{\"main\":{\"Failed\":true,\"Events\":[{\"DisplayMessage\":"
         "\"/no\\u001b]0;x\\u0007\\nline\"}]}}}]"},
        {"GET", "/v1/client/fs/logs/" ALLOC, 200, "\033[2Jcleared\n"},
        {NULL},
    };
    struct ran r = run_with(list, "deployment status -monitor dddd");
    has(r.out, "11111111 on n1  2J, task \"main\": /no ]0;x  line\n    |  [2Jcleared\n");
    assert_null(strpbrk(r.out, "\033\a\r"));
}

int main(void)
{
    unsetenv("NOMAD_NAMESPACE");
    unsetenv("NOMAD_REGION");
    unsetenv("NOMAD_TOKEN");
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failure_is_explained_and_the_way_back_followed),
        cmocka_unit_test(events_and_logs_of_a_task_cannot_control_the_terminal),
        cmocka_unit_test(groups_are_promoted_by_name_or_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
