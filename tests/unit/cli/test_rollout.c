// SPDX-License-Identifier: Apache-2.0
/* Tests the commands that start and restart jobs, and how long `job run` waits. */
#include <stdlib.h>
#include <string.h>

#include "base/macros.h"
#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

#define EVAL "eeeeeeee-2222-3333-4444-555555555555"
#define ID1 "11111111-2222-3333-4444-555555555555"
#define ID2 "22222222-2222-3333-4444-555555555555"
#define JOBS                                                                                       \
    {                                                                                              \
        "GET", "/v1/jobs", 200, "[{\"ID\":\"web\",\"Namespace\":\"default\"}]"                     \
    }
#define JOB(more)                                                                                  \
    "{\"ID\":\"web\",\"Namespace\":\"default\",\"Type\":\"service\",\"Version\":3,"                \
    "\"JobModifyIndex\":9,\"TaskGroups\":[{\"Name\":\"app\",\"Count\":1,\"Update\":{"              \
    "\"MaxParallel\":1,\"ProgressDeadline\":600000000000},\"Tasks\":[{\"Name\":\"main\"}]}]" more  \
    "}"
#define STUB(id, status, more)                                                                     \
    "[{\"ID\":\"" id "\",\"TaskGroup\":\"app\",\"JobVersion\":3,\"DesiredStatus\":\"run\","        \
    "\"ClientStatus\":\"" status "\"" more "}]"

#define VERDICT(healthy) ",\"DeploymentStatus\":{\"Healthy\":" healthy "}"
#define FAILED_DEPLOYMENT(version) "{\"JobVersion\":" version ",\"Status\":\"failed\"}"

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

static void a_change_is_followed_until_it_is_healthy_or_fails(void **state)
{
    static const struct {
        const char *allocs, *later, *text;
        int code;
        const char *deployment;
    } cases[] = {
        {STUB(ID1, "running", VERDICT("true")), JOB(""), "1/1 healthy", 0},
        {STUB(ID1, "running", VERDICT("false")), JOB(""), "Failed due to unhealthy allocations", 1},
        {STUB(ID1, "running", VERDICT("false")), JOB(",\"Stable\":true"), "1/1 healthy", 0},
        {STUB(ID1, "failed", VERDICT("true")), JOB(""), "Failed due to unhealthy allocations", 1},
        {"[]", JOB(""), "Failed due to unhealthy allocations", 1},
        {STUB(ID1, "running", ""), JOB(",\"Stop\":true"), "Cancelled because job is stopped", 1},
        {STUB(ID1, "running", ""), JOB(",\"CreateIndex\":50"), "newer version", 1},
        {STUB(ID1, "running", VERDICT("true")), JOB(""), "is held back", 1, FAILED_DEPLOYMENT("3")},
        {STUB(ID1, "running", VERDICT("true")), JOB(""), "1/1 healthy", 0, FAILED_DEPLOYMENT("2")},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const struct canned list[] = {
            JOBS,
            {"GET", "/v1/job/web/scale", 200, "{\"JobID\":\"web\",\"TaskGroups\":{\"g\":{}}}"},
            {"GET", "/v1/job/web", 200, JOB("")}, /* for the subsequent requests */
            {"GET", "/v1/job/web", 200, cases[i].later},
            {"PUT", "/v1/job/web/scale", 200, "{\"EvalID\":\"" EVAL "\"}"},
            {"GET", "/v1/evaluation/" EVAL, 200,
             "{\"ID\":\"" EVAL "\",\"JobID\":\"web\",\"Status\":\"complete\",\"ModifyIndex\":10}"},
            {"GET", "/v1/evaluation/" EVAL "/allocations", 200, "[]"},
            {"GET", "/v1/job/web/allocations", 200, cases[i].allocs},
            {"GET", "/v1/job/web/evaluations", 200, "[]"},
            {"GET", "/v1/job/web/deployment", 200,
             cases[i].deployment ? cases[i].deployment : "null"},
            {NULL},
        };
        struct ran r = run_with(list, "job scale web 1");
        has(cases[i].code ? r.err : r.out, cases[i].text);
        assert_int_equal(r.code, cases[i].code);
    }
}

static void only_a_stopped_job_is_started(void **state)
{
    const struct canned stopped[] = {JOBS,
                                     {"GET", "/v1/job/web", 200, JOB(",\"Stop\":true")},
                                     {"PUT", "/v1/jobs", 200, "{\"EvalID\":\"" EVAL "\"}"},
                                     {NULL}};
    const struct canned running[] = {JOBS, {"GET", "/v1/job/web", 200, JOB("")}, {NULL}};
    struct ran r = run_with(stopped, "job start -detach web");
    assert_string_equal(r.out, "Job start successful\nEvaluation ID: " EVAL "\n");
    has(fake_body, "\"Stop\":false");
    has(fake_body, "\"EnforceIndex\":true,\"JobModifyIndex\":9");
    r = run_with(running, "start web");
    assert_string_equal(r.err, "Job \"web\" has not been stopped\n");
    assert_int_equal(r.code, 1);
}

#define ALLOCATION(id, state)                                                                      \
    {                                                                                              \
        "GET", "/v1/allocation/" id, 200,                                                          \
            "{\"ID\":\"" id                                                                        \
            "\",\"TaskGroup\":\"app\",\"TaskStates\":{\"main\":{\"State\":\"" state                \
            "\"}},\"Job\":{\"TaskGroups\":[{\"Name\":\"app\",\"Tasks\":[{\"Name\":\"main\"}]}]}}"  \
    }

static void a_restart_waits_until_the_task_has_exited(void **state)
{
    const struct canned list[] = {
        JOBS,
        {"GET", "/v1/job/web", 200, JOB("")},
        {"GET", "/v1/job/web/allocations", 200, STUB(ID1, "running", "")},
        {"PUT", "/v1/client/allocation/" ID1 "/restart", 200, "{}"},
        ALLOCATION(ID1, "running"),
        ALLOCATION(ID1, "running"),
        ALLOCATION(ID1, "pending"),
        {NULL},
    };
    assert_int_equal(run_with(list, "job restart web").code, 0);
    has(fake_url, "/v1/allocation/" ID1);
}

static void running_allocations_are_restarted_in_their_place(void **state)
{
    const struct canned list[] = {
        JOBS,
        {"GET", "/v1/job/web", 200, JOB("")},
        {"GET", "/v1/job/web/allocations", 200, STUB(ID1, "running", "")},
        ALLOCATION(ID1, "pending"),
        {"PUT", "/v1/client/allocation/" ID1 "/restart", 404, "No path to node"},
        {"PUT", "/v1/client/allocation/" ID1 "/restart", 200, "{}"},
        {NULL},
    };
    struct ran r = run_with(list, "job restart -on-error=fail web");
    has(r.out, "Restarting running tasks in allocation \"11111111\" for group \"app\"");
    has(r.out, "\nJob restarted successfully!\n");
    assert_string_equal(fake_body, "{\"TaskName\":\"\",\"AllTasks\":false}");
    assert_int_equal(r.code, 0);
    run_with(list, "job restart -task=main web");
    assert_string_equal(fake_body, "{\"TaskName\":\"main\",\"AllTasks\":false}");
    assert_string_equal(run_with(list, "job restart -group=other web").out,
                        "No allocations to restart\n");
    has(run_with(list, "job restart -batch-size=0% web").err, "Invalid -batch-size value \"0%\"");
    has(run_with(list, "job restart -task=main -reschedule web").err, "-task cannot be used with");
}

static void a_whole_batch_is_restarted_and_each_failure_reported(void **state)
{
    const struct canned list[] = {
        JOBS,
        {"GET", "/v1/job/web", 200, JOB("")},
        {"GET", "/v1/job/web/allocations", 200,
         "[{\"ID\":\"" ID1 "\",\"TaskGroup\":\"app\",\"DesiredStatus\":\"run\",\"ClientStatus\":"
         "\"running\"},{\"ID\":\"" ID2 "\",\"TaskGroup\":\"app\",\"DesiredStatus\":\"run\","
         "\"ClientStatus\":\"running\"}]"},
        ALLOCATION(ID1, "pending"),
        ALLOCATION(ID2, "pending"),
        {"PUT", "/v1/client/allocation/" ID1 "/restart", 500, "it is stuck"},
        {"PUT", "/v1/client/allocation/" ID2 "/restart", 200, "{}"},
        {NULL},
    };
    struct ran r = run_with(list, "job restart -batch-size=100% -on-error=fail web");
    has(r.out, "Restarting batch 1 of 2 allocations");
    has(r.out, "Restarting running tasks in allocation \"22222222\"");
    has(r.err, "* Error restarting allocation \"11111111\": Unexpected response code: 500 (it is");
    assert_null(strstr(r.err, "22222222"));
    assert_int_equal(r.code, 1);
}

static void a_restart_can_wait_for_what_comes_instead(void **state)
{
    const struct canned list[] = {
        JOBS,
        {"GET", "/v1/job/web", 200, JOB("")},
        {"GET", "/v1/job/web/allocations", 200, STUB(ID1, "running", "")},
        {"PUT", "/v1/allocation/" ID1 "/stop", 200, "{\"EvalID\":\"" EVAL "\"}"},
        {"GET", "/v1/allocation/" ID1, 200,
         "{\"ID\":\"" ID1 "\",\"DesiredStatus\":\"stop\",\"NextAllocation\":\"" ID2 "\"}"},
        {"GET", "/v1/allocation/" ID2, 200, "{\"ID\":\"" ID2 "\",\"ClientStatus\":\"pending\"}"},
        {"GET", "/v1/allocation/" ID2, 200, "{\"ID\":\"" ID2 "\",\"ClientStatus\":\"running\"}"},
        {"GET", "/v1/job/web/evaluations", 200, "[]"},
        {NULL},
    };
    struct ran r = run_with(list, "job restart -reschedule web");
    has(r.out, "Allocation \"11111111\" replaced by \"22222222\"");
    assert_int_equal(r.code, 0);
    struct canned full[ARRAY_LEN(list)];
    memcpy(full, list, sizeof(list));
    full[5].body = full[6].body = "{\"ID\":\"" ID2 "\",\"ClientStatus\":\"pending\"}";
    full[7].body = "[{\"ID\":\"" EVAL "\",\"FailedTGAllocs\":{\"app\":{\"NodesEvaluated\":0}}}]";
    r = run_with(full, "job restart -reschedule web");
    has(r.err, "Evaluation \"eeeeeeee\" has placement failures for group \"app\"");
    assert_int_equal(r.code, 1);
}

static void the_status_of_a_job_as_json_has_all_that_belongs_to_it(void **state)
{
    const struct canned list[] = {
        JOBS,
        {"GET", "/v1/job/web/summary", 200, "{\"JobID\":\"web\"}"},
        {"GET", "/v1/job/web/allocations", 200, "[]"},
        {"GET", "/v1/job/web/deployment", 200, "null"},
        {"GET", "/v1/job/web/evaluations", 200, "[]"},
        {NULL},
    };
    static const char *const lines[] = {"job status -json web", "job status -json"};
    for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
        struct ran r = run_with(list, lines[i]);
        assert_int_equal(r.code, 0);
        assert_int_equal(r.out[0], '[');
        has(r.out, "\"ID\": \"web\"");
        has(r.out, "\"JobID\": \"web\"");
        has(r.out, "\"LatestDeployment\": null,\n        \"Evaluations\": []");
    }
}

int main(void)
{
    unsetenv("NOMAD_NAMESPACE");
    unsetenv("NOMAD_REGION");
    unsetenv("NOMAD_TOKEN");
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_change_is_followed_until_it_is_healthy_or_fails),
        cmocka_unit_test(only_a_stopped_job_is_started),
        cmocka_unit_test(a_restart_waits_until_the_task_has_exited),
        cmocka_unit_test(running_allocations_are_restarted_in_their_place),
        cmocka_unit_test(a_whole_batch_is_restarted_and_each_failure_reported),
        cmocka_unit_test(a_restart_can_wait_for_what_comes_instead),
        cmocka_unit_test(the_status_of_a_job_as_json_has_all_that_belongs_to_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
