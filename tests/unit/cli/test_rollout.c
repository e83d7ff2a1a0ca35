// SPDX-License-Identifier: Apache-2.0
/* What `job run` waits for, and the commands that start and restart jobs. */
#include <stdlib.h>
#include <string.h>

#include "cli/rollout.h"
#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

#define MINUTE (60 * NSEC_SEC)
#define NOW (INT64_C(1700000000) * NSEC_SEC)

/* ---- the look at the allocations ---- */

struct fx {
    struct update_strategy update;
    struct reschedule_policy policy;
    struct task task;
    struct task_group group;
    struct job job;
    void *groups[1], *tasks[1];
};

static const struct job *web(struct fx *f, int64_t count)
{
    *f = (struct fx){
        .update = {.max_parallel = 1,
                   .min_healthy_time = MINUTE,
                   .healthy_deadline = 5 * MINUTE,
                   .progress_deadline = 10 * MINUTE},
        .policy = {.unlimited = 1},
        .task = {.name = "main"},
        .group = {.name = "app",
                  .count = count,
                  .update = &f->update,
                  .reschedule = &f->policy,
                  .tasks = {f->tasks, 1}},
        .job = {.id = "web", .version = 3, .task_groups = {f->groups, 1}},
    };
    f->groups[0] = &f->group;
    f->tasks[0] = &f->task;
    return &f->job;
}

struct seen {
    uint64_t version;
    int32_t desired, client;
    nsec_t runs_for; /* 0: no task runs */
    int replaced;    /* how often its name was */
    uint8_t next;    /* by which allocation; 0: none */
};

static struct rollout look_on(const struct job *j, struct arena *a, const struct seen *seen,
                              size_t n, bool more)
{
    struct objs stubs = {0};
    struct rollout r;
    for (size_t i = 0; i < n; i++) {
        struct alloc_stub *s = arena_new_of(a, struct alloc_stub);
        s->task_group = "app";
        s->job_version = seen[i].version;
        s->desired_status = seen[i].desired;
        s->client_status = seen[i].client;
        s->create_time = NOW - 2 * MINUTE;
        struct task_state *t = arena_new_of(a, struct task_state);
        t->state = seen[i].runs_for ? TASK_RUNNING : TASK_PENDING;
        t->started_at = NOW - seen[i].runs_for;
        omap_set(a, &s->task_states, "main", t);
        s->next.b[0] = seen[i].next;
        s->reschedule_tracker = arena_new_of(a, struct reschedule_tracker);
        for (int k = 0; k < seen[i].replaced; k++) {
            struct reschedule_event *e = arena_new_of(a, struct reschedule_event);
            e->time = NOW - 30 * MINUTE;
            objs_add(a, &s->reschedule_tracker->events, e);
        }
        objs_add(a, &stubs, s);
    }
    assert_int_equal(rollout_look(a, j, &stubs, more, NOW, &r), 0);
    return r;
}

static struct rollout look(const struct job *j, struct arena *a, const struct seen *seen, size_t n)
{
    return look_on(j, a, seen, n, false);
}

static void a_rollout_ends_when_its_own_version_is_healthy(void **state)
{
    static const struct {
        struct seen seen[2];
        enum rollout_status status;
    } cases[] = {
        {{{3, ALLOC_RUN, ALLOC_RUNNING, MINUTE}, {3, ALLOC_RUN, ALLOC_RUNNING, MINUTE}},
         ROLLOUT_SUCCESSFUL},
        {{{3, ALLOC_RUN, ALLOC_RUNNING, MINUTE}, {2, ALLOC_RUN, ALLOC_RUNNING, MINUTE}},
         ROLLOUT_RUNNING},
        {{{3, ALLOC_RUN, ALLOC_RUNNING, MINUTE}, {3, ALLOC_RUN, ALLOC_RUNNING, MINUTE - 1}},
         ROLLOUT_RUNNING},
        {{{3, ALLOC_RUN, ALLOC_RUNNING, MINUTE}, {3, ALLOC_RUN, ALLOC_PENDING}}, ROLLOUT_RUNNING},
        {{{3, ALLOC_RUN, ALLOC_RUNNING, MINUTE}, {3, ALLOC_RUN, ALLOC_FAILED}}, ROLLOUT_RUNNING},
    };
    struct fx f;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct rollout r = look(web(&f, 2), a, cases[i].seen, 2);
        assert_int_equal(r.status, cases[i].status);
        assert_int_equal(rollout_patience(&r), r.status == ROLLOUT_RUNNING ? 10 * MINUTE : 0);
    }
}

static void a_rollout_fails_when_nothing_can_come_in_place_of_the_failed(void **state)
{
    static const struct {
        nsec_t deadline, interval;
        int64_t attempts;
        int replaced;
        int32_t desired;
        enum rollout_status status;
    } cases[] = {
        {10 * MINUTE, 60 * MINUTE, 2, 1, ALLOC_RUN, ROLLOUT_RUNNING},
        {10 * MINUTE, 60 * MINUTE, 2, 2, ALLOC_RUN, ROLLOUT_FAILED},
        {10 * MINUTE, 20 * MINUTE, 2, 2, ALLOC_RUN, ROLLOUT_RUNNING}, /* long ago */
        {10 * MINUTE, 0, 0, 0, ALLOC_RUN, ROLLOUT_FAILED},
        {10 * MINUTE, 0, 0, 0, ALLOC_STOP, ROLLOUT_RUNNING}, /* somebody made room for another */
        {0, 60 * MINUTE, 2, 0, ALLOC_RUN, ROLLOUT_FAILED},   /* the first failure counts */
    };
    struct fx f;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        const struct job *j = web(&f, 1);
        f.update.progress_deadline = cases[i].deadline;
        f.policy = (struct reschedule_policy){.attempts = cases[i].attempts,
                                              .interval = cases[i].interval};
        struct seen seen = {3, cases[i].desired, ALLOC_FAILED, 0, cases[i].replaced};
        assert_int_equal(look(j, a, &seen, 1).status, cases[i].status);
    }
}

static void a_system_job_is_out_when_all_its_nodes_are_healthy(void **state)
{
    static const struct seen good = {3, ALLOC_RUN, ALLOC_RUNNING, MINUTE, 0, 0},
                             young = {3, ALLOC_RUN, ALLOC_RUNNING, 9 * NSEC_SEC, 0, 0},
                             old = {2, ALLOC_RUN, ALLOC_RUNNING, MINUTE, 0, 0},
                             bad = {3, ALLOC_RUN, ALLOC_FAILED, 0, 0, 0},
                             replaced = {3, ALLOC_RUN, ALLOC_FAILED, 0, 0, 7};
    const struct {
        struct seen seen[3];
        bool more;
        int64_t desired;
        enum rollout_status status;
    } cases[] = {
        {{good, good, good}, false, 3, ROLLOUT_SUCCESSFUL},
        {{good, good, young}, false, 3, ROLLOUT_RUNNING},
        {{good, old, old}, true, 3, ROLLOUT_RUNNING},
        {{good, good, old}, false, 2, ROLLOUT_SUCCESSFUL}, /* its node may not be used now */
        {{good, good, bad}, false, 3, ROLLOUT_FAILED},
        {{good, good, replaced}, false, 2, ROLLOUT_SUCCESSFUL},
    };
    struct fx f;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        web(&f, 1);
        f.job.type = JOB_SYSTEM;
        f.group.update = NULL;
        f.group.reschedule = NULL;
        struct rollout r = look_on(&f.job, a, cases[i].seen, 3, cases[i].more);
        assert_int_equal(r.groups[0].desired, cases[i].desired);
        assert_int_equal(r.status, cases[i].status);
    }
}

static void what_has_no_steps_is_not_waited_for(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct fx f;
    web(&f, 1);
    f.update.max_parallel = 0;
    assert_int_equal(look(&f.job, a, NULL, 0).status, ROLLOUT_NONE);
    web(&f, 0);
    assert_int_equal(look(&f.job, a, NULL, 0).status, ROLLOUT_NONE);
    web(&f, 1);
    f.job.type = JOB_BATCH;
    assert_int_equal(look(&f.job, a, NULL, 0).status, ROLLOUT_NONE);
}

/* ---- the commands ---- */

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

#define RUNS                                                                                       \
    ",\"TaskStates\":{\"main\":{\"State\":\"running\",\"StartedAt\":\"2020-01-01T00:00:00Z\"}}"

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
        const char *allocs, *later, *out;
        int code;
    } cases[] = {
        {STUB(ID1, "running", RUNS), JOB(""), "successful", 0},
        {STUB(ID1, "failed", ""), JOB(""), "Failed due to unhealthy allocations", 1},
        {STUB(ID1, "running", ""), JOB(",\"Stop\":true"), "Cancelled because job is stopped", 1},
        {STUB(ID1, "running", ""), JOB(",\"CreateIndex\":50"), "newer version", 1},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const struct canned list[] = {
            JOBS,
            {"GET", "/v1/job/web/scale", 200, "{\"JobID\":\"web\",\"TaskGroups\":{\"g\":{}}}"},
            {"GET", "/v1/job/web", 200, JOB("")}, /* for what follows */
            {"GET", "/v1/job/web", 200, cases[i].later},
            {"PUT", "/v1/job/web/scale", 200, "{\"EvalID\":\"" EVAL "\"}"},
            {"GET", "/v1/evaluation/" EVAL, 200,
             "{\"ID\":\"" EVAL "\",\"JobID\":\"web\",\"Status\":\"complete\",\"ModifyIndex\":10}"},
            {"GET", "/v1/evaluation/" EVAL "/allocations", 200, "[]"},
            {"GET", "/v1/job/web/allocations", 200, cases[i].allocs},
            {NULL},
        };
        struct ran r = run_with(list, "job scale web 1");
        has(r.out, "\n==> Monitoring version 3 of job \"web\"\n");
        has(r.out, "\nTask Group  Desired  Placed  Healthy  Unhealthy  Progress Deadline\n");
        has(r.out, cases[i].out);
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

static void running_allocations_are_restarted_in_their_place(void **state)
{
    const struct canned list[] = {
        JOBS,
        {"GET", "/v1/job/web", 200, JOB("")},
        {"GET", "/v1/job/web/allocations", 200, STUB(ID1, "running", "")},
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

static void a_batch_is_restarted_as_a_whole_and_each_failure_told(void **state)
{
    const struct canned list[] = {
        JOBS,
        {"GET", "/v1/job/web", 200, JOB("")},
        {"GET", "/v1/job/web/allocations", 200,
         "[{\"ID\":\"" ID1 "\",\"TaskGroup\":\"app\",\"DesiredStatus\":\"run\",\"ClientStatus\":"
         "\"running\"},{\"ID\":\"" ID2 "\",\"TaskGroup\":\"app\",\"DesiredStatus\":\"run\","
         "\"ClientStatus\":\"running\"}]"},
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
        cmocka_unit_test(a_rollout_ends_when_its_own_version_is_healthy),
        cmocka_unit_test(a_rollout_fails_when_nothing_can_come_in_place_of_the_failed),
        cmocka_unit_test(a_system_job_is_out_when_all_its_nodes_are_healthy),
        cmocka_unit_test(what_has_no_steps_is_not_waited_for),
        cmocka_unit_test(a_change_is_followed_until_it_is_healthy_or_fails),
        cmocka_unit_test(only_a_stopped_job_is_started),
        cmocka_unit_test(running_allocations_are_restarted_in_their_place),
        cmocka_unit_test(a_batch_is_restarted_as_a_whole_and_each_failure_told),
        cmocka_unit_test(a_restart_can_wait_for_what_comes_instead),
        cmocka_unit_test(the_status_of_a_job_as_json_has_all_that_belongs_to_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
