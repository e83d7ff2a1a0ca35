// SPDX-License-Identifier: Apache-2.0
/* Defines the countable resource of host volumes. It checks which nodes have the volumes that a
 * group requests, and explains placement failures. */
#include <errno.h>

#include "sched/place/run.h"

/* --- the placer --- */

struct volume_demands {
    struct uuid replaced; /* This allocation ends before the new one starts. */
    bool awaits_request;  /* The names of the volumes are not known yet. */
    bool ignores_writers; /* The request needs no room, so only the volumes themselves matter. */
    size_t n;
    struct volume_demand items[];
};

static bool volumes_by_allocation(const struct task_group *g)
{
    for (size_t i = 0; i < g->volumes.n; i++) {
        const struct volume_request *q = g->volumes.items[i].value;
        if (q->per_alloc || q->sticky || volume_is_exclusive(q))
            return true;
    }
    return false;
}

static int volumes_begin(struct run *r)
{
    enum { VOLUME_STEPS = 32 }; /* Each name is built, hashed and stored for every allocation. */
    const struct omap *all = &r->group->volumes;
    if (!all->n || !group_has_host_volume(r->group))
        return 0;
    struct volume_demands *d = arena_alloc(r->f->arena, sizeof(*d) + all->n * sizeof(*d->items));
    if (!(r->demands[COUNTABLE_VOLUMES] = d))
        return -ENOMEM;
    for (size_t i = 0; i < all->n; i++) {
        const struct volume_request *q = all->items[i].value;
        if (volume_is_csi(q))
            continue;
        d->items[d->n++] = (struct volume_demand){q, nonull(q->source), r->in->job};
        r->request_steps += VOLUME_STEPS + strlen(nonull(q->source)) / 4;
    }
    r->node_steps += all->n;
    d->awaits_request = r->in->arriving.n || r->l->holds.n || volumes_by_allocation(r->group) ||
                        state_job_may_have_ties(r->l->snap, r->in->job);
    r->f->ignores_volumes = r->in->arriving.n;
    return d->awaits_request ? USES_REQUEST | USES_CHECK : USES_SCAN;
}

static int volumes_prepare(struct run *r, const struct place_request *q)
{
    struct volume_demands *d = r->demands[COUNTABLE_VOLUMES];
    d->awaits_request = false;
    d->ignores_writers = q->needs_no_room;
    d->replaced = q->previous ? q->previous->id : (struct uuid){{0}};
    for (size_t i = 0; i < d->n; i++) {
        struct volume_demand *v = &d->items[i];
        if (!(v->name = volume_source(r->f->arena, v->q, q->name)))
            return -ENOMEM;
        *v = volume_demand_of(r->l->snap, r->in->job, q->name, v->q, v->name);
        v->claimed = r->in->is_query && v->tie.is_provisional ? NULL : v->claimed;
        OBJS_FOR (const struct volume, each, r->in->arriving)
            v->arriving = streq(each->name, v->name) ? each : v->arriving;
        (void)budget_step(&r->x->budget, r->in->arriving.n);
    }
    return 0;
}

struct volume_conflict run_volume_conflict(const struct run *r, uint32_t slot)
{
    const struct volume_demands *d = r->demands[COUNTABLE_VOLUMES];
    struct volume_conflict c = {0};
    for (size_t i = 0; !c.why && i < d->n && budget_step(&r->x->budget, 2); i++)
        c = volumes_conflict(r->l, r->l->nodes[slot], r->in->job->ns, &d->items[i],
                             d->ignores_writers ? NULL : &d->replaced);
    return c;
}

uint32_t run_slot_of_own_volume(const struct run *r)
{
    const struct volume_demands *d = r->demands[COUNTABLE_VOLUMES];
    for (size_t i = 0; d && i < d->n; i++)
        if (d->items[i].tie.volume)
            return ledger_slot(r->l, &d->items[i].tie.volume->node_id);
    return SLOT_NONE;
}

static bool volumes_has_enough(const struct run *r, uint32_t slot,
                               const struct allocation *previous unused_arg)
{
    const struct volume_demands *d = r->demands[COUNTABLE_VOLUMES];
    return d->awaits_request || !run_volume_conflict(r, slot).why;
}

/* --- reasons --- */

#define NAMED_NODES_MAX 3 /* A reason names this many nodes and counts the others. */

/* The nodes to which one reason for a conflict applies. */
struct reason {
    const char *where;
    int64_t n;
};

/* A last entry counts the nodes of all reasons that have no entry of their own. */
static int add_reason(struct run *r, struct omap *all, const char *text, const char *node)
{
    enum { NAMED_REASONS_MAX = 15 };
    if (all->n >= NAMED_REASONS_MAX && !omap_get(all, text))
        text = "host volumes are unavailable for other reasons";
    struct reason *x = omap_get(all, text) ?: arena_new_of(r->a, struct reason);
    if (!text || !x || omap_set(r->a, all, text, x) < 0)
        return -ENOMEM;
    if (x->n++ < NAMED_NODES_MAX)
        x->where =
            arena_printf(r->a, "%s%s%s", nonull(x->where), x->n > 1 ? ", " : "", nonull(node));
    return x->where ? 0 : -ENOMEM;
}

static int report_reasons(struct run *r, struct alloc_metric *m, const struct omap *all)
{
    for (size_t i = 0; i < all->n; i++) {
        const struct reason *x = all->items[i].value;
        const char *text = x->n > NAMED_NODES_MAX
                               ? arena_printf(r->a, "%s: %s and %lld more", all->items[i].key,
                                              x->where, (long long)(x->n - NAMED_NODES_MAX))
                               : arena_printf(r->a, "%s: %s", all->items[i].key, x->where);
        if (!text || imap_add(r->a, &m->volumes_missing, text, x->n) < 0)
            return -ENOMEM;
    }
    return 0;
}

static const char *text_of(struct run *r, const struct volume_conflict *c)
{
    const char *text = arena_printf(r->a, "host volume \"%s\" %s", c->name, c->why);
    return text && !uuid_is_zero(&c->writer)
               ? arena_printf(r->a, "%s (allocation %.8s)", text, UUID_Z(&c->writer))
               : text;
}

/* Without a claim, an allocation waits for a volume if no usable node has one of that name. For a
 * volume in a node's configuration, the result is NULL and `*configured` is that node. */
static const struct volume *awaited_volume(const struct run *r, const struct volume_demand *demand,
                                           const struct node **configured)
{
    const struct volume *found = NULL;
    if (demand->claimed)
        return state_get_volume(r->l->snap, demand->claimed);
    for (uint32_t i = 0; i < r->l->n; i++) {
        const struct node *n = r->l->nodes[i];
        const struct host_volume *h = n ? omap_get(&n->host_volumes, demand->name) : NULL;
        const struct volume *v = h ? state_get_volume(r->l->snap, &h->id) : NULL;
        if (!h || (v && (!streq(v->ns, r->in->job->ns) || !uuid_eq(&v->node_id, &n->id))))
            continue;
        if (r->l->ready[i])
            return *configured = NULL, NULL;
        if (!*configured && uuid_is_zero(&h->id) && node_in_pool(n, r->in->job->node_pool))
            *configured = n;
        found = found ?: v;
    }
    return found;
}

static const char *unusable_state(const struct node *n)
{
    return !n ? "gone" : node_is_away(n) ? "down" : n->drain ? "being drained" : "not eligible";
}

/* The data may still be written on a node that is away, so the volume is not replaced until an
 * operator declares the node gone. */
static const char *advice_for(struct run *r, const struct volume *v, const struct node *n)
{
    if (n && !node_is_away(n))
        return n->drain ? "The volume goes to another node, if one can have it"
                        : "nomad node eligibility -enable makes it so";
    if (v->copies.n)
        return "`nomad job why` names the nodes that have an old copy";
    return arena_printf(r->a, "If it never comes back: nomad volume delete -type host -force %s",
                        UUID_Z(&v->id));
}

/* Explains that the allocation's volume is on a node that cannot be used now. */
static int explain_wait(struct run *r, struct alloc_metric *m, const struct volume_demand *demand)
{
    const struct node *n = NULL;
    const struct volume *v = awaited_volume(r, demand, &n);
    const uint32_t slot = v ? ledger_slot(r->l, &v->node_id) : SLOT_NONE;
    n = slot != SLOT_NONE ? r->l->nodes[slot] : v ? NULL : n;
    if (n ? v && node_is_ready(n) : !v)
        return 0;
    const char *text =
        v ? arena_printf(r->a, "waits for host volume \"%s\" (%.8s) on node %s, which is %s. %s",
                         demand->name, UUID_Z(&v->id), n ? nonull(n->name) : UUID_Z(&v->node_id),
                         unusable_state(n), nonull(advice_for(r, v, n)))
          : arena_printf(r->a, "waits for host volume \"%s\" on node %s, which is %s", demand->name,
                         nonull(n->name), unusable_state(n));
    return text ? imap_add(r->a, &m->volumes_missing, text, 1) : -ENOMEM;
}

static int volumes_explain(struct run *r, struct alloc_metric *m)
{
    const struct volume_demands *d = r->demands[COUNTABLE_VOLUMES];
    struct omap all = {0};
    int e = 0;
    for (uint32_t i = 0; e == 0 && i < r->l->n; i++) {
        if (!r->x->out[i] || !run_class_suits(r, i))
            continue;
        struct volume_conflict c = run_volume_conflict(r, i);
        if (c.why)
            e = add_reason(r, &all, text_of(r, &c), r->l->nodes[i]->name);
    }
    e = e ? e : report_reasons(r, m, &all);
    for (size_t i = 0; e == 0 && i < d->n; i++)
        if (!d->items[i].arriving)
            e = explain_wait(r, m, &d->items[i]);
    return e;
}

const struct countable volumes_countable = {
    .is_filter = true,
    .update = volumes_update,
    .claim = volumes_claim,
    .unclaim = volumes_unclaim,
    .clear = volumes_clear,
    .begin = volumes_begin,
    .prepare = volumes_prepare,
    .has_enough = volumes_has_enough,
    .shortage = FEAS_NO_VOLUMES,
    .explain = volumes_explain,
    .admits = volumes_admit,
};
