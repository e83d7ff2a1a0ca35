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
#include "sched/rules/feasible.h"
#include "sched/reconcile/reconcile_impl.h"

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
    struct probe *probe;              /* It is NULL until has_capacity() needs it. */
    const struct allocation *leaving; /* The probe is being asked about its successor. */
    size_t elsewhere;                 /* nodes the group may not run on */
    size_t restarts; /* These requests replace an allocation that has failed or was stopped. */
    bool serves_on_ineligible;   /* The newest version serves on a node that is not eligible. */
    struct alloc_list displaced; /* They run where the newest version may not. */
    struct alloc_list vacated;   /* They have ended on such a node. */
    struct objs bare;            /* These are such nodes, but no allocation has ended there. */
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

static bool stays_cb(const void *ctx, const struct allocation *x)
{
    const struct everywhere *e = ctx;
    const struct reconcile_input *in = e->r->in;
    return x != e->leaving &&
           !(in->may_preempt && (alloc_terminal(x) || job_can_preempt(in->job, x)));
}

/* Returns whether the newest version fits on the node once `own`, which may be NULL, has ended. */
static bool has_capacity(struct everywhere *e, const struct node *n, const struct allocation *own)
{
    const struct reconcile_input *in = e->r->in;
    const struct probe_terms terms = {in->snap, &e->r->budget, in->job, e->g, e->names[0]};
    if (!n || !in->snap || !e->count || !(e->probe = e->probe ?: probe_new(e->r->a, &terms)))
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
    return in->may_preempt && (probe_check(e->probe, &q, &v) < 0 || v.kind == PROBE_FITS);
}

static int place_here(struct everywhere *e, const struct host *h, const char *name,
                      const struct allocation *previous, enum stop_reason stop)
{
    struct place_request p = {
        .name = name, .group = e->g, .node = h->node, .previous = previous, .stop_reason = stop};
    /* A node that has no room for the group at all must not hold up its updates for ever. An
     * allocation that is still starting there counts as down all the same. */
    e->restarts +=
        previous && (stop || previous->client_status == ALLOC_FAILED) &&
        ((stop && (is_newest(e, previous) || previous->client_status == ALLOC_PENDING)) ||
         has_capacity(e, h->node, find_named(h, e->names[0])));
    /* The request is copied into further lists, which grow by doubling. */
    if (!budget_hold(&e->r->budget, 8 * sizeof(p)))
        return -E2BIG;
    return arena_push(e->r->a, e->missing, e->n_missing, e->cap_missing, p);
}

static int stop_here(struct everywhere *e, const struct allocation *x, enum stop_reason why,
                     int32_t client)
{
    e->out->updates.stop++;
    return add_stop(e->r, x, why, client);
}

/* After its deadline, a drain may stop a plugin that is needed. It would never end if that came
 * back. */
static bool accepts_group(const struct everywhere *e, const struct node *n,
                          const struct allocation *last)
{
    const struct reconcile_input *in = e->r->in;
    const bool was_drained =
        n->drain && drain_is_expired(n->drain, in->now) && last && alloc_should_migrate(last);
    return node_is_ready(n) ||
           (!was_drained && in->snap && csi_node_need(in->snap, n, in->job, e->g) &&
            job_targets(in->job, n) && group_fits(e->r, e->g, n));
}

/* Somebody wants it to go. On a node that may be used a system job's comes again. */
static int migrate(struct everywhere *e, const struct host *h, const struct allocation *x)
{
    e->out->updates.migrate++;
    if (e->r->in->job->type == JOB_SYSTEM && accepts_group(e, h->node, x) &&
        group_fits(e->r, e->g, h->node))
        return place_here(e, h, x->name, x, STOP_MIGRATING);
    return add_stop(e->r, x, STOP_MIGRATING, -1);
}

/* Whether it stops is decided once all nodes have been seen. */
static int displace(struct everywhere *e, const struct allocation *x)
{
    if (is_newest(e, x) || e->r->in->job->type != JOB_SYSTEM)
        return stop_here(e, x, STOP_NOT_NEEDED, -1);
    return alloc_list_add(e->r->a, &e->displaced, x);
}

static int update_living(struct everywhere *e, const struct host *h, const struct allocation *x)
{
    enum change c = update_class(e->r, e->g, x);
    bool stays = true;
    if (!job_targets(e->r->in->job, h->node) ||
        (c == CHG_DESTROY && !group_fits(e->r, e->g, h->node)))
        return displace(e, x);
    /* Its replacement would have the same node, and so the same distinct place. */
    if (c && e->distinct && keep_distinct(e->r, e->g, x, &stays) < 0)
        return -ENOMEM;
    if (!stays)
        return stop_here(e, x, STOP_NOT_NEEDED, -1);
    if (resize_reserve(e->r, e->g, x, &c) < 0 || alloc_list_add(e->r->a, &e->sets.keep, x) < 0)
        return -ENOMEM;
    return take_update(e->r, x, c, &e->destructive, e->out);
}

/* A sysbatch job repeats its work only if a new version changes what its tasks do. */
static bool is_over(struct everywhere *e, const struct host *h, const char *name)
{
    const struct job *j = e->r->in->job;
    const struct instance *i =
        j->type == JOB_SYSBATCH ? find_instance(e->r, name, &h->node->id, false) : NULL;
    const struct allocation *last = group_lacks_work_index(j, e->g) ? last_alloc_of(e->r, i) : NULL;
    return instance_is_over(i, j) || (last && instance_is_over(i, last->job) &&
                                      update_class(e->r, e->g, last) != CHG_DESTROY);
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
    if (alloc_should_migrate(x))
        return migrate(e, h, x);
    if (is_over(e, h, x->name)) {
        e->out->updates.ignore += !is_needless_run(x);
        return is_needless_run(x) ? stop_here(e, x, STOP_RECONNECTED, -1) : 0;
    }
    if (!node_is_ready(h->node)) { /* it stays as it is until the node may be used again */
        e->serves_on_ineligible |=
            !h->node->drain && is_newest(e, x) && standing_of(e->r, x) == STANDING_SERVING;
        e->out->updates.ignore++;
        return rollout_has(e->r, x) ? alloc_list_add(e->r->a, &e->sets.keep, x) : 0;
    }
    return update_living(e, h, x);
}

static int note_vacated(struct everywhere *e, const struct host *h, const struct allocation *last)
{
    const struct deployment *d = e->r->deployment;
    const bool is_bare = !last && d && d->status == DEPLOYMENT_FAILED;
    if (is_bare && (!e->bare.n || e->bare.items[e->bare.n - 1] != h))
        return objs_add(e->r->a, &e->bare, (void *)(uintptr_t)h);
    const bool is_vacated = was_wanted(last) && older(e->r->in->job, last);
    return is_vacated ? alloc_list_add(e->r->a, &e->vacated, last) : 0;
}

/* No allocation of that name lives there; `last` is the one that ended last, or NULL. */
static int see_missing(struct everywhere *e, const struct host *h, const char *name,
                       const struct allocation *last)
{
    if (!h->node || !accepts_group(e, h->node, last))
        return 0;
    if (!job_targets(e->r->in->job, h->node))
        return note_vacated(e, h, last);
    if (is_over(e, h, name)) {
        e->out->updates.ignore++;
        return 0;
    }
    if (!group_fits(e->r, e->g, h->node)) {
        e->elsewhere++;
        return note_vacated(e, h, last);
    }
    bool failed = last && last->client_status == ALLOC_FAILED && is_newest(e, last);
    if (failed && last->desired_status == ALLOC_RUN && rollout_has(e->r, last) &&
        deployment_runs(e->r->deployment)) {
        e->out->updates.ignore++; /* the deployment is to fail by it */
        return alloc_list_add(e->r->a, &e->sets.keep, last);
    }
    return place_here(e, h, name, last, STOP_NONE);
}

static int see_host(struct everywhere *e, const struct host *h)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < e->count; i++) {
        const struct allocation *x = find_named(h, e->names[i]);
        if (x && alloc_terminal(x) && !is_of_purged_job(e->r->in->job, x))
            x = last_alloc_of(e->r, instance_of(e->r, x));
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

/* Returns on how many nodes the group ran, if its newest version may run on none. */
static size_t count_stranded(const struct everywhere *e)
{
    if (e->sets.keep.n || e->serves_on_ineligible || e->n_missing || !e->count ||
        e->r->in->job->type != JOB_SYSTEM)
        return 0;
    const struct alloc_list *removed = &e->r->removed;
    const bool is_renamed = removed->n && !job_find_group(removed->items[0]->job, e->g->name);
    return e->displaced.n + e->vacated.n + (is_renamed ? removed->n : 0);
}

static bool may_need_distinct_place(struct everywhere *e)
{
    bool has_room = e->sets.keep.n > 0;
    for (size_t i = 0; e->distinct && !has_room && i < e->n_missing; i++)
        has_room = has_capacity(e, e->missing[i].node, e->missing[i].previous);
    return e->distinct && has_room;
}

/* Displaced allocations stop last, once the new version serves wherever the group stays. The
 * exception is a new allocation that has room and may need their distinct place. */
static int stop_displaced(struct everywhere *e, bool is_proven)
{
    if (!is_proven && e->displaced.n && e->count && !may_need_distinct_place(e)) {
        e->out->updates.ignore += (int64_t)e->displaced.n;
        return 0;
    }
    for (; e->displaced.n; e->displaced.n--)
        if (stop_here(e, e->displaced.items[e->displaced.n - 1], STOP_NOT_NEEDED, -1) < 0)
            return -ENOMEM;
    return 0;
}

/* While the newest version is held back, each node gets back the version that it had. */
static int restore_vacated(struct everywhere *e)
{
    for (size_t i = 0; e->r->versions.holds_back && i < e->vacated.n; i++) {
        struct place_request p = replacement_of(e->g, e->vacated.items[i], STOP_NONE);
        p.node = e->r->in->node_cb(e->r->in->ctx, &p.previous->node_id);
        versions_choose(e->r, &p);
        if (p.job && !system_restart_would_loop(e->r, p.previous) &&
            add_request(e->r, p, e->out) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* After a failure, a node on which the newest version may not run gets the working one. The placer
 * declines it if that may not run there either. */
static int fill_bare(struct everywhere *e)
{
    OBJS_FOR (const struct host, h, e->bare)
        for (size_t i = 0; i < e->count; i++) {
            struct place_request p = {.name = e->names[i], .group = e->g, .node = h->node};
            versions_choose(e->r, &p);
            if (p.job && !find_named(h, p.name) && job_targets(p.job, h->node) &&
                (!budget_hold(&e->r->budget, 8 * sizeof(p)) || add_request(e->r, p, e->out) < 0))
                return -ENOMEM;
        }
    return 0;
}

/* There are nodes, and the group may run on none of them. That is worth telling: the placer finds
 * out why. */
static int ask_anywhere(struct everywhere *e)
{
    const struct desired_updates *u = &e->out->updates;
    struct place_request p = {.name = e->names[0], .group = e->g};
    const struct deployment *d = e->r->deployment;
    const bool is_awaited = deployment_runs(d) && omap_get(&d->task_groups, e->g->name) &&
                            !e->sets.keep.n && !e->n_missing;
    if (!count_stranded(e) && !is_awaited &&
        (!e->elsewhere || e->n_missing || u->ignore + u->in_place + u->destructive + u->migrate))
        return 0;
    return arena_push(e->r->a, e->r->out->place, e->r->out->n_place, e->r->cap_place, p);
}

/* Without a deployment: all at once, or a few after each pause. */
static int roll(struct everywhere *e, struct availability *v, const struct rollout *ro)
{
    const int64_t limit = rollout_max_parallel(e->r, e->g, &e->sets, ro);
    int q = place_destructive(e->r, e->g, &e->sets, &e->destructive, v, limit, SIZE_MAX, e->out);
    e->r->steps_on |= e->out->rolling_left > 0;
    return q;
}

static int place_all(struct everywhere *e)
{
    struct reconciler *r = e->r;
    struct rollout ro;
    struct availability v =
        count_available(r, &e->sets, &e->destructive, (int64_t)(e->sets.keep.n + e->restarts));
    const size_t stranded = count_stranded(e);
    const bool serves = v.serving > 0 || e->serves_on_ineligible;
    int q = rollout_begin(r, e->g, &e->sets, &e->destructive, &ro, e->out);
    if (q == 0)
        q = stop_displaced(e, serves && !e->destructive.n && !ro.waits);
    r->versions.holds_back |= stranded > 0;
    for (size_t i = 0; q == 0 && i < e->n_missing; i++)
        q = system_place(r, e->missing[i], &ro, e->out);
    if (q == 0)
        q = restore_vacated(e);
    if (q == 0)
        q = fill_bare(e);
    if (q == 0)
        q = replace_stuck(r, e->g, &e->sets, e->out);
    if (q == 0)
        q = ro.on ? system_step(r, e->g, &e->sets, &e->destructive, &v, &ro, e->out)
                  : roll(e, &v, &ro);
    e->sets.progress.wanted = (int64_t)MAX(e->sets.keep.n + e->n_missing, stranded);
    e->out->wanted = MAX(e->out->wanted, (int64_t)stranded);
    const struct desired_updates *u = &e->out->updates;
    const int64_t total = (int64_t)(e->destructive.n + stranded) + u->in_place + u->place;
    const size_t n_outdated = e->destructive.n + MAX(e->displaced.n, stranded);
    return q < 0 ? q : rollout_end(r, e->g, &e->sets, n_outdated, total, &ro, e->out);
}

/* A distinct place goes to the first node that asks for it, so full nodes are seen last. */
static int see_hosts(struct everywhere *e, const struct hosts *hosts)
{
    const uint64_t target_steps = job_targets_steps(e->r->in->job);
    for (int pass = 0; pass < (e->distinct ? 2 : 1); pass++)
        for (size_t i = 0; i < hosts->n; i++) {
            const struct host *h = &hosts->items[i];
            if (e->distinct && has_capacity(e, h->node, find_named(h, e->names[0])) != (pass == 0))
                continue;
            if (!budget_step(&e->r->budget, e->count * (4 + target_steps + h->n)) ||
                see_host(e, h) < 0)
                return -ENOMEM;
        }
    return 0;
}

static int reconcile_one(struct everywhere *e, const struct hosts *hosts)
{
    e->distinct = asks_distinct(e->r->in->job, e->g);
    e->count = (size_t)MAX(e->g->count, (int64_t)0);
    e->names = arena_array(e->r->a, const char *, e->count + 1);
    if (!e->names)
        return -ENOMEM;
    for (size_t i = 0; i < e->count; i++)
        if (!(e->names[i] = member_name(e->r, e->g, (int64_t)i)))
            return -ENOMEM;
    if (see_hosts(e, hosts) < 0 || place_all(e) < 0)
        return -ENOMEM;
    return e->count ? ask_anywhere(e) : 0;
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

int reconcile_everywhere(struct reconciler *r, struct group_sets *sets)
{
    struct hosts hosts;
    const struct job *j = r->in->job;
    if (find_hosts(r, &hosts) < 0)
        return -ENOMEM;
    for (size_t i = 0; i < j->task_groups.n; i++) {
        struct everywhere e = {
            .r = r, .g = j->task_groups.items[i], .sets = sets[i], .out = &r->out->groups[i]};
        const int q = reconcile_one(&e, &hosts);
        probe_free(e.probe);
        if (q < 0)
            return -ENOMEM;
        r->out->rolling_left += e.out->rolling_left;
        sets[i].progress = e.sets.progress;
    }
    /* A renamed group's deployment can succeed without the nodes that the placer declines. The old
     * group stops there only in a later evaluation. */
    r->steps_on |= r->removed.n && deployment_runs(r->deployment);
    return r->steps_on ? plan_next_step(r) : 0;
}
