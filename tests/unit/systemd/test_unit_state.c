// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <signal.h>

#include "systemd/launch_format.h"
#include "systemd/unit_state.h"

static struct unit_state ended(int code, int status, const char *result)
{
    struct unit_state s = {.loaded = true};
    unit_state_set_u64(&s, "ExecMainCode", (uint64_t)code);
    unit_state_set_u64(&s, "ExecMainStatus", (uint64_t)status);
    unit_state_set_u64(&s, "ExecMainStartTimestamp", 1000000);
    unit_state_set_u64(&s, "ExecMainExitTimestamp", 1500000);
    unit_state_set_u64(&s, "ExecMainExitTimestampMonotonic", 7);
    unit_state_set_str(&s, "Result", result);
    return s;
}

/* The rows of reference "Exit status": result, code, status -> end. */
static void each_way_to_end_is_told_apart(void **state)
{
    const struct {
        int code, status;
        const char *result;
        struct unit_decide d;
        enum unit_end end;
        int exit_code, sig;
        bool timed_out;
    } rows[] = {
        {CLD_EXITED, 0, "success", {0}, UNIT_END_EXIT, 0, 0, false},
        {CLD_EXITED, 3, "exit-code", {0}, UNIT_END_EXIT, 3, 0, false},
        {CLD_KILLED, 9, "signal", {0}, UNIT_END_SIGNAL, 0, 9, false},
        {CLD_DUMPED, 11, "core-dump", {0}, UNIT_END_SIGNAL, 0, 11, false},
        {CLD_KILLED, 15, "success", {.stop_requested_usec = 1}, UNIT_END_SIGNAL, 0, 15, false},
        {CLD_KILLED, 9, "timeout", {.stop_requested_usec = 1}, UNIT_END_SIGNAL, 0, 9, true},
        {CLD_KILLED, 9, "oom-kill", {0}, UNIT_END_OOM, 0, 9, false},
        {CLD_KILLED, 15, "oom-kill", {0}, UNIT_END_OOM, 0, 15, false},
        {CLD_EXITED, 137, "oom-kill", {0}, UNIT_END_OOM, 137, 0, false},
        {CLD_EXITED, 217, "exit-code", {.start_failed = true}, UNIT_END_SETUP, 217, 0, false},
        {CLD_EXITED, 217, "exit-code", {0}, UNIT_END_EXIT, 217, 0, false},
        {CLD_EXITED,
         203,
         "exit-code",
         {.launched = true, .start_failed = true, .launch = UNIT_LAUNCH_DONE},
         UNIT_END_EXIT,
         203,
         0,
         false},
        {CLD_EXITED,
         226,
         "exit-code",
         {.launched = true, .launch = UNIT_LAUNCH_NOT_READ},
         UNIT_END_SETUP,
         226,
         0,
         false},
        {CLD_EXITED,
         LAUNCH_EXIT_NOT_FOUND,
         "exit-code",
         {.launched = true, .launch = UNIT_LAUNCH_FAILED},
         UNIT_END_SETUP,
         LAUNCH_EXIT_NOT_FOUND,
         0,
         false},
        {CLD_EXITED,
         LAUNCH_EXIT_NOT_FOUND,
         "exit-code",
         {.launched = true, .launch = UNIT_LAUNCH_DONE},
         UNIT_END_EXIT,
         LAUNCH_EXIT_NOT_FOUND,
         0,
         false},
        {CLD_EXITED,
         LAUNCH_EXIT_CHDIR,
         "exit-code",
         {.launched = true},
         UNIT_END_SETUP,
         LAUNCH_EXIT_CHDIR,
         0,
         false},
        {CLD_EXITED,
         LAUNCH_EXIT_CHDIR,
         "exit-code",
         {0},
         UNIT_END_EXIT,
         LAUNCH_EXIT_CHDIR,
         0,
         false},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct unit_state s = ended(rows[i].code, rows[i].status, rows[i].result);
        struct unit_exit ex;
        assert_true(unit_exit_decide(&s, &rows[i].d, &ex));
        if (ex.end != rows[i].end)
            fail_msg("row %zu: %s", i, unit_end_name(ex.end));
        assert_int_equal(ex.code, rows[i].exit_code);
        assert_int_equal(ex.sig, rows[i].sig);
        assert_int_equal(ex.kill_timed_out, rows[i].timed_out);
        assert_int_equal(ex.stopped, rows[i].d.stop_requested_usec != 0);
        assert_int_equal(ex.core, rows[i].code == CLD_DUMPED);
        assert_int_equal(ex.at, 1500 * NSEC_MSEC);
        assert_true(ex.text[0]);
    }
}

/* Programs of ours that run something else: ERRNO= and STATUS= of sd_notify(3). */
static void what_a_program_says_of_its_end_is_told(void **state)
{
    const struct unit_decide started = {.launched = true, .launch = UNIT_LAUNCH_DONE},
                             failed = {.launched = true, .launch = UNIT_LAUNCH_FAILED};
    struct unit_state s = ended(CLD_EXITED, 137, "exit-code");
    struct unit_exit ex;
    unit_state_set_u64(&s, "StatusErrno", ENOMEM);
    unit_state_set_str(&s, "StatusText", "OOM Killed: memory limit 5 MiB");
    unit_state_set_u64(&s, "MemoryMax", 64 << 20);
    assert_true(unit_exit_decide(&s, &started, &ex));
    assert_int_equal(ex.end, UNIT_END_OOM);
    assert_int_equal(ex.sig, SIGKILL);
    assert_string_equal(ex.text, "OOM Killed: memory limit 5 MiB");
    s = ended(CLD_EXITED, LAUNCH_EXIT_DRIVER, "exit-code");
    unit_state_set_u64(&s, "StatusErrno", EPERM);
    unit_state_set_str(&s, "StatusText", "not for you");
    assert_true(unit_exit_decide(&s, &failed, &ex));
    assert_int_equal(ex.end, UNIT_END_SETUP);
    assert_int_equal(ex.error, -EPERM);
    assert_string_equal(ex.text, "not for you");
}

static void the_limit_that_was_reached_is_told(void **state)
{
    const struct {
        uint64_t max;
        const char *text;
    } rows[] = {{208 << 20, "OOM Killed: memory limit 208 MiB"},
                {UINT64_MAX, "OOM Killed"},
                {0, "OOM Killed"}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct unit_state s = ended(CLD_KILLED, SIGKILL, "oom-kill");
        struct unit_exit ex;
        unit_state_set_u64(&s, "MemoryMax", rows[i].max);
        assert_true(unit_exit_decide(&s, &(struct unit_decide){.launched = true}, &ex));
        assert_int_equal(ex.end, UNIT_END_OOM);
        assert_string_equal(ex.text, rows[i].text);
    }
}

static void a_late_reserved_status_is_the_programs_own(void **state)
{
    struct unit_state s = ended(CLD_EXITED, LAUNCH_EXIT_EXEC, "exit-code");
    struct unit_exit ex;
    s.exit_wall_usec = s.start_wall_usec + 60 * 1000000;
    assert_true(unit_exit_decide(&s, &(struct unit_decide){.launched = true}, &ex));
    assert_int_equal(ex.end, UNIT_END_EXIT);
}

static void a_running_or_half_told_unit_is_not_done(void **state)
{
    struct unit_state s = {.loaded = true};
    struct unit_decide d = {.launched = true};
    struct unit_exit ex = {.end = UNIT_END_MAX};
    assert_false(unit_exit_decide(&s, &d, &ex));
    unit_state_set_u64(&s, "MainPID", 42);
    unit_state_set_str(&s, "ActiveState", "active");
    unit_state_set_str(&s, "Result", "success");
    assert_false(unit_exit_decide(&s, &d, &ex));
    unit_state_set_u64(&s, "ExecMainExitTimestampMonotonic", 5);
    assert_false(unit_exit_decide(&s, &d, &ex));
    assert_int_equal(ex.end, UNIT_END_MAX);
    unit_state_set_u64(&s, "ExecMainCode", CLD_EXITED);
    assert_true(unit_exit_decide(&s, &d, &ex));
    assert_int_equal(s.main_pid, 42);
}

static void a_vanished_unit_is_gone_and_says_whether_we_stopped_it(void **state)
{
    struct unit_state s = {0};
    struct unit_exit ex;
    assert_true(unit_exit_decide(&s, &(struct unit_decide){0}, &ex));
    assert_int_equal(ex.end, UNIT_END_GONE);
    assert_false(ex.stopped);
    assert_true(unit_exit_decide(&s, &(struct unit_decide){.stop_requested_usec = 1}, &ex));
    assert_true(ex.stopped);
}

/* The program exits at the monotonic time 7. */
static void an_exit_belongs_to_a_stop_that_began_before_it(void **state)
{
    struct unit_state s = ended(CLD_EXITED, 0, "success");
    struct unit_exit ex;
    assert_true(unit_exit_decide(&s, &(struct unit_decide){.stop_requested_usec = 8}, &ex));
    assert_false(ex.stopped);
    assert_true(unit_exit_decide(
        &s, &(struct unit_decide){.stop_requested_usec = 8, .has_job = true}, &ex));
    assert_true(ex.stopped_from_outside);
    unit_state_set_str(&s, "ActiveState", "active");
    assert_true(unit_exit_decide(&s, &(struct unit_decide){0}, &ex));
    assert_false(ex.stopped_from_outside);
    assert_true(unit_exit_decide(&s, &(struct unit_decide){.has_job = true}, &ex));
    assert_true(ex.stopped_from_outside);
    unit_state_set_str(&s, "ActiveState", "deactivating");
    assert_true(unit_exit_decide(&s, &(struct unit_decide){0}, &ex));
    assert_true(ex.stopped_from_outside);
}

/* Signals update the exit, but not what an earlier query has said about the unit. */
static void a_start_that_was_queued_is_no_stop(void **state)
{
    struct unit_state s = ended(CLD_EXITED, 0, "success");
    struct unit_exit ex;
    unit_state_set_str(&s, "ActiveState", "inactive");
    s.job = 5;
    assert_true(unit_exit_decide(&s, &(struct unit_decide){0}, &ex));
    assert_false(ex.stopped_from_outside);
}

static void an_inactive_unit_is_gone_only_if_no_job_waits_for_it(void **state)
{
    struct unit_state s = {.loaded = true, .active = "inactive", .sub = "dead", .job = 637};
    struct unit_exit ex;
    assert_false(unit_exit_decide(&s, &(struct unit_decide){0}, &ex));
    s.job = 0;
    assert_true(unit_exit_decide(&s, &(struct unit_decide){0}, &ex));
    assert_int_equal(ex.end, UNIT_END_GONE);
}

static void a_unit_without_a_process_failed_in_setup(void **state)
{
    struct unit_state s = {.loaded = true};
    struct unit_exit ex;
    unit_state_set_str(&s, "Result", "resources");
    unit_state_set_str(&s, "ActiveState", "failed");
    assert_true(unit_exit_decide(&s, &(struct unit_decide){0}, &ex));
    assert_int_equal(ex.end, UNIT_END_SETUP);
    assert_non_null(strstr(ex.text, "resources"));
}

static void properties_fill_the_state_and_unknown_ones_do_nothing(void **state)
{
    struct unit_state s = {0}, before;
    const uint8_t id[16] = {1, 2, 3};
    static const char field[] = "NOMAD_NODE_ID=0a1b2c3d-1111-2222-3333-4444deadbeef";
    assert_false(unit_state_has_invocation(&s));
    unit_state_set_bytes(&s, "InvocationID", id, sizeof(id));
    assert_true(unit_state_has_invocation(&s));
    unit_state_set_bytes(&s, "LogExtraFields", field, sizeof(field) - 1);
    assert_string_equal(UUID_Z(&s.node_id), "0a1b2c3d-1111-2222-3333-4444deadbeef");
    unit_state_set_str(&s, "LoadState", "loaded");
    assert_true(s.loaded);
    unit_state_set_str(&s, "LoadState", "bad-setting"); /* after a reload: still a unit */
    assert_true(s.loaded);
    before = s;
    unit_state_set_str(&s, "Nonsense", "x");
    unit_state_set_u64(&s, "Nonsense", 1);
    unit_state_set_bytes(&s, "InvocationID", id, 3);
    unit_state_set_bytes(&s, "LogExtraFields", "X=1", 3);
    assert_memory_equal(&s, &before, sizeof(s));
    unit_state_set_str(&s, "Result", "a-result-much-longer-than-there-is-room-for");
    assert_int_equal(strlen(s.result), sizeof(s.result) - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_way_to_end_is_told_apart),
        cmocka_unit_test(what_a_program_says_of_its_end_is_told),
        cmocka_unit_test(the_limit_that_was_reached_is_told),
        cmocka_unit_test(a_late_reserved_status_is_the_programs_own),
        cmocka_unit_test(a_running_or_half_told_unit_is_not_done),
        cmocka_unit_test(a_vanished_unit_is_gone_and_says_whether_we_stopped_it),
        cmocka_unit_test(an_exit_belongs_to_a_stop_that_began_before_it),
        cmocka_unit_test(a_start_that_was_queued_is_no_stop),
        cmocka_unit_test(an_inactive_unit_is_gone_only_if_no_job_waits_for_it),
        cmocka_unit_test(a_unit_without_a_process_failed_in_setup),
        cmocka_unit_test(properties_fill_the_state_and_unknown_ones_do_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
