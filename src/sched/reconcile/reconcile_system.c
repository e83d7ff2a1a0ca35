// SPDX-License-Identifier: Apache-2.0
/* System jobs: `count` allocations of each group on every node the job may run on, no more and
 * nowhere else. A sysbatch job is done with a node when its work there has ended; that of a node
 * which died is done again. */
#include "model/deployment.h"
#include "model/migration.h"
#include "model/preemption.h"
#include "model/work.h"
#include "sched/place/probe.h"
#include "sched/rules/csi_claims.h"
#include "sched/rules/distinct.h"
#include "sched/reconcile/reconcile_impl.h"
#include "state/moves.h"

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
    const struct allocation *a = *(void *const *)pa, *b = *(void *const *)pb;
    const int order = uuid_cmp(&a->node_id, &b->node_id) ?: alloc_terminal(a) - alloc_terminal(b);
    return order ?: COMPARE(b->create_index, a->create_index) ?: uuid_cmp(&a->id, &b->id);
}

/* Both lists are in the order of node ids. */
static struct hosts find_hosts(struct reconciler *r)
{
    const struct reconcile_input *in = r->in;
    const size_t n_allocs = r->allocs.n;
    const struct allocation **allocs =
        check_oom(r, arena_memdup(r->a, r->allocs.items, n_allocs * sizeof(*allocs)));
    struct host *h = check_oom(r, arena_array(r->a, struct host, in->nodes.n + n_allocs));
    size_t i = 0, k = 0, n = 0;
    if (!allocs || !h)
        return (struct hosts){0};
    qsort(allocs, n_allocs, sizeof(*allocs), by_host);
    while (i < in->nodes.n || k < n_allocs) {
        const struct node *node = i < in->nodes.n ? in->nodes.items[i] : NULL;
        const bool is_next =
            node && (k == n_allocs || uuid_cmp(&node->id, &allocs[k]->node_id) <= 0);
        const struct uuid *id = is_next ? &node->id : &allocs[k]->node_id;
        h[n] = (struct host){is_next ? node : NULL, allocs + k, 0};
        i += is_next;
        while (k < n_allocs && uuid_eq(&allocs[k]->node_id, id))
            k++, h[n].n++;
        n++;
    }
    return (struct hosts){h, n};
}

struct everywhere {
    struct reconciler *r;
    struct group_state *s;
    const char **names; /* of the group's allocations on any node */
    size_t count;
    bool may_preempt;
    bool distinct;                 /* the group asks for distinct hosts or properties */
    struct place_request *missing; /* a deployment has its say before they are asked for */
    size_t n_missing;
    struct probe *probe;              /* It is NULL until has_capacity() needs it. */
    const struct allocation *leaving; /* The probe is being asked about its successor. */
    size_t elsewhere;                 /* nodes the group may not run on */
    size_t restarts; /* These requests replace an allocation that has failed or was stopped. */
    bool serves_on_ineligible; /* The newest version serves on a node that is not eligible. */
    struct objs displaced;     /* They run where the newest version may not. */
    struct objs vacated;       /* They have ended on such a node. */
    struct objs bare;          /* These are such nodes, but no allocation has ended there. */
};

static const struct allocation *find_named(const struct host *h, const char *name)
{
    for (size_t i = 0; i < h->n; i++)
        if (streq(h->allocs[i]->name, name))
            return h->allocs[i];
    return NULL;
}

static bool stays_cb(const void *ctx, const struct allocation *x)
{
    const struct everywhere *e = ctx;
    return x != e->leaving &&
           !(e->may_preempt && (alloc_terminal(x) || job_can_preempt(e->r->in->job, x)));
}

/* Returns whether the newest version fits on the node once `own`, which may be NULL, has ended. */
static bool has_capacity(struct everywhere *e, const struct node *n, const struct allocation *own)
{
    const struct reconcile_input *in = e->r->in;
    const struct probe_terms terms = {in->snap, &e->r->budget, in->job, e->s->group, e->names[0]};
    if (!n || !e->count || !(e->probe = e->probe ?: probe_new(e->r->a, &terms)))
        return true;
    struct probe_query q = probe_query_of(in->snap, n);
    struct probe_verdict v;
    e->leaving = own && !(alloc_terminal(own) && alloc_holds_resources(own)) ? own : NULL;
    q.leaving = own && !alloc_terminal(own) ? own : NULL;
    q.stays_cb = stays_cb;
    q.ctx = e;
    if (probe_check(e->probe, &q, &v) < 0 || v.kind == PROBE_FITS)
        return true;
    q.reads_allocs = true; /* The sums do not show what could be preempted. */
    return e->may_preempt && (probe_check(e->probe, &q, &v) < 0 || v.kind == PROBE_FITS);
}

static void place_here(struct everywhere *e, const struct host *h, const char *name,
                       const struct allocation *previous, enum stop_reason stop)
{
    struct place_request p = {.name = name,
                              .group = e->s->group,
                              .node = h->node,
                              .previous = previous,
                              .stop_reason = stop};
    /* A node that has no room for the group at all must not hold up its updates for ever. An
     * allocation that is still starting there counts as down all the same. */
    e->restarts +=
        previous && (stop || previous->client_status == ALLOC_FAILED) &&
        ((stop && (is_newest(e->r, previous) || previous->client_status == ALLOC_PENDING)) ||
         has_capacity(e, h->node, find_named(h, e->names[0])));
    /* The request is copied into further lists, which grow by doubling. */
    if (budget_hold(&e->r->budget, 8 * sizeof(p)))
        array_push(e->r, e->missing, e->n_missing, p);
}

static void stop_here(struct everywhere *e, const struct allocation *x, enum stop_reason why)
{
    e->s->out->updates.stop++;
    add_stop(e->r, x, why);
}

/* After its deadline, a drain may stop a plugin that is needed. It would never end if that came
 * back. */
static bool accepts_group(const struct everywhere *e, const struct node *n,
                          const struct allocation *last)
{
    const struct reconcile_input *in = e->r->in;
    const bool was_drained =
        n->drain && drain_is_expired(n->drain, in->now) && last && alloc_should_migrate(last);
    return node_is_ready(n) || (!was_drained && csi_node_need(in->snap, n, in->job, e->s->group) &&
                                job_targets(in->job, n) && group_fits(e->r, e->s->group, n));
}

/* Somebody wants it to go. On a node that may be used a system job's comes again. */
static void migrate(struct everywhere *e, const struct host *h, const struct allocation *x)
{
    e->s->out->updates.migrate++;
    if (e->r->in->job->type == JOB_SYSTEM && accepts_group(e, h->node, x) &&
        group_fits(e->r, e->s->group, h->node) &&
        !state_alloc_loses_volume(e->r->in->snap, h->node, x))
        place_here(e, h, x->name, x, STOP_MIGRATING);
    else
        add_stop(e->r, x, STOP_MIGRATING);
}

/* Whether it stops is decided once all nodes have been seen. */
static void displace(struct everywhere *e, const struct allocation *x)
{
    if (is_newest(e->r, x) || e->r->in->job->type != JOB_SYSTEM)
        stop_here(e, x, STOP_NOT_NEEDED);
    else
        add_object(e->r, &e->displaced, x);
}

static void update_living(struct everywhere *e, const struct host *h, const struct allocation *x)
{
    struct reconciler *r = e->r;
    const struct task_group *g = e->s->group;
    const enum change c = update_class(r, g, x);
    if (!job_targets(r->in->job, h->node) || (c == CHG_DESTROY && !group_fits(r, g, h->node))) {
        displace(e, x);
    } else if (c && e->distinct && !keep_distinct(r, g, x)) {
        /* Its replacement would have the same node, and so the same distinct place. */
        stop_here(e, x, STOP_NOT_NEEDED);
    } else {
        add_object(r, &e->s->keep, x);
        take_update(r, e->s, x, c == CHG_DESTROY && resize_reserve(r, g, x) ? CHG_INPLACE : c);
    }
}

/* A sysbatch job repeats its work only if a new version changes what its tasks do. */
static bool is_over(struct everywhere *e, const struct host *h, const char *name)
{
    const struct job *j = e->r->in->job;
    const struct instance *i =
        j->type == JOB_SYSBATCH ? find_instance(e->r, name, &h->node->id, false) : NULL;
    const struct allocation *last =
        group_lacks_work_index(j, e->s->group) ? last_alloc_of(e->r, i) : NULL;
    return instance_is_over(i, j) || (last && instance_is_over(i, last->job) &&
                                      update_class(e->r, e->s->group, last) != CHG_DESTROY);
}

static void see_living(struct everywhere *e, const struct host *h, const struct allocation *x)
{
    if (node_is_lost(h->node)) {
        if (see_absent(e->r, x) <= ABSENT_OVER)
            stop_here(e, x, STOP_LOST);
        else
            e->s->out->updates.ignore++;
    } else if (alloc_should_migrate(x)) {
        migrate(e, h, x);
    } else if (is_over(e, h, x->name)) {
        if (is_needless_run(x))
            stop_here(e, x, STOP_RECONNECTED);
        else
            e->s->out->updates.ignore++;
    } else if (!node_is_ready(h->node)) { /* it stays as it is until the node may be used again */
        e->serves_on_ineligible |=
            !h->node->drain && is_newest(e->r, x) && standing_of(e->r, x) == STANDING_SERVING;
        e->s->out->updates.ignore++;
        if (rollout_has(e->r, x))
            add_object(e->r, &e->s->keep, x);
    } else {
        update_living(e, h, x);
    }
}

static void note_vacated(struct everywhere *e, const struct host *h, const struct allocation *last)
{
    const bool is_bare = !last && rollout_has_failed(e->r);
    if (is_bare && (!e->bare.n || e->bare.items[e->bare.n - 1] != h))
        add_object(e->r, &e->bare, h);
    else if (was_wanted(last) && older(e->r->in->job, last))
        add_object(e->r, &e->vacated, last);
}

/* The deployment is to fail by such an allocation, so it is not replaced. */
static bool is_failed_member(const struct reconciler *r, const struct allocation *x)
{
    return x->client_status == ALLOC_FAILED && x->desired_status == ALLOC_RUN && is_newest(r, x) &&
           rollout_has(r, x) && deployment_runs(r->deployment);
}

/* No allocation of that name lives there; `last` is the one that ended last, or NULL. */
static void see_missing(struct everywhere *e, const struct host *h, const char *name,
                        const struct allocation *last)
{
    if (!h->node || !accepts_group(e, h->node, last))
        return;
    if (!job_targets(e->r->in->job, h->node)) {
        note_vacated(e, h, last);
    } else if (is_over(e, h, name)) {
        e->s->out->updates.ignore++;
    } else if (!group_fits(e->r, e->s->group, h->node)) {
        e->elsewhere++;
        note_vacated(e, h, last);
    } else if (last && is_failed_member(e->r, last)) {
        e->s->out->updates.ignore++;
        add_object(e->r, &e->s->keep, last);
    } else {
        place_here(e, h, name, last, STOP_NONE);
    }
}

static void see_host(struct everywhere *e, const struct host *h)
{
    for (size_t i = 0; i < e->count && !has_aborted(e->r); i++) {
        const struct allocation *x = find_named(h, e->names[i]);
        if (x && alloc_terminal(x) && !is_of_purged_job(e->r->in->job, x))
            x = last_alloc_of(e->r, instance_of(e->r, x));
        e->s->ran |= x && is_newest(e->r, x);
        if (x && !alloc_terminal(x))
            see_living(e, h, x);
        else
            see_missing(e, h, e->names[i], x);
    }
    for (size_t i = 0; i < h->n; i++) {
        const struct allocation *x = h->allocs[i];
        int64_t index = alloc_name_index(x->name);
        bool wanted = index >= 0 && (size_t)index < e->count && find_named(h, x->name) == x;
        if (!alloc_terminal(x) && !wanted && streq(x->task_group, e->s->group->name))
            stop_here(e, x, node_is_lost(h->node) ? STOP_LOST : STOP_NOT_NEEDED);
    }
}

/* Returns on how many nodes the group ran, if its newest version may run on none. */
static size_t count_stranded(const struct everywhere *e)
{
    if (e->s->keep.n || e->serves_on_ineligible || e->n_missing || !e->count ||
        e->r->in->job->type != JOB_SYSTEM)
        return 0;
    const struct allocation *removed = e->r->removed.n ? e->r->removed.items[0] : NULL;
    const bool is_renamed = removed && !job_find_group(removed->job, e->s->group->name);
    return e->displaced.n + e->vacated.n + (is_renamed ? e->r->removed.n : 0);
}

static bool may_need_distinct_place(struct everywhere *e)
{
    bool has_room = e->s->keep.n > 0;
    for (size_t i = 0; e->distinct && !has_room && i < e->n_missing; i++)
        has_room = has_capacity(e, e->missing[i].node, e->missing[i].previous);
    return e->distinct && has_room;
}

/* Displaced allocations stop last, once the new version serves wherever the group stays. The
 * exception is a new allocation that has room and may need their distinct place. */
static void stop_displaced(struct everywhere *e, bool is_proven)
{
    if (!is_proven && e->displaced.n && e->count && !may_need_distinct_place(e))
        e->s->out->updates.ignore += (int64_t)e->displaced.n;
    else
        for (; e->displaced.n; e->displaced.n--)
            stop_here(e, e->displaced.items[e->displaced.n - 1], STOP_NOT_NEEDED);
}

/* While the newest version is held back, each node gets back the version that it had. */
static void restore_vacated(struct everywhere *e)
{
    for (size_t i = 0; e->s->versions.holds_back && i < e->vacated.n; i++) {
        struct place_request p = replacement_of(e->r, e->s->group, e->vacated.items[i], STOP_NONE);
        versions_choose(e->r, e->s, &p);
        if (p.job && !system_restart_would_loop(e->r, e->s, p.previous))
            add_request(e->r, e->s->out, p);
    }
}

/* After a failure, a node on which the newest version may not run gets the working one. The placer
 * declines it if that may not run there either. */
static void fill_bare(struct everywhere *e)
{
    OBJS_FOR (const struct host, h, e->bare)
        for (size_t i = 0; i < e->count && !has_aborted(e->r); i++) {
            struct place_request p = {.name = e->names[i], .group = e->s->group, .node = h->node};
            versions_choose(e->r, e->s, &p);
            if (p.job && !find_named(h, p.name) && job_targets(p.job, h->node) &&
                budget_hold(&e->r->budget, 8 * sizeof(p)))
                add_request(e->r, e->s->out, p);
        }
}

/* There are nodes, and the group may run on none of them. That is worth telling: the placer finds
 * out why. */
static void ask_anywhere(struct everywhere *e)
{
    const struct desired_updates *u = &e->s->out->updates;
    struct place_request p = {.name = e->names[0], .group = e->s->group};
    const struct deployment *d = e->r->deployment;
    const bool is_awaited = deployment_runs(d) && omap_get(&d->task_groups, e->s->group->name) &&
                            !e->s->keep.n && !e->n_missing;
    const bool fits_nowhere =
        e->elsewhere && !e->n_missing && !(u->ignore + u->in_place + u->destructive + u->migrate);
    if (count_stranded(e) || is_awaited || fits_nowhere)
        array_push(e->r, e->r->out->place, e->r->out->n_place, p);
}

static void place_all(struct everywhere *e)
{
    struct reconciler *r = e->r;
    struct group_state *s = e->s;
    struct availability v = count_available(r, s, (int64_t)(s->keep.n + e->restarts));
    const size_t stranded = count_stranded(e);
    const bool serves = v.serving > 0 || e->serves_on_ineligible;
    rollout_begin(r, s, &s->outdated);
    stop_displaced(e, serves && !s->outdated.n && !s->rollout.waits);
    s->versions.holds_back |= stranded > 0;
    for (size_t i = 0; i < e->n_missing; i++)
        system_place(r, s, e->missing[i]);
    restore_vacated(e);
    fill_bare(e);
    replace_stuck(r, s);
    if (s->rollout.on) {
        system_step(r, s, &v);
    } else { /* Without a deployment: all at once, or a few after each pause. */
        place_destructive(r, s, &v, rollout_max_parallel(r, s), SIZE_MAX);
        r->steps_on |= s->out->rolling_left > 0;
    }
    s->progress.wanted = (int64_t)MAX(s->keep.n + e->n_missing, stranded);
    s->out->wanted = MAX(s->out->wanted, (int64_t)stranded);
    const struct desired_updates *u = &s->out->updates;
    const int64_t total = (int64_t)(s->outdated.n + stranded) + u->in_place + u->place;
    rollout_end(r, s, s->outdated.n + MAX(e->displaced.n, stranded), total);
}

/* A distinct place goes to the first node that asks for it, so full nodes are seen last. */
static void see_hosts(struct everywhere *e, const struct hosts *hosts)
{
    const uint64_t target_steps = job_targets_steps(e->r->in->job);
    for (int pass = 0; pass < (e->distinct ? 2 : 1); pass++)
        for (size_t i = 0; i < hosts->n; i++) {
            const struct host *h = &hosts->items[i];
            if (e->distinct && has_capacity(e, h->node, find_named(h, e->names[0])) != (pass == 0))
                continue;
            if (!budget_step(&e->r->budget, e->count * (4 + target_steps + h->n)))
                return;
            see_host(e, h);
        }
}

static void reconcile_one(struct reconciler *r, struct group_state *s, const struct hosts *hosts)
{
    struct everywhere e = {r, s, .count = (size_t)MAX(s->group->count, (int64_t)0)};
    e.may_preempt = job_preempts_in(r->in->snap, r->in->job, r->in->format);
    e.distinct = asks_distinct(r->in->job, s->group);
    e.names = check_oom(r, arena_array(r->a, const char *, e.count + 1));
    for (size_t i = 0; i < e.count && !has_aborted(r); i++)
        e.names[i] = member_name(r, s->group, (int64_t)i);
    if (has_aborted(r))
        return;
    see_hosts(&e, hosts);
    if (!has_aborted(r))
        place_all(&e);
    if (e.count)
        ask_anywhere(&e);
    probe_free(e.probe);
}

/* The next step of a rolling update comes after a pause, whatever became of this one. */
static void plan_next_step(struct reconciler *r)
{
    nsec_t pause = r->deployment ? NSEC_SEC : 0;
    OBJS_FOR (const struct task_group, g, r->in->job->task_groups)
        pause = MAX(pause, g->update ? g->update->stagger : 0);
    add_followup(r, r->in->now + pause, TRIGGER_ROLLING_UPDATE, EVAL_ROLLING_DESC);
}

void reconcile_everywhere(struct reconciler *r, struct group_state *states)
{
    const struct hosts hosts = find_hosts(r);
    for (size_t i = 0; i < r->in->job->task_groups.n && !has_aborted(r); i++)
        reconcile_one(r, &states[i], &hosts);
    /* A renamed group's deployment can succeed without the nodes that the placer declines. The old
     * group stops there only in a later evaluation. */
    if (r->steps_on || (r->removed.n && deployment_runs(r->deployment)))
        plan_next_step(r);
}
