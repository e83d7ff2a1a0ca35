// SPDX-License-Identifier: Apache-2.0
/* A replacement waits for the allocation that it replaces. The machine is simulated, and the
 * servers are a mock that knows a few allocations and one other node. */
#include "client/alloc/alloc_runner.h"
#include "model/migration.h"
#include "rpc/messages.h"
#include "rpc/messages_alloc.h"
#include "rpc/messages_node.h"
#include "tests/sim/host/box.h"
#include "tests/support/server/venv.h"
#include "tests/unit/cmocka_all.h"

static const struct client_settings settings;

enum { A = 1, B, C, D, ALLOCS_MAX };

static struct world {
    struct venv clock;
    struct box box;
    struct client_env env;
    struct allocs allocs;
    struct arena *arena;
    struct job *job;
    struct task_group *group;
    /* The servers' side: */
    struct allocation *stored[ALLOCS_MAX];
    struct node *other_node;
    uint64_t index;
    int error; /* Every query fails with this code, unless it is 0. */
    struct rpc_call *call;
    client_call_cb cb;
    void *user;
    nsec_t call_ends_at;
    unsigned queries, blocking_queries;
    /* This allocation's teardown waits until the test ends it. */
    const struct alloc_runner *slow;
} w;

/* --- the servers --- */

static struct rpc_call *begin_call(struct client *c, const char *method)
{
    static const struct rpc_method get_alloc = {.name = "Alloc.GetAlloc"},
                                   get_node = {.name = "Node.GetNode"};
    struct rpc_call *call = arena_new_of(w.arena, struct rpc_call);
    const bool is_alloc = streq(method, get_alloc.name);
    call->method = is_alloc ? &get_alloc : &get_node;
    call->args = model_new(is_alloc ? &alloc_args_schema : &node_args_schema, w.arena);
    call->reply = model_new(is_alloc ? &alloc_reply_schema : &node_reply_schema, w.arena);
    return call;
}

static bool send_call(struct client *c, struct rpc_call *call, client_call_cb cb, void *user)
{
    const struct rpc_common *common = call->args;
    assert_null(w.call);
    assert_false(common->allow_stale);
    w.call = call;
    w.cb = cb;
    w.user = user;
    w.call_ends_at = w.clock.now + common->max_query_time;
    w.queries++;
    w.blocking_queries += common->min_query_index != 0;
    return true;
}

static void drop_call(struct rpc_call *call)
{
    w.call = NULL;
}

static void respond(void)
{
    struct rpc_call *call = w.call;
    const struct alloc_args *args = call->args;
    if (w.error) {
        call->code = err_set(&call->err, w.error, "error %d", w.error);
    } else if (streq(call->method->name, "Node.GetNode")) {
        ((struct node_reply *)call->reply)->node = w.other_node;
    } else if (args->c.min_query_index >= w.index && w.clock.now < w.call_ends_at) {
        return;
    } else {
        *(struct alloc_reply *)call->reply =
            (struct alloc_reply){.m.index = w.index, .alloc = w.stored[args->alloc_id.b[0]]};
    }
    w.call = NULL;
    w.cb(NULL, call, w.user);
}

static void pass(nsec_t time)
{
    for (const nsec_t end = w.clock.now + time; w.clock.now < end;) {
        venv_run(&w.clock, w.clock.now + 100 * NSEC_MSEC);
        if (w.call)
            respond();
    }
}

/* Stores an allocation that replaces the one with the number before it. */
static struct allocation *store(unsigned number, int32_t desired, int32_t status)
{
    struct allocation *a = w.stored[number] = model_new(&allocation_schema, w.arena);
    struct task_state *state = model_new(&task_state_schema, w.arena);
    a->id.b[0] = (uint8_t)number;
    a->previous_allocation.b[0] = (uint8_t)(number - 1);
    a->node_name = "other";
    a->job = w.job;
    a->task_group = w.group->name;
    a->desired_status = desired;
    a->client_status = status;
    a->modify_index = a->alloc_modify_index = ++w.index;
    state->started_at = number == A;
    omap_set(w.arena, &a->task_states, "main", state);
    return a;
}

/* --- this node --- */

/* Tasks get no further than this hook. */
static int begin_task_hook(void *runner, struct hook_failure *failure)
{
    return HOOK_WAITS;
}

static void cancel_task_hook(void *runner)
{
}

static int undo_alloc_hook(void *runner, struct err *err)
{
    return runner == w.slow ? HOOK_WAITS : 0;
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
}

static nsec_t passing_since_cb(const struct alloc_runner *runner)
{
    return 1;
}

static void describe_job(void)
{
    struct task *task = model_new(&task_schema, w.arena);
    task->name = "main";
    task->driver = "raw_exec";
    w.group = model_new(&task_group_schema, w.arena);
    w.group->name = "g";
    objs_add(w.arena, &w.group->tasks, task);
    w.job = model_new(&job_schema, w.arena);
    w.job->type = JOB_SERVICE;
    objs_add(w.arena, &w.job->task_groups, w.group);
}

static int set_up(void **state)
{
    static const struct hook task_hook = {.name = "task",
                                          .begin = begin_task_hook,
                                          .cancel = cancel_task_hook},
                             alloc_hook = {
                                 .name = "alloc", .per_attempt = true, .undo = undo_alloc_hook};
    static const struct hook *const alloc_hooks[] = {&hook_alloc_data, &alloc_hook, NULL},
                                    *const task_hooks[] = {&task_hook, NULL};
    static const struct box_ops box_ops = {0};
    static const struct units_ops units_ops = {.relist_cb = bus_up_cb};
    static const struct env_ops env_ops = {.disk_freed = freed_cb};
    static const struct client_call_ops calls = {begin_call, send_call, drop_call};
    static const struct allocs_ops allocs_ops = {.pass_done = ignore_pass_cb,
                                                 .changed = ignore_runner_cb,
                                                 .rebalance = ignore_runner_cb,
                                                 .reconciled = ignore_runner_cb,
                                                 .passing_since = passing_since_cb,
                                                 .release = ignore_runner_cb};
    struct err err;
    w = (struct world){.arena = arena_new(0),
                       .env = {.config = {.settings = &settings,
                                          .alloc_dir = "/nonexistent",
                                          .run_dir = "/nonexistent"},
                               .ops = &env_ops,
                               .calls = &calls,
                               .task_hooks = task_hooks,
                               .alloc_hooks = alloc_hooks}};
    describe_job();
    w.other_node = model_new(&node_schema, w.arena);
    w.other_node->status = NODE_READY;
    w.env.node_id.b[0] = 1; /* The stored allocations have another node. */
    venv_init(&w.clock, 1, 1000 * NSEC_HOUR, NULL, 0);
    box_init(&w.box, &w.clock.env, &box_ops, 1, 0);
    box_enter(&w.box);
    assert_int_equal(units_create(NULL, &units_ops, NULL, &w.env.units), 0);
    assert_int_equal(record_store_create(NULL, "/nonexistent", &w.env.store, &err), 0);
    assert_int_equal(allocs_init(&w.allocs, &w.env, &allocs_ops), 0);
    w.allocs.units_known = true;
    pass(NSEC_SEC);
    return 0;
}

static int tear_down(void **state)
{
    list_for_each_safe (it, &w.allocs.all)
        alloc_runner_free(list_item(it, struct alloc_runner, node));
    assert_null(w.call);
    allocs_free(&w.allocs);
    record_store_free(w.env.store);
    units_free(w.env.units);
    box_free(&w.box);
    box_enter(NULL);
    venv_free(&w.clock);
    arena_free(w.arena);
    return 0;
}

static struct alloc_runner *run_here(unsigned number)
{
    struct alloc_runner *runner = NULL;
    assert_int_equal(alloc_runner_new(&w.allocs, store(number, ALLOC_RUN, ALLOC_PENDING), &runner),
                     0);
    allocs_schedule(&w.allocs, runner);
    pass(2 * NSEC_SEC);
    return runner;
}

static void stop_here(struct alloc_runner *runner, int32_t status)
{
    alloc_runner_update(runner, store(runner->ctx.id.b[0], ALLOC_STOP, status));
    pass(NSEC_SEC);
}

/* Returns A, which has started on this node and whose teardown lasts until hooks_complete(). */
static struct alloc_runner *run_slow_predecessor_here(void)
{
    struct alloc_runner *runner = run_here(A);
    runner->ctx.tasks[0].status.head.started_at = now_wall();
    store(A, ALLOC_RUN, ALLOC_RUNNING);
    w.slow = runner;
    return runner;
}

static size_t count_events(struct alloc_runner *runner, const char *text)
{
    const struct task_state *state = task_status_copy(&runner->ctx.tasks[0].status, w.arena);
    size_t n = 0;
    OBJS_FOR (const struct task_event, e, state->events)
        n += strstr(nonull(e->display_message), text) != NULL;
    return n;
}

/* --- a predecessor on another node --- */

static void a_replacement_waits_until_its_predecessor_has_ended(void **state)
{
    store(A, ALLOC_STOP, ALLOC_RUNNING);
    struct alloc_runner *b = run_here(B);
    pass(20 * NSEC_SEC);
    assert_true(alloc_runner_awaits_setup(b));
    assert_int_equal(w.blocking_queries, 1);
    pass(NSEC_HOUR);
    assert_true(alloc_runner_awaits_setup(b));
    assert_int_equal(count_events(b, "previous allocation 01000000 on node other to stop"), 1);
    store(A, ALLOC_STOP, ALLOC_COMPLETE);
    pass(NSEC_SEC);
    assert_false(alloc_runner_awaits_setup(b));
    assert_null(w.call);
}

static void no_query_blocks_for_a_predecessor_that_is_not_stopping(void **state)
{
    static const int32_t cases[][2] = {{ALLOC_STOP, ALLOC_COMPLETE}, {ALLOC_RUN, ALLOC_FAILED},
                                       {ALLOC_STOP, ALLOC_LOST},     {ALLOC_STOP, ALLOC_UNKNOWN},
                                       {ALLOC_RUN, ALLOC_UNKNOWN},   {ALLOC_RUN, ALLOC_RUNNING}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        store(A, cases[i][0], cases[i][1]);
        struct alloc_runner *b = run_here(B);
        assert_false(alloc_runner_awaits_setup(b));
        assert_int_equal(count_events(b, ALLOC_AWAITS_PREVIOUS), 0);
        alloc_runner_free(b);
    }
    assert_int_equal(w.queries, ARRAY_LEN(cases));
    assert_int_equal(w.blocking_queries, 0);
}

static struct alloc_runner *wait_for_a(void)
{
    store(A, ALLOC_STOP, ALLOC_RUNNING);
    struct alloc_runner *b = run_here(B);
    assert_true(alloc_runner_awaits_setup(b));
    return b;
}

static void the_wait_ends_when_the_servers_forget_the_predecessor(void **state)
{
    struct alloc_runner *b = wait_for_a();
    w.stored[A] = NULL;
    w.index++;
    pass(NSEC_SEC);
    assert_false(alloc_runner_awaits_setup(b));
}

static void the_wait_ends_when_a_restore_takes_the_stop_back(void **state)
{
    struct alloc_runner *b = wait_for_a();
    store(A, ALLOC_RUN, ALLOC_RUNNING);
    pass(NSEC_SEC);
    assert_false(alloc_runner_awaits_setup(b));
}

/* A held node is one of too many that fell silent together, and its work counts as running. */
static void the_wait_ends_when_the_node_is_lost_although_nobody_marks_the_allocation(void **state)
{
    struct alloc_runner *b = wait_for_a();
    w.other_node->status = NODE_DOWN;
    w.other_node->held = true;
    pass(5 * NSEC_MIN);
    assert_true(alloc_runner_awaits_setup(b));
    w.other_node->held = false;
    pass(NSEC_MIN);
    assert_false(alloc_runner_awaits_setup(b));
}

static void the_wait_ends_when_the_node_is_purged(void **state)
{
    struct alloc_runner *b = wait_for_a();
    w.other_node = NULL;
    pass(NSEC_MIN);
    assert_false(alloc_runner_awaits_setup(b));
}

static void the_wait_outlasts_servers_that_are_away(void **state)
{
    struct alloc_runner *b = wait_for_a();
    w.error = 500;
    pass(NSEC_HOUR);
    assert_true(alloc_runner_awaits_setup(b));
    assert_int_equal(count_events(b, "whose status cannot be read: error 500"), 1);
    store(A, ALLOC_STOP, ALLOC_COMPLETE);
    w.error = 0;
    pass(5 * NSEC_SEC);
    assert_false(alloc_runner_awaits_setup(b));
}

static void servers_that_refuse_the_query_delay_the_start_by_a_minute(void **state)
{
    struct alloc_runner *b = wait_for_a();
    w.error = 403;
    pass(50 * NSEC_SEC);
    assert_true(alloc_runner_awaits_setup(b));
    pass(20 * NSEC_SEC);
    assert_false(alloc_runner_awaits_setup(b));
    assert_int_equal(count_events(b, "01000000 may still run"), 1);
}

static void servers_that_have_lost_their_state_do_not_end_the_wait(void **state)
{
    struct alloc_runner *b = wait_for_a();
    w.env.servers_in_doubt = true;
    w.error = 403;
    pass(2 * NSEC_MIN);
    assert_true(alloc_runner_awaits_setup(b));
    w.error = 0;
    w.stored[A] = NULL;
    pass(2 * NSEC_MIN);
    assert_true(alloc_runner_awaits_setup(b));
    w.env.servers_in_doubt = false;
    pass(5 * NSEC_SEC);
    assert_false(alloc_runner_awaits_setup(b));
}

static void a_replacement_that_is_stopped_waits_no_longer(void **state)
{
    struct alloc_runner *b = wait_for_a();
    stop_here(b, ALLOC_PENDING);
    assert_true(alloc_runner_is_gone(b));
    assert_null(w.call);
}

/* --- clocks --- */

static void the_wait_does_not_count_for_the_healthy_deadline(void **state)
{
    struct alloc_runner *b = wait_for_a();
    pass(10 * NSEC_MIN);
    store(A, ALLOC_STOP, ALLOC_COMPLETE);
    pass(4 * NSEC_MIN);
    assert_int_equal(b->health, TRI_UNSET);
    pass(2 * NSEC_MIN);
    assert_int_equal(b->health, false);
}

static void the_wait_does_not_count_for_max_run_duration(void **state)
{
    w.job->type = JOB_BATCH;
    w.group->max_run_duration = NSEC_MIN;
    struct alloc_runner *b = wait_for_a();
    pass(10 * NSEC_MIN);
    store(A, ALLOC_STOP, ALLOC_COMPLETE);
    pass(50 * NSEC_SEC);
    assert_false(b->timed_out);
    pass(20 * NSEC_SEC);
    assert_true(b->timed_out);
}

/* --- restarts of the agent --- */

static struct alloc_runner *restart_agent(struct alloc_runner *runner, nsec_t downtime)
{
    struct alloc_record *record;
    struct err err;
    const struct buf *bytes = &w.box.records.items[0].written;
    assert_int_equal(records_decode(w.arena, str_n(bytes->p, bytes->n), &record, &err), 0);
    alloc_runner_free(runner);
    pass(downtime);
    assert_int_equal(alloc_runner_from_record(&w.allocs, record, &runner), 0);
    allocs_schedule(&w.allocs, runner);
    pass(2 * NSEC_SEC);
    return runner;
}

static void a_new_agent_continues_the_wait(void **state)
{
    struct alloc_runner *b = restart_agent(wait_for_a(), NSEC_SEC);
    assert_true(alloc_runner_awaits_setup(b));
    store(A, ALLOC_STOP, ALLOC_COMPLETE);
    b = restart_agent(b, 10 * NSEC_MIN);
    assert_false(alloc_runner_awaits_setup(b));
    assert_int_equal(b->health, TRI_UNSET);
}

static void an_allocation_that_has_started_needs_no_servers_to_be_set_up_again(void **state)
{
    store(A, ALLOC_RUN, ALLOC_RUNNING);
    struct alloc_runner *b = run_here(B);
    b->ctx.tasks[0].status.head.started_at = now_wall();
    alloc_runner_changed(b);
    pass(NSEC_SEC);
    w.error = 500;
    assert_false(alloc_runner_awaits_setup(restart_agent(b, NSEC_SEC)));
}

/* --- chains, and predecessors on this node --- */

static void assert_waits_for_remote_a(struct alloc_runner *c)
{
    pass(NSEC_MIN);
    assert_true(alloc_runner_awaits_setup(c));
    assert_int_equal(count_events(c, "previous allocation 01000000"), 1);
    store(A, ALLOC_STOP, ALLOC_COMPLETE);
    pass(NSEC_SEC);
    assert_false(alloc_runner_awaits_setup(c));
}

static void the_wait_continues_past_a_remote_predecessor_that_never_started(void **state)
{
    store(A, ALLOC_STOP, ALLOC_RUNNING);
    store(B, ALLOC_STOP, ALLOC_PENDING);
    struct alloc_runner *c = run_here(C);
    store(B, ALLOC_STOP, ALLOC_COMPLETE);
    assert_waits_for_remote_a(c);
}

static void the_wait_continues_past_a_lost_predecessor_that_never_started(void **state)
{
    store(A, ALLOC_STOP, ALLOC_RUNNING);
    store(B, ALLOC_STOP, ALLOC_LOST);
    assert_waits_for_remote_a(run_here(C));
}

static void the_wait_continues_past_a_local_predecessor_that_never_started(void **state)
{
    struct alloc_runner *b = wait_for_a();
    stop_here(b, ALLOC_PENDING);
    struct alloc_runner *c = run_here(C);
    assert_true(alloc_runner_is_needed(b));
    assert_waits_for_remote_a(c);
}

static void assert_waits_for_local_a(struct alloc_runner *a, struct alloc_runner *replacement)
{
    pass(NSEC_MIN);
    assert_true(alloc_runner_awaits_setup(replacement));
    assert_int_equal(count_events(replacement, "previous allocation 01000000"), 1);
    hooks_complete(&a->hooks, 0, NULL);
    pass(NSEC_SEC);
    assert_false(alloc_runner_awaits_setup(replacement));
}

static void a_local_predecessor_is_awaited_without_the_servers(void **state)
{
    struct alloc_runner *a = run_slow_predecessor_here();
    stop_here(a, ALLOC_RUNNING);
    assert_waits_for_local_a(a, run_here(B));
    assert_int_equal(w.queries, 0);
}

static void a_chain_leads_back_to_this_node_whatever_the_servers_believe(void **state)
{
    struct alloc_runner *a = run_slow_predecessor_here();
    store(A, ALLOC_STOP, ALLOC_LOST);
    store(B, ALLOC_STOP, ALLOC_COMPLETE);
    struct alloc_runner *c = run_here(C);
    stop_here(a, ALLOC_LOST);
    assert_waits_for_local_a(a, c);
}

static void the_victim_of_a_predecessor_is_awaited_only_while_its_room_is_needed(void **state)
{
    struct allocated_resources size = {.shared = &(struct allocated_shared){.disk_mb = 100}};
    struct node_disk disk = {.mb = 199};
    w.env.node = &(struct node){.resources = &(struct node_resources){.disk = &disk}};
    struct alloc_runner *runners[ALLOCS_MAX];
    for (unsigned i = A; i <= C; i++) {
        struct allocation *x = store(i, i == B ? ALLOC_STOP : ALLOC_RUN, ALLOC_PENDING);
        x->name = i == A ? "victim" : "web";
        x->resources = &size;
        if (i == B) {
            x->previous_allocation = (struct uuid){{0}};
            x->preempted_allocations = (struct uuids){&w.stored[A]->id, 1};
        }
        assert_int_equal(alloc_runner_new(&w.allocs, x, &runners[i]), 0);
        allocs_schedule(&w.allocs, runners[i]);
        pass(2 * NSEC_SEC);
    }
    assert_true(alloc_runner_awaits_setup(runners[C]));
    disk.mb = 200;
    hooks_retry(&runners[C]->hooks);
    pass(NSEC_SEC);
    w.env.node = NULL;
    assert_false(alloc_runner_awaits_setup(runners[C]));
}

/* Runs an allocation without a predecessor on a node with 1,000 MB of disk space. All have the same
 * name, and all but A were given the room of A, which is slow to stop. Returns whether it waits. */
static bool waits_for_room(unsigned number, int64_t disk_mb)
{
    static struct node_disk disk = {.mb = 1000};
    static struct node_resources capacity = {.disk = &disk};
    static struct node node = {.resources = &capacity};
    struct allocation *x = store(number, ALLOC_RUN, ALLOC_PENDING);
    struct allocated_shared shared = {.disk_mb = disk_mb,
                                      .awaited = {&w.stored[A]->id, number != A}};
    struct alloc_runner *runner;
    w.env.node = &node;
    x->previous_allocation = (struct uuid){{0}};
    x->resources = model_copy(&allocated_resources_schema, w.arena,
                              &(struct allocated_resources){.shared = &shared});
    assert_int_equal(alloc_runner_new(&w.allocs, x, &runner), 0);
    allocs_schedule(&w.allocs, runner);
    pass(2 * NSEC_SEC);
    if (number == A) {
        w.slow = runner;
        x->desired_status = ALLOC_STOP;
        x->modify_index = x->alloc_modify_index = ++w.index;
        alloc_runner_update(runner, x);
        pass(NSEC_SEC);
    }
    return alloc_runner_awaits_setup(runner);
}

static void an_allocation_that_fits_before_and_after_an_exchange_does_not_wait_for_it(void **state)
{
    assert_false(waits_for_room(A, 600));
    assert_true(waits_for_room(B, 700));
    assert_false(waits_for_room(C, 200));
    assert_true(waits_for_room(D, 150)); /* It fits now, but not once B has started. */
}

static void several_allocations_share_the_room_that_they_wait_for(void **state)
{
    assert_false(waits_for_room(A, 800));
    assert_true(waits_for_room(B, 400));
    assert_true(waits_for_room(C, 400));
    assert_false(waits_for_room(D, 200));
}

static void a_local_predecessor_is_awaited_before_its_stop_has_arrived(void **state)
{
    struct alloc_runner *a = run_slow_predecessor_here();
    store(A, ALLOC_STOP, ALLOC_RUNNING);
    struct alloc_runner *b = run_here(B);
    stop_here(a, ALLOC_RUNNING);
    assert_waits_for_local_a(a, b);
}

/* The scheduler stops it only when the replacement is healthy. */
static void a_local_predecessor_that_is_to_run_on_is_not_awaited(void **state)
{
    run_slow_predecessor_here();
    assert_false(alloc_runner_awaits_setup(run_here(B)));
}

static void a_sticky_disk_is_not_taken_from_an_allocation_that_runs_on(void **state)
{
    w.group->ephemeral_disk = model_new(&ephemeral_disk_schema, w.arena);
    w.group->ephemeral_disk->sticky = true;
    struct alloc_runner *a = run_slow_predecessor_here();
    assert_true(alloc_runner_awaits_setup(run_here(B)));
    assert_false(a->data_taken);
}

/* --- disks that migrate --- */

static struct alloc_runner *replace_lost_allocation_with_a_disk(int32_t node_status)
{
    w.group->ephemeral_disk = model_new(&ephemeral_disk_schema, w.arena);
    w.group->ephemeral_disk->migrate = true;
    w.other_node->status = node_status;
    store(A, ALLOC_STOP, ALLOC_LOST);
    return run_here(B);
}

static void a_disk_is_given_up_while_its_node_is_away(void **state)
{
    struct alloc_runner *b = replace_lost_allocation_with_a_disk(NODE_DISCONNECTED);
    assert_false(alloc_runner_awaits_setup(b));
    assert_int_equal(count_events(b, ALLOC_WITHOUT_DATA), 1);
}

/* Every transfer fails in this test, because the servers have sent no token. */
static void a_disk_is_requested_from_a_node_that_is_back(void **state)
{
    struct alloc_runner *b = replace_lost_allocation_with_a_disk(NODE_READY);
    pass(NSEC_MIN);
    assert_true(alloc_runner_awaits_setup(b));
    assert_int_equal(count_events(b, "Cannot take over the data"), 1);
    pass(MOVE_RETRY_TIME);
    assert_false(alloc_runner_awaits_setup(b));
    assert_int_equal(b->health, TRI_UNSET);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_replacement_waits_until_its_predecessor_has_ended),
        TEST(no_query_blocks_for_a_predecessor_that_is_not_stopping),
        TEST(the_wait_ends_when_the_servers_forget_the_predecessor),
        TEST(the_wait_ends_when_a_restore_takes_the_stop_back),
        TEST(the_wait_ends_when_the_node_is_lost_although_nobody_marks_the_allocation),
        TEST(the_wait_ends_when_the_node_is_purged),
        TEST(the_wait_outlasts_servers_that_are_away),
        TEST(servers_that_have_lost_their_state_do_not_end_the_wait),
        TEST(servers_that_refuse_the_query_delay_the_start_by_a_minute),
        TEST(a_replacement_that_is_stopped_waits_no_longer),
        TEST(the_wait_does_not_count_for_the_healthy_deadline),
        TEST(the_wait_does_not_count_for_max_run_duration),
        TEST(a_new_agent_continues_the_wait),
        TEST(an_allocation_that_has_started_needs_no_servers_to_be_set_up_again),
        TEST(the_wait_continues_past_a_remote_predecessor_that_never_started),
        TEST(the_wait_continues_past_a_lost_predecessor_that_never_started),
        TEST(the_wait_continues_past_a_local_predecessor_that_never_started),
        TEST(a_local_predecessor_is_awaited_without_the_servers),
        TEST(a_chain_leads_back_to_this_node_whatever_the_servers_believe),
        TEST(the_victim_of_a_predecessor_is_awaited_only_while_its_room_is_needed),
        TEST(an_allocation_that_fits_before_and_after_an_exchange_does_not_wait_for_it),
        TEST(several_allocations_share_the_room_that_they_wait_for),
        TEST(a_local_predecessor_is_awaited_before_its_stop_has_arrived),
        TEST(a_local_predecessor_that_is_to_run_on_is_not_awaited),
        TEST(a_sticky_disk_is_not_taken_from_an_allocation_that_runs_on),
        TEST(a_disk_is_given_up_while_its_node_is_away),
        TEST(a_disk_is_requested_from_a_node_that_is_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
