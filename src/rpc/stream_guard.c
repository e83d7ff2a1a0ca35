// SPDX-License-Identifier: Apache-2.0
/* Reauthorizes open streams. A guard sits between the handler and the caller, repeats the
 * authorization check every second and before data passes in either direction, and ends the stream
 * once the caller has lost permission. Everything here runs on the event loop. */
#include "rpc/table.h"

enum { RECHECK_MS = 1000 };

struct stream_guard {
    struct list node; /* in rpc_table.guards */
    struct rpc_table *table;
    struct rpc_stream inner;  /* The handler uses this one. */
    struct rpc_stream *outer; /* The caller's stream; NULL once it has ended. */
    struct rpc_call *request; /* A copy of the call, for the authorizer. */
    void (*done)(struct rpc_call *call);
    void *done_ctx;
    rpc_again_fn check;
    uint64_t epoch;
    unsigned refs; /* The open stream, the call, a check and a posted revocation have one each. */
    bool checking, revoked;
    struct err why;
};

static void guard_unref(struct stream_guard *g)
{
    if (--g->refs > 0)
        return;
    list_del(&g->node);
    rpc_call_free(g->request);
    free(g);
}

/* Returns the caller's stream. The guard may be freed. */
static struct rpc_stream *guard_close(struct stream_guard *g)
{
    struct rpc_stream *outer = take_ptr(g->outer);
    guard_unref(g);
    return outer;
}

/* ---- the check ---- */

/* A handler must not be cancelled from within its own write, so this is posted to the event
 * loop. */
static void revoke_posted(void *arg)
{
    struct stream_guard *g = arg;
    struct rpc_stream *outer = take_ptr(g->outer);
    if (outer) {
        g->refs--;
        g->inner.cancel(&g->inner);
        outer->end(outer, &g->why);
    }
    guard_unref(g);
}

/* Only a refusal ends the stream. It continues while the servers cannot be reached. */
static void on_checked(struct rpc_call *request)
{
    struct stream_guard *g = request->ctx;
    g->checking = false;
    if (request->code == 403) {
        g->revoked = true;
        g->why = request->err;
        if (rpc_post(g->table, revoke_posted, g) == 0)
            return;
    }
    guard_unref(g);
}

static bool guard_allows(struct stream_guard *g)
{
    const struct rpc_authorizer *gate = g->table->gate;
    if (g->revoked || g->checking || g->done || !gate)
        return !g->revoked;
    uint64_t epoch = gate->epoch(gate->ctx);
    if (epoch == g->epoch)
        return true;
    struct rpc_call *request = rpc_call_copy(g->request);
    if (!request)
        return true;
    rpc_call_free(g->request); /* Each check leaves texts in the arena of its call. */
    g->request = request;
    g->epoch = epoch;
    g->checking = true;
    g->refs++;
    request->done = on_checked;
    request->ctx = g;
    g->check(g->table, request);
    return !g->revoked;
}

/* A client agent must query the servers, and data passes until they respond, so idle streams are
 * checked ahead of time. Event streams are exempt: they are numerous, and only servers serve
 * them. */
static void recheck_cb(uv_timer_t *timer)
{
    struct rpc_table *t = timer->data;
    list_for_each_safe (it, &t->guards) {
        struct stream_guard *g = list_item(it, struct stream_guard, node);
        if (g->outer)
            (void)guard_allows(g);
    }
    if (list_empty(&t->guards))
        uv_timer_stop(timer);
}

static void recheck_regularly(struct rpc_table *t, struct stream_guard *g)
{
    list_init(&g->node);
    if (g->request->method->flags & RPC_EVENTS)
        return;
    list_add_tail(&t->guards, &g->node);
    if (!uv_is_active((uv_handle_t *)t->guard_timer))
        uv_timer_start(t->guard_timer, recheck_cb, RECHECK_MS, RECHECK_MS);
}

/* ---- from the handler to the caller ---- */

static int on_write(struct rpc_stream *inner, const void *p, size_t n)
{
    struct stream_guard *g = inner->ctx;
    return guard_allows(g) ? g->outer->write(g->outer, p, n) : 0;
}

static void on_more(struct rpc_stream *inner)
{
    struct stream_guard *g = inner->ctx;
    if (g->outer->more)
        g->outer->more(g->outer);
}

static void on_end(struct rpc_stream *inner, const struct err *err)
{
    struct stream_guard *g = inner->ctx;
    const bool revoked = g->revoked;
    const struct err why = g->why;
    struct rpc_stream *outer = guard_close(g);
    outer->end(outer, revoked ? &why : err);
}

/* ---- from the caller to the handler ---- */

static void on_resume(struct rpc_stream *outer)
{
    struct stream_guard *g = outer->producer;
    if (!g->revoked)
        g->inner.resume(&g->inner);
}

static int on_input(struct rpc_stream *outer, const void *p, size_t n)
{
    struct stream_guard *g = outer->producer;
    return g->inner.input && guard_allows(g) ? g->inner.input(&g->inner, p, n) : 1;
}

static void on_cancel(struct rpc_stream *outer)
{
    struct stream_guard *g = outer->producer;
    g->inner.cancel(&g->inner);
    guard_close(g);
}

/* ---- the call ---- */

static void on_guarded_call_done(struct rpc_call *call)
{
    struct stream_guard *g = call->ctx;
    call->done = take_ptr(g->done);
    call->ctx = g->done_ctx;
    if (call->code && g->outer) {
        call->stream = take_ptr(g->outer);
        g->refs--;
    }
    guard_unref(g);
    call->done(call);
}

bool rpc_guard_stream(struct rpc_table *t, struct rpc_call *call, rpc_again_fn check)
{
    if (call->done == on_guarded_call_done)
        return true;
    struct stream_guard *g = malloc(sizeof(*g));
    struct rpc_call *request = g ? rpc_call_copy(call) : NULL;
    if (!request) {
        free(g);
        return false;
    }
    *g = (struct stream_guard){
        .table = t,
        .check = check,
        .inner = {.write = on_write, .more = on_more, .end = on_end, .ctx = g},
        .outer = call->stream,
        .request = request,
        .done = call->done,
        .done_ctx = call->ctx,
        .refs = 2,
    };
    recheck_regularly(t, g);
    g->outer->producer = g;
    g->outer->resume = on_resume;
    g->outer->input = on_input;
    g->outer->cancel = on_cancel;
    call->stream = &g->inner;
    call->done = on_guarded_call_done;
    call->ctx = g;
    return true;
}
