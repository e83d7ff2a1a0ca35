// SPDX-License-Identifier: Apache-2.0
/* Tests how `node drain -dry-run` prints a plan. */
#include "tests/unit/cli/drain_fixture.h"

#define PLANNED(status, body)                                                                      \
    {"GET", "/v1/nodes", 200, "[" NODE "]"}, {"GET", "/v1/node/" ID, 200, NODE},                   \
    {                                                                                              \
        "PUT", "/v1/node/" ID "/drain/plan", status, body                                          \
    }
#define MOVED                                                                                      \
    "{\"ID\":\"" RUNS "\",\"Namespace\":\"default\",\"Name\":\"api.g[0]\",\"Action\":\"move\","    \
    "\"NodeName\":\"n2\",\"NodeID\":\"" THERE "\"}"
#define UNPLACED                                                                                   \
    "{\"Action\":\"no-place\",\"TaskGroup\":\"app\"" OF_WEB                                        \
    ",\"Metrics\":{\"NodesEvaluated\":1,\"NodesExhausted\":1}}"

static void a_dry_run_shows_what_moves_where(void **state)
{
    static const struct canned answers[] = {PLANNED(200, "{\"Allocations\":[" MOVED "]}"), {NULL}};
    run_against(answers, "node drain -dry-run -ignore-system 1111", 0,
                "aaaaaaaa  default    api.g[0]  moves to n2 (bbbbbbbb)\n");
    assert_non_null(strstr(fake_body, "\"IgnoreSystemJobs\": true"));
    run_against(answers, "node drain -enable -dry-run -json " ID, 0, "\"Action\": \"move\"");
    assert_non_null(strstr(fake_url, "/drain/plan"));
}

static void a_dry_run_explains_once_what_has_no_place(void **state)
{
    static const struct canned answers[] = {
        PLANNED(200, "{\"Allocations\":[" UNPLACED "," UNPLACED "],\"Unplaced\":3,\"Hidden\":1}"),
        {NULL}};
    struct ran r = run_against(answers, "node drain -dry-run " ID, 2,
                               "No other node can take " WEB ":\n  * Resources exhausted on 1");
    assert_null(strstr(strstr(r.out, "No other node") + 1, "No other node"));
    assert_non_null(strstr(r.out, "may not read: 1\n"));
    assert_non_null(strstr(r.out, "3 could not be placed"));
}

static void a_dry_run_says_when_the_agent_does_not_know_it(void **state)
{
    static const struct canned answers[] = {PLANNED(405, "Invalid method"), {NULL}};
    run_against(answers, "node drain -dry-run " ID, 1, "too old for -dry-run");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_dry_run_shows_what_moves_where),
        cmocka_unit_test(a_dry_run_explains_once_what_has_no_place),
        cmocka_unit_test(a_dry_run_says_when_the_agent_does_not_know_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
