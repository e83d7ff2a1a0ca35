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

void fanout_free(struct fanout *fo)
{
    for (size_t i = 0; fo && i < fo->n; i++)
        rpc_call_free(fo->calls[i]);
    free(fo);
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
    struct fanout *fo = calloc(1, sizeof(*fo) + regions->n * sizeof(struct rpc_call *));
    for (; fo && fo->n < regions->n; fo->n++) {
        fo->s = s;
        if (!(fo->calls[fo->n] = new_call(s, method, regions->items[fo->n], ns, token))) {
            fanout_free(fo);
            return NULL;
        }
    }
    return fo;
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
static void stop_timer(struct fanout *fo)
{
    if (!fo->timer)
        return;
    fo->s->env->cancel(fo->s->env, take_ptr(fo->timer));
    list_del(&fo->link);
}

static void count_response(struct fanout *fo)
{
    if (--fo->pending)
        return;
    stop_timer(fo);
    fo->done(fo->ctx, fo);
    fanout_free(fo);
}

static void on_response(struct rpc_call *call)
{
    if (call->cancelled && call->code)
        err_set(&call->err, 0, "the request timed out");
    count_response(take_ptr(call->ctx));
}

static void cancel_calls(struct fanout *fo)
{
    fo->pending++;
    for (size_t i = 0; i < fo->n; i++)
        if (fo->calls[i]->ctx)
            rpc_cancel(fo->calls[i]);
    count_response(fo);
}

static void on_timeout(void *ctx)
{
    struct fanout *fo = ctx;
    fo->timer = NULL;
    list_del(&fo->link);
    cancel_calls(fo);
}

void fanout_send(struct fanout *fo, nsec_t timeout, void (*done)(void *ctx, struct fanout *fo),
                 void *ctx)
{
    struct server *s = fo->s;
    fo->done = done;
    fo->ctx = ctx;
    fo->pending = fo->n + 1;
    if (!s->closing && (fo->timer = s->env->timer(s->env, timeout, on_timeout, fo)))
        list_add_tail(&s->fanouts->active, &fo->link);
    for (size_t i = 0; i < fo->n; i++) {
        fo->calls[i]->done = on_response;
        fo->calls[i]->ctx = fo;
        if (s->closing)
            rpc_fail(fo->calls[i], 503, "agent is shutting down");
        else
            rpc_invoke(s->rpc, fo->calls[i]);
    }
    count_response(fo);
}

void fanouts_cancel(struct server *s)
{
    while (!list_empty(&s->fanouts->active)) {
        struct fanout *fo = list_item(s->fanouts->active.next, struct fanout, link);
        stop_timer(fo);
        cancel_calls(fo);
    }
}
