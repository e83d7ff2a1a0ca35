// SPDX-License-Identifier: Apache-2.0
/* System jobs: `count` allocations of each group on every node the job may run on, no more and
 * nowhere else. A sysbatch job is done with a node when its work there has ended; that of a node
 * which died is done again. */
#include "model/deployment.h"
#include "model/moving.h"
#include "sched/feasible.h"
#include "sched/reconcile_impl.h"

/* A node and the job's allocations there: living ones first, then the newest. */
struct host {
    const struct node *node; /* NULL: gone */
    const struct allocation **allocs;
    size_t n;
};

struct hosts {
    struct host *items;
    size_t n;
};

static int by_host(const void *pa, const void *pb)
{
    const struct allocation *a = *(const struct allocation *const *)pa,
                            *b = *(const struct allocation *const *)pb;
    int d = uuid_cmp(&a->node_id, &b->node_id);
    if (d == 0)
        d = alloc_terminal(a) - alloc_terminal(b);
    if (d == 0)
        d = (a->create_index < b->create_index) - (a->create_index > b->create_index);
    return d ? d : uuid_cmp(&a->id, &b->id);
}

/* Both lists are in the order of node ids. */
static int find_hosts(struct reconciler *r, struct hosts *ret)
{
    const struct reconcile_input *in = r->in;
    const struct allocation **allocs = arena_array(r->a, const struct allocation *, in->n_allocs);
    struct host *h = arena_array(r->a, struct host, in->n_nodes + in->n_allocs);
    size_t i = 0, k = 0, n = 0;
    if (!allocs || !h)
        return -ENOMEM;
    if (in->n_allocs) {
        memcpy(allocs, in->allocs, in->n_allocs * sizeof(*allocs));
        qsort(allocs, in->n_allocs, sizeof(*allocs), by_host);
    }
    while (i < in->n_nodes || k < in->n_allocs) {
        int d = i == in->n_nodes    ? 1
                : k == in->n_allocs ? -1
                                    : uuid_cmp(&in->nodes[i]->id, &allocs[k]->node_id);
        const struct uuid *id = d <= 0 ? &in->nodes[i]->id : &allocs[k]->node_id;
        h[n] = (struct host){d <= 0 ? in->nodes[i++] : NULL, allocs + k, 0};
        while (k < in->n_allocs && uuid_eq(&allocs[k]->node_id, id))
            k++, h[n].n++;
        n++;
    }
    *ret = (struct hosts){h, n};
    return 0;
}

struct everywhere {
    struct reconciler *r;
    struct task_group *g;
    const char **names; /* of the group's allocations on any node */
    size_t count;
    bool distinct; /* the group asks for distinct hosts or properties */
    struct group_sets sets;
    struct alloc_list destructive;
    struct place_request *missing; /* a deployment has its say before they are asked for */
    size_t n_missing, cap_missing;
    struct reconcile_group *out;
    size_t elsewhere; /* nodes the group may not run on */
    size_t failed;    /* allocations of this version, not replaced yet: they hold up an update */
};

static const struct allocation *find_named(const struct host *h, const char *name)
{
    for (size_t i = 0; i < h->n; i++)
        if (streq(h->allocs[i]->name, name))
            return h->allocs[i];
    return NULL;
}

static bool is_newest(const struct everywhere *e, const struct allocation *x)
{
    const struct job *j = e->r->in->job;
    return x->job_version == j->version && x->job_create_index == j->create_index;
}

static int place_here(struct everywhere *e, const struct host *h, const char *name,
                      const struct allocation *previous, const char *stop)
{
    struct place_request p = {.name = name,
                              .group = e->g,
                              .node = h->node,
                              .previous = previous,
                              .stop_description = stop};
    /* The request is copied into further lists, which grow by doubling. */
    if (!budget_hold(&e->r->budget, 8 * sizeof(p)))
        return -E2BIG;
    return arena_push(e->r->a, e->missing, e->n_missing, e->cap_missing, p);
}

static int stop_here(struct everywhere *e, const struct allocation *x, const char *why,
                     int32_t client)
{
    e->out->updates.stop++;
    return add_stop(e->r, x, why, client);
}

/* Somebody wants it to go. On a node that may be used a system job's comes again. */
static int migrate(struct everywhere *e, const struct host *h, const struct allocation *x)
{
    e->out->updates.migrate++;
    if (e->r->in->job->type == JOB_SYSTEM && node_is_ready(h->node) &&
        group_fits(e->r, e->g, h->node))
        return place_here(e, h, x->name, x, STOP_MIGRATING);
    return add_stop(e->r, x, STOP_MIGRATING, -1);
}

static int update_living(struct everywhere *e, const struct host *h, const struct allocation *x)
{
    enum change c = update_class(e->r, e->g, x);
    bool stays = c != CHG_DESTROY || group_fits(e->r, e->g, h->node);
    /* Its replacement would have the same node, and so the same distinct place. */
    if (stays && c && e->distinct && keep_distinct(e->r, e->g, x, &stays) < 0)
        return -ENOMEM;
    if (!stays)
        return stop_here(e, x, STOP_NOT_NEEDED, -1);
    if (alloc_list_add(e->r->a, &e->sets.keep, x) < 0)
        return -ENOMEM;
    return take_update(e->r, x, c, &e->destructive, e->out);
}

static int see_living(struct everywhere *e, const struct host *h, const struct allocation *x)
{
    if (node_is_lost(h->node)) {
        enum absent a;
        if (see_absent(e->r, x, &a) < 0)
            return -ENOMEM;
        e->out->updates.ignore += a > ABSENT_OVER;
        return a > ABSENT_OVER ? 0 : stop_here(e, x, STOP_LOST, ALLOC_LOST);
    }
    if (alloc_is_told_to_migrate(x))
        return migrate(e, h, x);
    if (!node_is_ready(h->node)) { /* it stays as it is until the node may be used again */
        e->out->updates.ignore++;
        return rollout_has(e->r, x) ? alloc_list_add(e->r->a, &e->sets.keep, x) : 0;
    }
    return job_targets(e->r->in->job, h->node) ? update_living(e, h, x)
                                               : stop_here(e, x, STOP_NOT_NEEDED, -1);
}

/* No allocation of that name lives there; `last` is the one that ended last, or NULL. */
static int see_missing(struct everywhere *e, const struct host *h, const char *name,
                       const struct allocation *last)
{
    if (!h->node || !node_is_ready(h->node) || !job_targets(e->r->in->job, h->node))
        return 0;
    bool done = last && e->r->in->job->type == JOB_SYSBATCH &&
                sched_needs_ended(e->r->in->job, last) &&
                update_class(e->r, e->g, last) != CHG_DESTROY;
    if (done) {
        e->out->updates.ignore++;
        return 0;
    }
    if (!group_fits(e->r, e->g, h->node)) {
        e->elsewhere++;
        return 0;
    }
    bool failed = last && last->client_status == ALLOC_FAILED && is_newest(e, last);
    if (failed && rollout_has(e->r, last) && deployment_runs(e->r->deployment)) {
        e->out->updates.ignore++; /* the deployment is to fail by it */
        return alloc_list_add(e->r->a, &e->sets.keep, last);
    }
    e->failed += failed;
    return place_here(e, h, name, last, NULL);
}

static int see_host(struct everywhere *e, const struct host *h)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < e->count; i++) {
        const struct allocation *x = find_named(h, e->names[i]);
        e->sets.ran |= x && is_newest(e, x);
        r = x && !alloc_terminal(x) ? see_living(e, h, x) : see_missing(e, h, e->names[i], x);
    }
    for (size_t i = 0; r == 0 && i < h->n; i++) {
        const struct allocation *x = h->allocs[i];
        int64_t index = alloc_name_index(x->name);
        bool wanted = index >= 0 && (size_t)index < e->count && find_named(h, x->name) == x;
        if (!alloc_terminal(x) && !wanted && streq(x->task_group, e->g->name))
            r = node_is_lost(h->node) ? stop_here(e, x, STOP_LOST, ALLOC_LOST)
                                      : stop_here(e, x, STOP_NOT_NEEDED, -1);
    }
    return r;
}

/* There are nodes, and the group may run on none of them. That is worth telling: the placer finds
 * out why. */
static int ask_anywhere(struct everywhere *e)
{
    const struct desired_updates *u = &e->out->updates;
    struct place_request p = {.name = e->names[0], .group = e->g};
    if (!e->elsewhere || e->n_missing || u->ignore + u->in_place + u->destructive + u->migrate)
        return 0;
    return arena_push(e->r->a, e->r->out->place, e->r->out->n_place, e->r->cap_place, p);
}

/* Without a deployment: all at once, or a few after each pause. */
static int roll(struct everywhere *e)
{
    size_t limit = e->destructive.n;
    if (e->g->update && e->g->update->max_parallel > 0) {
        limit = rolling_limit(e->r, e->g, &e->sets, e->destructive.n);
        limit -= MIN(limit, e->failed);
    }
    e->r->steps_on |= limit < e->destructive.n;
    return place_destructive(e->r, e->g, &e->destructive, limit, e->out);
}

static int place_all(struct everywhere *e)
{
    struct rollout ro;
    int q = rollout_begin(e->r, e->g, &e->sets, &e->destructive, NULL, &ro, e->out);
    for (size_t i = 0; q == 0 && i < e->n_missing; i++)
        q = system_place(e->r, e->missing[i], &ro, e->out);
    if (q == 0)
        q = ro.on ? system_step(e->r, e->g, &e->sets, &e->destructive, &ro, e->out) : roll(e);
    return q < 0 ? q : rollout_end(e->r, e->g, &e->sets, e->destructive.n, &ro, e->out);
}

static int reconcile_one(struct reconciler *r, const struct hosts *hosts, struct task_group *g,
                         struct reconcile_group *out)
{
    struct everywhere e = {.r = r, .g = g, .distinct = asks_distinct(r->in->job, g), .out = out};
    e.count = (size_t)MAX(g->count, (int64_t)0);
    e.names = arena_array(r->a, const char *, e.count + 1);
    if (!e.names)
        return -ENOMEM;
    for (size_t i = 0; i < e.count; i++)
        if (!(e.names[i] = member_name(r, g, (int64_t)i)))
            return -ENOMEM;
    const uint64_t target_steps = job_targets_steps(r->in->job);
    for (size_t i = 0; i < hosts->n; i++)
        if (!budget_step(&r->budget, e.count * (4 + target_steps + hosts->items[i].n)) ||
            see_host(&e, &hosts->items[i]) < 0)
            return -ENOMEM;
    if (place_all(&e) < 0)
        return -ENOMEM;
    return e.count ? ask_anywhere(&e) : 0;
}

/* The next step of a rolling update comes after a pause, whatever became of this one. */
static int plan_next_step(struct reconciler *r)
{
    nsec_t pause = r->deployment ? NSEC_SEC : 0;
    OBJS_FOR (const struct task_group, g, r->in->job->task_groups)
        pause = MAX(pause, g->update ? g->update->stagger : 0);
    struct evaluation *e =
        new_followup(r, r->in->now + pause, TRIGGER_ROLLING_UPDATE, EVAL_ROLLING_DESC);
    return e ? arena_push(r->a, r->out->followups, r->out->n_followups, r->cap_followups, e)
             : -ENOMEM;
}

int reconcile_everywhere(struct reconciler *r)
{
    struct hosts hosts;
    const struct job *j = r->in->job;
    if (find_hosts(r, &hosts) < 0)
        return -ENOMEM;
    for (size_t i = 0; i < j->task_groups.n; i++) {
        struct reconcile_group *out = &r->out->groups[i];
        if (reconcile_one(r, &hosts, j->task_groups.items[i], out) < 0)
            return -ENOMEM;
        r->out->rolling_left += out->rolling_left;
    }
    return r->steps_on ? plan_next_step(r) : 0;
}
