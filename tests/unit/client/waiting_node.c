// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/client/waiting_node.h"

#include "client/env/user_cache.h"
#include "rpc/messages.h"
#include "rpc/messages_alloc.h"
#include "rpc/messages_node.h"
#include "rpc/messages_instance.h"

static const struct client_settings settings;

struct waiting_node w;

/* --- the servers --- */

static struct rpc_call *begin_call(struct client *c, const char *method)
{
    static const struct rpc_method methods[] = {
        {"Alloc.GetAlloc", &alloc_args_schema, &alloc_reply_schema},
        {"Node.GetNode", &node_args_schema, &node_reply_schema},
        {"Node.SyncInstances", &instance_sync_args_schema, &instance_sync_reply_schema},
    };
    struct rpc_call *call = arena_new_of(w.arena, struct rpc_call);
    for (call->method = methods; !streq(call->method->name, method);)
        call->method++;
    call->arena = w.arena;
    call->args = model_new(call->method->args, w.arena);
    call->reply = model_new(call->method->reply, w.arena);
    return call;
}

static void send_call(struct client *c, struct rpc_call *call, client_call_cb cb, void *user)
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
}

static void drop_call(struct rpc_call *call)
{
    w.call = NULL;
}

/* Every claim is accepted. */
static void respond_to_sync(struct rpc_call *call)
{
    struct disk_claim *claim = ((struct instance_sync_args *)call->args)->sync.claim;
    if (!w.order) {
        call->code = err_set(&call->err, 500, RPC_UNKNOWN_METHOD " Node.SyncInstances");
        return;
    }
    if (!claim->is_query) {
        w.claim = claim;
        w.order = model_new(&disk_order_schema, w.arena);
        w.order->action = DISK_OWN;
        w.order->source = disk_of_alloc(w.arena, w.stored[claim->alloc_id.b[0]], ++w.index, 1);
        w.error = w.loses_answer_to_claim ? 500 : 0;
        call->code = w.error;
    }
    *(struct instance_sync_reply *)call->reply =
        (struct instance_sync_reply){.epoch = 1, .order = w.order};
}

static void respond(void)
{
    struct rpc_call *call = w.call;
    const struct alloc_args *args = call->args;
    if (w.error) {
        call->code = err_set(&call->err, w.error, "error %d", w.error);
    } else if (streq(call->method->name, "Node.SyncInstances")) {
        respond_to_sync(call);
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

void pass(nsec_t time)
{
    for (const nsec_t end = w.clock.now + time; w.clock.now < end;) {
        venv_run(&w.clock, w.clock.now + 100 * NSEC_MSEC);
        if (w.call)
            respond();
    }
}

struct allocation *store(unsigned number, int32_t desired, int32_t status)
{
    struct allocation *a = w.stored[number] = model_new(&allocation_schema, w.arena);
    struct task_state *state = model_new(&task_state_schema, w.arena);
    a->id.b[0] = (uint8_t)number;
    a->previous_allocation.b[0] = (uint8_t)(number - 1);
    a->node_name = "other";
    if (allocs_find(&w.allocs, &a->id))
        a->node_id = w.env.node_id;
    a->job = w.job;
    a->task_group = w.group->name;
    a->desired_status = desired;
    a->client_status = status;
    a->modify_index = a->alloc_modify_index = ++w.index;
    state->started_at = number == A;
    state->end = END_INTERRUPTED;
    omap_set(w.arena, &a->task_states, "main", state);
    return a;
}

/* --- this node --- */

__typeof__(fetch_unit_start) __wrap_fetch_unit_start;
__typeof__(fetch_unit_make_target) __wrap_fetch_unit_make_target;

int __wrap_fetch_unit_start(struct client_env *env, const struct fetch_unit_spec *spec,
                            const struct fetch_unit_ops *ops, void *user, struct fetch_unit **ret,
                            struct err *err)
{
    w.fetcher = ops;
    w.fetcher_user = user;
    *ret = NULL;
    return 0;
}

int __wrap_fetch_unit_make_target(const struct client_env *env, const char *path, struct err *err)
{
    return 0;
}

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
    return w.checks_fail ? 0 : 1;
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

int set_up(void **state)
{
    static const struct hook task_hook = {.name = "task",
                                          .begin = begin_task_hook,
                                          .cancel = cancel_task_hook},
                             alloc_hook = {
                                 .name = "alloc", .per_attempt = true, .undo = undo_alloc_hook};
    static const struct hook *const alloc_hooks[] = {&hook_alloc_directory, &hook_alloc_data,
                                                     &alloc_hook, NULL},
                                    *const task_hooks[] = {&task_hook, NULL};
    static const struct box_ops box_ops = {0};
    static const struct units_ops units_ops = {.relist_cb = bus_up_cb};
    static const struct env_ops env_ops = {.disk_freed = freed_cb, .work_done = freed_cb};
    static const struct client_call_ops calls = {begin_call, send_call, drop_call};
    static const struct allocs_ops allocs_ops = {.pass_done = ignore_pass_cb,
                                                 .changed = ignore_runner_cb,
                                                 .rebalance = ignore_runner_cb,
                                                 .reconciled = ignore_runner_cb,
                                                 .passing_since = passing_since_cb,
                                                 .release = ignore_runner_cb};
    struct err err;
    w = (struct waiting_node){.arena = arena_new(0),
                              .env = {.config = {.settings = &settings,
                                                 .alloc_dir = "/nonexistent",
                                                 .run_dir = "/nonexistent"},
                                      .ops = &env_ops,
                                      .calls = &calls,
                                      .task_hooks = task_hooks,
                                      .alloc_hooks = alloc_hooks}};
    list_init(&w.env.works);
    describe_job();
    w.other_node = model_new(&node_schema, w.arena);
    w.other_node->status = NODE_READY;
    w.env.node = model_new(&node_schema, w.arena);
    w.env.node->resources = model_new(&node_resources_schema, w.arena);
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

int tear_down(void **state)
{
    list_for_each_safe (it, &w.allocs.all)
        alloc_runner_free(list_item(it, struct alloc_runner, node));
    assert_null(w.call);
    allocs_free(&w.allocs);
    record_store_free(w.env.store);
    units_free(w.env.units);
    user_cache_free(&w.env);
    box_free(&w.box);
    box_enter(NULL);
    venv_free(&w.clock);
    arena_free(w.arena);
    return 0;
}

struct alloc_runner *run_here(unsigned number)
{
    struct alloc_runner *runner = NULL;
    struct allocation *own = store(number, ALLOC_RUN, ALLOC_PENDING);
    own->node_id = w.env.node_id;
    assert_int_equal(alloc_runner_new(&w.allocs, own, &runner), 0);
    allocs_schedule(&w.allocs, runner);
    pass(2 * NSEC_SEC);
    return runner;
}

void stop_here(struct alloc_runner *runner, int32_t status)
{
    alloc_runner_update(runner, store(runner->ctx.id.b[0], ALLOC_STOP, status));
    pass(NSEC_SEC);
}

struct alloc_runner *run_slow_predecessor_here(void)
{
    struct alloc_runner *runner = run_here(A);
    runner->ctx.tasks[0].status.head.started_at = now_wall();
    store(A, ALLOC_RUN, ALLOC_RUNNING);
    w.slow = runner;
    return runner;
}

struct alloc_runner *restore_runner(struct alloc_runner *runner, nsec_t downtime)
{
    struct alloc_record *record;
    struct err err;
    const struct buf *bytes = NULL;
    for (size_t i = 0; i < w.box.records.n; i++)
        if (uuid_eq(&w.box.records.items[i].alloc, &runner->ctx.id))
            bytes = &w.box.records.items[i].written;
    if (!bytes)
        abort();
    assert_int_equal(records_decode(w.arena, str_n(bytes->p, bytes->n), &record, &err), 0);
    alloc_runner_free(runner);
    pass(downtime);
    assert_int_equal(alloc_runner_from_record(&w.allocs, record, &runner), 0);
    allocs_schedule(&w.allocs, runner);
    pass(2 * NSEC_SEC);
    return runner;
}

size_t count_events(struct alloc_runner *runner, const char *text)
{
    const struct task_state *state = task_status_copy(&runner->ctx.tasks[0].status, w.arena);
    size_t n = 0;
    OBJS_FOR (const struct task_event, e, state->events)
        n += strstr(nonull(e->display_message), text) != NULL;
    return n;
}
