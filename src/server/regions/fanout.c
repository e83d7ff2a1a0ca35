// SPDX-License-Identifier: Apache-2.0
#include "server/regions/fanout.h"

struct fanouts {
    struct list active;
};

struct fanouts *fanouts_new(struct arena *a)
{
    struct fanouts *self = arena_new_of(a, struct fanouts);
    if (self)
        list_init(&self->active);
    return self;
}

void fanout_free(struct fanout *r)
{
    for (size_t i = 0; r && i < r->n; i++)
        rpc_call_free(r->calls[i]);
    free(r);
}

static struct rpc_call *new_call(struct server *s, const char *method, const char *region,
                                 const char *ns, const char *token)
{
    struct rpc_call *call = rpc_call_new(s->rpc, method);
    if (!call)
        return NULL;
    struct rpc_common *c = rpc_common_of(call);
    c->region = arena_strdup(call->arena, nonull(region));
    c->ns = arena_strdup(call->arena, nonull(ns));
    c->auth_token = arena_strdup(call->arena, nonull(token));
    return c->region && c->ns && c->auth_token ? call : rpc_call_free(call);
}

struct fanout *fanout_new_in(struct server *s, const struct strs *regions, const char *method,
                             const char *ns, const char *token)
{
    struct fanout *r = calloc(1, sizeof(*r) + regions->n * sizeof(struct rpc_call *));
    for (; r && r->n < regions->n; r->n++) {
        r->s = s;
        if (!(r->calls[r->n] = new_call(s, method, regions->items[r->n], ns, token))) {
            fanout_free(r);
            return NULL;
        }
    }
    return r;
}

struct fanout *fanout_new(struct server *s, const struct multiregion *m, const char *method,
                          const char *ns, const char *token)
{
    cleanup_free const char **names = calloc(m->regions.n + 1, sizeof(*names));
    if (!names)
        return NULL;
    for (size_t i = 0; i < m->regions.n; i++)
        names[i] = multiregion_name(m, i);
    return fanout_new_in(s, &(struct strs){names, m->regions.n}, method, ns, token);
}

/* A fan-out is in the server's list while its timer runs. */
static void stop_timer(struct fanout *r)
{
    if (!r->timer)
        return;
    r->s->env->cancel(r->s->env, take_ptr(r->timer));
    list_del(&r->link);
}

static void count_response(struct fanout *r)
{
    if (--r->pending)
        return;
    stop_timer(r);
    r->done(r->ctx, r);
    fanout_free(r);
}

static void on_response(struct rpc_call *call)
{
    if (call->cancelled && call->code)
        err_set(&call->err, 0, "the request timed out");
    count_response(take_ptr(call->ctx));
}

static void cancel_calls(struct fanout *r)
{
    r->pending++;
    for (size_t i = 0; i < r->n; i++)
        if (r->calls[i]->ctx)
            rpc_cancel(r->calls[i]);
    count_response(r);
}

static void on_timeout(void *ctx)
{
    struct fanout *r = ctx;
    r->timer = NULL;
    list_del(&r->link);
    cancel_calls(r);
}

void fanout_send(struct fanout *r, nsec_t timeout, void (*done)(void *ctx, struct fanout *r),
                 void *ctx)
{
    struct server *s = r->s;
    r->done = done;
    r->ctx = ctx;
    r->pending = r->n + 1;
    if (!s->closing && (r->timer = s->env->timer(s->env, timeout, on_timeout, r)))
        list_add_tail(&s->fanouts->active, &r->link);
    for (size_t i = 0; i < r->n; i++) {
        r->calls[i]->done = on_response;
        r->calls[i]->ctx = r;
        if (s->closing)
            rpc_fail(r->calls[i], 503, "agent is shutting down");
        else
            rpc_invoke(s->rpc, r->calls[i]);
    }
    count_response(r);
}

void fanouts_cancel(struct server *s)
{
    while (!list_empty(&s->fanouts->active)) {
        struct fanout *r = list_item(s->fanouts->active.next, struct fanout, link);
        stop_timer(r);
        cancel_calls(r);
    }
}
