// SPDX-License-Identifier: Apache-2.0
#include "server/methods/drain_plan.h"

#include <errno.h>

#include "model/move_text.h"
#include "sched/rules/csi_claims.h"
#include "sched/place/placer.h"
#include "server/controllers/moves/moves.h"

struct planner {
    struct arena *a;
    const struct drain_plan_input *in;
    struct drain_plan_reply *out;
    struct drain_preview preview;
};

/* An allocation of the node, with the current version of its job. */
struct resident {
    const struct allocation *alloc;
    struct job *job; /* It is NULL if the job was purged. */
    struct drain_plan_entry *entry;
};

/* Returns false if the move has no other node to go to. */
static bool show_target(const struct move *m, struct drain_plan_entry *e)
{
    if (uuid_is_zero(&m->target_id) || uuid_eq(&m->target_id, &m->source_id))
        return false;
    *e = (struct drain_plan_entry){.id = e->id,
                                   .ns = e->ns,
                                   .name = e->name,
                                   .job_id = e->job_id,
                                   .task_group = e->task_group,
                                   .action = DRAIN_ACTION_MOVE,
                                   .node_id = m->target_id,
                                   .node_name = m->target_name};
    return true;
}

/* --- volumes --- */

static struct drain_plan_entry *add_volume_entry(struct planner *p, const struct volume *v)
{
    struct drain_plan_entry *e = model_new(&drain_plan_entry_schema, p->a);
    if (!e || objs_add(p->a, &p->out->volumes, e) < 0)
        return NULL;
    e->id = v->id;
    e->ns = v->ns;
    e->name = v->name;
    return e;
}

static bool is_volume_listed(const struct planner *p, const struct volume *v)
{
    OBJS_FOR (const struct drain_plan_entry, e, p->out->volumes)
        if (uuid_eq(&e->id, &v->id))
            return true;
    return false;
}

/* The record of a volume in transit already names its target, so it has no outlook on this node. */
static int plan_volumes_in_transit(struct planner *p, const struct move *m)
{
    OBJS_FOR (const struct move_volume, each, m->volumes) {
        const struct volume *v = state_get_volume(p->in->snap, &each->id);
        if (!v || !streq(v->unfinished, VOLUME_MOVE) || !uuid_eq(&v->from_node, &p->in->node->id) ||
            is_volume_listed(p, v))
            continue;
        struct drain_plan_entry *e = add_volume_entry(p, v);
        if (!e)
            return -ENOMEM;
        if (m->step == MOVE_RETURNING || !show_target(m, e)) {
            e->action = DRAIN_ACTION_STAY;
            e->reason = "its transfer is being rolled back";
        }
    }
    return 0;
}

static int plan_volumes(struct planner *p)
{
    int r = 0;
    OBJS_FOR (const struct volume_outlook, o, p->preview.volumes) {
        struct drain_plan_entry *e = add_volume_entry(p, o->volume);
        if (!e)
            return -ENOMEM;
        e->reason = o->move ? o->move->reason : o->why;
        e->action = o->is_needed ? DRAIN_ACTION_NO_PLACE : DRAIN_ACTION_STAY;
        if (o->move)
            show_target(o->move, e);
    }
    OBJS_FOR (const struct move, m, p->preview.moves)
        r = r < 0 ? r : plan_volumes_in_transit(p, m);
    return r;
}

/* --- allocations --- */

/* An allocation that needs another node counts as unplaced until the placer has found one. */
static void classify_alloc(const struct snap *snap, const struct drain_strategy *d,
                           const struct resident *r)
{
    const struct allocation *x = r->alloc;
    struct drain_plan_entry *e = r->entry;
    e->action = DRAIN_ACTION_STOP;
    if (!r->job || r->job->stop || r->job->create_index != x->job_create_index) {
        e->reason = "its job no longer needs it";
    } else if (x->job->type != JOB_SYSTEM && csi_plugin_stays(snap, d, x)) {
        e->action = DRAIN_ACTION_STAY;
        e->reason = "an ignored system job needs this CSI plugin";
    } else if (x->job->type == JOB_SERVICE) {
        e->action = DRAIN_ACTION_NO_PLACE;
    } else if (x->job->type == JOB_SYSTEM && d->ignore_system_jobs) {
        e->action = DRAIN_ACTION_STAY;
        e->reason = "system jobs are ignored";
    } else if (x->job->type == JOB_SYSTEM) {
        e->reason = "a system job does not move";
    } else if (d->deadline < 0) {
        e->reason = "batch work is stopped at once and not replaced";
    } else {
        e->action = DRAIN_ACTION_FINISH;
        e->reason = d->deadline ? "batch work is stopped at the deadline and not replaced"
                                : "the drain waits for batch work";
    }
}

static int compare_residents(const void *left, const void *right)
{
    const struct resident *l = left, *r = right;
    const int64_t lp = l->job ? l->job->priority : 0, rp = r->job ? r->job->priority : 0;
    if (lp != rp)
        return lp > rp ? -1 : 1;
    int order = strcmp(nonull(l->alloc->ns), nonull(r->alloc->ns));
    order = order ?: strcmp(nonull(l->alloc->job_id), nonull(r->alloc->job_id));
    order = order ?: strcmp(nonull(l->alloc->name), nonull(r->alloc->name));
    return order ?: memcmp(l->alloc->id.b, r->alloc->id.b, sizeof(l->alloc->id.b));
}

static int list_residents(struct planner *p, struct resident **ret, size_t *ret_n)
{
    struct objs allocs = {0};
    struct state_iter it;
    state_allocs_by_node(&it, p->in->snap, &p->in->node->id);
    if (state_collect(&it, p->a, &allocs) < 0)
        return -ENOMEM;
    struct resident *all = arena_array(p->a, struct resident, allocs.n + 1);
    size_t n = 0;
    if (!all)
        return -ENOMEM;
    OBJS_FOR (const struct allocation, x, allocs) {
        if (alloc_terminal(x))
            continue;
        const struct resident r = {x, (struct job *)state_get_job(p->in->snap, x->ns, x->job_id),
                                   model_new(&drain_plan_entry_schema, p->a)};
        if (!r.entry)
            return -ENOMEM;
        all[n++] = r;
        r.entry->id = x->id;
        r.entry->ns = x->ns;
        r.entry->name = x->name;
        r.entry->job_id = x->job_id;
        r.entry->task_group = x->task_group;
        classify_alloc(p->in->snap, &p->in->strategy, &r);
    }
    qsort(all, n, sizeof(*all), compare_residents);
    *ret = all;
    *ret_n = n;
    return 0;
}

/* An allocation whose volumes are stuck has a second move, in which it tries to leave alone. */
static void show_move(const struct move *m, const struct map *entries)
{
    OBJS_FOR (const struct move_instance, i, m->instances) {
        struct drain_plan_entry *e = map_get(entries, uuid_key(&i->alloc_id));
        if (!e || e->action != DRAIN_ACTION_NO_PLACE)
            continue;
        if (show_target(m, e)) {
            e->reason = m->leaves_volumes ? MOVE_TAKES_NAMESAKE
                        : m->preempts     ? "it preempts allocations of lower priority there"
                                          : NULL;
        } else if (!m->leaves_volumes) {
            e->metrics = streq(m->unplaced, i->name) ? m->metrics : NULL;
            e->reason = m->volumes.n ? "its volumes cannot move" : m->reason;
        }
    }
}

static int plan_allocations(struct planner *p)
{
    cleanup_map struct map entries = {0};
    struct resident *all = NULL;
    size_t n = 0;
    int r = list_residents(p, &all, &n);
    for (size_t i = 0; r == 0 && i < n; i++)
        r = objs_add(p->a, &p->out->allocs, all[i].entry)
                ?: map_put(&entries, uuid_key(&all[i].alloc->id), all[i].entry, NULL);
    OBJS_FOR (const struct move, m, p->preview.moves)
        show_move(m, &entries);
    return r;
}

/* --- the whole plan --- */

static int64_t count_unplaced(struct objs entries)
{
    int64_t n = 0;
    OBJS_FOR (const struct drain_plan_entry, e, entries)
        n += e->action == DRAIN_ACTION_NO_PLACE;
    return n;
}

int drain_plan(struct arena *a, const struct drain_plan_input *in, struct drain_plan_reply *ret)
{
    struct planner p = {a, in, ret};
    struct ledger *ledger = ledger_new();
    struct placer *placer = ledger ? placer_new(ledger) : NULL;
    struct drain_strategy strategy = in->strategy;
    struct drain_metadata begun = {.started_at = in->now, .updated_at = in->now};
    struct node draining = *in->node;
    strategy.started_at = in->now;
    strategy.force_deadline = 0;
    draining.drain = &strategy;
    draining.last_drain = &begun; /* Setting a drain, even again, forgets earlier failures. */
    draining.eligibility = NODE_INELIGIBLE;
    int r = placer ? ledger_load(ledger, in->snap) : -ENOMEM;
    r = r ?: ledger_node(ledger, &draining.id, &draining);
    if (r == 0)
        r = moves_preview(placer, a, in->snap, &draining, in->now, in->cancel, &p.preview);
    if (r == 0)
        r = plan_volumes(&p) ?: plan_allocations(&p);
    ret->unplaced = count_unplaced(ret->allocs) + count_unplaced(ret->volumes);
    placer_free(placer);
    ledger_free(ledger);
    return r;
}
