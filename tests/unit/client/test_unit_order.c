// SPDX-License-Identifier: Apache-2.0
/* Tests the order of an allocation's records and its requests to systemd. The agent may die or lose
 * the system bus between any two of them. */
#include <errno.h>

#include "drivers/raw_exec.h"
#include "model/json.h"
#include "tests/unit/client/waiting_node.h"

static unsigned setups;

static nsec_t task_lifetime_cb(struct box *b, const struct unit_name_parts *task, int *ret_code)
{
    *ret_code = 0;
    return NSEC_MIN;
}

static void task_ended_cb(struct box *b, const struct unit_name_parts *task, int code)
{
}

static void enable_raw_exec(void)
{
    static const struct raw_exec_options options = {.enabled = true};
    static struct driver_info info = {.detected = true};
    w.env.config.host = (struct driver_host){
        .root = "", .systemd = true, .is_root = true, .own.settings = &options};
    omap_set(w.arena, &w.env.node->drivers, "raw_exec", &info);
}

/* Returns a new allocation whose task runs for a minute. No time has passed yet. */
static struct alloc_runner *add_batch_work(void)
{
    static const struct box_ops ops = {.task_lifetime = task_lifetime_cb, .ended = task_ended_cb};
    static const struct hook idle = {.name = "idle"};
    static const struct hook *const hooks[] = {&idle, NULL};
    struct task *task = w.group->tasks.items[0];
    struct alloc_runner *runner = NULL;
    w.box.ops = &ops;
    enable_raw_exec();
    w.env.task_hooks = w.env.alloc_hooks = hooks;
    w.job->type = JOB_BATCH;
    assert_int_equal(
        val_from_json_exact(w.arena, str_of("{\"command\":\"/bin/true\"}"), &task->config, NULL),
        0);
    assert_int_equal(alloc_runner_new(&w.allocs, store(A, ALLOC_RUN, ALLOC_PENDING), &runner), 0);
    allocs_schedule(&w.allocs, runner);
    return runner;
}

static void run_until_systemd_gets_a_request(void)
{
    while (list_empty(&w.box.requests))
        assert_true(venv_step(&w.clock));
}

static const struct task_record *read_task_record(bool after_power_cut)
{
    struct alloc_record *record = NULL;
    struct err err;
    assert_int_equal(w.box.records.n, 1);
    const struct box_record *file = &w.box.records.items[0];
    const struct str bytes = buf_str(after_power_cut ? &file->durable : &file->written);
    assert_int_equal(records_decode(w.arena, bytes, &record, &err), 0);
    return record->tasks.items[0];
}

static void a_unit_is_recorded_before_it_is_started(void **state)
{
    const struct task_runner *task = add_batch_work()->ctx.tasks;
    run_until_systemd_gets_a_request();
    assert_int_equal(task->fsm.state, TFS_STARTING);
    assert_string_equal(nonull(read_task_record(false)->unit), task_runner_unit(task).z);
}

static void an_exit_is_on_disk_before_the_unit_is_reaped(void **state)
{
    const struct task_runner *task = add_batch_work()->ctx.tasks;
    pass(10 * NSEC_SEC);
    assert_int_equal(task->fsm.state, TFS_RUNNING);
    run_until_systemd_gets_a_request();
    assert_int_equal(read_task_record(true)->fsm_state, TFS_DEAD);
}

static void no_task_starts_before_the_units_have_been_listed(void **state)
{
    w.allocs.units_known = false;
    struct alloc_runner *runner = add_batch_work();
    pass(10 * NSEC_SEC);
    assert_false(box_runs_alloc(&w.box, &runner->ctx.id));
    w.allocs.units_known = true;
    allocs_schedule(&w.allocs, runner);
    pass(10 * NSEC_SEC);
    assert_true(box_runs_alloc(&w.box, &runner->ctx.id));
}

static int lose_bus_once(void *runner, struct hook_failure *failure)
{
    return setups++ ? 0 : -ECONNRESET;
}

static int undo_slowly(void *runner, struct err *err)
{
    return HOOK_WAITS;
}

static void a_setup_that_lost_the_bus_is_repeated_after_it_has_been_undone(void **state)
{
    static const struct hook slice = {
        .name = "slice", .per_attempt = true, .begin = lose_bus_once, .undo = undo_slowly};
    static const struct hook *const hooks[] = {&slice, NULL};
    w.env.alloc_hooks = hooks;
    struct alloc_runner *runner = run_here(A);
    assert_int_equal(setups, 1);
    hooks_complete(&runner->hooks, 0, NULL);
    pass(NSEC_SEC);
    assert_int_equal(setups, 2);
    assert_true(alloc_runner_is_set_up(runner));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_unit_is_recorded_before_it_is_started),
        TEST(an_exit_is_on_disk_before_the_unit_is_reaped),
        TEST(no_task_starts_before_the_units_have_been_listed),
        TEST(a_setup_that_lost_the_bus_is_repeated_after_it_has_been_undone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
