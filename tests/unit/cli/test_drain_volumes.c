// SPDX-License-Identifier: Apache-2.0
/* Tests what `node drain` says about host volumes that have a conflict or cannot be copied. */
#include <string.h>

#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

#define ID "11111111-2222-3333-4444-555555555555"
#define OTHER "bbbbbbbb-2222-3333-4444-555555555555"
#define VOLUME "cccccccc-2222-3333-4444-555555555555"
#define DRAINING                                                                                   \
    "{\"ID\":\"" ID "\",\"DrainStrategy\":{\"StartedAt\":\"2026-01-02T03:04:05Z\"},"               \
    "\"LastDrain\":{\"Status\":\"draining\"}}"
#define AFTER(status)                                                                              \
    "{\"ID\":\"" ID "\",\"SchedulingEligibility\":\"ineligible\",\"LastDrain\":{\"Status\":"       \
    "\"" status "\"}}"
#define CONFLICT "Host volume db has a conflict after a restore."
#define DIAGNOSIS(kind)                                                                            \
    "[{\"Causes\":[{\"Kind\":\"" kind "\",\"Summary\":\"" CONFLICT "\",\"Advice\":\"Choose.\"}]}]"

/* The monitor sees the drain for one round, unless `first` is the node after its drain. */
struct scene {
    const char *first, *last, *moves, *volumes;
    const char *diagnoses[2];
    unsigned status;     /* It is the status of the second diagnosis, or 0 for 200. */
    const char *command; /* It replaces the monitor. */
};

static struct ran monitor(struct scene s, int code, const char *text)
{
    const struct canned answers[] = {
        {"GET", "/v1/nodes", 200, "[{\"ID\":\"" ID "\"}]"},
        {"GET", "/v1/node/" ID, 200, s.first ?: DRAINING},
        {"GET", "/v1/node/" ID, 200, DRAINING},
        {"GET", "/v1/node/" ID, 200, s.last ?: AFTER("complete")},
        {"GET", "/v1/node/" ID "/allocations", 200, "[]"},
        {"GET", "/v1/node/" ID "/moves", 200, s.moves ?: "[]"},
        {"GET", "/v1/volumes", 200, s.volumes ?: "[]"},
        {"GET", "/v1/nodes/diagnosis", 200, s.diagnoses[0] ?: "[]"},
        {"GET", "/v1/nodes/diagnosis", s.status ?: 200, s.diagnoses[1] ?: "[]"},
        {"PUT", "/v1/node/" ID "/drain/plan", 200, "{}"},
        {NULL},
    };
    fake_start(answers);
    const struct ran r = run_cli(s.command ?: "node drain -monitor " ID);
    fake_stop();
    if (r.code != code || (!strstr(r.out, text) && !strstr(r.err, text)))
        fail_msg("expected %d and \"%s\", but got %d:\n%s%s", code, text, r.code, r.out, r.err);
    return r;
}

static void a_conflict_that_the_last_event_does_not_list_fails_the_drain(void **state)
{
    const struct ran r = monitor((struct scene){.diagnoses[1] = DIAGNOSIS("volume-conflict")}, 1,
                                 ": " CONFLICT " Choose.\n");
    assert_non_null(strstr(r.out, "Drain complete for node " ID ", but a volume has a conflict\n"));
    monitor((struct scene){.diagnoses[1] = DIAGNOSIS("node-ineligible")}, 0, "Drain complete");
}

static void a_dry_run_names_a_conflict(void **state)
{
    const struct scene s = {.diagnoses[0] = DIAGNOSIS("volume-conflict"),
                            .command = "node drain -dry-run " ID};
    assert_non_null(strstr(monitor(s, 0, CONFLICT).out, "can be placed, but the drain would fail"));
}

static void a_late_monitor_names_a_conflict(void **state)
{
    monitor((struct scene){AFTER("complete"), .diagnoses[0] = DIAGNOSIS("volume-conflict")}, 1,
            CONFLICT);
}

static void a_conflict_that_is_resolved_during_the_drain_is_only_named(void **state)
{
    monitor((struct scene){.diagnoses[0] = DIAGNOSIS("volume-conflict")}, 0, CONFLICT);
}

static void a_drain_whose_conflicts_cannot_be_read_has_not_succeeded(void **state)
{
    monitor((struct scene){.status = 400}, 1, "cannot be checked for conflicts");
}

#define RETURN(step)                                                                               \
    "[{\"ID\":\"" OTHER "\",\"Cause\":\"return\",\"Step\":\"" step "\",\"SourceNodeID\":\"" OTHER  \
    "\",\"TargetNodeID\":\"" ID "\",\"Volumes\":[{\"ID\":\"" VOLUME "\",\"Name\":\"db\"}]}]"
#define DB(more) "[{\"ID\":\"" VOLUME "\",\"Name\":\"db\",\"Failure\":\"no route\"," more "}]"
#define SINCE "\"FailingSince\":1767323045000000000,"
#define SETTLED DB(SINCE "\"NodeID\":\"" OTHER "\"")

static struct ran monitor_return(const char *moves, const char *volumes, const char *text)
{
    return monitor((struct scene){.last = AFTER("canceled"), .moves = moves, .volumes = volumes}, 1,
                   text);
}

static void a_return_shows_the_error_of_its_volume(void **state)
{
    const char *error = "Volume \"db\" (cccccccc) cannot move to node 11111111";
    struct ran r = monitor_return(
        RETURN("copying"),
        DB(SINCE "\"Unfinished\":\"move\",\"NodeID\":\"" ID "\",\"FromNodeID\":\"" OTHER "\""),
        error);
    assert_non_null(strstr(r.out, ": no route\n"));
    r = monitor_return(RETURN("copying"), SETTLED,
                       "Volume \"db\" (cccccccc) has had an error since");
    assert_non_null(strstr(r.out, ": no route\n"));
    assert_null(strstr(monitor_return(RETURN("stopping"), SETTLED, "stopping").out, "no route"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_conflict_that_the_last_event_does_not_list_fails_the_drain),
        cmocka_unit_test(a_dry_run_names_a_conflict),
        cmocka_unit_test(a_late_monitor_names_a_conflict),
        cmocka_unit_test(a_conflict_that_is_resolved_during_the_drain_is_only_named),
        cmocka_unit_test(a_drain_whose_conflicts_cannot_be_read_has_not_succeeded),
        cmocka_unit_test(a_return_shows_the_error_of_its_volume),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
