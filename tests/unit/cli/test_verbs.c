// SPDX-License-Identifier: Apache-2.0
/* Whole commands against an agent of canned answers: texts, requests and exit codes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/macros.h"
#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

#define ID1 "11111111-2222-3333-4444-555555555555"
#define ID2 "11111111-9999-3333-4444-555555555555"
#define EVAL "eeeeeeee-2222-3333-4444-555555555555"
#define NODE "dddddddd-2222-3333-4444-555555555555"

static char job_file[64];

static int set_up(void **state)
{
    static const char text[] = "job \"web\" {\n group \"app\" {\n task \"main\" {\n"
                               "driver = \"exec\"\nconfig {\ncommand = \"date\"\n}\n}\n}\n}\n";
    unsetenv("NOMAD_NAMESPACE");
    unsetenv("NOMAD_REGION");
    unsetenv("NOMAD_TOKEN");
    snprintf(job_file, sizeof(job_file), "/tmp/nomad-cli-XXXXXX");
    int fd = mkstemp(job_file);
    bool ok = fd >= 0 && write(fd, text, sizeof(text) - 1) == sizeof(text) - 1;
    close(fd);
    return ok ? 0 : -1;
}

static int tear_down(void **state)
{
    return unlink(job_file);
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

static const char *line_with_file(const char *verb)
{
    static char line[256];
    snprintf(line, sizeof(line), "%s %s", verb, job_file);
    return line;
}

/* ---- finding ---- */

static void a_prefix_that_fits_nothing_or_several_is_refused(void **state)
{
    static const struct canned none[] = {
        {"GET", "/v1/allocations", 200, "[]"},    {"GET", "/v1/jobs", 200, "null"},
        {"GET", "/v1/nodes", 200, "[]"},          {"GET", "/v1/evaluations", 200, "[]"},
        {"GET", "/v1/namespace/blue", 200, "{}"}, {NULL},
    };
    static const struct canned two[] = {
        {"GET", "/v1/allocations", 200, "[{\"ID\":\"" ID1 "\"},{\"ID\":\"" ID2 "\"}]"},
        {"GET", "/v1/jobs", 200, "[{\"ID\":\"web-1\"},{\"ID\":\"web-2\"}]"},
        {"GET", "/v1/nodes", 200, "[{\"ID\":\"" ID1 "\"},{\"ID\":\"" ID2 "\"}]"},
        {"GET", "/v1/evaluations", 200, "[{\"ID\":\"" ID1 "\"},{\"ID\":\"" ID2 "\"}]"},
        {NULL},
    };
    static const struct {
        const struct canned *agent;
        const char *line, *want;
    } cases[] = {
        {none, "alloc status abcd", "No allocation(s) with prefix or id \"abcd\" found\n"},
        {none, "job status web", "No job(s) with prefix or ID \"web\" found\n"},
        {none, "job status -namespace=blue web", "\"web\" found\n"},
        {none, "job status -namespace=green web", "found: there is no namespace \"green\"\n"},
        {none, "node status abcd", "No node(s) with prefix \"abcd\" found\n"},
        {none, "eval status abcd", "No evaluation(s) with prefix or id \"abcd\" found\n"},
        {none, "alloc status a", "Identifier must contain at least two characters.\n"},
        {two, "alloc status 11", "Prefix matched multiple allocations\n\nID "},
        {two, "job status web", "Prefix matched multiple jobs\n\nID "},
        {two, "node status 11", "Prefix matched multiple nodes\n\nID "},
        {two, "eval status 11", "Prefix matched multiple evaluations\n\nID "},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct ran r = run_with(cases[i].agent, cases[i].line);
        assert_int_equal(r.code, 1);
        has(r.err, cases[i].want);
        assert_string_equal(r.out, "");
    }
}

static void a_list_of_no_namespace_says_so(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/jobs", 200, "[]"}, {"GET", "/v1/namespace/blue", 200, "{}"}, {NULL}};
    assert_string_equal(run_with(list, "job status -namespace=blue").err, "");
    struct ran r = run_with(list, "job status -namespace=green");
    assert_string_equal(r.out, "No running jobs\n");
    assert_string_equal(r.err, "There is no namespace \"green\"\n");
    assert_int_equal(r.code, 0);
}

static void the_whole_name_of_a_job_wins_over_longer_ones(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/jobs", 200, "[{\"ID\":\"web\",\"Namespace\":\"default\"},{\"ID\":\"web-2\"}]"},
        {"GET", "/v1/job/web", 200, "{\"ID\":\"web\",\"Name\":\"web\"}"},
        {NULL},
    };
    struct ran r = run_with(list, "job inspect web");
    assert_int_equal(r.code, 0);
    has(r.out, "\"ID\": \"web\"");
}

/* Three namespaces: the jobs whose names are `web` or begin so. */
#define TWO_WEBS                                                                                   \
    "[{\"ID\":\"web-2\",\"Namespace\":\"a\"},{\"ID\":\"web\",\"Namespace\":\"b\"},"                \
    "{\"ID\":\"web\",\"Namespace\":\"c\"}]"
#define ONE_WEB "[{\"ID\":\"web-2\",\"Namespace\":\"a\"},{\"ID\":\"web\",\"Namespace\":\"b\"}]"

static void a_name_that_several_namespaces_have_is_refused_by_every_verb(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/jobs", 200, TWO_WEBS},
        {"GET", "/v1/job/web", 200, "{\"ID\":\"web\",\"Namespace\":\"b\"}"},
        {NULL},
    };
    static const char *const lines[] = {
        "job stop -namespace=* -purge -yes web", "job scale -namespace=* web 2",
        "job revert -namespace=* web 0",         "job eval -namespace=* web",
        "job inspect -namespace=* web",          "job history -namespace=* web",
        "job allocs -namespace=* web",           "job status -namespace=* web",
        "alloc logs -namespace=* -job web",      "alloc fs -namespace=* -job web /",
        "alloc exec -namespace=* -job web true",
    };
    for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
        struct ran r = run_with(list, lines[i]);
        assert_int_equal(r.code, 1);
        has(r.err, "Prefix matched multiple jobs\n\nID     Namespace  ");
        has(r.err, "\nweb    b          ");
        has(r.err, "\nweb    c          ");
        has(fake_url, "/v1/jobs?"); /* nothing was asked of either */
    }
}

static void the_whole_name_wins_wherever_its_namespace_stands_in_the_list(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/jobs", 200, ONE_WEB},
        {"GET", "/v1/job/web", 200, "{\"ID\":\"web\",\"Namespace\":\"b\"}"},
        {"DELETE", "/v1/job/web", 200, "{}"},
        {NULL},
    };
    struct ran r = run_with(list, "job stop -namespace=* web");
    assert_int_equal(r.code, 0);
    has(fake_url, "/v1/job/web?purge=false&namespace=b");
}

static void each_job_named_is_stopped_in_its_namespace(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/jobs", 200, "[{\"ID\":\"api\",\"Namespace\":\"a\"}]"},
        {"GET", "/v1/jobs", 200, "[]"},
        {"GET", "/v1/jobs", 200, "[{\"ID\":\"web\",\"Namespace\":\"b\"}]"},
        {"GET", "/v1/job/api", 200, "{\"ID\":\"api\",\"Namespace\":\"a\"}"},
        {"GET", "/v1/job/web", 200, "{\"ID\":\"web\",\"Namespace\":\"b\"}"},
        {"DELETE", "/v1/job/api", 200, "{\"EvalID\":\"" ID1 "\"}"},
        {"DELETE", "/v1/job/web", 200, "{\"EvalID\":\"" ID2 "\"}"},
        {NULL},
    };
    struct ran r = run_with(list, "job stop -detach -namespace=* api gone web");
    assert_int_equal(r.code, 1);
    assert_string_equal(r.out, ID1 "\n" ID2 "\n");
    has(r.err, "No job(s) with prefix or ID \"gone\" found");
    has(fake_url, "/v1/job/web?purge=false&namespace=b");
}

static void flags_reach_the_agent(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/jobs", 200, "[{\"ID\":\"web\"}]"},
        {"GET", "/v1/job/web", 200, "{\"ID\":\"web\",\"TaskGroups\":[{\"Name\":\"g\"}]}"},
        {"DELETE", "/v1/job/web", 200, "{\"EvalID\":\"" ID1 "\"}"},
        {"GET", "/v1/job/web/scale", 200, "{\"JobID\":\"web\",\"TaskGroups\":{\"g\":{}}}"},
        {"PUT", "/v1/job/web/scale", 200, "{\"EvalID\":\"" ID1 "\"}"},
        {"GET", "/v1/job/web/allocations", 200,
         "[{\"ID\":\"" ID1 "\",\"TaskGroup\":\"a\",\"ClientStatus\":\"running\"},{\"ID\":\"" ID2
         "\",\"TaskGroup\":\"b\"}]"},
        {"GET", "/v1/node/pools", 200, "[{\"Name\":\"gpu\"}]"},
        {"GET", "/v1/node/pool/gpu/jobs", 200, "[{\"ID\":\"web\"}]"},
        {"GET", "/v1/agent/self", 200, "{\"stats\":{\"client\":{}}}"},
        {"GET", "/v1/operator/autopilot/configuration", 200, "{\"MinQuorum\":3}"},
        {NULL},
    };
    static const struct {
        const char *line, *url, *body, *out, *err;
    } cases[] = {
        {"job stop -detach -no-shutdown-delay -eval-priority=70 web",
         "?purge=false&no_shutdown_delay=true&eval_priority=70", "", ID1, ""},
        {"job stop -eval-priority=x web", "", "", "", "\"x\": not a number"},
        {"job scale -detach -check-index=7 web 2", "/scale", "\"JobModifyIndex\":7", ID1, ""},
        {"alloc logs -job -group=b web", "/v1/allocations?prefix=" ID2, "", "", ""},
        {"alloc logs -job -group=c web", "", "", "", "of job \"web\" and group \"c\" found"},
        {"node pool jobs -json gpu", "", "", "\"ID\": \"web\"", ""},
        {"job status -json", "", "", "\"ID\": \"web\"", ""},
        {"agent-info -json", "", "", "\"stats\": {", ""},
        {"operator autopilot get-config -json", "", "", "\"MinQuorum\": 3", ""},
        {"operator api -dryrun -X GET -H A:b jobs", "", "", "-H 'A:b' \\\n", ""},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct ran r = run_with(list, cases[i].line);
        has(fake_url, cases[i].url);
        has(fake_body, cases[i].body);
        has(r.out, cases[i].out);
        has(r.err, cases[i].err);
    }
}

static void a_jobs_allocation_is_found_in_the_jobs_namespace(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/jobs", 200, ONE_WEB},
        {"GET", "/v1/job/web/allocations", 200, "[{\"ID\":\"" ID1 "\"}]"},
        {"GET", "/v1/allocations", 200, "[{\"ID\":\"" ID1 "\"}]"},
        {"GET", "/v1/allocation/" ID1, 200,
         "{\"ID\":\"" ID1 "\",\"TaskGroup\":\"app\",\"Job\":{\"TaskGroups\":[{\"Name\":"
         "\"app\",\"Tasks\":[{\"Name\":\"a\"}]}]}}"},
        {"GET", "/v1/client/fs/logs/" ID1, 200, "1\n"},
        {NULL},
    };
    struct ran r = run_with(list, "alloc logs -namespace=* -job web");
    assert_string_equal(r.err, "");
    assert_string_equal(r.out, "1\n");
    has(fake_url, "namespace=b");
}

static void the_newest_allocations_and_evaluations_come_first(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/jobs", 200, "[{\"ID\":\"web\"}]"},
        {"GET", "/v1/job/web", 200, "{\"ID\":\"web\",\"Name\":\"web\"}"},
        {"GET", "/v1/job/web/summary", 200, "{\"Summary\":{}}"},
        {"GET", "/v1/job/web/evaluations", 200,
         "[{\"ID\":\"" ID1 "\",\"CreateIndex\":7},{\"ID\":\"" EVAL "\",\"CreateIndex\":9}]"},
        {"GET", "/v1/job/web/allocations", 200,
         "[{\"ID\":\"" ID1 "\",\"CreateIndex\":8},{\"ID\":\"" NODE "\",\"CreateIndex\":10}]"},
        {NULL},
    };
    struct ran r = run_with(list, "job status -evals web");
    assert_int_equal(r.code, 0);
    const char *evals = strstr(r.out, "Evaluations"), *allocs = strstr(r.out, "Allocations");
    assert_true(evals && allocs && evals < allocs);
    assert_true(strstr(evals, "\neeeeeeee") < strstr(evals, "\n11111111"));
    assert_true(strstr(allocs, "\ndddddddd") < strstr(allocs, "\n11111111"));
}

static void a_job_that_failed_says_when_it_is_tried_again(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/jobs", 200, "[{\"ID\":\"web\"}]"},
        {"GET", "/v1/job/web", 200, "{\"ID\":\"web\",\"Name\":\"web\"}"},
        {"GET", "/v1/job/web/summary", 200, "{\"Summary\":{}}"},
        {"GET", "/v1/job/web/evaluations", 200,
         "[{\"ID\":\"" EVAL "\",\"Status\":\"pending\",\"WaitUntil\":\"2201-01-01T00:00:00Z\"}]"},
        {"GET", "/v1/job/web/allocations", 200,
         "[{\"ID\":\"" ID1 "\",\"TaskGroup\":\"app\",\"FollowupEvalID\":\"" EVAL "\"}]"},
        {NULL},
    };
    struct ran r = run_with(list, "job status web");
    assert_int_equal(r.code, 0);
    has(r.out,
        "Future Rescheduling Attempts\nTask Group  Eval ID   Eval Time\napp         eeeeeeee  ");
    has(r.out, " from now\n");
}

static void a_task_with_a_lifecycle_is_shown_with_it(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/allocations", 200, "[{\"ID\":\"" ID1 "\"}]"},
        {"GET", "/v1/allocation/" ID1, 200,
         "{\"ID\":\"" ID1
         "\",\"TaskGroup\":\"app\",\"Job\":{\"ID\":\"web\",\"TaskGroups\":[{\"Name\":\"app\","
         "\"Tasks\":[{\"Name\":\"log\",\"Lifecycle\":{\"Hook\":\"prestart\",\"Sidecar\":true}}]}]},"
         "\"TaskStates\":{\"log\":{\"State\":\"running\"},\"main\":{\"State\":\"running\"}}}"},
        {NULL},
    };
    struct ran r = run_with(list, "alloc status " ID1);
    has(r.out, "Task \"log\" (prestart sidecar) is \"running\"");
    has(r.out, "Task \"main\" is \"running\"");
    has(run_with(list, "alloc status -short " ID1).out, "prestart sidecar\n");
}

static void checks_are_shown_by_service_and_name(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/allocations", 200, "[{\"ID\":\"" ID1 "\"}]"},
        {"GET", "/v1/allocation/" ID1, 200,
         "{\"ID\":\"" ID1 "\",\"TaskGroup\":\"app\",\"ClientStatus\":\"running\",\"Job\":{\"ID\":"
         "\"web\",\"TaskGroups\":[{\"Name\":\"app\",\"Services\":[{\"Checks\":[{}]}]}]}}"},
        {"GET", "/v1/client/allocation/" ID1 "/checks", 200,
         "{\"1\":{\"ID\":\"1\",\"Service\":\"b\",\"Check\":\"x\",\"Status\":\"failure\","
         "\"StatusCode\":"
         "503,\"Mode\":\"readiness\",\"Output\":\"busy\"},\"2\":{\"ID\":\"2\",\"Service\":\"a\","
         "\"Task\":\"t\",\"Check\":\"y\",\"Status\":\"success\",\"Mode\":\"healthiness\"}}"},
        {NULL},
    };
    has(run_with(list, "alloc status " ID1).out,
        "\nNomad Service Checks:\nService  Task     Name  Mode         Status\n"
        "a        t        y     healthiness  success\nb        (group)  x     readiness    "
        "failure\n");
    struct ran r = run_with(list, "alloc checks " ID1);
    has(r.out, "Status of 2 Nomad Service Checks\n\nID        = 2\nName      = y\n");
    has(r.out, "StatusCode = 503\nMode       = readiness\n");
}

static void an_error_of_the_agent_is_shown_with_its_status(void **state)
{
    static const struct canned list[] = {{"GET", "/v1/jobs", 500, "No cluster leader"}, {NULL}};
    struct ran r = run_with(list, "job status web");
    assert_int_equal(r.code, 1);
    has(r.err, "Error querying job: Unexpected response code: 500 (No cluster leader)");
}

static void nobody_there_is_said_as_such(void **state)
{
    fake_stop();
    struct ran r = run_cli("status -address=http://127.0.0.1:1");
    assert_int_equal(r.code, 1);
    has(r.err, "connection refused; is the agent running?");
}

static void an_answer_that_is_no_list_is_an_error(void **state)
{
    static const struct canned list[] = {{"GET", "/v1/jobs", 200, "{}"}, {NULL}};
    struct ran r = run_with(list, "job status web");
    assert_int_equal(r.code, 1);
    has(r.err, "the answer is no list");
}

static void region_namespace_and_names_are_escaped_in_the_url(void **state)
{
    static const struct canned list[] = {{"GET", "/v1/evaluations", 200, "[]"}, {NULL}};
    run_with(list, "eval status -namespace=a&b -region=eu a/b");
    assert_string_equal(fake_url, "/v1/evaluations?prefix=a%2Fb&region=eu&namespace=a%26b");
}

/* ---- run and its monitor ---- */

#define REGISTERED                                                                                 \
    {                                                                                              \
        "PUT", "/v1/jobs", 200, "{\"EvalID\":\"" EVAL "\",\"JobModifyIndex\":7}"                   \
    }
#define ALLOC(status, more)                                                                        \
    "[{\"ID\":\"" ID1 "\",\"NodeID\":\"" NODE "\",\"TaskGroup\":\"app\",\"CreateIndex\":9,"        \
    "\"DesiredStatus\":\"run\",\"ClientStatus\":\"" status "\"" more "}]"
#define EVAL_PATH "/v1/evaluation/" EVAL

static void running_a_job_follows_its_evaluation(void **state)
{
    static const struct canned list[] = {
        REGISTERED,
        {"GET", EVAL_PATH, 200,
         "{\"ID\":\"" EVAL "\",\"JobID\":\"web\",\"Status\":\"pending\",\"CreateIndex\":8,"
         "\"ModifyIndex\":8}"},
        {"GET", EVAL_PATH, 200,
         "{\"ID\":\"" EVAL "\",\"JobID\":\"web\",\"Status\":\"complete\",\"CreateIndex\":8,"
         "\"ModifyIndex\":10}"},
        {"GET", EVAL_PATH "/allocations", 200, ALLOC("pending", "")},
        {"GET", EVAL_PATH "/allocations", 200,
         ALLOC("running", ",\"ClientDescription\":\"Tasks are running\"")},
        {"GET", "/v1/job/web", 200, "{\"ID\":\"web\",\"Type\":\"batch\"}"},
        {"GET", "/v1/job/web/allocations", 200, ALLOC("running", "")},
        {NULL},
    };
    struct ran r = run_with(list, line_with_file("job run -check-index=0"));
    assert_string_equal(
        r.out, "==> Monitoring evaluation \"eeeeeeee\"\n"
               "    Evaluation triggered by job \"web\"\n"
               "    Allocation \"11111111\" created: node \"dddddddd\", group \"app\"\n"
               "    Allocation \"11111111\" status changed: \"pending\" -> \"running\" (Tasks are "
               "running)\n"
               "    Evaluation status changed: \"pending\" -> \"complete\"\n"
               "==> Evaluation \"eeeeeeee\" finished with status \"complete\"\n");
    assert_string_equal(r.err, "");
    assert_int_equal(r.code, 0);
}

static void what_could_not_be_placed_is_told_and_exits_2(void **state)
{
    static const struct canned list[] = {
        REGISTERED,
        {"GET", EVAL_PATH, 200,
         "{\"ID\":\"" EVAL "\",\"JobID\":\"web\",\"Status\":\"complete\",\"ModifyIndex\":10,"
         "\"DeploymentID\":\"" NODE "\",\"BlockedEval\":\"" ID1 "\",\"FailedTGAllocs\":{\"app\":"
         "{\"NodesEvaluated\":0,\"CoalescedFailures\":2}}}"},
        {"GET", EVAL_PATH "/allocations", 200, "[]"},
        {NULL},
    };
    struct ran r = run_with(list, line_with_file("run"));
    assert_int_equal(r.code, 2);
    has(r.out, "    Evaluation within deployment: \"dddddddd\"\n");
    has(r.out, "==> Evaluation \"eeeeeeee\" finished with status \"complete\" but failed to place "
               "all allocations:\n"
               "    Task Group \"app\" (failed to place 3 allocations):\n"
               "      * No nodes were eligible for evaluation\n"
               "        \"nomad node status\" shows which are ready, and their datacenters and "
               "pools\n"
               "    Evaluation \"11111111\" waiting for additional capacity to place remainder\n");
}

static void what_was_given_up_is_not_passed_over(void **state)
{
#define FAILED "{\"ID\":\"" ID1 "\",\"ClientStatus\":\"failed\",\"DesiredStatus\":"
    static const char *const cases[][2] = {
        {"[" FAILED "\"run\"}]", "1 allocation failed and will not be replaced"},
        {"[" FAILED "\"run\"}," FAILED "\"run\"}]", "2 allocations failed"},
        {"[" FAILED "\"run\",\"FollowupEvalID\":\"" EVAL "\"}]", NULL},
        {"[" FAILED "\"stop\"}]", NULL},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const struct canned list[] = {
            REGISTERED,
            {"GET", EVAL_PATH, 200,
             "{\"ID\":\"" EVAL "\",\"Status\":\"complete\",\"ModifyIndex\":10}"},
            {"GET", EVAL_PATH "/allocations", 200, "[]"},
            {"GET", "/v1/job/web/allocations", 200, cases[i][0]},
            {NULL},
        };
        struct ran r = run_with(list, line_with_file("job run"));
        assert_int_equal(r.code, 0);
        if (cases[i][1]) {
            has(r.out, cases[i][1]);
            has(r.out, "\nnomad job eval -force-reschedule web\n");
        } else {
            assert_null(strstr(r.out, "force-reschedule"));
        }
    }
}

static void a_failed_evaluation_exits_1(void **state)
{
    static const struct canned list[] = {
        REGISTERED,
        {"GET", EVAL_PATH, 200, "{\"ID\":\"" EVAL "\",\"Status\":\"failed\",\"ModifyIndex\":10}"},
        {"GET", EVAL_PATH "/allocations", 200, "[]"},
        {NULL},
    };
    assert_int_equal(run_with(list, line_with_file("job run")).code, 1);
}

static void detached_prints_the_evaluation_and_leaves(void **state)
{
    static const struct canned list[] = {REGISTERED, {NULL}};
    struct ran r = run_with(list, line_with_file("run -detach -check-index=41 -eval-priority=70 "
                                                 "-preserve-counts -preserve-resources"));
    assert_int_equal(r.code, 0);
    assert_string_equal(r.out, "Job registration successful\nEvaluation ID: " EVAL "\n");
    has(fake_body, "{\"Job\":{");
    has(fake_body, ",\"EnforceIndex\":true,\"JobModifyIndex\":41,\"EvalPriority\":70,"
                   "\"PreserveCounts\":true,\"PreserveResources\":true,"
                   "\"Submission\":{\"Source\":\"job \\\"web\\\" {");
}

static void the_jobs_own_region_and_namespace_win(void **state)
{
    static const struct canned list[] = {REGISTERED,
                                         {"PUT", "/v1/validate/job", 200, "{}"},
                                         {"PUT", "/v1/job/j/plan", 200, "{}"},
                                         {NULL}};
    static const struct {
        const char *text, *want;
    } cases[] = {
        {"region = \"eu\"\nnamespace = \"default\"", "?region=eu&namespace=default"},
        {"namespace = \"team\"", "?region=us&namespace=team"},
        {"region = \"global\"", "?namespace=other"}, /* the agent's, whatever its name is */
        {"", "?region=us&namespace=other"},
    };
    static const char *const verbs[] = {"job run -detach", "job validate", "job plan"};
    setenv("NOMAD_NAMESPACE", "other", 1);
    for (size_t i = 0; i < ARRAY_LEN(cases) * ARRAY_LEN(verbs); i++) {
        char path[] = "/tmp/nomad-job-XXXXXX", line[128];
        int fd = mkstemp(path);
        dprintf(fd, "job \"j\" {\n%s\n}\n", cases[i / ARRAY_LEN(verbs)].text);
        close(fd);
        snprintf(line, sizeof(line), "%s -region=us %s", verbs[i % ARRAY_LEN(verbs)], path);
        run_with(list, line);
        unlink(path);
        has(fake_url, cases[i / ARRAY_LEN(verbs)].want);
    }
    unsetenv("NOMAD_NAMESPACE");
}

static void files_are_looked_for_beside_the_job_file_last(void **state)
{
    char dir[] = "/tmp/nomad-job-XXXXXX", line[128], cwd[256];
    static const char job[] = "job \"j\" {\n meta {\n a = file(\"a\")\n b = file(\"b\")\n}\n}\n";
    static const char *const files[][2] = {
        {"a", "near"}, {"sub/a", "far"}, {"sub/b", "beside"}, {"sub/j.nomad", job}};
    assert_non_null(mkdtemp(dir));
    assert_non_null(getcwd(cwd, sizeof(cwd)));
    assert_int_equal(chdir(dir), 0);
    assert_int_equal(mkdir("sub", 0700), 0);
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        FILE *f = fopen(files[i][0], "w");
        fputs(files[i][1], f);
        fclose(f);
    }
    struct ran r = run_cli("job run -output sub/j.nomad");
    assert_int_equal(chdir(cwd), 0);
    snprintf(line, sizeof(line), "rm -r %s", dir);
    assert_int_equal(system(line), 0);
    has(r.out, "\"a\": \"near\"");
    has(r.out, "\"b\": \"beside\"");
    has(r.out, "\"Region\": null");
    assert_string_equal(r.err, "b is not in the working directory; taken from sub\n");
}

static void what_run_cannot_use_is_refused_before_asking_anyone(void **state)
{
    static const struct canned list[] = {{NULL}};
    static const char *const cases[][2] = {
        {"job run -check-index=x", "Error parsing check-index value \"x\""},
        {"job run -eval-priority=high", "Error parsing eval-priority value \"high\""},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct ran r = run_with(list, line_with_file(cases[i][0]));
        assert_int_equal(r.code, 1);
        has(r.err, cases[i][1]);
    }
    struct ran r = run_with(list, "job run /nonexistent.nomad");
    assert_int_equal(r.code, 1);
    assert_string_equal(r.err, "Error getting job struct: /nonexistent.nomad: No such file or "
                               "directory\n");
}

static void without_an_agent_a_job_is_checked_here(void **state)
{
    static const char *const cases[][2] = {
        {"driver = \"exec\"\nconfig {\ncomand = \"date\"\n}", "did you mean \"command\"?"},
        {"driver = \"raw_exce\"", "did you mean \"raw_exec\"?"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char path[] = "/tmp/nomad-job-XXXXXX", line[128];
        int fd = mkstemp(path);
        dprintf(fd, "job \"j\" {\ngroup \"g\" {\ntask \"t\" {\n%s\n}\n}\n}\n", cases[i][0]);
        close(fd);
        snprintf(line, sizeof(line), "job validate -address=http://127.0.0.1:1 %s", path);
        struct ran r = run_cli(line);
        unlink(path);
        has(r.err, "no agent answers");
        has(i == 0 ? r.err : r.out, "Task group g: Task t: ");
        has(i == 0 ? r.err : r.out, cases[i][1]);
        assert_int_equal(r.code, i == 0); /* what a node may have is a warning */
    }
}

static void jobs_as_json_are_read_too(void **state)
{
    static const char *const good[] = {
        "{\"Job\":{\"ID\":\"j\",\"ConsulToken\":\"\",\"Multiregion\":null,\"TaskGroups\":[]}}",
        " \n{\"ID\":\"j\",\"Name\":\"j\"}",
    };
    for (size_t i = 0; i < ARRAY_LEN(good) + 1; i++) {
        char path[] = "/tmp/nomad-json-XXXXXX", line[128];
        const char *text = i < ARRAY_LEN(good) ? good[i] : "{\"Job\":{\"Priorty\":1}}";
        int fd = mkstemp(path);
        assert_int_equal(write(fd, text, strlen(text)), strlen(text));
        close(fd);
        snprintf(line, sizeof(line), "job run -output %s", path);
        struct ran r = run_cli(line);
        unlink(path);
        assert_int_equal(r.code, 0);
        if (i < ARRAY_LEN(good)) {
            assert_string_equal(r.err, "");
            has(r.out, "\"ID\": \"j\"");
        } else {
            has(r.err, "left out: Job.Priorty (did you mean \"Priority\"?)");
        }
    }
}

/* ---- plan ---- */

static void plan_exits_by_what_would_happen(void **state)
{
    static const struct {
        const char *body;
        unsigned status;
        int code;
    } cases[] = {
        {"{\"JobModifyIndex\":7,\"Annotations\":{\"DesiredTGUpdates\":{\"app\":{\"Ignore\":1}}}}",
         200, 0},
        {"{\"JobModifyIndex\":7,\"Annotations\":{\"DesiredTGUpdates\":{\"app\":{\"Place\":1}}}}",
         200, 1},
        {"{\"JobModifyIndex\":7,\"Diff\":{\"Type\":\"None\"},"
         "\"Annotations\":{\"DesiredTGUpdates\":{\"app\":{\"Place\":1}}}}",
         200, 0}, /* it waits for room as it did before */
        {"bad job", 500, 255},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct canned list[] = {{"PUT", "/v1/job/web/plan", cases[i].status, cases[i].body},
                                {NULL}};
        struct ran r = run_with(list, line_with_file("job plan -hcl2-strict=false -var=a='b"));
        assert_int_equal(r.code, cases[i].code);
        if (r.code == 255)
            has(r.err, "Error during plan: Unexpected response code: 500 (bad job)");
        else
            has(r.out, "Job Modify Index: 7\nTo submit the job with version verification run:\n\n"
                       "nomad job run -check-index 7 -var='a='\\''b' -hcl2-strict=false /tmp/");
    }
    assert_int_equal(run_cli("job plan /nonexistent").code, 255);
    assert_int_equal(run_cli("job plan").code, 255);
}

/* ---- logs ---- */

static void a_followed_log_waits_for_a_node_that_is_away(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/allocations", 200, "[{\"ID\":\"" ID1 "\"}]"},
        {"GET", "/v1/allocation/" ID1, 200,
         "{\"ID\":\"" ID1 "\",\"TaskGroup\":\"app\",\"Job\":{\"TaskGroups\":[{\"Name\":"
         "\"app\",\"Tasks\":[{\"Name\":\"a\"}]}]}}"},
        {"GET", "/v1/client/fs/logs/" ID1, 200,
         "{\"File\":\"alloc/logs/a.stdout.0\",\"Offset\":2,\"Data\":\"MQo=\"}", .breaks = true},
        {"GET", "/v1/client/fs/logs/" ID1, 404, "No path to node"},
        {"GET", "/v1/client/fs/logs/" ID1, 200,
         "{\"File\":\"alloc/logs/a.stdout.0\",\"Offset\":4,\"Data\":\"Mgo=\"}"},
        {NULL},
    };
    const struct ran r = run_with(list, "alloc logs -f -stdout 11");
    assert_int_equal(r.code, 0);
    assert_string_equal(r.out, "1\n2\n");
}

static void a_followed_journal_waits_for_the_next_leader(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/agent/monitor/export", 200, "1\n", .breaks = true},
        {"GET", "/v1/agent/monitor/export", 404, "unknown Nomad server"},
        {"GET", "/v1/agent/monitor/export", 404, "Unknown node \"n\""},
        {"GET", "/v1/agent/monitor/export", 404, "Unknown allocation \"a\""},
        {"GET", "/v1/agent/monitor/export", 200, "2\n"},
        {NULL},
    };
    const struct ran r = run_with(
        list, "monitor export -service-name=nomad -server-id=leader -follow -logs-since=1h");
    assert_int_equal(r.code, 0);
    assert_string_equal(r.out, "1\n2\n");
    assert_null(strstr(fake_url, "logs_since=1h"));
}

static void logs_want_one_task_and_honest_numbers(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/allocations", 200, "[{\"ID\":\"" ID1 "\"}]"},
        {"GET", "/v1/allocation/" ID1, 200,
         "{\"ID\":\"" ID1 "\",\"TaskGroup\":\"app\",\"Job\":{\"TaskGroups\":[{\"Name\":"
         "\"app\",\"Tasks\":[{\"Name\":\"a\"},{\"Name\":\"b\"}]}]}}"},
        {"GET", "/v1/client/fs/logs/" ID1 "?task=b&type=stdout&follow=true", 200, ""},
        {"GET",
         "/v1/client/fs/logs/" ID1
         "?task=b&type=stdout&follow=false&origin=end&offset=1200&lines=10",
         200, "{\"File\":\"alloc/logs/b.stdout.0\",\"Offset\":6,\"Data\":\"MQoyCjMK\"}"},
        {"GET", "/v1/client/fs/logs/" ID1, 200, "1\n2\n3\n"},
        {NULL},
    };
    static const struct {
        const char *line, *query, *err;
    } cases[] = {
        {"alloc logs 11", "", "is running the following tasks:\n  * a\n  * b\n"},
        {"alloc logs 11 c", "", "Could not find task named: c, found:\n  * a\n  * b\n"},
        {"alloc logs -n -5 11 a", "", "-n and -c want numbers"},
        {"alloc logs -n 9999999999999999 11 a", "", "-n and -c want numbers"},
        {"alloc logs -n 1 -c 1 11 a", "", "both -n and -c set"},
        {"alloc logs 11 a", "task=a&type=stdout&follow=false&plain=true&origin=start", ""},
        {"logs -n 2 11 b",
         "task=b&type=stdout&follow=false&plain=true&origin=end&offset=240&lines=2", ""},
        {"alloc logs -f -tail -task b 11", "follow=true&origin=start&file=0&offset=6", ""},
        {"alloc logs -c 7 -stderr 11 b", "type=stderr&follow=false&plain=true&origin=end&offset=7",
         ""},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct ran r = run_with(list, cases[i].line);
        assert_int_equal(r.code, *cases[i].err ? 1 : 0);
        assert_string_equal(r.out, *cases[i].err ? "" : "1\n2\n3\n");
        has(r.err, cases[i].err);
        has(fake_url, cases[i].query);
    }
}

/* ---- words ---- */

static void namespaces_and_pools_are_found_shown_and_changed(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/namespaces", 200,
         "[{\"Name\":\"api\",\"Description\":\"The API\"},{\"Name\":\"api-old\"}]"},
        {"GET", "/v1/namespace/api", 200, "{\"Name\":\"api\",\"Meta\":{\"owner\":\"me\"}}"},
        {"GET", "/v1/node/pools", 200, "[{\"Name\":\"gpu\",\"Meta\":{\"rack\":\"r1\"}}]"},
        {"GET", "/v1/node/pool/gpu/jobs", 200, "[]"},
        {"PUT", "/v1/namespace/api", 200, ""},
        {"PUT", "/v1/namespace/new", 200, ""},
        {"DELETE", "/v1/namespace/api", 409, "namespace \"api\" has jobs"},
        {"GET", "/v1/quotas", 200,
         "[{\"Name\":\"few\",\"Limits\":[{\"Region\":\"global\",\"Hash\":\"AAAA\",\"RegionLimit\":{"
         "\"CPU\":-1,"
         "\"MemoryMB\":100,\"Devices\":[{\"Name\":\"nvidia/gpu\",\"Count\":2}],"
         "\"Storage\":{\"VariablesMB\":7}}}]}]"},
        {"GET", "/v1/quota/usage/few", 200,
         "{\"Name\":\"few\",\"Used\":{\"AAAA\":{\"RegionLimit\":{\"MemoryMB\":64,\"Devices\":["
         "{\"Name\":\"nvidia/gpu\",\"Count\":1}]},\"VariablesLimit\":3}}}"},
        {"PUT", "/v1/system/gc", 200, ""},
        {"PUT", "/v1/system/reconcile/summaries", 200, ""},
        {NULL},
    };
    static const struct {
        const char *line, *out, *err, *body;
        int code;
    } cases[] = {
        {"namespace list", "Name     Description\napi      The API\napi-old  <none>\n", "", NULL,
         0},
        {"namespace status api", "Enabled Drivers        = *\n", "", NULL, 0},
        {"namespace status ap", "", "Prefix matched multiple namespaces", NULL, 1},
        {"namespace inspect api", "\"Description\": \"The API\"", "", NULL, 0},
        {"namespace apply -description=x api", "Successfully applied namespace \"api\"!\n", "",
         "\"Meta\":{\"owner\":\"me\"}", 0},
        {"namespace apply new", "Successfully applied namespace \"new\"!\n", "", "\"Name\":\"new\"",
         0},
        {"namespace delete api", "", "Error deleting namespace: Unexpected response code: 409",
         NULL, 1},
        {"node pool info g", "rack = r1\n", "", NULL, 0},
        {"node pool jobs gpu", "No jobs\n", "", NULL, 0},
        {"quota list", "few   <none>\n", "", NULL, 0},
        {"quota inspect few", "\"UsageLookupErrors\": {}", "", NULL, 0},
        {"quota status few", "64 / 100", "", NULL, 0},
        {"quota status few", "3 / 7\n", "", NULL, 0},
        {"quota status few", "\nglobal  nvidia/gpu   1 / 2\n", "", NULL, 0},
        {"system gc", "", "", NULL, 0},
        {"system reconcile summaries", "", "", NULL, 0},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct ran r = run_with(list, cases[i].line);
        if (r.code != cases[i].code)
            fail_msg("%s: exit %d: %s", cases[i].line, r.code, r.err);
        has(r.out, cases[i].out);
        has(r.err, cases[i].err);
        if (cases[i].body)
            has(fake_body, cases[i].body);
    }
}

static void specifications_are_read_from_files(void **state)
{
    static const struct canned list[] = {{"PUT", "/v1/namespace/dev", 200, ""},
                                         {"PUT", "/v1/node/pool/gpu", 200, ""},
                                         {"PUT", "/v1/quota/team", 200, ""},
                                         {NULL}};
    static const struct {
        const char *line, *text, *want;
        int code;
    } cases[] = {
        {"namespace apply", "name = \"dev\"\nmeta {\n a = 1\n}\n", "\"Meta\":{\"a\":\"1\"}", 0},
        {"namespace apply",
         "name = \"dev\" meta { \"a.b\" = 1 c = true }\ncapabilities = { enabled_task_drivers = "
         "[\"exec\"] }",
         "\"Meta\":{\"a.b\":\"1\",\"c\":\"true\"}", 0},
        {"namespace apply -json", "{\"Name\":\"dev\"}", "\"Name\":\"dev\"", 0},
        {"namespace apply", "nam = \"dev\"\n", "unknown argument \"nam\"; did you mean \"name\"?",
         1},
        {"node pool apply", "node_pool \"gpu\" {\n description = \"d\"\n}\n",
         "\"Description\":\"d\"", 0},
        {"node pool apply", "description = \"d\"\n",
         "expected exactly one block: node_pool \"name\"", 1},
        {"namespace apply", " {\"Name\":\"dev\"}", "\"Name\":\"dev\"", 0},
        {"namespace apply",
         "{\"name\":\"dev\",\"capabilities\":{\"enabled_task_drivers\":[\"exec\"]}}",
         "\"EnabledTaskDrivers\":[\"exec\"]", 0},
        {"namespace apply", "{\"Name\":", "unexpected", 1},
        {"node pool apply", "{\"Name\":\"gpu\",\"Description\":\"d\"}", "\"Description\":\"d\"", 0},
        {"node pool apply",
         "{\"node_pool\":{\"gpu\":{\"description\":\"d\",\"meta\":{\"a b\":\"c\"}}}}",
         "\"Meta\":{\"a b\":\"c\"}", 0},
        {"node pool apply", "node_pool \"gpu\" {\n scheduler_config {\n }\n}\n",
         "not supported: a node pool's own scheduler settings (Enterprise) (\"scheduler_config\")",
         1},
        {"node pool apply",
         "{\"Name\":\"gpu\",\"SchedulerConfiguration\":{\"SchedulerAlgorithm\":\"spread\"}}",
         "not supported: a node pool's own scheduler settings (Enterprise)", 1},
        {"namespace apply", "name = \"dev\"\nnode_pool_config {\n default = \"x\"\n}\n",
         "\"NodePoolConfiguration\":{\"Default\":\"x\",\"Allowed\":null,", 0},
        /* an empty list is not the same as none */
        {"namespace apply",
         "name = \"dev\"\nnode_pool_config {\n allowed = []\n default = \"x\"\n}\n",
         "\"Allowed\":[\"x\"]", 0},
        {"namespace apply", "{\"Name\":\"dev\",\"NodePoolConfiguration\":{\"Allowed\":[]}}",
         "\"Allowed\":[\"default\"]", 0},
        {"quota apply",
         "name = \"team\"\nlimit {\n region = \"global\"\n region_limit {\n  cpu = 2500\n  device "
         "\"gpu\" { }\n }\n}\n",
         "\"Limits\":[{\"Region\":\"global\",\"RegionLimit\":{\"CPU\":2500,\"Cores\":null,", 0},
        {"quota apply",
         "name = \"team\"\nlimit {\n region = \"global\"\n region_limit {\n  storage {\n   "
         "variables "
         "= \"2 GiB\"\n  }\n }\n}\n",
         "\"VariablesMB\":2048", 0},
        {"quota apply",
         "name = \"team\"\nlimit {\n region = \"global\"\n region_limit {\n  storage {\n   "
         "variables "
         "= \"2 KiB\"\n  }\n }\n}\n",
         "variables wants at least 1 MiB", 1},
        {"quota apply", "{\"Name\":\"team\",\"Limits\":[{\"Region\":\"global\"}]}",
         "\"Limits\":[{\"Region\":\"global\"", 0},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char path[] = "/tmp/nomad-spec-XXXXXX", line[100];
        int fd = mkstemp(path);
        assert_int_equal(write(fd, cases[i].text, strlen(cases[i].text)), strlen(cases[i].text));
        close(fd);
        snprintf(line, sizeof(line), "%s %s", cases[i].line, path);
        struct ran r = run_with(list, line);
        unlink(path);
        assert_int_equal(r.code, cases[i].code);
        has(r.code ? r.err : fake_body, cases[i].want);
    }
}

static void words_that_are_no_command_are_refused_with_a_suggestion(void **state)
{
    static const struct {
        const char *line, *want;
        int code;
    } cases[] = {
        {"statsu", "unknown command \"statsu\"; did you mean \"status\"?", 127},
        {"job publish", "unknown subcommand \"publish\"", 127},
        {"job", "Usage: nomad job <subcommand>", 127},
        {"alloc status", "This command takes one argument: <allocation>", 1},
        {"version extra", "This command takes no arguments", 1},
        {"-address=x status", "Options follow the command", 127},
        {"version -nonsense", "flag provided but not defined: -nonsense", 1},
        {"", "Usage: nomad", 127},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct ran r = run_cli(cases[i].line);
        if (r.code != cases[i].code)
            fail_msg("%s: exit %d", cases[i].line, r.code);
        has(r.err, cases[i].want);
    }
}

static void help_and_version_are_no_errors(void **state)
{
    static const char *const lines[] = {"-help", "job -help", "job run -h", "version",
                                        "-v",    "help",      "help job",   "help job run"};
    for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
        struct ran r = run_cli(lines[i]);
        assert_int_equal(r.code, 0);
        assert_string_equal(r.err, "");
        assert_true(strlen(r.out) > 0);
    }
}

/* ---- versions ---- */

#define WEB                                                                                        \
    {"GET", "/v1/jobs", 200, "[{\"ID\":\"web\",\"Namespace\":\"default\"}]"},                      \
    {                                                                                              \
        "GET", "/v1/job/web", 200,                                                                 \
            "{\"ID\":\"web\",\"Namespace\":\"default\",\"TaskGroups\":[{\"Name\":\"app\"}]}"       \
    }
#define VERSIONS                                                                                   \
    {                                                                                              \
        "GET", "/v1/job/web/versions", 200,                                                        \
            "{\"Versions\":[{\"ID\":\"web\",\"Version\":7,\"Stable\":true},{\"ID\":\"web\","       \
            "\"Name\":\"web\","                                                                    \
            "\"Version\":6,\"Priority\":66}],\"Diffs\":[{\"Type\":\"Edited\",\"ID\":\"web\"}]}"    \
    }

static void a_history_shows_versions_and_their_differences(void **state)
{
    static const struct canned list[] = {WEB, VERSIONS, {NULL}};
    struct ran r = run_with(list, "job history -p web");
    assert_int_equal(r.code, 0);
    has(r.out, "Version     = 7\nStable      = true\n");
    has(r.out, "Diff        = \n");
    has(r.out, "\n\nVersion     = 6\n");
    has(fake_url, "diffs=true");
    r = run_with(list, "job history -version 6 web");
    assert_null(strstr(r.out, "= 7"));
    r = run_with(list, "job inspect -version 6 web");
    has(r.out, "\"Priority\": 66");
    r = run_with(list, "job inspect -version 6 -hcl web");
    has(r.out, "job \"web\" {\n  region    = \"global\"\n  namespace = \"default\"\n"
               "  priority  = 66\n");
    r = run_with(list, "job history -version 5 web");
    assert_int_equal(r.code, 1);
    has(r.err, "version 5 couldn't be found");
    r = run_with(list, "job history -json -p web");
    assert_int_equal(r.code, 1);
    has(r.err, "-json and -t are exclusive");
}

static void a_job_is_reverted_and_scaled(void **state)
{
    static const struct canned list[] = {
        WEB,
        {"PUT", "/v1/job/web/revert", 200, "{\"EvalID\":\"" EVAL "\"}"},
        {"GET", "/v1/job/web/scale", 200, "{\"JobID\":\"web\",\"TaskGroups\":{\"app\":{}}}"},
        {"PUT", "/v1/job/web/scale", 200, "{\"EvalID\":\"" EVAL "\"}"},
        {NULL},
    };
    struct ran r = run_with(list, "job revert -detach web 6");
    assert_int_equal(r.code, 0);
    assert_string_equal(fake_body, "{\"JobVersion\":6}");
    assert_string_equal(r.out, "Evaluation ID: " EVAL "\n");
    r = run_with(list, "job scale -detach web 5");
    assert_string_equal(r.out, "Evaluation ID: " EVAL "\n");
    assert_string_equal(fake_body, "{\"Count\":5,\"Target\":{\"Group\":\"app\"},"
                                   "\"Message\":\"submitted using the Nomad CLI\"}");
    r = run_with(list, "job scale web api 5");
    assert_int_equal(r.code, 1);
    has(r.err, "Group api not found within job");
    r = run_with(list, "job scale web many");
    has(r.err, "Failed to convert count string to int");
}

/* ---- operators ---- */

static void the_scheduler_configuration_changes_what_is_named(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/operator/scheduler/configuration", 200,
         "{\"SchedulerConfig\":{\"SchedulerAlgorithm\":\"binpack\",\"RejectJobRegistration\":true,"
         "\"ModifyIndex\":9}}"},
        {"PUT", "/v1/operator/scheduler/configuration", 200, "{\"Updated\":true}"},
        {NULL},
    };
    struct ran r = run_with(list, "operator scheduler get-config");
    has(r.out, "Scheduler Algorithm           = binpack\n");
    has(r.out, "Reject Job Registration       = true\n");
    r = run_with(list, "operator scheduler set-config -pause-eval-broker=true");
    assert_int_equal(r.code, 0);
    assert_string_equal(r.out, "Scheduler configuration updated!\n");
    has(fake_url, "cas=9");
    has(fake_body, "\"RejectJobRegistration\": true");
    has(fake_body, "\"PauseEvalBroker\": true");
    static const struct canned warned[] = {
        {"GET", "/v1/operator/scheduler/configuration", 200, "{\"SchedulerConfig\":{}}"},
        {"PUT", "/v1/operator/scheduler/configuration", 200,
         "{\"Updated\":true,\"Warnings\":\"it stays false\"}"},
        {NULL},
    };
    r = run_with(warned, "operator scheduler set-config -preempt-system-scheduler=true");
    assert_int_equal(r.code, 0);
    assert_string_equal(r.err, "Warning: it stays false\n");
    r = run_with(list, "operator scheduler set-config -check-index 8");
    assert_int_equal(r.code, 1);
    has(r.err, "check-index 8 does not match current state value 9");
}

static void a_group_of_commands_is_listed(void **state)
{
    struct ran r = run_cli("operator scheduler -help");
    assert_int_equal(r.code, 0);
    has(r.out, "Usage: nomad operator scheduler <subcommand>");
    has(r.out, "get-config");
    r = run_cli("operator schedulr");
    assert_int_equal(r.code, 127);
    has(r.err, "nomad operator: unknown subcommand \"schedulr\"");
}

static void a_check_has_the_exit_codes_of_monitoring(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/agent/self", 200, "{\"stats\":{\"nomad\":{},\"raft\":{\"num_peers\":\"0\"}}}"},
        {NULL},
    };
    assert_int_equal(run_with(list, "check").code, 0);
    struct ran r = run_with(list, "check -min-peers 2");
    assert_int_equal(r.code, 2);
    has(r.out, "known peers: 0, is less than expected number of peers: 2");
    fake_stop();
    assert_int_equal(run_cli("check -address=http://127.0.0.1:1").code, 2);
}

static void a_job_file_is_formatted_in_place(void **state)
{
    char path[80], line[128], text[64] = "";
    snprintf(path, sizeof(path), "%s.hcl", job_file);
    FILE *f = fopen(path, "w");
    fputs("a   = 1\n  b {\n}\n", f);
    fclose(f);
    snprintf(line, sizeof(line), "fmt -check %s", path);
    struct ran r = run_cli(line);
    assert_int_equal(r.code, 1);
    has(r.out, path);
    snprintf(line, sizeof(line), "fmt %s", path);
    assert_int_equal(run_cli(line).code, 0);
    r = run_cli(line);
    assert_int_equal(r.code, 0);
    assert_string_equal(r.out, "");
    f = fopen(path, "r");
    assert_true(fread(text, 1, sizeof(text) - 1, f) > 0);
    fclose(f);
    unlink(path);
    assert_string_equal(text, "a = 1\nb {\n}\n");
    r = run_cli(line_with_file("fmt"));
    assert_int_equal(r.code, 1);
    has(r.err, "Only .nomad and .hcl files");
}

/* As editors and other tools leave them. */
static void job_files_are_read_in_every_form(void **state)
{
    static const struct {
        const char *flags, *text, *out, *err;
        int code;
    } cases[] = {
        {"", "\xef\xbb\xbfjob \"web\" {}\r\n", "\"ID\": \"web\"", "", 0},
        {"", "\xef\xbb\xbf{\"Job\":{\"ID\":\"web\"}}", "\"ID\": \"web\"", "", 0},
        {"", "{\"job\":{\"web\":{\"priority\":70}}}", "\"Priority\": 70", "", 0},
        {"-json ", "{\"ID\":\"web\",\"Consul\":5}", "\"ID\": \"web\"",
         "fields that are not known here are left out: Job.Consul", 0},
        {"", "job \"web\" {\r}\r", "", "old Macs", 1},
        {"-var a=1 ", "job \"web\" {}", "", "\"a\"", 1},
        {"-var a=1 -hcl2-strict=false ", "job \"web\" {}", "\"ID\": \"web\"", "", 0},
    };
    char path[80], line[200];
    snprintf(path, sizeof(path), "%s.hcl", job_file);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        FILE *f = fopen(path, "w");
        fputs(cases[i].text, f);
        fclose(f);
        snprintf(line, sizeof(line), "job run -output %s%s", cases[i].flags, path);
        struct ran r = run_cli(line);
        assert_int_equal(r.code, cases[i].code);
        has(r.out, cases[i].out);
        has(r.err, cases[i].err);
    }
    unlink(path);
}

static void a_prefix_of_several_kinds_is_listed(void **state)
{
    static const struct canned list[] = {
        {"PUT", "/v1/search", 200,
         "{\"Matches\":{\"jobs\":[\"web\",\"web2\"],\"nodes\":[\"" NODE "\"],\"evals\":[]}}"},
        {NULL},
    };
    struct ran r = run_with(list, "status we");
    assert_int_equal(r.code, 1);
    has(r.err, "Multiple matches found for id \"we\"\n\nJobs:\nweb, web2\n\nNodes:\n" NODE "\n");
    assert_null(strstr(r.err, "Evals"));
}

static void what_is_not_there_yet_is_refused_by_name(void **state)
{
    static const struct canned list[] = {WEB, {NULL}};
    struct ran r = run_with(list, "job status -t {{`rsa`|sprig_genPrivateKey}} web");
    assert_int_equal(r.code, 1);
    has(r.err, "genPrivateKey is not supported");
}

static void a_template_shows_what_json_does(void **state)
{
    static const struct canned list[] = {WEB, {NULL}};
    struct ran r = run_with(list, "job status -t {{range(.)}}{{.ID}}:{{.Type}}{{end}} web");
    assert_int_equal(r.code, 0);
    has(r.out, "web:service");
    r = run_with(list, "job status -json -t {{.ID}} web");
    assert_int_equal(r.code, 1);
    r = run_with(list, "job status -t {{.|len|len}} web");
    assert_int_equal(r.code, 1);
    has(r.err, "error calling len");
}

static void the_help_lists_each_command_once(void **state)
{
    const struct ran r = run_cli("-help");
    for (const char *line = r.out; (line = strstr(line, "\n    ")); line++) {
        char start[64];
        snprintf(start, sizeof(start), "%.*s ", 5 + (int)strcspn(line + 5, " "), line);
        assert_null(strstr(line + 1, start));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_help_lists_each_command_once),
        cmocka_unit_test(a_history_shows_versions_and_their_differences),
        cmocka_unit_test(a_job_is_reverted_and_scaled),
        cmocka_unit_test(the_scheduler_configuration_changes_what_is_named),
        cmocka_unit_test(a_group_of_commands_is_listed),
        cmocka_unit_test(a_check_has_the_exit_codes_of_monitoring),
        cmocka_unit_test(job_files_are_read_in_every_form),
        cmocka_unit_test(a_job_file_is_formatted_in_place),
        cmocka_unit_test(a_prefix_of_several_kinds_is_listed),
        cmocka_unit_test(what_is_not_there_yet_is_refused_by_name),
        cmocka_unit_test(a_template_shows_what_json_does),
        cmocka_unit_test(a_prefix_that_fits_nothing_or_several_is_refused),
        cmocka_unit_test(a_list_of_no_namespace_says_so),
        cmocka_unit_test(the_whole_name_of_a_job_wins_over_longer_ones),
        cmocka_unit_test(a_name_that_several_namespaces_have_is_refused_by_every_verb),
        cmocka_unit_test(the_whole_name_wins_wherever_its_namespace_stands_in_the_list),
        cmocka_unit_test(each_job_named_is_stopped_in_its_namespace),
        cmocka_unit_test(flags_reach_the_agent),
        cmocka_unit_test(a_jobs_allocation_is_found_in_the_jobs_namespace),
        cmocka_unit_test(the_newest_allocations_and_evaluations_come_first),
        cmocka_unit_test(a_job_that_failed_says_when_it_is_tried_again),
        cmocka_unit_test(a_task_with_a_lifecycle_is_shown_with_it),
        cmocka_unit_test(checks_are_shown_by_service_and_name),
        cmocka_unit_test(an_error_of_the_agent_is_shown_with_its_status),
        cmocka_unit_test(nobody_there_is_said_as_such),
        cmocka_unit_test(an_answer_that_is_no_list_is_an_error),
        cmocka_unit_test(region_namespace_and_names_are_escaped_in_the_url),
        cmocka_unit_test(running_a_job_follows_its_evaluation),
        cmocka_unit_test(what_could_not_be_placed_is_told_and_exits_2),
        cmocka_unit_test(what_was_given_up_is_not_passed_over),
        cmocka_unit_test(a_failed_evaluation_exits_1),
        cmocka_unit_test(detached_prints_the_evaluation_and_leaves),
        cmocka_unit_test(the_jobs_own_region_and_namespace_win),
        cmocka_unit_test(files_are_looked_for_beside_the_job_file_last),
        cmocka_unit_test(what_run_cannot_use_is_refused_before_asking_anyone),
        cmocka_unit_test(without_an_agent_a_job_is_checked_here),
        cmocka_unit_test(jobs_as_json_are_read_too),
        cmocka_unit_test(plan_exits_by_what_would_happen),
        cmocka_unit_test(logs_want_one_task_and_honest_numbers),
        cmocka_unit_test(a_followed_log_waits_for_a_node_that_is_away),
        cmocka_unit_test(a_followed_journal_waits_for_the_next_leader),
        cmocka_unit_test(namespaces_and_pools_are_found_shown_and_changed),
        cmocka_unit_test(specifications_are_read_from_files),
        cmocka_unit_test(words_that_are_no_command_are_refused_with_a_suggestion),
        cmocka_unit_test(help_and_version_are_no_errors),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
