// SPDX-License-Identifier: Apache-2.0
#include "server/regions/region_round.h"

struct region_rounds {
    struct list active;
};

struct region_rounds *region_rounds_new(struct arena *a)
{
    struct region_rounds *self = arena_new_of(a, struct region_rounds);
    if (self)
        list_init(&self->active);
    return self;
}

void round_free(struct region_round *r)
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

struct region_round *round_new_in(struct server *s, const struct strs *regions, const char *method,
                                  const char *ns, const char *token)
{
    struct region_round *r = calloc(1, sizeof(*r) + regions->n * sizeof(struct rpc_call *));
    for (; r && r->n < regions->n; r->n++) {
        r->s = s;
        if (!(r->calls[r->n] = new_call(s, method, regions->items[r->n], ns, token))) {
            round_free(r);
            return NULL;
        }
    }
    return r;
}

struct region_round *round_new(struct server *s, const struct multiregion *m, const char *method,
                               const char *ns, const char *token)
{
    cleanup_free const char **names = calloc(m->regions.n + 1, sizeof(*names));
    if (!names)
        return NULL;
    for (size_t i = 0; i < m->regions.n; i++)
        names[i] = multiregion_name(m, i);
    return round_new_in(s, &(struct strs){names, m->regions.n}, method, ns, token);
}

/* A fan-out is in the server's list while its timer runs. */
static void stop_timer(struct region_round *r)
{
    if (!r->timer)
        return;
    r->s->env->cancel(r->s->env, take_ptr(r->timer));
    list_del(&r->link);
}

static void one_less(struct region_round *r)
{
    if (--r->open)
        return;
    stop_timer(r);
    r->done(r->ctx, r);
    round_free(r);
}

static void on_answer(struct rpc_call *call)
{
    if (call->cancelled && call->code)
        err_set(&call->err, 0, "the request timed out");
    one_less(take_ptr(call->ctx));
}

static void give_up(struct region_round *r)
{
    r->open++;
    for (size_t i = 0; i < r->n; i++)
        if (r->calls[i]->ctx)
            rpc_cancel(r->calls[i]);
    one_less(r);
}

static void on_timer(void *ctx)
{
    struct region_round *r = ctx;
    r->timer = NULL;
    list_del(&r->link);
    give_up(r);
}

void round_ask(struct region_round *r, nsec_t patience,
               void (*done)(void *ctx, struct region_round *r), void *ctx)
{
    struct server *s = r->s;
    r->done = done;
    r->ctx = ctx;
    r->open = r->n + 1;
    if (!s->closing && (r->timer = s->env->timer(s->env, patience, on_timer, r)))
        list_add_tail(&s->rounds->active, &r->link);
    for (size_t i = 0; i < r->n; i++) {
        r->calls[i]->done = on_answer;
        r->calls[i]->ctx = r;
        if (s->closing)
            rpc_fail(r->calls[i], 503, "agent is shutting down");
        else
            rpc_invoke(s->rpc, r->calls[i]);
    }
    one_less(r);
}

void rounds_end(struct server *s)
{
    while (!list_empty(&s->rounds->active)) {
        struct region_round *r = list_item(s->rounds->active.next, struct region_round, link);
        stop_timer(r);
        give_up(r);
    }
}
