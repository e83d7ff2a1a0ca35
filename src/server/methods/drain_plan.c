// SPDX-License-Identifier: Apache-2.0
#include "server/methods/drain_plan.h"

#include <errno.h>

#include "base/hash.h"
#include "sched/rules/csi_claims.h"
#include "sched/place/placer.h"
#include "server/controllers/drain_volumes.h"
#include "server/controllers/feed.h"

struct planner {
    struct arena *a;
    const struct drain_plan_input *in;
    struct drain_plan_reply *out;
    struct ledger *ledger;
    struct placer *placer;
    struct map changed_nodes; /* These copies have the volumes that would move there. */
    uint64_t seed[2];
};

/* An allocation of the node, with the current version of its job. */
struct resident {
    const struct allocation *alloc;
    struct job *job; /* It is NULL if the job was purged. */
    struct drain_plan_entry *entry;
};

/* --- volumes --- */

static int move_volume(struct planner *p, const struct volume *moved, struct drain_plan_entry *e)
{
    struct node *to = map_get(&p->changed_nodes, uuid_key(&moved->node_id));
    struct host_volume *h = model_new(&host_volume_schema, p->a);
    struct volume ready = *moved;
    if (!to)
        to = model_copy(&node_schema, p->a, state_get_node(p->in->snap, &moved->node_id));
    if (!to || !h || map_put(&p->changed_nodes, uuid_key(&to->id), to, NULL) < 0)
        return -ENOMEM;
    h->id = moved->id;
    h->name = moved->name;
    ready.unfinished = NULL;
    ready.state = VOLUME_READY;
    e->node_id = to->id;
    e->node_name = to->name;
    if (omap_set(p->a, &to->host_volumes, h->name, h) < 0 ||
        ledger_node(p->ledger, &to->id, to) < 0)
        return -ENOMEM;
    return ledger_volume(p->ledger, &ready.id, &ready);
}

static int plan_volumes(struct planner *p, const struct node *draining)
{
    struct objs previews = {0};
    if (drain_volumes_preview(p->a, p->in->snap, draining, p->in->now, true, &previews) < 0)
        return -ENOMEM;
    OBJS_FOR (const struct volume_preview, o, previews) {
        struct drain_plan_entry *e = model_new(&drain_plan_entry_schema, p->a);
        if (!e || objs_add(p->a, &p->out->volumes, e) < 0)
            return -ENOMEM;
        e->id = o->volume->id;
        e->ns = o->volume->ns;
        e->name = o->volume->name;
        e->reason = o->why;
        e->action = o->moved         ? DRAIN_ACTION_MOVE
                    : o->strands_job ? DRAIN_ACTION_NO_PLACE
                                     : DRAIN_ACTION_STAY;
        if (o->moved && move_volume(p, o->moved, e) < 0)
            return -ENOMEM;
    }
    return 0;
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

/* Jobs of a higher priority choose first, as they do in the evaluation broker. */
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

static struct place_request request_of(const struct allocation *x, struct job *version)
{
    return (struct place_request){.name = x->name,
                                  .job = version,
                                  .group = job_find_group(version, x->task_group),
                                  .previous = x,
                                  .stop_reason = STOP_MIGRATING};
}

/* A replacement keeps its version if the newest one lacks its group, is held back by a deployment
 * or finds no node. */
static int request_for(const struct planner *p, const struct resident *r, struct place_request *ret)
{
    const struct allocation *x = r->alloc;
    const bool is_held_back = !job_find_group(r->job, x->task_group) ||
                              state_holds_back(p->in->snap, r->job, x->task_group);
    const struct place_request same = request_of(x, x->job);
    *ret = is_held_back ? same : request_of(x, r->job);
    if (is_held_back || x->job_version == r->job->version)
        return 0;
    ret->fallback = arena_memdup(p->a, &same, sizeof(same));
    return ret->fallback ? 0 : -ENOMEM;
}

static void record_placements(const struct place_result *placed, const struct map *entries)
{
    OBJS_FOR (const struct allocation, x, placed->allocs) {
        struct drain_plan_entry *e = map_get(entries, uuid_key(&x->previous_allocation));
        e->action = DRAIN_ACTION_MOVE;
        e->node_id = x->node_id;
        e->node_name = x->node_name;
        if (x->preempted_allocations.n)
            e->reason = "it preempts allocations of lower priority there";
    }
}

/* The claims stay in the ledger, where the next job sees them. */
static int place_in_batches(struct planner *p, struct place_input *in, const struct map *entries,
                            struct err *err)
{
    while (in->first < in->n_requests) {
        struct place_result *placed;
        struct uuid fresh;
        uuid_from_seed(p->seed, &fresh);
        memcpy(in->seed, fresh.b, sizeof(in->seed));
        int r = placer_place(p->placer, p->a, in, err, &placed);
        if (r < 0)
            return r;
        record_placements(placed, entries);
        in->first = placed->next;
        in->failed = placed->failed;
    }
    return 0;
}

/* All `n` residents belong to one job. */
static int plan_job(struct planner *p, const struct resident *residents, size_t n)
{
    cleanup_map struct map entries = {0};
    struct place_request *requests = arena_array(p->a, struct place_request, n);
    struct err err = {0};
    struct place_input in = {
        .eval = model_new(&evaluation_schema, p->a),
        .job = residents[0].job,
        .requests = requests,
        .now = p->in->now,
        .empty_first = state_scheduler_config(p->in->snap)->algorithm == SCHEDULER_SPREAD,
        .may_preempt =
            residents[0].job &&
            scheduler_preempts_for(state_scheduler_config(p->in->snap), residents[0].job->type),
        .cancel = p->in->cancel};
    if (!requests || !in.eval)
        return -ENOMEM;
    for (const struct resident *r = residents; r < residents + n; r++) {
        if (r->entry->action != DRAIN_ACTION_NO_PLACE)
            continue;
        if (request_for(p, r, &requests[in.n_requests++]) < 0 ||
            map_put(&entries, uuid_key(&r->alloc->id), r->entry, NULL) < 0)
            return -ENOMEM;
    }
    const int result = place_in_batches(p, &in, &entries, &err);
    if (result == -ENOMEM || result == -ECANCELED)
        return result;
    for (const struct resident *r = residents; r < residents + n; r++) {
        if (r->entry->action != DRAIN_ACTION_NO_PLACE)
            continue;
        r->entry->metrics = omap_get(&in.failed, r->alloc->task_group);
        if (result < 0 && !(r->entry->reason = arena_strdup(p->a, err.text)))
            return -ENOMEM;
    }
    return 0;
}

static int plan_allocations(struct planner *p)
{
    struct resident *all = NULL;
    size_t n = 0;
    int r = list_residents(p, &all, &n);
    for (size_t first = 0, end = 0; r == 0 && first < n; first = end) {
        for (; r == 0 && end < n && all[end].job == all[first].job; end++)
            r = objs_add(p->a, &p->out->allocs, all[end].entry);
        if (r == 0)
            r = plan_job(p, all + first, end - first);
    }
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
    struct planner p = {
        .a = a, .in = in, .out = ret, .ledger = ledger_new(), .seed = {in->seed[0], in->seed[1]}};
    struct drain_strategy strategy = in->strategy;
    struct node draining = *in->node;
    strategy.started_at = in->now;
    strategy.force_deadline = 0;
    draining.drain = &strategy;
    draining.eligibility = NODE_INELIGIBLE;
    p.placer = p.ledger ? placer_new(p.ledger) : NULL;
    if (p.placer)
        feed_fill(p.ledger, in->snap);
    int r = p.placer ? ledger_node(p.ledger, &draining.id, &draining) : -ENOMEM;
    if (r == 0)
        r = plan_volumes(&p, &draining);
    if (r == 0)
        r = plan_allocations(&p);
    ret->unplaced = count_unplaced(ret->allocs) + count_unplaced(ret->volumes);
    placer_free(p.placer);
    ledger_free(p.ledger);
    map_free(&p.changed_nodes);
    return r;
}
