// SPDX-License-Identifier: Apache-2.0
/* Keeps an outgoing group (removed.c) at its count. The group is reconciled by itself, as if the
 * job were the last version that had it and that version's deployment had failed. Its allocations
 * are thus rescheduled, moved and waited for as usual, but never updated. */
#include "model/deployment.h"
#include "model/migration.h"
#include "sched/reconcile/reconcile_impl.h"

/* --- the input --- */

/* Returns the group's effective count. Allocations that serve under its new name fill its vacant
 * slots. */
static int64_t effective_count(const struct outgoing *o, int64_t count)
{
    int64_t vacant = count;
    OBJS_FOR (const struct allocation, x, o->allocs)
        vacant -= x->desired_status == ALLOC_RUN && !alloc_is_replaced(x) && !alloc_is_canary(x);
    return count - MAX(MIN(vacant, o->substitutes), (int64_t)0);
}

bool outgoing_input(struct reconciler *r, const struct outgoing *o, struct reconcile_input *ret)
{
    struct job *j = job_with_group_only(r->a, o->version, r->out->groups[o->group].name);
    struct task_group *g = j ? arena_memdup(r->a, j->task_groups.items[0], sizeof(*g)) : NULL;
    struct deployment *d = g ? deployment_new(r->a, j) : NULL;
    if (!check_oom(r, d))
        return false;
    if (!is_everywhere(r))
        g->count = effective_count(o, g->count);
    j->task_groups.items[0] = g;
    d->status = DEPLOYMENT_FAILED;
    uuid_from_seed(r->seed, &d->id);
    *ret = *r->in;
    ret->job = j;
    ret->deployment = d;
    ret->allocs = o->allocs;
    return true;
}

/* --- the result --- */

/* A summary of the allocations of the groups that succeeded the outgoing one. */
struct successors {
    struct map nodes; /* The nodes on which they replace the group. */
    int64_t reserved; /* The number of a service's slots that they fill. */
    struct objs displaceable;
    bool have_written; /* They may have converted the data in the group's volumes. */
};

/* Returns whether the allocation has only a part of the tasks of the outgoing group `g`, and the
 * group that has the rest has failed. It is then no substitute, even if it serves. */
static bool is_partial_successor(const struct reconciler *r, const struct outgoing *o,
                                 const struct task_group *g, const struct allocation *x)
{
    const struct task_group *half =
        rollout_has_failed(r) ? job_find_group(r->in->job, x->task_group) : NULL;
    bool lacks_task = false, shares_task = false;
    for (size_t i = 0; half && i < g->tasks.n; i++) {
        const char *name = ((const struct task *)g->tasks.items[i])->name;
        const bool has_task = group_find_task(half, name);
        shares_task |= has_task;
        lacks_task |= !has_task && group_find_task(o->successor->group, name);
    }
    return shares_task && lacks_task;
}

/* A version that has left the job's history is assumed to have written. */
static bool has_written_for(const struct reconciler *r, const struct instance *i,
                            const struct job *outgoing, const struct task_group *g)
{
    if (!g->volumes.n || i->started_version <= outgoing->version ||
        job_find_group(outgoing, i->task_group))
        return false;
    const struct job *v = version_before(r, i->started_version + 1);
    const struct task_group *own =
        v && v->version == i->started_version ? job_find_group(v, i->task_group) : NULL;
    return !own || group_writes_for(own, g);
}

static void find_successors(struct reconciler *r, const struct outgoing *o,
                            const struct task_group *g, struct successors *ret)
{
    if (!budget_step(&r->budget, r->allocs.n * (g->tasks.n + g->volumes.n)))
        return;
    OBJS_FOR (const struct allocation, x, r->allocs) {
        if (x->job_version <= o->version->version || job_find_group(o->version, x->task_group))
            continue;
        const struct task_group *own = x->job ? job_find_group(x->job, x->task_group) : NULL;
        const bool is_substitute = is_proven(r, x) && !is_partial_successor(r, o, g, x);
        const bool is_wanted = x->desired_status == ALLOC_RUN && !alloc_is_replaced(x);
        ret->have_written |= alloc_has_started(x) && own && group_writes_for(own, g);
        if (o->successor->rollout.waits ? is_substitute : is_wanted)
            add_entry(r, &ret->nodes, uuid_key(&x->node_id), x);
        if (!is_substitute && may_outlive_group(r, x))
            add_object(r, &ret->displaceable, x);
    }
    OBJS_FOR (const struct instance, i, r->in->instances)
        ret->have_written |= has_written_for(r, i, o->version, g);
}

/* A slot that the group gave up stays empty if a successor fills it or has used its data. */
static bool may_place(struct successors *s, const struct place_request *p)
{
    if (was_wanted(p->previous) && alloc_stop_reason(p->previous) != STOP_UPDATING)
        return true;
    const bool is_filled =
        p->node ? map_get(&s->nodes, uuid_key(&p->node->id)) != NULL : s->reserved-- > 0;
    return !s->have_written && !is_filled;
}

/* Gives the request a real version of the job. Returns whether that may be placed. */
static bool assign_version(struct reconciler *r, const struct outgoing *o, struct place_request *p)
{
    p->job = p->job ? p->job : o->version;
    p->group = job_find_group(p->job, p->group->name);
    return r->in->format >= OLD_VERSION_FORMAT && versions_is_usable(r, p->job, p->group);
}

static void add_outgoing_request(struct reconciler *r, const struct outgoing *o,
                                 struct place_request p)
{
    struct reconcile_group *out = &r->out->groups[o->group];
    if (!assign_version(r, o, &p))
        return;
    struct place_request *fallback = p.fallback ? arena_memdup(r->a, p.fallback, sizeof(p)) : NULL;
    p.fallback = fallback && assign_version(r, o, fallback) ? fallback : NULL;
    out->updates.place++;
    if (o->successor->rollout
            .waits) /* The working group is placed before the one that is held back. */
        add_destructive(r, out, p);
    else
        add_request(r, out, p);
}

/* A successor that is still trying keeps the slots in which it does not serve yet. */
static int64_t count_reserved(const struct group_state *s)
{
    return s->rollout.waits ? 0 : s->progress.running + (int64_t)s->failed.n - s->progress.serving;
}

/* Once the deployment has failed, the group takes its slots back from allocations that are not
 * serving. */
static void add_requests(struct reconciler *r, const struct outgoing *o,
                         const struct reconcile_result *from)
{
    const struct task_group *g = job_find_group(o->version, r->out->groups[o->group].name);
    struct successors s = {.reserved = count_reserved(o->successor)};
    if (from->n_place)
        find_successors(r, o, g, &s);
    for (size_t i = 0; i < from->n_place && !has_aborted(r); i++) {
        const struct place_request *p = &from->place[i];
        /* A system job's request without a node only serves to explain why no node fits. */
        if ((p->node || !is_everywhere(r)) && may_place(&s, p))
            add_outgoing_request(r, o, *p);
    }
    map_free(&s.nodes);
    if (rollout_has_failed(r))
        offer_vacancies(r, g, &s.displaceable,
                        (struct vacancy_terms){STOP_FALLING_BACK, INT64_MAX});
}

void outgoing_take_result(struct reconciler *r, const struct outgoing *o,
                          const struct reconcile_result *from)
{
    struct reconcile_result *to = r->out;
    struct desired_updates *u = &to->groups[o->group].updates;
    add_requests(r, o, from);
    for (size_t i = 0; i < from->n_stop; i++)
        array_push(r, to->stop, to->n_stop, from->stop[i]);
    OBJS_FOR (const struct allocation, x, from->unknown)
        add_object(r, &to->unknown, x);
    OBJS_FOR (const struct followup_mark, m, from->marks)
        add_object(r, &to->marks, m);
    OBJS_FOR (const struct evaluation, e, from->followups)
        add_object(r, &to->followups, e);
    u->stop += (int64_t)from->n_stop;
    u->ignore += from->groups[0].updates.ignore + from->groups[0].updates.in_place;
}
