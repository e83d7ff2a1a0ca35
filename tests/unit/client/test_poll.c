// SPDX-License-Identifier: Apache-2.0
/* Tests which of the servers' allocations a client starts (client_poll.c). This file replaces the
 * servers, the timer and the components that the poll notifies. */
#include "client/node/client_calls.h"
#include "client/node/client_gone.h"
#include "client/node/client_poll.h"
#include "rpc/messages_alloc.h"
#include "rpc/messages_node.h"
#include "tests/unit/cmocka_all.h"

enum { CREATE_INDEX = 50 };

static struct world {
    struct client c;
    struct rpc_call *call; /* This poll is in flight. */
    client_call_cb answered;
    struct alloc_runner runner;
    bool has_started;
    struct allocation *report;
} w;

struct rpc_call *__wrap_client_call_new(struct client *c, const char *method);
struct rpc_call *__wrap_client_call_new(struct client *c, const char *method)
{
    struct rpc_call *call = arena_new_of(c->arena, struct rpc_call);
    call->arena = c->arena;
    call->ctx = streq(method, "Node.UpdateAlloc") ? &w : NULL;
    call->args = model_new(call->ctx                          ? &alloc_update_args_schema
                           : streq(method, "Alloc.GetAllocs") ? &alloc_ids_args_schema
                                                              : &node_args_schema,
                           c->arena);
    return call;
}

void __wrap_client_call_send(struct client *c, struct rpc_call *call, client_call_cb cb,
                             void *user);
void __wrap_client_call_send(struct client *c, struct rpc_call *call, client_call_cb cb, void *user)
{
    if (call->ctx) {
        w.report = ((struct alloc_update_args *)call->args)->allocs.items[0];
        return;
    }
    w.call = call;
    w.answered = cb;
}

int __wrap_alloc_runner_new(struct allocs *all, const struct allocation *x,
                            struct alloc_runner **ret);
int __wrap_alloc_runner_new(struct allocs *all, const struct allocation *x,
                            struct alloc_runner **ret)
{
    w.has_started = true;
    *ret = &w.runner;
    return 0;
}

#define STUB(type, name, result, ...)                                                              \
    type __wrap_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__)                                                                \
    {                                                                                              \
        return result;                                                                             \
    }
STUB(struct client_timer *, client_timer_new, (void *)c, struct client *c, enum timer_lifetime l)
STUB(void, env_timer_start, , struct client_timer *t, client_timer_cb cb, uint64_t ms)
STUB(void, allocs_schedule, , struct allocs *all, struct alloc_runner *ar)
STUB(bool, client_keep_orphans, false, struct client *c, const struct client_allocs_reply *r,
     bool b)
STUB(nsec_t, client_orphans_time_left, NSEC_MIN, const struct client *c)
STUB(void, client_end_orphans, , struct client *c)
STUB(void, client_instances_doubt, , struct client *c)
STUB(void, client_instances_sync, , struct client *c)
STUB(void, client_adapt_heartbeats, , struct client *c)
STUB(void, client_gc, , struct client *c)

static void open_client(void)
{
    w = (struct world){.c.arena = arena_new(0)};
    w.c.credentials = arena_new_of(w.c.arena, struct credentials);
    w.c.env.node = model_new(&node_schema, w.c.arena);
    list_init(&w.c.allocs.all);
    assert_true(client_poll_new(&w.c) && client_gone_new(&w.c));
}

static void close_client(void)
{
    client_poll_free(&w.c);
    client_gone_free(&w.c);
    arena_free(w.c.arena);
}

static struct allocation *pending_batch_alloc(void)
{
    struct arena *a = w.c.arena;
    struct allocation *x = model_new(&allocation_schema, a);
    struct task_group *g = model_new(&task_group_schema, a);
    struct task *t = model_new(&task_schema, a);
    t->name = "main";
    objs_add(a, &g->tasks, t);
    x->id.b[0] = 1;
    x->name = "work.g[0]";
    x->task_group = g->name = "g";
    x->create_index = x->alloc_modify_index = CREATE_INDEX;
    x->job = model_new(&job_schema, a);
    x->job->type = JOB_BATCH;
    objs_add(a, &x->job->task_groups, g);
    return x;
}

static void answer(void *reply)
{
    w.call->reply = reply;
    w.answered(&w.c, w.call, NULL);
}

enum verdict { STARTS, DEFERRED, DISPLACED, VERDICTS };

static void serve(struct allocation *x, enum verdict verdict)
{
    struct ikv listed = {arena_strdup(w.c.arena, UUID_Z(&x->id)), CREATE_INDEX};
    client_on_poll_timer(&w.c);
    answer(&(struct client_allocs_reply){{.index = 100}, {&listed, 1}, .epoch = CREATE_INDEX + 1});
    answer(&(struct full_allocs_reply){{.index = 100},
                                       {(void *[]){x}, 1},
                                       {&x->id, verdict == DEFERRED},
                                       {&x->id, verdict == DISPLACED}});
}

static void the_servers_say_whether_a_restored_allocation_starts(void **state)
{
    for (enum verdict verdict = STARTS; verdict < VERDICTS; verdict++) {
        open_client();
        serve(pending_batch_alloc(), verdict);
        assert_int_equal(w.has_started, verdict == STARTS);
        assert_int_equal(w.report != NULL, verdict == DISPLACED);
        close_client();
    }
}

static void batch_work_that_is_not_started_after_a_restore_counts_as_interrupted(void **state)
{
    open_client();
    struct allocation *x = pending_batch_alloc();
    serve(x, DISPLACED);
    assert_non_null(w.report);
    x->client_status = w.report->client_status;
    x->task_states = w.report->task_states;
    assert_int_equal(alloc_end(x), END_INTERRUPTED);
    close_client();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_servers_say_whether_a_restored_allocation_starts),
        cmocka_unit_test(batch_work_that_is_not_started_after_a_restore_counts_as_interrupted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
