// SPDX-License-Identifier: Apache-2.0
/* node drain: what it asks for, and how it is followed. */
#include <string.h>

#include "base/macros.h"
#include "base/str.h"
#include "cli/drain.h"
#include "cli/moves.h"
#include "tests/unit/cli/drain_fixture.h"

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
        ": Node \"" ID "\" drain strategy set (n1)\n",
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

static void a_drain_that_a_restore_has_erased_is_not_complete(void **state)
{
    static const struct canned one[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, NODE},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("running", "")},
        {NULL},
    };
    fake_start(one);
    struct ran r = run_cli("node drain -monitor " ID);
    assert_int_equal(r.code, 1);
    assert_non_null(strstr(r.err, "no longer know the drain"));
    fake_stop();
}

static void a_drain_says_that_orphans_still_run(void **state)
{
    static const struct canned one[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200,
         "{\"ID\":\"" ID "\",\"Attributes\":{\"unique.has_orphans\":\"true\"},"
         "\"LastDrain\":{\"Status\":\"complete\"}}"},
        {"GET", "/v1/node/" ID "/allocations", 200, "[]"},
        {NULL},
    };
    fake_start(one);
    struct ran r = run_cli("node drain -monitor " ID);
    assert_int_equal(r.code, 0);
    assert_non_null(strstr(r.out, "`nomad node stop-orphans 11111111`"));
    assert_non_null(strstr(r.out, "Drain complete for node " ID ", but orphans still run there\n"));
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

#define BLOCKED                                                                                    \
    "[{\"ID\":\"" RUNS "\",\"Namespace\":\"other\",\"JobID\":\"web\",\"Status\":\"blocked\"},"     \
    "{\"ID\":\"" ID "\",\"Namespace\":\"team\",\"JobID\":\"web\",\"Status\":\"blocked\","          \
    "\"PreviousEval\":\"" RUNS "\"}]"
#define NO_ROOM                                                                                    \
    "{\"ID\":\"" RUNS "\",\"FailedTGAllocs\":{\"app\":{\"NodesEvaluated\":2,"                      \
    "\"NodesExhausted\":2,\"DimensionExhausted\":{\"memory\":2}}}}"
#define WAITS                                                                                      \
    "Job \"web\" is waiting for capacity on another node\n  Task Group \"app\":\n    * Resources " \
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
    assert_null(strstr(at + strlen(WAITS), "waiting for capacity"));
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
    "\"SchedulingEligibility\":\"ineligible\","                                                    \
    "\"Events\":[{\"Subsystem\":\"Drain\",\"Message\":\"Node drain complete\",\"Details\":"        \
    "{\"transfer_failed\":\"true\",\"volume db (bbbbbbbb)\":\"nobody\\nwas there\"}}]}"

static void a_late_monitor_names_the_data_that_stayed(void **state)
{
    static const struct canned over[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, FAILED},
        {"GET", "/v1/node/" ID "/allocations", 200, "[]"},
        {NULL},
    };
    fake_start(over);
    const struct ran r = run_cli("node drain -monitor " ID);
    fake_stop();
    assert_non_null(strstr(r.out, "Stays on the node: volume db"));
    assert_int_equal(r.code, 1);
}

#define LEFT(downtime)                                                                             \
    "{\"ID\":\"" ID "\",\"SchedulingEligibility\":\"ineligible\",\"LastDrain\":{\"Status\":"       \
    "\"complete\",\"AllowedDowntime\":" downtime "}}"
/* The deadline has stopped one instance of a service whose other instances run. */
static void a_disk_that_had_nowhere_to_go_fails_the_drain_unless_it_allows_downtime(void **state)
{
    static const char *const nodes[] = {LEFT("false"), LEFT("true")};
    for (size_t i = 0; i < ARRAY_LEN(nodes); i++) {
        const struct canned over[] = {
            {"GET", "/v1/nodes", 200, "[" NODE "]"},
            {"GET", "/v1/node/" ID, 200, nodes[i]},
            {"GET", "/v1/node/" ID "/allocations", 200,
             ONE("complete", TOLD ",\"JobID\":\"web\"," MIGRATES)},
            {"GET", "/v1/job/web/instances", 200, "[{\"Disk\":{\"ID\":\"" RUNS "\"}}]"},
            {NULL},
        };
        fake_start(over);
        const struct ran r = run_cli("node drain -monitor " ID);
        fake_stop();
        assert_non_null(strstr(r.out, "Stays on the node: ephemeral disk"));
        assert_int_equal(r.code, i == 0);
    }
}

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
        "Volume \"db\" (bbbbbbbb) cannot move to node bbbbbbbb since ", "nobody is there\n",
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

/* --- services --- */

#define SERVICE OF_WEB ",\"TaskGroup\":\"app\",\"Job\":{\"Type\":\"service\"}"
#define JOB(count, more)                                                                           \
    "{\"ID\":\"web\",\"TaskGroups\":[{\"Name\":\"app\",\"Count\":" count                           \
    ",\"Tasks\":[{\"Name\":\"t\"}]" more "}]}"
#define INSTANCE(status, more)                                                                     \
    "[{\"ID\":\"" NEXT "\",\"TaskGroup\":\"app\",\"NodeName\":\"n2\",\"ClientStatus\":\"" status   \
    "\"" more "}]"
#define HEALTHY(value) ",\"DeploymentStatus\":{\"Healthy\":" value "}"
#define TASK(state, more) ",\"TaskStates\":{\"t\":{\"State\":\"" state "\"" more "}}"
#define WEB_IS_BLOCKED "[{\"Status\":\"blocked\",\"PreviousEval\":\"" RUNS "\"}]"
/* The only instance of "web" has been stopped by the time of the first look. */
#define DRAINED                                                                                    \
    {"GET", "/v1/nodes", 200, "[" NODE "]"}, {"GET", "/v1/node/" ID, 200, NODE},                   \
        {"GET", "/v1/node/" ID, 200, AFTER("complete")},                                           \
        {"PUT", "/v1/node/" ID "/drain", 200, "{}"},                                               \
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("complete", TOLD SERVICE)},                \
    {                                                                                              \
        "GET", "/v1/evaluation/" RUNS, 200, NO_ROOM                                                \
    }

static struct ran force_drain(const struct canned *answers, int code, const char *text)
{
    return run_against(answers, "node drain -enable -force -yes " ID, code, text);
}

/* --- moves --- */

#define MOVE(step, more)                                                                           \
    "[{\"ID\":\"" RUNS "\",\"Namespace\":\"team\",\"SourceNodeID\":\"" ID "\",\"Instances\":[{"    \
    "\"JobID\":\"web\",\"TaskGroup\":\"app\",\"Name\":\"web.app[0]\",\"AllocID\":\"" RUNS "\"}],"  \
    "\"Step\":\"" step "\"" more "}]"
#define LISTS(body)                                                                                \
    {                                                                                              \
        "GET", "/v1/node/" ID "/moves", 200, body                                                  \
    }
#define TO_N2 ",\"TargetNodeID\":\"" THERE "\",\"TargetNodeName\":\"n2\""
#define WITH_DB ",\"Volumes\":[{\"ID\":\"" NEXT "\",\"Name\":\"db\"}]"
#define LACKS_MEMORY                                                                               \
    ",\"Wait\":\"room\",\"Reason\":\"no node\",\"Metrics\":{\"NodesEvaluated\":2,"                 \
    "\"NodesExhausted\":2,\"DimensionExhausted\":{\"memory\":2}}"
#define OF_WEB_0 "Move of web.app[0] in namespace \"team\": "
#define STILL_DRAINING                                                                             \
    {                                                                                              \
        "GET", "/v1/node/" ID, 200, DRAINING                                                       \
    }

static void each_step_of_a_move_is_printed_once(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        STILL_DRAINING,
        STILL_DRAINING,
        STILL_DRAINING,
        STILL_DRAINING,
        STILL_DRAINING,
        STILL_DRAINING,
        STILL_DRAINING,
        STILL_DRAINING,
        {"GET", "/v1/node/" ID, 200, AFTER("canceled")},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("running", SERVICE)},
        {"GET", "/v1/evaluations", 200, BLOCKED},
        LISTS(MOVE("done", TO_N2)), /* It belongs to an earlier drain. */
        LISTS(MOVE("planned", ",\"Wait\":\"turn\",\"Reason\":\"another is first\"")),
        LISTS(MOVE("reserved", TO_N2)),
        {"GET", "/v1/node/" ID "/moves", 500, "No cluster leader"},
        LISTS(MOVE("reserved", TO_N2)),
        LISTS(MOVE("returning", TO_N2 ",\"Reason\":\"disk\\nfull\"")),
        LISTS(MOVE("starting", ",\"TargetNodeID\":\"" ID "\"")),
        {NULL},
    };
    static const char *const lines[] = {
        OF_WEB_0 "waiting: another is first\n", OF_WEB_0 "capacity is reserved on node n2\n",
        OF_WEB_0 "returning: disk full\n",
        OF_WEB_0 "starting again on this node, where its data are\n"};
    const struct ran r = run_against(answers, "node drain -monitor " ID, 1, "Drain canceled");
    const char *at = r.out;
    for (size_t i = 0; i < ARRAY_LEN(lines); i++)
        if (!(at = strstr(at + 1, "Move of ")) || !has_prefix(at, lines[i]))
            fail_msg("no \"%s\" in its place in\n%s", lines[i], r.out);
    assert_null(strstr(r.out, "waiting for capacity"));
}

#define COPYING_DB(transfers_status, transfers)                                                    \
    {"GET", "/v1/nodes", 200, "[" NODE "]"}, STILL_DRAINING, STILL_DRAINING, STILL_DRAINING,       \
        {"GET", "/v1/node/" ID, 200, AFTER("canceled")},                                           \
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("complete", TOLD SERVICE)},                \
        {"GET", "/v1/evaluations", 200, BLOCKED}, LISTS(MOVE("copying", TO_N2 WITH_DB)),           \
    {                                                                                              \
        "GET", "/v1/client/transfers", transfers_status, transfers                                 \
    }
#define SENDS_DB                                                                                   \
    "[{\"ID\":\"" THERE "\",\"BytesSent\":7},{\"ID\":\"" NEXT "\",\"BytesSent\":104857600,"        \
    "\"BytesTotal\":419430400,\"BytesPerSecond\":4194304}]"
#define A_QUARTER "100 MiB of 400 MiB (25%), 4.0 MiB/s, 1m15s left"

static void a_copy_shows_its_progress_and_its_blocked_evaluation_is_no_warning(void **state)
{
    static const struct canned answers[] = {COPYING_DB(200, SENDS_DB), {NULL}};
    struct ran r = run_against(answers, "node drain -monitor " ID, 1,
                               "volume \"db\" in namespace \"team\": " A_QUARTER "\n");
    assert_null(strstr(strstr(r.out, A_QUARTER) + 1, A_QUARTER));
    assert_null(strstr(r.out, "waiting for capacity"));
    run_against(answers, "node status -short " ID, 0, "drain  copying  n2      " A_QUARTER "\n");
}

static void a_node_that_cannot_report_progress_does_not_delay_the_monitor(void **state)
{
    static const struct canned answers[] = {COPYING_DB(500, "rpc: can't find method"), {NULL}};
    struct ran r = run_against(answers, "node drain -monitor " ID, 1, "copying data to node n2\n");
    assert_string_equal(r.err, "");
}

static void a_transfer_shows_no_old_progress(void **state)
{
    struct canned answers[] = {
        {"GET", "/v1/client/transfers", 200,
         "[{\"ID\":\"" NEXT "\",\"BytesSent\":9,\"BytesTotal\":9,"
         "\"UpdatedAt\":\"2026-01-02T03:09:00Z\"}]"},
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        STILL_DRAINING,
        {"GET", "/v1/node/" ID "/allocations", 200, "[]"},
        LISTS(MOVE("copying", TO_N2 WITH_DB ",\"StepTime\":\"2026-01-02T03:10:00Z\"")),
        {NULL},
    };
    assert_null(strstr(run_against(answers, "node status -short " ID, 0, "copying").out, "sent"));
    answers[0].body = "[{\"ID\":\"" NEXT "\",\"BytesSent\":104857600,\"BytesTotal\":419430400,"
                      "\"Stalled\":true,\"UpdatedAt\":\"2026-01-02T03:11:00Z\"}]";
    run_against(answers, "node status -short " ID, 0, "100 MiB of 400 MiB (25%), stalled\n");
}

#define DB_TO_N2(more)                                                                             \
    {                                                                                              \
        "GET", "/v1/volumes", 200,                                                                 \
            "[{\"ID\":\"" NEXT "\",\"Name\":\"db\",\"Unfinished\":\"move\",\"FromNodeID\":\"" ID   \
            "\",\"NodeID\":\"" THERE "\"" more "}]"                                                \
    }

static void a_volume_is_said_to_move_only_while_its_move_copies(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        STILL_DRAINING,
        STILL_DRAINING,
        STILL_DRAINING,
        STILL_DRAINING,
        {"GET", "/v1/node/" ID, 200, AFTER("canceled")},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("complete", TOLD SERVICE)},
        LISTS(MOVE("copying", TO_N2 WITH_DB)),
        LISTS(MOVE("returning", TO_N2 WITH_DB)),
        LISTS(MOVE("copying", TO_N2 WITH_DB)),
        DB_TO_N2(",\"FailingSince\":1767323045000000000,\"Failure\":\"no route\""),
        DB_TO_N2(""),
        DB_TO_N2(",\"FailingSince\":1767323045000000000,\"Failure\":\"no route\""),
        {NULL},
    };
    const struct ran r = run_against(answers, "node drain -monitor " ID, 1, ": returning\n");
    assert_null(strstr(r.out, "is moving to"));
    assert_non_null(strstr(strstr(r.out, ": returning\n"), "no route"));
}

static void a_progress_bar_fits_into_its_row(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct cli c = {.arena = a};
    struct move m = {.volumes = {(void *[]){&(struct move_volume){.name = "dé"}}, 1}};
    struct copy_progress p = {&m, 100 << 20, 400 << 20, 4 << 20};
    const char *whole = "[####------------] " A_QUARTER "  volume \"dé\"";
    assert_string_equal(copy_bar_text(&c, &p, 200), whole);
    assert_true(has_suffix(copy_bar_text(&c, &p, strlen(whole) - 1), "volume \"d"));
    p.bytes_total = 0;
    assert_true(has_prefix(copy_bar_text(&c, &p, 80), "[----------------] 100 MiB, 4.0 MiB/s  "));
    p.bytes_total = p.bytes_sent;
    assert_true(has_prefix(copy_bar_text(&c, &p, 80), "[################] 100 MiB sent, verif"));
}

static void a_volume_that_is_stuck_is_named_with_its_reason(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        STILL_DRAINING,
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("running", SERVICE)},
        LISTS(MOVE("planned", WITH_DB ",\"Wait\":\"max-parallel\",\"Reason\":\"stop together\"")),
        {NULL},
    };
    struct ran r = run_against(answers, "node status -short " ID, 0,
                               "Volume \"db\" (cccccccc) cannot move yet: stop together\n");
    assert_null(strstr(r.out, "until there is capacity"));
}

static void an_instance_that_was_stopped_without_a_target_names_its_evaluation(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        STILL_DRAINING,
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("complete", TOLD SERVICE)},
        {"GET", "/v1/evaluations", 200, BLOCKED},
        {"GET", "/v1/evaluation/" RUNS, 200, NO_ROOM},
        LISTS(MOVE("starting", "")),
        {NULL},
    };
    run_against(answers, "node status -short " ID, 0, WAITS);
}

static void a_blocked_evaluation_is_no_warning_unless_a_move_lacks_a_node(void **state)
{
    static const char *const moves[] = {
        "[]", /* The allocation is from an earlier drain, or was a canary. */
        MOVE("done", TO_N2),
        MOVE("planned", WITH_DB ",\"Wait\":\"volume\""),
        MOVE("planned", WITH_DB ",\"Wait\":\"turn\""),
    };
    for (size_t i = 0; i < ARRAY_LEN(moves); i++) {
        const struct canned answers[] = {
            {"GET", "/v1/nodes", 200, "[" NODE "]"},
            STILL_DRAINING,
            {"GET", "/v1/node/" ID "/allocations", 200, ONE("complete", TOLD SERVICE)},
            {"GET", "/v1/evaluations", 200, BLOCKED},
            {"GET", "/v1/evaluation/" RUNS, 200, NO_ROOM},
            LISTS(moves[i]),
            {NULL},
        };
        assert_null(strstr(run_against(answers, "node status -short " ID, 0, "").out, "capacity"));
    }
}

static void a_blocked_evaluation_of_another_group_is_no_warning(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        STILL_DRAINING,
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("complete", TOLD SERVICE)},
        {"GET", "/v1/evaluations", 200, BLOCKED},
        {"GET", "/v1/evaluation/" RUNS, 200, "{\"FailedTGAllocs\":{\"other\":{}}}"},
        LISTS(MOVE("starting", "")),
        {NULL},
    };
    assert_null(strstr(run_against(answers, "node status -short " ID, 0, "").out, "capacity"));
}

static void one_failed_query_does_not_show_that_the_servers_keep_no_moves(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        STILL_DRAINING,
        STILL_DRAINING,
        STILL_DRAINING,
        {"GET", "/v1/node/" ID, 200, AFTER("canceled")},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("running", SERVICE)},
        {"GET", "/v1/evaluations", 200, BLOCKED},
        {"GET", "/v1/node/" ID "/moves", 500, "No cluster leader"},
        LISTS(MOVE("reserved", TO_N2)),
        {NULL},
    };
    const struct ran r = run_against(answers, "node drain -monitor " ID, 1, "is reserved");
    assert_null(strstr(r.out, "waiting for capacity"));
}

static void a_service_with_nowhere_to_go_is_said_to_be_kept(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, AFTER("canceled")},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("running", SERVICE)},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("running", TOLD SERVICE)},
        LISTS(MOVE("planned", LACKS_MEMORY)),
        {NULL},
    };
    struct ran r =
        run_against(answers, "node drain -monitor " ID, 1,
                    "Service cannot be placed elsewhere: " WEB " is kept on this node until "
                    "there is capacity, or until the deadline at 2026-01-0");
    assert_non_null(strstr(r.out, WAITS));
    assert_non_null(strstr(r.out, OF_WEB_0 "blocked: no node\n"));
    assert_non_null(strstr(r.out, "drain again with -allow-downtime or -force\n"));
    assert_non_null(strstr(r.out, "marked for migration (job \"web\" in namespace \"team\")\n"));
}

static void a_service_that_waits_for_an_unhealthy_instance_is_named(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID "/allocations", 200,
         ONE("running",
             TOLD ",\"NextAllocation\":\"" ID "\""
                  ",\"Namespace\":\"team\",\"JobID\":\"web\",\"TaskGroup\":\"app\","
                  "\"DeploymentStatus\":{\"Healthy\":true},\"Job\":{\"Type\":\"service\","
                  "\"TaskGroups\":[{\"Name\":\"app\",\"Migrate\":{\"MaxParallel\":1}}]}")},
        {"GET", "/v1/job/web/allocations", 200,
         ONE("failed", ",\"TaskGroup\":\"app\",\"NodeName\":\"n2\"")},
        LISTS(MOVE("starting", TO_N2)),
        {NULL},
    };
    run_against(answers, "node status -short " ID, 0,
                "Service cannot move yet: group \"app\" of job \"web\" in namespace \"team\" has 1 "
                "unhealthy instance; alloc \"" RUNS "\" on node n2 is failed");
}

static void a_service_that_waits_for_a_restart_elsewhere_is_named(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID "/allocations", 200,
         ONE("running",
             OF_WEB HEALTHY("true") ",\"TaskGroup\":\"app\",\"Job\":{\"Type\":\"service\","
                                    "\"TaskGroups\":[{\"Name\":\"app\",\"Tasks\":[{\"Name\":\"t\"}]"
                                    ",\"Migrate\":{\"MaxParallel\":1}}]}")},
        {"GET", "/v1/job/web/allocations", 200,
         INSTANCE("running", HEALTHY("true") TASK("pending", ""))},
        LISTS(MOVE("planned", ",\"Wait\":\"limit\"")),
        {NULL},
    };
    run_against(answers, "node status -short " ID, 0, "on node n2 is waiting for a main task");
}

static void the_move_of_a_canary_is_marked(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        STILL_DRAINING,
        {"GET", "/v1/node/" ID "/allocations", 200,
         "[{\"ID\":\"" RUNS "\"},{\"ID\":\"" NEXT "\",\"DeploymentStatus\":{\"Canary\":true}}]"},
        LISTS("[{\"Instances\":[{\"Name\":\"web.app[0]\",\"AllocID\":\"" RUNS "\"}]},"
              "{\"Instances\":[{\"Name\":\"web.app[0]\",\"AllocID\":\"" NEXT "\"}]}]"),
        {NULL},
    };
    const struct ran r = run_against(answers, "node status -short " ID, 0, "web.app[0] (canary) ");
    assert_non_null(strstr(r.out, "web.app[0]  "));
}

#define AWAITS_COPY "web.app[0] waits for the copy of its volumes to node n2"
#define NO_ROOM_FOR(more)                                                                          \
    "{\"ID\":\"" RUNS "\",\"Status\":\"complete\"" OF_WEB                                          \
    ",\"FailedTGAllocs\":{\"app\":{\"CoalescedFailures\":" more "}}}"

/* The node's moves do not name the volumes, as when those come from another node. */
static void a_job_whose_volume_is_being_copied_does_not_lack_capacity(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        STILL_DRAINING,
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("complete", TOLD SERVICE)},
        LISTS(MOVE("starting", "")),
        {"GET", "/v1/job/web/moves?namespace=team", 200, MOVE("copying", TO_N2 WITH_DB)},
        {"GET", "/v1/evaluations", 200, BLOCKED},
        {"GET", "/v1/evaluation/" RUNS, 200, NO_ROOM},
        {NULL},
    };
    assert_null(strstr(run_against(answers, "node status -short " ID, 0, AWAITS_COPY).out, WAITS));
}

static void an_evaluation_that_awaits_only_copies_has_not_failed(void **state)
{
    struct canned answers[] = {
        {"GET", "/v1/evaluation/" RUNS, 200, NO_ROOM_FOR("0")},
        {"GET", "/v1/job/web/moves?namespace=team", 200, MOVE("copying", TO_N2 WITH_DB)},
        {"GET", "/v1/evaluation/" RUNS "/allocations", 200, "[]"},
        {"GET", "/v1/evaluations", 200, "[" NO_ROOM_FOR("0") "]"},
        {NULL},
    };
    run_against(answers, "eval status -monitor " RUNS, 0, AWAITS_COPY);
    answers[0].body = NO_ROOM_FOR("1");
    run_against(answers, "eval status -monitor " RUNS, 2, "failed to place 2 allocations");
    answers[0].body = NO_ROOM_FOR("0");
    answers[1].body = MOVE("starting", TO_N2 WITH_DB); /* It was copied before the evaluation. */
    run_against(answers, "eval status -monitor " RUNS, 2, "failed to place 1 allocation");
}

/* Nomad's servers stop it at once, and keep no moves. */
static void a_service_that_has_just_been_stopped_is_not_said_to_be_kept(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("running", TOLD SERVICE)},
        {"GET", "/v1/evaluations", 200, BLOCKED},
        {"GET", "/v1/evaluation/" RUNS, 200, NO_ROOM},
        {NULL},
    };
    assert_null(strstr(run_against(answers, "node status -short " ID, 0, WAITS).out, "is kept"));
}

/* --- the services after a drain --- */

static void a_service_without_a_place_is_listed_as_down(void **state)
{
    static const struct canned answers[] = {
        DRAINED,
        {"GET", "/v1/job/web", 200, JOB("1", "")},
        {"GET", "/v1/job/web/evaluations", 200, WEB_IS_BLOCKED},
        {"GET", "/v1/job/web/allocations", 200, "[]"},
        {NULL},
    };
    struct ran r = force_drain(answers, 2,
                               "Service is down: " WEB ": no other node can take it\n"
                               "    * Resources exhausted on 2 nodes\n");
    assert_true(has_suffix(r.out, "Drain complete for node " ID ", but 1 service is down\n"));
}

static void a_drain_that_ended_before_it_was_monitored_still_lists_them(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200,
         "{\"ID\":\"" ID "\",\"SchedulingEligibility\":\"ineligible\","
         "\"LastDrain\":{\"Status\":\"complete\"}}"},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("complete", TOLD SERVICE)},
        {"GET", "/v1/job/web", 200, JOB("1", "")},
        {"GET", "/v1/job/web/evaluations", 200, WEB_IS_BLOCKED},
        {"GET", "/v1/job/web/allocations", 200, "[]"},
        {NULL},
    };
    run_against(answers, "node drain -monitor " ID, 2, "Service is down: " WEB);
}

static void a_service_that_is_being_placed_or_started_is_awaited(void **state)
{
    static const struct canned answers[] = {
        DRAINED,
        {"GET", "/v1/job/web", 200, JOB("1", "")},
        {"GET", "/v1/job/web/evaluations", 200, "[{\"Status\":\"pending\"}]"},
        {"GET", "/v1/job/web/evaluations", 200, "[]"},
        {"GET", "/v1/job/web/allocations", 200, "[]"},
        {"GET", "/v1/job/web/allocations", 200, INSTANCE("pending", "")},
        {"GET", "/v1/job/web/allocations", 200, INSTANCE("running", TASK("running", ""))},
        {NULL},
    };
    struct ran r = force_drain(answers, 0, "Waiting for " WEB " to run\n");
    assert_true(has_suffix(r.out, "Drain complete for node " ID "\n"));
}

static void a_service_whose_volume_moves_on_from_its_target_is_awaited(void **state)
{
    static const struct canned answers[] = {
        DRAINED,
        {"GET", "/v1/job/web", 200,
         JOB("1", ",\"Volumes\":{\"db\":{\"Type\":\"host\",\"Source\":\"db\"}}")},
        {"GET", "/v1/volumes?type=host&namespace=team", 200,
         "[{\"Name\":\"db\",\"NodeID\":\"" NEXT "\",\"State\":\"unavailable\","
         "\"Unfinished\":\"move\"}]"},
        {"GET", "/v1/job/web/evaluations", 200, WEB_IS_BLOCKED},
        {"GET", "/v1/job/web/evaluations", 200, "[]"},
        {"GET", "/v1/job/web/allocations", 200, "[]"},
        {"GET", "/v1/job/web/allocations", 200, INSTANCE("running", TASK("running", ""))},
        {NULL},
    };
    force_drain(answers, 0, "Waiting for " WEB " to run\n");
}

static void a_replacement_that_fails_its_checks_is_down(void **state)
{
#define LATER ",\"CreateTime\":1800000000000000000"
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200,
         "{\"ID\":\"" ID "\",\"SchedulingEligibility\":\"ineligible\","
         "\"LastDrain\":{\"Status\":\"complete\",\"StartedAt\":\"2026-01-02T03:04:05Z\"}}"},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("complete", TOLD SERVICE)},
        {"GET", "/v1/job/web", 200,
         JOB("1", ",\"Migrate\":{\"HealthCheck\":\"checks\"},\"Services\":[{\"Checks\":[{}]}]")},
        {"GET", "/v1/job/web/evaluations", 200, "[]"},
        {"GET", "/v1/job/web/allocations", 200, INSTANCE("running", LATER TASK("running", ""))},
        {"GET", "/v1/job/web/allocations", 200, INSTANCE("running", LATER HEALTHY("false"))},
        {NULL},
    };
    run_against(answers, "node drain -monitor " ID, 2, "on node n2 is running but unhealthy");
}

static void a_replacement_that_crashes_at_its_start_is_down(void **state)
{
    static const struct canned answers[] = {
        DRAINED,
        {"GET", "/v1/job/web", 200, JOB("1", "")},
        {"GET", "/v1/job/web/evaluations", 200,
         "[{\"Status\":\"pending\",\"WaitUntil\":\"2200-01-01T00:00:00Z\"}]"},
        {"GET", "/v1/job/web/allocations", 200,
         INSTANCE("running", TASK("running", ",\"StartedAt\":\"2200-01-01T00:00:00Z\""))},
        {"GET", "/v1/job/web/allocations", 200,
         INSTANCE("failed", TASK("dead", ",\"Events\":[{\"DisplayMessage\":\"Exit Code: 1\"}]"))},
        {NULL},
    };
    force_drain(answers, 2, WEB ": alloc \"" NEXT "\" on node n2 is failed: Exit Code: 1\n");
}

static void the_group_that_has_replaced_a_service_is_judged(void **state)
{
    static const struct canned answers[] = {
        DRAINED,
        {"GET", "/v1/job/web", 200,
         "{\"ID\":\"web\",\"TaskGroups\":[{\"Name\":\"new\",\"Count\":1}]}"},
        {"GET", "/v1/job/web/evaluations", 200, "[]"},
        {"GET", "/v1/job/web/allocations", 200, "[]"},
        {NULL},
    };
    force_drain(answers, 2, "Service is down: group \"new\" of job \"web\"");
}

static void a_replacement_that_misses_its_healthy_deadline_is_down(void **state)
{
    static const struct canned answers[] = {
        DRAINED,
        {"GET", "/v1/job/web", 200, JOB("1", "")},
        {"GET", "/v1/job/web/evaluations", 200, "[]"},
        {"GET", "/v1/job/web/allocations", 200, INSTANCE("pending", HEALTHY("false"))},
        {NULL},
    };
    force_drain(answers, 2, "on node n2 is pending\n");
}

static void a_sidecar_or_a_canary_is_no_running_instance(void **state)
{
    static const char *const left[][2] = {
        {INSTANCE("running", HEALTHY("false") TASK("pending", "")), "is waiting for a main task"},
        {INSTANCE("running", ",\"DeploymentStatus\":{\"Healthy\":true,\"Canary\":true}"),
         "only a canary runs"},
    };
    for (size_t i = 0; i < ARRAY_LEN(left); i++) {
        const struct canned answers[] = {
            DRAINED,
            {"GET", "/v1/job/web", 200, JOB("1", "")},
            {"GET", "/v1/job/web/evaluations", 200, "[]"},
            {"GET", "/v1/job/web/allocations", 200, left[i][0]},
            {NULL},
        };
        force_drain(answers, 2, left[i][1]);
    }
}

static void a_service_whose_volume_is_arriving_is_awaited(void **state)
{
    static const struct canned answers[] = {
        DRAINED,
        {"GET", "/v1/job/web", 200,
         JOB("1", ",\"Volumes\":{\"v\":{\"Source\":\"db\",\"PerAlloc\":true}}")},
        {"GET", "/v1/volumes", 200,
         "[{\"Name\":\"db[0]\",\"State\":\"pending\",\"NodeID\":\"" THERE "\"}]"},
        {"GET", "/v1/job/web/evaluations", 200, WEB_IS_BLOCKED},
        {"GET", "/v1/job/web/allocations", 200, "[]"},
        {"GET", "/v1/job/web/allocations", 200, INSTANCE("running", HEALTHY("true"))},
        {NULL},
    };
    force_drain(answers, 0, "Waiting for " WEB);
}

static void a_service_that_runs_fewer_instances_is_named_but_not_down(void **state)
{
    static const struct canned answers[] = {
        DRAINED,
        {"GET", "/v1/job/web", 200, JOB("2", "")},
        {"GET", "/v1/job/web/evaluations", 200, WEB_IS_BLOCKED},
        {"GET", "/v1/job/web/allocations", 200, INSTANCE("running", HEALTHY("true"))},
        {NULL},
    };
    force_drain(answers, 0, "Service is short of instances: " WEB " runs 1 of 2\n");
}

static void a_service_that_was_stopped_scaled_to_zero_or_purged_is_not_down(void **state)
{
    static const struct canned stopped[] = {DRAINED,
                                            {"GET", "/v1/job/web", 200, "{\"Stop\":true}"},
                                            {NULL}},
                               scaled[] = {DRAINED,
                                           {"GET", "/v1/job/web", 200, JOB("0", "")},
                                           {NULL}},
                               purged[] = {DRAINED, {NULL}};
    force_drain(stopped, 0, "Drain complete");
    force_drain(scaled, 0, "Drain complete");
    force_drain(purged, 0, "Drain complete");
}

static void a_service_that_cannot_be_read_is_not_taken_for_running(void **state)
{
    static const struct canned answers[] = {
        DRAINED,
        {"GET", "/v1/job/web", 403, "Permission denied"},
        {NULL},
    };
    force_drain(answers, 1, "The drain is complete, but the status of job \"web\"");
}

/* --- a token that may not read jobs --- */

#define HIDDEN_MOVE(step) "[{\"ID\":\"" RUNS "\",\"Step\":\"" step "\"" TO_N2 "}]"

static void a_node_is_not_called_empty_before_its_drain_is_complete(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        STILL_DRAINING,
        STILL_DRAINING,
        {"GET", "/v1/node/" ID, 200, AFTER("canceled")},
        {"GET", "/v1/node/" ID "/allocations", 200, "[]"},
        {NULL},
    };
    assert_null(strstr(run_against(answers, "node drain -monitor " ID, 1, "").out, "have stopped"));
}

static void a_hidden_service_is_judged_by_its_move(void **state)
{
    struct canned answers[] = {
        LISTS(HIDDEN_MOVE("starting")),
        LISTS(HIDDEN_MOVE("abandoned")),
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        STILL_DRAINING,
        {"GET", "/v1/node/" ID, 200, AFTER("complete")},
        {"GET", "/v1/node/" ID "/allocations", 200, "[]"},
        {NULL},
    };
    run_against(answers, "node drain -monitor " ID, 1,
                "Drain complete for node " ID ", but a service that this token may not read may be "
                "down\n");
    answers[0].body = HIDDEN_MOVE("done");
    run_against(answers, "node drain -monitor " ID, 0, "may not read the jobs of 1 move,");
}

static void a_hidden_move_of_an_earlier_drain_does_not_count(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200,
         "{\"ID\":\"" ID "\",\"SchedulingEligibility\":\"ineligible\","
         "\"LastDrain\":{\"Status\":\"complete\",\"StartedAt\":\"2026-01-02T03:04:05Z\"}}"},
        {"GET", "/v1/node/" ID "/allocations", 200, "[]"},
        LISTS("[{\"Step\":\"abandoned\",\"StepTime\":\"2026-01-02T03:00:00Z\"}]"),
        {NULL},
    };
    assert_null(strstr(run_against(answers, "node drain -monitor " ID, 0, "").out, "token"));
}

/* --- flags and leaders --- */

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
        {"node drain -dry-run -disable " ID, "-dry-run can't be combined with -monitor or"},
        {"node drain -dry-run -monitor " ID, "-dry-run can't be combined with -monitor or"},
        {"node drain -enable -json " ID, "-json and -t can only be used with -dry-run"},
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

static void a_drain_is_followed_through_a_change_of_the_leader(void **state)
{
    static const struct canned one[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 500, "No cluster leader"},
        {"GET", "/v1/node/" ID, 200, AFTER("complete")},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("complete", TOLD)},
        {NULL},
    };
    fake_start(one);
    struct ran r = run_cli("node drain -monitor " ID);
    assert_int_equal(r.code, 0);
    assert_non_null(strstr(r.err, "Connection lost, retrying: "));
    fake_stop();
}

/* A rebalancing has replaced the allocation before the drain began at the time 100. */
static void a_service_is_checked_if_its_move_has_lasted_into_the_drain(void **state)
{
    static const struct {
        int32_t step;
        nsec_t step_time;
        size_t checked;
        bool keeps_home;
    } cases[] = {{MOVE_STARTING, 50, 1},
                 {MOVE_ABANDONED, 150, 1},
                 {MOVE_DONE, 50, 0},
                 {MOVE_ABANDONED, 50, 1, true}};
    cleanup_arena struct arena *a = arena_new(0);
    struct allocation old = {.id = {{1}},
                             .next_allocation = {{2}},
                             .job = &(struct job){.type = JOB_SERVICE},
                             .desired_status = ALLOC_STOP,
                             .client_status = ALLOC_COMPLETE,
                             .desired_transition = &(struct desired_transition){.migrate = 1},
                             .modify_time = 40};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct drained_services services = {.arena = a};
        struct move *m = move_of_alloc(a, &old, MOVE_REBALANCE);
        m->step = cases[i].step;
        m->step_time = cases[i].step_time;
        m->keeps_home = cases[i].keeps_home;
        drained_services_record(&services, &(struct objs){(void *[]){&old}, 1},
                                (struct objs){(void *[]){m}, 1}, 100);
        assert_int_equal(services.all.n, cases[i].checked);
        vec_free(&services.all);
    }
}

#define WITH_DOWNTIME                                                                              \
    "{\"ID\":\"" ID "\",\"DrainStrategy\":{\"AllowDowntime\":true},\"ModifyIndex\":7}"

static void a_drain_that_allows_downtime_does_not_say_that_a_service_is_kept(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, WITH_DOWNTIME},
        {"GET", "/v1/node/" ID, 200, WITH_DOWNTIME},
        {"GET", "/v1/node/" ID, 200, AFTER("canceled")},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("running", SERVICE)},
        LISTS(MOVE("planned", LACKS_MEMORY)),
        {NULL},
    };
    const struct ran r = run_against(answers, "node drain -monitor " ID, 1, "again with -force");
    assert_null(strstr(r.out, "is kept"));
}

static void a_job_that_only_names_a_stuck_volume_is_not_said_to_wait(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        STILL_DRAINING,
        {"GET", "/v1/node/" ID "/allocations", 200, "[]"},
        LISTS("[{\"Step\":\"planned\",\"Instances\":[{\"JobID\":\"web\",\"Idle\":true}]" WITH_DB
                  LACKS_MEMORY "}]"),
        {NULL},
    };
    const struct ran r = run_against(answers, "node status -short " ID, 0, "cannot move yet");
    assert_null(strstr(r.out, "waiting for capacity"));
    assert_null(strstr(r.out, "-force"));
}

static void a_service_that_leaves_its_stuck_volume_is_not_said_to_be_kept(void **state)
{
    static const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID "/allocations", 200, ONE("running", SERVICE)},
        LISTS(MOVE("planned", LACKS_MEMORY WITH_DB
                   "},{\"ID\":\"" RUNS "\",\"LeavesVolumes\":true,\"Step\":\"reserved\"" TO_N2)),
        {NULL},
    };
    struct ran r = run_against(answers, "node status -short " ID, 0, "cannot move yet");
    assert_null(strstr(r.out, "is kept on this node"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_drain_is_followed_to_its_end),
        cmocka_unit_test(a_drain_that_is_over_at_the_second_look_is_told_whole),
        cmocka_unit_test(a_drain_that_somebody_ends_did_not_empty_the_node),
        cmocka_unit_test(a_drain_that_did_nothing_is_not_complete),
        cmocka_unit_test(a_drain_that_a_restore_has_erased_is_not_complete),
        cmocka_unit_test(a_service_that_waits_for_a_restart_elsewhere_is_named),
        cmocka_unit_test(a_sidecar_or_a_canary_is_no_running_instance),
        cmocka_unit_test(an_empty_node_is_drained_at_once),
        cmocka_unit_test(a_drain_that_waits_for_room_says_so_once),
        cmocka_unit_test(a_piped_drain_prints_no_control_characters),
        cmocka_unit_test(a_late_monitor_names_the_data_that_stayed),
        cmocka_unit_test(a_disk_that_had_nowhere_to_go_fails_the_drain_unless_it_allows_downtime),
        cmocka_unit_test(data_that_stay_on_a_drained_node_are_named),
        cmocka_unit_test(a_node_says_why_it_is_drained_and_what_that_waits_for),
        cmocka_unit_test(each_step_of_a_move_is_printed_once),
        cmocka_unit_test(a_copy_shows_its_progress_and_its_blocked_evaluation_is_no_warning),
        cmocka_unit_test(a_node_that_cannot_report_progress_does_not_delay_the_monitor),
        cmocka_unit_test(a_progress_bar_fits_into_its_row),
        cmocka_unit_test(a_volume_that_is_stuck_is_named_with_its_reason),
        cmocka_unit_test(an_instance_that_was_stopped_without_a_target_names_its_evaluation),
        cmocka_unit_test(a_service_with_nowhere_to_go_is_said_to_be_kept),
        cmocka_unit_test(a_service_that_waits_for_an_unhealthy_instance_is_named),
        cmocka_unit_test(a_service_that_has_just_been_stopped_is_not_said_to_be_kept),
        cmocka_unit_test(a_service_without_a_place_is_listed_as_down),
        cmocka_unit_test(a_drain_that_ended_before_it_was_monitored_still_lists_them),
        cmocka_unit_test(a_service_that_is_being_placed_or_started_is_awaited),
        cmocka_unit_test(a_service_whose_volume_moves_on_from_its_target_is_awaited),
        cmocka_unit_test(a_replacement_that_crashes_at_its_start_is_down),
        cmocka_unit_test(the_group_that_has_replaced_a_service_is_judged),
        cmocka_unit_test(a_replacement_that_fails_its_checks_is_down),
        cmocka_unit_test(a_replacement_that_misses_its_healthy_deadline_is_down),
        cmocka_unit_test(a_service_whose_volume_is_arriving_is_awaited),
        cmocka_unit_test(a_service_that_runs_fewer_instances_is_named_but_not_down),
        cmocka_unit_test(a_service_that_was_stopped_scaled_to_zero_or_purged_is_not_down),
        cmocka_unit_test(a_service_that_cannot_be_read_is_not_taken_for_running),
        cmocka_unit_test(a_job_whose_volume_is_being_copied_does_not_lack_capacity),
        cmocka_unit_test(an_evaluation_that_awaits_only_copies_has_not_failed),
        cmocka_unit_test(the_move_of_a_canary_is_marked),
        cmocka_unit_test(a_drain_says_that_orphans_still_run),
        cmocka_unit_test(a_drain_is_asked_for_as_it_is_wanted),
        cmocka_unit_test(flags_of_a_drain_that_contradict_are_refused),
        cmocka_unit_test(a_drain_is_followed_through_a_change_of_the_leader),
        cmocka_unit_test(a_blocked_evaluation_is_no_warning_unless_a_move_lacks_a_node),
        cmocka_unit_test(a_blocked_evaluation_of_another_group_is_no_warning),
        cmocka_unit_test(one_failed_query_does_not_show_that_the_servers_keep_no_moves),
        cmocka_unit_test(a_node_is_not_called_empty_before_its_drain_is_complete),
        cmocka_unit_test(a_hidden_service_is_judged_by_its_move),
        cmocka_unit_test(a_hidden_move_of_an_earlier_drain_does_not_count),
        cmocka_unit_test(a_service_is_checked_if_its_move_has_lasted_into_the_drain),
        cmocka_unit_test(a_transfer_shows_no_old_progress),
        cmocka_unit_test(a_volume_is_said_to_move_only_while_its_move_copies),
        cmocka_unit_test(a_drain_that_allows_downtime_does_not_say_that_a_service_is_kept),
        cmocka_unit_test(a_job_that_only_names_a_stuck_volume_is_not_said_to_wait),
        cmocka_unit_test(a_service_that_leaves_its_stuck_volume_is_not_said_to_be_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
