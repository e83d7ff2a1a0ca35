// SPDX-License-Identifier: Apache-2.0
/* node drain: what it asks for, and how it is followed. */
#include <string.h>

#include "base/macros.h"
#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

#define ID "11111111-2222-3333-4444-555555555555"
#define RUNS "aaaaaaaa-2222-3333-4444-555555555555"
#define NODE "{\"ID\":\"" ID "\",\"Name\":\"n1\",\"Status\":\"ready\"}"

#define DRAINING                                                                                   \
    "{\"ID\":\"" ID "\",\"DrainStrategy\":{\"Deadline\":3600000000000,"                            \
    "\"StartedAt\":\"2026-01-02T03:04:05Z\",\"ForceDeadline\":\"2026-01-02T04:04:05Z\"},"          \
    "\"LastDrain\":{\"Status\":\"draining\",\"Meta\":{\"message\":\"why\"}},\"ModifyIndex\":7}"
#define AFTER(status)                                                                              \
    "{\"ID\":\"" ID "\",\"LastDrain\":{\"Status\":\"" status "\"},\"ModifyIndex\":9}"
#define ONE(status, more) "[{\"ID\":\"" RUNS "\",\"ClientStatus\":\"" status "\"" more "}]"
#define TOLD ",\"DesiredTransition\":{\"Migrate\":true}"

static void a_drain_is_followed_to_its_end(void **state)
{
    static const struct canned one[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, NODE},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, AFTER("complete")},
        {"PUT", "/v1/node/" ID "/drain", 200, "{}"},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("running", "")},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("running", TOLD)},
        {"GET", "/v1/node/" ID "/allocations", 200,
         ONE("running", TOLD ",\"DesiredStatus\":\"stop\"")},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("complete", TOLD)},
        {NULL},
    };
    static const char *const lines[] = {
        ": Ctrl-C to stop monitoring: will not cancel the node drain\n",
        ": Node \"" ID "\" drain strategy set\n",
        ": Alloc \"" RUNS "\" marked for migration\n",
        ": Alloc \"" RUNS "\" draining\n",
        ": Alloc \"" RUNS "\" status running -> complete\n",
        ": All allocations on node \"" ID "\" have stopped\n",
        ": Drain complete for node " ID "\n",
    };
    fake_start(one);
    struct ran r = run_cli("node drain -enable -yes 1111");
    const char *at = r.out;
    assert_int_equal(r.code, 0);
    for (size_t i = 0; i < ARRAY_LEN(lines); i++)
        if (!(at = strstr(at, lines[i])))
            fail_msg("no \"%s\" in its place in\n%s", lines[i], r.out);
    fake_stop();
}

static void a_drain_that_is_over_at_the_second_look_is_told_whole(void **state)
{
    static const struct canned one[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, AFTER("complete")},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("running", TOLD)},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("complete", TOLD)},
        {NULL},
    };
    fake_start(one);
    struct ran r = run_cli("node drain -monitor " ID);
    assert_int_equal(r.code, 0);
    const char *at = strstr(r.out, ": Alloc \"" RUNS "\" status running -> complete\n");
    if (!at || !strstr(at, ": Drain complete for node " ID "\n"))
        fail_msg("%s", r.out);
    fake_stop();
}

static void a_drain_that_somebody_ends_did_not_empty_the_node(void **state)
{
    static const struct canned one[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, AFTER("canceled")},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("running", "")},
        {NULL},
    };
    fake_start(one);
    struct ran r = run_cli("node drain -monitor " ID);
    assert_int_equal(r.code, 1);
    assert_non_null(strstr(r.out, ": Monitoring node \"" ID "\": Ctrl-C to detach monitoring\n"));
    assert_non_null(strstr(r.out, ": Drain canceled for node " ID "\n"));
    fake_stop();
}

/* Servers that read the request otherwise than it was meant. */
static void a_drain_that_did_nothing_is_not_complete(void **state)
{
    static const struct canned one[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, AFTER("complete")}, /* of last week */
        {"PUT", "/v1/node/" ID "/drain", 200, "{}"},
        {"GET", "/v1/node/" ID "/allocations", 200, "[]"},
        {NULL},
    };
    fake_start(one);
    struct ran r = run_cli("node drain -enable -yes " ID);
    assert_int_equal(r.code, 1);
    assert_null(strstr(r.out, "Drain complete"));
    assert_non_null(strstr(r.err, "Node \"" ID "\" does not drain"));
    fake_stop();
}

static void an_empty_node_is_drained_at_once(void **state)
{
    static const struct canned one[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, NODE},
        {"GET", "/v1/node/" ID, 200, AFTER("complete")},
        {"PUT", "/v1/node/" ID "/drain", 200, "{}"},
        {"GET", "/v1/node/" ID "/allocations", 200, "[]"},
        {NULL},
    };
    fake_start(one);
    struct ran r = run_cli("node drain -enable -yes " ID);
    assert_int_equal(r.code, 0);
    assert_non_null(strstr(r.out, "Drain complete for node " ID));
    fake_stop();
}

#define OF_WEB ",\"Namespace\":\"team\",\"JobID\":\"web\""
#define BLOCKED                                                                                    \
    "[{\"ID\":\"" RUNS "\",\"Namespace\":\"other\",\"JobID\":\"web\",\"Status\":\"blocked\"},"     \
    "{\"ID\":\"" ID "\",\"Namespace\":\"team\",\"JobID\":\"web\",\"Status\":\"blocked\","          \
    "\"PreviousEval\":\"" RUNS "\"}]"
#define NO_ROOM                                                                                    \
    "{\"ID\":\"" RUNS "\",\"FailedTGAllocs\":{\"app\":{\"NodesEvaluated\":2,"                      \
    "\"NodesExhausted\":2,\"DimensionExhausted\":{\"memory\":2}}}}"
#define WAITS                                                                                      \
    "Job \"web\" waits for room on another node\n  Task Group \"app\":\n    * Resources "          \
    "exhausted "                                                                                   \
    "on 2 nodes\n    * Dimension \"memory\" exhausted on 2 nodes\n"

static void a_drain_that_waits_for_room_says_so_once(void **state)
{
    static const struct canned one[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, AFTER("complete")},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("running", OF_WEB)},
        {"GET", "/v1/evaluations", 200, BLOCKED},
        {"GET", "/v1/evaluation/" RUNS, 200, NO_ROOM},
        {NULL},
    };
    fake_start(one);
    struct ran r = run_cli("node drain -monitor " ID);
    assert_int_equal(r.code, 0);
    assert_non_null(strstr(r.out, ": Reason: why\n"));
    const char *at = strstr(r.out, WAITS);
    if (!at)
        fail_msg("%s", r.out);
    assert_null(strstr(at + strlen(WAITS), "waits for room"));
    fake_stop();
}

/* The command sends JSON, but its own output is still text for people. */
static void a_piped_drain_prints_no_control_characters(void **state)
{
    static const struct canned one[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"PUT", "/v1/node/" ID "/drain", 200, "{}"},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, AFTER("complete")},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("running", OF_WEB)},
        {"GET", "/v1/evaluations", 200, BLOCKED},
        {"GET", "/v1/evaluation/" RUNS, 200, "{\"FailedTGAllocs\":{\"a\\u001b[2Jb\":{}}}"},
        {NULL},
    };
    fake_start(one);
    struct ran r = run_cli("node drain -enable -yes " ID);
    if (!strstr(r.out, "Task Group \"a [2Jb\""))
        fail_msg("%s%s", r.out, r.err);
    fake_stop();
}

#define THERE "bbbbbbbb-2222-3333-4444-555555555555"
#define NEXT "cccccccc-2222-3333-4444-555555555555"
#define MIGRATES                                                                                   \
    "\"TaskGroup\":\"g\",\"Job\":{\"TaskGroups\":[{\"Name\":\"g\",\"EphemeralDisk\":"              \
    "{\"Migrate\":true}}]}"
#define MOVES                                                                                      \
    "[{\"ID\":\"" THERE "\",\"Name\":\"db\",\"Unfinished\":\"move\",\"FromNodeID\":\"" ID          \
    "\",\"NodeID\":\"" THERE "\",\"FailingSince\":1767323045000000000,\"Failure\":\"nobody is "    \
    "there\"}]"
#define FAILED                                                                                     \
    "{\"ID\":\"" ID "\",\"LastDrain\":{\"Status\":\"complete\"},\"ModifyIndex\":9,"                \
    "\"Events\":[{\"Subsystem\":\"Drain\",\"Message\":\"Node drain complete\",\"Details\":"        \
    "{\"transfer_failed\":\"true\",\"volume db (bbbbbbbb)\":\"nobody\\nwas there\"}}]}"

/* Who reads only the end, or only the exit code, must not believe that it is empty. */
static void data_that_stay_on_a_drained_node_are_named(void **state)
{
    static const struct canned one[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, FAILED},
        {"GET", "/v1/node/" ID "/allocations", 200,
         "[{\"ID\":\"" RUNS "\",\"ClientStatus\":\"complete\",\"NextAllocation\":\"" NEXT
         "\"," MIGRATES "}]"},
        {"GET", "/v1/allocation/" NEXT, 200,
         "{\"ID\":\"" NEXT "\",\"NodeID\":\"" THERE
         "\",\"ClientStatus\":\"running\",\"TaskStates\":{\"t\":{\"Events\":[{"
         "\"DisplayMessage\":\"Starts without the data of allocation aaaaaaaa: gone\"}]}}}"},
        {"GET", "/v1/volumes", 200, MOVES},
        {NULL},
    };
    static const char *const lines[] = {
        "Volume \"db\" (bbbbbbbb) cannot go to node bbbbbbbb since ", "nobody is there\n",
        ": Stays on the node: volume db (bbbbbbbb): nobody was there\n",
        ": Alloc \"" NEXT "\": Starts without the data of allocation aaaaaaaa: gone\n",
        ": Drain complete for node " ID ", but data that should have left it have not\n"};
    fake_start(one);
    struct ran r = run_cli("node drain -monitor " ID);
    const char *at = r.out;
    assert_int_equal(r.code, 1);
    for (size_t i = 0; i < ARRAY_LEN(lines); i++)
        if (!(at = strstr(at, lines[i])))
            fail_msg("no \"%s\" in its place in\n%s", lines[i], r.out);
    fake_stop();
}

static void a_node_says_why_it_is_drained_and_what_that_waits_for(void **state)
{
    static const struct canned one[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("running", OF_WEB)},
        {"GET", "/v1/evaluations", 200, BLOCKED},
        {"GET", "/v1/evaluation/" RUNS, 200, NO_ROOM},
        {NULL},
    };
    fake_start(one);
    struct ran r = run_cli("node status -short " ID);
    assert_int_equal(r.code, 0);
    assert_non_null(strstr(r.out, "= draining since "));
    assert_non_null(strstr(r.out, "; message: why\n"));
    if (!strstr(r.out, "Drain Waits\n" WAITS))
        fail_msg("%s", r.out);
    fake_stop();
}

static void sends(const char *line, const char *body)
{
    struct ran r = run_cli(line);
    assert_int_equal(r.code, 0);
    if (!strstr(fake_body, body))
        fail_msg("%s: no %s in\n%s", line, body, fake_body);
}

static void a_drain_is_asked_for_as_it_is_wanted(void **state)
{
    static const struct canned draining[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"PUT", "/v1/node/" ID "/drain", 200, "{}"},
        {NULL},
    };
    fake_start(draining);
    sends("node drain -enable -detach " ID, "\"Deadline\": 3600000000000");
    sends("node drain -enable -detach -deadline 1m30s " ID, "\"Deadline\": 90000000000");
    sends("node drain -enable -detach -force -ignore-system " ID, "\"Deadline\": -1000000000");
    assert_non_null(strstr(fake_body, "\"IgnoreSystemJobs\": true"));
    sends("node drain -enable -detach -no-deadline " ID, "\"Deadline\": 0");
    sends("node drain -enable -detach -m disk -meta a=b=c -meta d " ID, "\"a\": \"b=c\"");
    assert_non_null(strstr(fake_body, "\"message\": \"disk\""));
    sends("node drain -disable -m later " ID, "\"cancel_message\": \"later\"");
    assert_non_null(strstr(fake_body, "\"message\": \"why\"")); /* as it was */
    assert_non_null(strstr(fake_body, "\"DrainSpec\": null"));
    assert_non_null(strstr(fake_body, "\"MarkEligible\": true"));
    sends("node drain -disable -keep-ineligible " ID, "\"MarkEligible\": false");
    fake_stop();
}

static void flags_of_a_drain_that_contradict_are_refused(void **state)
{
    static const char *const wrong[][2] = {
        {"node drain " ID, "Either the '-enable' or '-disable' flag must be set, unless using "
                           "'-monitor'"},
        {"node drain -enable -disable " ID, "Either the '-enable' or '-disable' flag must be set"},
        {"node drain -monitor -enable " ID, "The -monitor flag cannot be used with the"},
        {"node drain -enable", "Node ID must be specified if -self isn't being used"},
        {"node drain -enable -self " ID, "Node ID must be specified if -self isn't being used"},
        {"node drain -disable -force " ID, "-disable can't be combined with flags configuring"},
        {"node drain -enable -deadline 1h -force " ID, "-deadline can't be combined with -force"},
        {"node drain -enable -no-deadline -force " ID, "-force and -no-deadline are mutually"},
        {"node drain -enable -deadline soon " ID, "Failed to parse deadline \"soon\""},
        {"node drain -enable -deadline -5m " ID, "A positive drain duration must be given"},
        {"node drain -enable 1111", "For confirmation, an exact 'y' is required."}, /* nobody */
    };
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, NODE},
        {NULL},
    };
    fake_start(answers);
    for (size_t i = 0; i < ARRAY_LEN(wrong); i++) {
        struct ran r = run_cli(wrong[i][0]);
        assert_int_equal(r.code, 1);
        if (!strstr(r.err, wrong[i][1]) && !strstr(r.out, wrong[i][1]))
            fail_msg("%s: %s%s", wrong[i][0], r.out, r.err);
    }
    fake_stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_drain_is_followed_to_its_end),
        cmocka_unit_test(a_drain_that_is_over_at_the_second_look_is_told_whole),
        cmocka_unit_test(a_drain_that_somebody_ends_did_not_empty_the_node),
        cmocka_unit_test(a_drain_that_did_nothing_is_not_complete),
        cmocka_unit_test(an_empty_node_is_drained_at_once),
        cmocka_unit_test(a_drain_that_waits_for_room_says_so_once),
        cmocka_unit_test(a_piped_drain_prints_no_control_characters),
        cmocka_unit_test(data_that_stay_on_a_drained_node_are_named),
        cmocka_unit_test(a_node_says_why_it_is_drained_and_what_that_waits_for),
        cmocka_unit_test(a_drain_is_asked_for_as_it_is_wanted),
        cmocka_unit_test(flags_of_a_drain_that_contradict_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
