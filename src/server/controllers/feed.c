// SPDX-License-Identifier: Apache-2.0
/* Keeps the placer's ledger equal to the state: it sends all of it at the start, and then every
 * change in log order, as messages to the placer's thread. A ledger that missed a change would
 * overcommit nodes, so a lack of memory ends the process. */
#include "base/vec.h"
#include "server/controllers/scheduling_parts.h"

struct batch {
    struct ledger *ledger;
    /* The ledger points to objects of `before` until it has seen the batch. It is NULL if the
     * ledger is still empty. */
    struct snap *before, *snap;
    VEC(struct store_change) changes;
    VEC(struct uuid) released;
};

static int apply_change(struct ledger *l, const struct store_change *c)
{
    const void *old = state_data(c->old), *now = state_data(c->now);
    if (c->table == TABLE_NODES)
        return ledger_node(l, &((const struct node *)(now ?: old))->id, now);
    if (c->table == TABLE_ALLOCS)
        return ledger_alloc(l, old, now);
    return c->table == TABLE_RESERVATIONS ? ledger_reservation(l, now ?: old, now) : 0;
}

static void run_batch(void *ctx)
{
    const struct batch *b = ctx;
    ledger_set_snapshot(b->ledger, b->snap);
    int r = b->before ? 0 : ledger_load(b->ledger, b->snap);
    for (size_t i = 0; i < b->changes.n; i++)
        r = r ?: apply_change(b->ledger, &b->changes.items[i]);
    for (size_t i = 0; i < b->released.n; i++)
        ledger_release(b->ledger, &b->released.items[i]);
    if (r < 0 ||
        ledger_track_residents(b->ledger, scheduler_preempts(state_scheduler_config(b->snap))) < 0)
        abort();
}

static void free_batch(void *ctx)
{
    struct batch *b = ctx;
    state_unpin(b->before);
    state_unpin(b->snap);
    vec_free(&b->changes);
    vec_free(&b->released);
    free(b);
}

static void send_batch(struct scheduling *s, struct batch contents)
{
    struct snap *before = s->lead->snap;
    s->lead->snap = state_pin(s->st);
    if (before && !contents.changes.n && !contents.released.n) {
        state_unpin(before);
        return;
    }
    struct batch *b = malloc(sizeof(*b));
    if (!b)
        abort();
    *b = contents;
    b->ledger = s->lead->ledger;
    b->before = before;
    b->snap = state_pin(s->st);
    s->env->place(s->env, run_batch, free_batch, b);
}

void feed_changes(struct scheduling *s, const struct store_changes *c)
{
    struct batch b = {0};
    for (const struct store_change *x = c ? c->items : NULL; x && x < c->items + c->n; x++)
        if ((x->table == TABLE_NODES || x->table == TABLE_ALLOCS ||
             x->table == TABLE_RESERVATIONS || x->table == TABLE_SCHEDULER_CONFIG) &&
            (x->old || x->now) && vec_push(&b.changes, *x) < 0)
            abort();
    send_batch(s, b);
}

static void release_claim(struct batch *b, const struct allocation *x)
{
    if (vec_push(&b->released, x->id) < 0)
        abort();
}

void feed_release(const struct eval_run *r)
{
    struct batch b = {0};
    for (size_t i = 0; i < r->in.n_stops; i++)
        release_claim(&b, r->in.stops[i].alloc);
    OBJS_FOR (const struct allocation, x, r->placed->allocs)
        release_claim(&b, x);
    OBJS_FOR (const struct stop_request, s, r->placed->stops)
        release_claim(&b, s->alloc);
    OBJS_FOR (const struct resize_request, q, r->in.resizes)
        release_claim(&b, q->alloc);
    send_batch(r->s, b);
}
