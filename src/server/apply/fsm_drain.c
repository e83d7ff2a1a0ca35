// SPDX-License-Identifier: Apache-2.0
/* A node's drain begins, changes and ends. What moves meanwhile is decided in drain.c. */
#include "model/migration.h"
#include "server/apply/fsm_csi.h"
#include "server/apply/fsm_parts.h"

static struct drain_metadata *metadata(struct fsm_apply *f, struct node *n)
{
    if (!n->last_drain && !(n->last_drain = model_new(&drain_metadata_schema, f->arena)))
        abort();
    n->last_drain->updated_at = f->cmd->now;
    return n->last_drain;
}

static void record_accessor(const struct fsm_apply *f, struct drain_metadata *m)
{
    if (f->cmd->version >= DRAIN_ACCESSOR_FORMAT)
        m->accessor_id = f->cmd->node_drain.accessor_id;
}

static void begin(struct fsm_apply *f, struct node *n)
{
    struct drain_strategy *d = f->cmd->node_drain.strategy;
    struct drain_metadata *m = metadata(f, n);
    if (!n->drain) {
        m->started_at = f->cmd->now;
        m->meta = (struct smap){0};
        m->actor = f->cmd->actor;
    }
    m->status = DRAIN_DRAINING;
    m->allowed_downtime = d->allows_downtime == 1;
    record_accessor(f, m);
    d->started_at = m->started_at;
    d->force_deadline = 0;
    if (d->deadline > 0 && __builtin_add_overflow(f->cmd->now, d->deadline, &d->force_deadline))
        d->force_deadline = 0; /* in centuries */
    fsm_node_event(f, n, "Drain",
                   n->drain ? "Node drain strategy updated" : "Node drain strategy set");
    n->until_start = d->until_start && (n->eligibility == NODE_ELIGIBLE || n->until_start);
    n->drain = d;
    n->eligibility = NODE_INELIGIBLE;
}

static void cancel(struct fsm_apply *f, struct node *n)
{
    if (n->drain) {
        metadata(f, n)->status = DRAIN_CANCELED;
        record_accessor(f, n->last_drain);
        fsm_node_event(f, n, "Drain", "Node drain disabled");
    }
    n->drain = NULL;
    n->until_start = false;
    if (f->cmd->node_drain.mark_eligible)
        n->eligibility = NODE_ELIGIBLE;
}

/* Allocations whose migration still waits for its condition stay when the drain is cancelled.
 * Returns whether there were any. */
static bool withdraw_marks(struct fsm_apply *f, const struct node *n)
{
    struct state_iter it;
    struct objs marked = {0};
    state_allocs_by_node(&it, f->snap, &n->id);
    for (const struct allocation *x; (x = state_next(&it));) {
        if (alloc_terminal(x) || alloc_migrate_mode(x) == MIGRATE_NOW)
            continue;
        struct allocation *own = model_copy(&allocation_schema, f->arena, x);
        if (!own || objs_add(f->arena, &marked, own) < 0)
            abort();
    }
    OBJS_FOR (struct allocation, own, marked) {
        own->desired_transition = NULL;
        own->modify_time = f->cmd->now;
        state_upsert_alloc(f->st, own);
    }
    return marked.n > 0;
}

void fsm_node_drain(struct fsm_apply *f)
{
    struct node *n = fsm_node_change(f, &f->cmd->node_drain.id);
    if (!n)
        return;
    bool was_ready = node_is_ready(n), released = n->held && f->cmd->node_drain.strategy;
    n->held &= !released;
    if (f->cmd->node_drain.strategy)
        begin(f, n);
    else
        cancel(f, n);
    if (f->cmd->node_drain.meta.n && n->last_drain)
        n->last_drain->meta = f->cmd->node_drain.meta;
    state_upsert_node(f->st, n);
    if (released)
        state_delete_services_of_node(f->st, &n->id);
    const bool withdrawn = !n->drain && withdraw_marks(f, n);
    if (released || withdrawn || (!was_ready && node_is_ready(n)))
        fsm_node_tell(f, n);
    else
        fsm_evaluate_needed_plugins(f, n);
}

/* It stays ineligible: whoever drained it wants it empty. */
static void complete(struct fsm_apply *f, struct node *n)
{
    const struct drain_strategy *d = n->drain;
    bool late = d->deadline < 0 || (d->force_deadline && d->force_deadline <= f->cmd->now);
    fsm_node_event(f, n, "Drain", "Node drain complete");
    struct node_event *e = n->events.items[n->events.n - 1];
    if (late && smap_set(f->arena, &e->details, "deadline_reached", "true") < 0)
        abort();
    for (size_t i = 0; f->cmd->version >= 5 && i < f->cmd->node_drained.left.n; i++) {
        const struct skv *left = &f->cmd->node_drained.left.items[i];
        if (smap_set(f->arena, &e->details, left->key, left->value) < 0)
            abort();
    }
    metadata(f, n)->status = DRAIN_COMPLETE;
    n->drain = NULL;
    state_upsert_node(f->st, n);
    fsm_evaluate_needed_plugins(f, n);
}

void fsm_node_drained(struct fsm_apply *f)
{
    for (size_t i = 0; i < f->cmd->node_drained.ids.n; i++) {
        const struct uuid *id = &f->cmd->node_drained.ids.items[i];
        const struct node *old = state_get_node(f->snap, id);
        if (old && old->drain && old->modify_index <= f->cmd->node_drained.seen_index)
            complete(f, fsm_node_change(f, id));
    }
}
