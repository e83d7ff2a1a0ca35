// SPDX-License-Identifier: Apache-2.0
/* The end and the removal of an allocation, on a simulated machine. */
#include "client/alloc/alloc_runner.h"
#include "tests/sim/host/box.h"
#include "tests/support/server/venv.h"
#include "tests/unit/cmocka_all.h"

static const struct client_settings settings;

static struct world {
    struct venv clock;
    struct box box;
    struct client_env env;
    struct allocs allocs;
    unsigned undone, undone_too_early, freed;
} w;

/* This hook never completes, so the task does not start. */
static int begin_hook(void *runner, struct hook_failure *failure)
{
    return HOOK_WAITS;
}

static void cancel_hook(void *runner)
{
}

/* Only the record of the allocation's end is synced to the disk in this test. */
static int undo_hook(void *runner, struct err *err)
{
    w.undone++;
    w.undone_too_early += w.box.records.n == 0 || w.box.records.items[0].durable.n == 0;
    return 0;
}

static void ignore_runner_cb(struct alloc_runner *runner)
{
}

static void ignore_pass_cb(struct allocs *allocs)
{
}

static void bus_up_cb(void *user)
{
}

static void freed_cb(struct client_env *env)
{
    w.freed++;
}

static int set_up(void **state)
{
    static const struct hook hook = {.name = "hook",
                                     .per_attempt = true,
                                     .begin = begin_hook,
                                     .cancel = cancel_hook,
                                     .undo = undo_hook};
    static const struct hook *const alloc_hooks[] = {&hook, NULL}, *const task_hooks[] = {NULL};
    static const struct box_ops box_ops = {0};
    static const struct units_ops units_ops = {.relist_cb = bus_up_cb};
    static const struct env_ops env_ops = {.disk_freed = freed_cb};
    static const struct allocs_ops allocs_ops = {.pass_done = ignore_pass_cb,
                                                 .changed = ignore_runner_cb,
                                                 .rebalance = ignore_runner_cb,
                                                 .reconciled = ignore_runner_cb,
                                                 .release = ignore_runner_cb};
    struct err err;
    w = (struct world){.env = {.config = {.settings = &settings,
                                          .alloc_dir = "/nonexistent",
                                          .run_dir = "/nonexistent"},
                               .ops = &env_ops,
                               .task_hooks = task_hooks,
                               .alloc_hooks = alloc_hooks}};
    venv_init(&w.clock, 1, 1000 * NSEC_HOUR, NULL, 0);
    box_init(&w.box, &w.clock.env, &box_ops, 1, 0);
    box_enter(&w.box);
    assert_int_equal(units_create(NULL, &units_ops, NULL, &w.env.units), 0);
    assert_int_equal(record_store_create(NULL, "/nonexistent", &w.env.store, &err), 0);
    assert_int_equal(allocs_init(&w.allocs, &w.env, &allocs_ops), 0);
    w.allocs.units_known = true;
    return 0;
}

static int tear_down(void **state)
{
    while (!list_empty(&w.allocs.all))
        alloc_runner_free(list_item(w.allocs.all.next, struct alloc_runner, node));
    allocs_free(&w.allocs);
    record_store_free(w.env.store);
    units_free(w.env.units);
    box_free(&w.box);
    box_enter(NULL);
    venv_free(&w.clock);
    return 0;
}

/* The group has a task "main", and after it `second` unless that is NULL. */
static struct alloc_runner *add_allocation_with(struct task *second)
{
    cleanup_arena struct arena *arena = arena_new(0);
    struct allocation *alloc = model_new(&allocation_schema, arena);
    struct task_group *group = model_new(&task_group_schema, arena);
    struct task *task = model_new(&task_schema, arena);
    struct alloc_runner *runner = NULL;
    task->name = "main";
    task->driver = "raw_exec";
    group->name = "g";
    objs_add(arena, &group->tasks, task);
    if (second)
        objs_add(arena, &group->tasks, second);
    alloc->id.b[0] = 1;
    alloc->task_group = group->name;
    alloc->job = model_new(&job_schema, arena);
    objs_add(arena, &alloc->job->task_groups, group);
    assert_int_equal(alloc_runner_new(&w.allocs, alloc, &runner), 0);
    return runner;
}

static struct alloc_runner *add_allocation(void)
{
    return add_allocation_with(NULL);
}

/* The allocation is set up at once, but the hook of each task waits for ever. */
static struct alloc_runner *add_allocation_with_poststop(void)
{
    struct task task = {
        .name = "last", .driver = "raw_exec", .lifecycle = &(struct lifecycle){.hook = "poststop"}};
    static const struct hook idle = {.name = "idle"};
    static const struct hook *const idle_hooks[] = {&idle, NULL};
    w.env.task_hooks = w.env.alloc_hooks;
    w.env.alloc_hooks = idle_hooks;
    struct alloc_runner *runner = add_allocation_with(&task);
    venv_run(&w.clock, w.clock.now + NSEC_SEC);
    return runner;
}

static void stop(struct alloc_runner *runner)
{
    runner->ctx.alloc->desired_status = ALLOC_STOP;
    alloc_runner_changed(runner);
}

static void a_poststop_task_that_cannot_start_fails_after_a_stop(void **state)
{
    struct alloc_runner *runner = add_allocation_with_poststop();
    const struct task_runner *last = &runner->ctx.tasks[1];
    venv_run(&w.clock, w.clock.now + NSEC_HOUR);
    stop(runner);
    venv_run(&w.clock, w.clock.now + 110 * NSEC_SEC);
    assert_int_equal(last->fsm.state, TFS_SETUP);
    venv_run(&w.clock, w.clock.now + 20 * NSEC_SEC);
    assert_true(alloc_runner_is_done(runner) && last->status.head.failed);
}

static void a_poststop_task_that_cannot_start_does_not_prevent_the_removal(void **state)
{
    alloc_runner_remove(add_allocation_with_poststop());
    venv_run(&w.clock, w.clock.now + 3 * NSEC_MIN);
    assert_true(w.undone > 0);
    assert_int_equal(w.freed, 1);
}

static void a_poststop_task_does_not_wait_for_ever_for_the_setup_of_its_allocation(void **state)
{
    struct task task = {
        .name = "last", .driver = "raw_exec", .lifecycle = &(struct lifecycle){.hook = "poststop"}};
    alloc_runner_remove(add_allocation_with(&task));
    venv_run(&w.clock, w.clock.now + 3 * NSEC_MIN);
    assert_int_equal(w.freed, 1);
}

static void no_poststop_task_begins_after_max_run_duration(void **state)
{
    struct alloc_runner *runner = add_allocation_with_poststop();
    runner->job->job->type = JOB_BATCH;
    ((struct task_group *)runner->job->job->task_groups.items[0])->max_run_duration = NSEC_MIN;
    alloc_runner_changed(runner);
    venv_run(&w.clock, w.clock.now + 70 * NSEC_SEC);
    assert_true(runner->timed_out && alloc_runner_is_done(runner));
    assert_int_equal(runner->client_status, ALLOC_COMPLETE);
}

/* Otherwise an agent that is killed in between would start the task without its network. */
static void nothing_is_torn_down_before_the_end_is_on_disk(void **state)
{
    struct alloc_runner *runner = add_allocation();
    venv_run(&w.clock, w.clock.now + NSEC_SEC);
    alloc_runner_remove(runner);
    venv_run(&w.clock, w.clock.now + NSEC_MIN);
    assert_true(w.undone > 0);
    assert_int_equal(w.undone_too_early, 0);
    assert_int_equal(w.freed, 1);
}

static void an_allocation_is_removed_although_its_end_cannot_be_written(void **state)
{
    struct alloc_runner *runner = add_allocation();
    venv_run(&w.clock, w.clock.now + NSEC_SEC);
    w.box.failure_rate = 1000;
    alloc_runner_remove(runner);
    venv_run(&w.clock, w.clock.now + NSEC_MIN);
    assert_int_equal(w.freed, 1);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_poststop_task_that_cannot_start_fails_after_a_stop),
        TEST(a_poststop_task_that_cannot_start_does_not_prevent_the_removal),
        TEST(a_poststop_task_does_not_wait_for_ever_for_the_setup_of_its_allocation),
        TEST(no_poststop_task_begins_after_max_run_duration),
        TEST(nothing_is_torn_down_before_the_end_is_on_disk),
        TEST(an_allocation_is_removed_although_its_end_cannot_be_written),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
