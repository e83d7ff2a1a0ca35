// SPDX-License-Identifier: Apache-2.0
/* Answers with hardly anything in them are shown all the same. */
#include <stdio.h>

#include "base/arena.h"
#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

#define ALLOC "11111111-2222-3333-4444-555555555555"
#define EVAL "eeeeeeee-2222-3333-4444-555555555555"
#define NODE "dddddddd-2222-3333-4444-555555555555"

enum kind { A_JOB, A_STUB, AN_ALLOC, A_NODE, AN_EVAL, A_NAME, NOTHING, KINDS };

/* Objects with nothing but their name, and with parts that hold nothing themselves. */
static const char *const bodies[2][KINDS] = {
    {"{\"ID\":\"web\"}", "{\"ID\":\"web\"}", "{\"ID\":\"" ALLOC "\"}", "{\"ID\":\"" NODE "\"}",
     "{\"ID\":\"" EVAL "\"}", "{\"Name\":\"n\"}", "{}"},
    {
        "{\"ID\":\"web\",\"Periodic\":{},\"ParameterizedJob\":{},\"TaskGroups\":[{},{\"Tasks\":[{},"
        "{\"Resources\":{},\"RestartPolicy\":{},\"Templates\":[{}]}],\"Networks\":[{}]}]}",
        "{\"ID\":\"web\",\"JobSummary\":{\"Summary\":{\"g\":{}},\"Children\":{}}}",
        "{\"ID\":\"" ALLOC "\",\"Job\":{\"TaskGroups\":[{\"Tasks\":[{}]}]},"
        "\"TaskStates\":{\"t\":{\"Events\":[{}]},\"u\":{}},\"Metrics\":{\"ScoreMetaData\":[{}]},"
        "\"AllocatedResources\":{\"Tasks\":{\"t\":{},\"u\":{\"Cpu\":{}}},\"Shared\":{\"Ports\":[{}]"
        "}},"
        "\"DeploymentStatus\":{},\"RescheduleTracker\":{\"Events\":[{}]},\"DesiredTransition\":{}}",
        "{\"ID\":\"" NODE "\",\"NodeResources\":{\"Cpu\":{}},\"ReservedResources\":{},"
        "\"Drivers\":{\"d\":{}},\"Events\":[{}],\"HostVolumes\":{\"v\":{}},\"DrainStrategy\":{}}",
        "{\"ID\":\"" EVAL "\",\"FailedTGAllocs\":{\"g\":{},\"h\":{\"ScoreMetaData\":[{}]}}}",
        "{\"Name\":\"n\",\"Capabilities\":{},\"Meta\":{}}",
        "{}",
    },
};

static const struct {
    const char *path, *before;
    enum kind kind;
    const char *after;
} answers[] = {
    {"/v1/jobs", "[", A_STUB, "]"},
    {"/v1/job/web", "", A_JOB, ""},
    {"/v1/job/web/summary", "", NOTHING, ""},
    {"/v1/job/web/versions", "{\"Diffs\":[{}],\"Versions\":[{\"ID\":\"web\"},", A_JOB, "]}"},
    {"/v1/job/web/allocations", "[", AN_ALLOC, "]"},
    {"/v1/job/web/evaluations", "[", AN_EVAL, "]"},
    {"/v1/allocations", "[", AN_ALLOC, "]"},
    {"/v1/allocation/" ALLOC, "", AN_ALLOC, ""},
    {"/v1/client/allocation/" ALLOC "/stats", "", NOTHING, ""},
    {"/v1/client/allocation/" ALLOC "/checks", "{\"x\":", NOTHING, "}"},
    {"/v1/nodes", "[", A_NODE, "]"},
    {"/v1/node/" NODE, "", A_NODE, ""},
    {"/v1/node/" NODE "/allocations", "[", AN_ALLOC, "]"},
    {"/v1/client/stats", "", NOTHING, ""},
    {"/v1/evaluations", "[", AN_EVAL, "]"},
    {"/v1/evaluation/" EVAL, "", AN_EVAL, ""},
    {"/v1/evaluation/" EVAL "/allocations", "[", AN_ALLOC, "]"},
    {"/v1/agent/self", "", NOTHING, ""},
    {"/v1/agent/members", "", NOTHING, ""},
    {"/v1/namespaces", "[", A_NAME, "]"},
    {"/v1/namespace/n", "", A_NAME, ""},
    {"/v1/node/pools", "[", A_NAME, "]"},
    {"/v1/node/pool/n", "", A_NAME, ""},
    {"/v1/operator/raft/configuration", "", NOTHING, ""},
};

static const char *const lines[] = {
    "status",
    "job status",
    "job status web",
    "job status -verbose web",
    "job status -evals web",
    "job allocs -verbose web",
    "job history -p web",
    "job inspect web",
    "job inspect -hcl web",
    "alloc status -verbose " ALLOC,
    "alloc status -stats " ALLOC,
    "alloc checks " ALLOC,
    "node status -verbose -allocs",
    "node status -verbose " NODE,
    "node status -stats " NODE,
    "eval status -verbose " EVAL,
    "server members",
    "agent-info",
    "namespace list",
    "namespace status n",
    "node pool list",
    "node pool info n",
    "operator raft list-peers",
};

static void whatever_is_missing_every_command_shows_the_rest(void **state)
{
    for (size_t set = 0; set < ARRAY_LEN(bodies); set++) {
        struct arena *a = arena_new(0);
        struct canned list[ARRAY_LEN(answers) + 1] = {{0}};
        for (size_t i = 0; i < ARRAY_LEN(answers); i++)
            list[i] = (struct canned){"GET", answers[i].path, 200,
                                      arena_printf(a, "%s%s%s", answers[i].before,
                                                   bodies[set][answers[i].kind], answers[i].after)};
        for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
            fake_start(list);
            struct ran r = run_cli(lines[i]);
            fake_stop();
            if (r.code != 0)
                fail_msg("%s (%zu): %d, %s", lines[i], set, r.code, r.err);
        }
        arena_free(a);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(whatever_is_missing_every_command_shows_the_rest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
