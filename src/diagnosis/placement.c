// SPDX-License-Identifier: Apache-2.0
/* Explains why a task group has no node. The root cause is the obstacle of the node that comes
 * closest to running it, and the obstacles of the other nodes are evidence. */
#include "diagnosis/job_view.h"
#include "diagnosis/obstacle.h"
#include "model/migration.h"
#include "sched/rules/csi_claims.h"
#include "sched/reconcile/reconcile.h"
#include "state/instances.h"

enum { TALLIES_MAX = 24 };

/* The nodes that have the same obstacle, and the closest one of them. */
struct tally {
    struct obstacle closest;
    int64_t count;
};

struct survey {
    const struct fit *fit;
    struct tally tallies[TALLIES_MAX]; /* The closest obstacle is first. */
    size_t n;
    bool has_failed;           /* The scheduler has found no node. */
    int64_t nodes, candidates; /* A candidate is in the job's node pool and datacenters. */
    bool is_queued;            /* See fit_awaits_turn(). */
};

static const struct allocation *alloc_on(const struct fit *fit, const struct node *n)
{
    return map_get(&fit->by_node, uuid_key(&n->id));
}

static bool is_closer(const struct fit *fit, const struct obstacle *a, const struct obstacle *b)
{
    if (a->kind != b->kind)
        return a->kind > b->kind;
    if (a->kind == OBSTACLE_NOT_READY) {
        const struct allocation *x = alloc_on(fit, a->node), *y = alloc_on(fit, b->node);
        return x && (!y || x->create_index > y->create_index);
    }
    if (a->passed != b->passed)
        return a->passed > b->passed;
    if (node_is_ready(a->node) != node_is_ready(b->node))
        return node_is_ready(a->node);
    if (a->kind == OBSTACLE_PORT) /* Another job is more likely to be the surprise. */
        return !alloc_on(fit, a->node) && alloc_on(fit, b->node);
    return a->kind == OBSTACLE_RESOURCE &&
           (double)a->available * (double)b->needed > (double)b->available * (double)a->needed;
}

static bool is_same_obstacle(const struct obstacle *a, const struct obstacle *b)
{
    return a->kind == b->kind && (a->name == b->name || streq(a->name, b->name));
}

static void add_obstacle(struct survey *s, const struct obstacle *o)
{
    size_t at = 0;
    s->nodes++;
    s->candidates += o->kind > OBSTACLE_DATACENTER;
    while (at < s->n && !is_same_obstacle(&s->tallies[at].closest, o))
        at++;
    const int64_t count = at < s->n ? ++s->tallies[at].count : 1;
    if (at < s->n && !is_closer(s->fit, o, &s->tallies[at].closest))
        return;
    at = MIN(at, (size_t)TALLIES_MAX - 1);
    s->n = MAX(s->n, at + 1);
    for (; at > 0 && is_closer(s->fit, o, &s->tallies[at - 1].closest); at--)
        s->tallies[at] = s->tallies[at - 1];
    s->tallies[at] = (struct tally){*o, count};
}

static bool covers_node(const struct fit *fit, const struct allocation *x)
{
    const struct job *j = fit->f->job;
    if (alloc_terminal(x) && j->type == JOB_SYSTEM && j->stable && x->job_version != j->version)
        return false;
    return x->job_create_index == j->create_index && streq(x->task_group, fit->f->group->name) &&
           (!alloc_terminal(x) || state_alloc_has_result(fit->d->in.snap, j, x)) &&
           (!fit->replaces || x->job_version == j->version);
}

/* The allocation that has finished sysbatch work may be gone, or may not be the node's newest. */
static int64_t count_missing_work(const struct fit *fit, const struct node *n)
{
    const struct snap *snap = fit->d->in.snap;
    const struct job *j = fit->f->job;
    int64_t missing = fit->f->group->count;
    struct state_iter it;
    state_instances_by_node(&it, snap, &n->id);
    for (const struct instance *i; budget_step(&fit->d->budget, 2) && (i = state_next(&it));)
        missing -= i->job_create_index == j->create_index && streq(i->job_id, j->id) &&
                   streq(i->task_group, fit->f->group->name) && instance_is_over(i, j);
    state_allocs_by_node(&it, snap, &n->id);
    for (const struct allocation *x; budget_step(&fit->d->budget, 2) && (x = state_next(&it));)
        missing -= covers_node(fit, x) && !instance_is_over(state_instance_of(snap, x), j);
    return missing;
}

/* Returns how many more allocations a job that runs on every node needs on this one. */
static int64_t count_missing(const struct fit *fit, const struct node *n)
{
    const struct allocation *x = alloc_on(fit, n);
    int64_t missing = fit->f->group->count;
    struct state_iter it;
    if (missing == 1 && x && covers_node(fit, x))
        return 0;
    if (fit->f->job->type == JOB_SYSBATCH &&
        (x || job_may_lack_allocs(fit->d->in.snap, fit->f->job)))
        return count_missing_work(fit, n);
    if (!x || missing == 1)
        return missing;
    state_allocs_by_node(&it, fit->d->in.snap, &n->id);
    while (missing > 0 && budget_step(&fit->d->budget, 2) && (x = state_next(&it)))
        missing -= covers_node(fit, x);
    return missing;
}

/* For a job that runs on every node, one that fits does not make up for one that is full. */
static void ignore_fitting_nodes(struct survey *s)
{
    bool has_full_node = false;
    for (size_t i = 0; i < s->n; i++)
        has_full_node |= s->tallies[i].closest.kind == OBSTACLE_PORT ||
                         s->tallies[i].closest.kind == OBSTACLE_DEVICE ||
                         s->tallies[i].closest.kind == OBSTACLE_RESOURCE;
    while (has_full_node && s->tallies[0].closest.kind == OBSTACLE_NONE)
        memmove(s->tallies, s->tallies + 1, --s->n * sizeof(*s->tallies));
}

/* Returns false if the budget did not suffice. */
static bool survey_nodes(struct survey *s)
{
    struct diagnoser *d = s->fit->d;
    const struct objs nodes = all_nodes(d);
    struct candidate *candidates = all_candidates(d);
    struct fit beside = *s->fit;
    beside.keeps_all = true;
    for (size_t i = 0; candidates && i < nodes.n && !d->budget.state; i++) {
        if (job_runs_everywhere(s->fit->f->job) && count_missing(s->fit, nodes.items[i]) <= 0) {
            s->nodes++;
            s->candidates++;
            continue;
        }
        struct obstacle o = fit_obstacle(s->fit, &candidates[i]);
        /* The scheduler has failed, so it keeps the allocations of this node. */
        if (o.kind == OBSTACLE_NONE && s->has_failed)
            o = fit_obstacle(&beside, &candidates[i]);
        if (!s->is_queued && fit_awaits_turn(s->fit, &o)) {
            s->is_queued = node_is_ready(o.node);
            if (!s->is_queued)
                o = (struct obstacle){OBSTACLE_NOT_READY, o.node};
        }
        add_obstacle(s, &o);
        /* The other nodes cannot change the result, and those that fit cost the most. */
        if (o.kind == OBSTACLE_NONE && !job_runs_everywhere(s->fit->f->job) &&
            (s->fit->f->job->type == JOB_SERVICE || !s->has_failed))
            break;
    }
    if (job_runs_everywhere(s->fit->f->job))
        ignore_fitting_nodes(s);
    return !d->budget.state;
}

/* A node that an earlier constraint excludes may violate this one too. */
static int64_t count_violations(const struct survey *s, const struct tally *t)
{
    const struct objs nodes = all_nodes(s->fit->d);
    int64_t count = 0;
    if (t->closest.kind != OBSTACLE_CONSTRAINT || !t->closest.passed)
        return t->count;
    OBJS_FOR (const struct node, n, nodes)
        count += job_targets(s->fit->f->job, n) && !constraint_check(t->closest.constraint, n);
    return s->fit->d->budget.state ? t->count : count;
}

static struct cause *tally_cause(const struct survey *s, size_t i)
{
    const struct tally *t = &s->tallies[i];
    return obstacle_cause(s->fit, &t->closest, count_violations(s, t),
                          t->closest.kind > OBSTACLE_DATACENTER ? s->candidates : s->nodes);
}

/* If a node that is not ready would fit, the summary also says why the others do not. That node
 * comes first unless it never ran the group and the others merely lack capacity. */
static struct cause *summarize_survey(const struct survey *s)
{
    struct diagnoser *d = s->fit->d;
    const struct obstacle *first = &s->tallies[0].closest;
    const enum obstacle_kind second = s->n > 1 ? s->tallies[1].closest.kind : OBSTACLE_POOL;
    const bool has_two = first->kind == OBSTACLE_NOT_READY && second > OBSTACLE_DATACENTER &&
                         second != OBSTACLE_NO_VOLUME;
    const bool swaps = has_two &&
                       (second >= OBSTACLE_VOLUME ||
                        (second == OBSTACLE_DRIVER && s->tallies[1].closest.passed)) &&
                       (!alloc_on(s->fit, first->node) || job_runs_everywhere(s->fit->f->job));
    struct cause *c = tally_cause(s, swaps);
    if (has_two)
        c->summary = phrase(d, "%s %s", c->summary, tally_cause(s, !swaps)->summary);
    for (size_t i = has_two ? 2 : 1; d->in.is_detailed && i < s->n; i++)
        if (s->tallies[i].closest.kind != OBSTACLE_POOL)
            cause_add_evidence(d, c, "%s", tally_cause(s, i)->summary);
    return c;
}

/* A node that was garbage collected or purged leaves no obstacle behind. */
static void mention_removed_node(struct job_view *v, const struct task_group *g, struct cause *c)
{
    const struct objs events = job_history(v), nodes = all_nodes(v->d);
    const struct cause *last = NULL;
    OBJS_FOR (const struct cause, event, events)
        if (!last && streq(event->group, g->name))
            last = event;
    if (!last || (!cause_is(last, CAUSE_LOST) && !cause_is(last, CAUSE_DRAINED)) ||
        last->job_version != v->job->version || strstr(last->summary, MOVED_TO_NODE))
        return;
    OBJS_FOR (const struct node, n, nodes)
        if (streq(n->name, last->node_name))
            return;
    *c = *cause_wrap(
        v->d, CAUSE_NODE_DOWN,
        phrase(v->d,
               "it ran on node \"%s\", which went down and was removed, and no other node fits",
               nonull(last->node_name)),
        c);
    c->advice = "Bring the node back, or provide another one that fits.";
}

struct cause *placement_cause(struct job_view *v, const struct task_group *g,
                              const struct alloc_metric *metric, bool replaces)
{
    struct diagnoser *d = v->d;
    cleanup_fit struct fit fit = {0};
    struct survey s = {.fit = &fit, .has_failed = metric != NULL};
    struct cause *c;
    const bool has_survey = !(metric && metric->quota_exhausted.n) &&
                            fit_init(&fit, d, v->job, g, v->allocs, replaces) && survey_nodes(&s);
    if (has_survey && s.n && s.tallies[0].closest.kind != OBSTACLE_NONE) {
        c = summarize_survey(&s);
    } else if (has_survey && !s.nodes) {
        c = cause_new(d, CAUSE_NO_NODES, "the cluster has no client node");
        cause_suggest(d, c, "node status", NULL, NULL);
    } else if (metric) {
        c = metric_cause(d, v->job, metric);
        if (has_survey && replaces && v->job->type == JOB_SERVICE && group_has_csi_plugin(g))
            c = cause_wrap(d, CAUSE_VOLUME, "the plugin has to stay where its volumes are used", c);
    } else {
        return NULL;
    }
    if (has_survey && s.is_queued) {
        const char *shortage = c->summary;
        c = cause_new(d, CAUSE_QUEUED, "earlier work of the same job has to finish first");
        cause_add_evidence(d, c, "%s", shortage);
    } else if (has_survey && !job_runs_everywhere(v->job) &&
               (!s.n || s.tallies[0].closest.kind < OBSTACLE_NOT_READY)) {
        mention_removed_node(v, g, c);
    }
    if (!c->command || (!d->may_read_nodes && has_prefix(c->command, "nomad node")))
        cause_suggest(d, c, "job status", v->job->ns, v->job->id);
    return c;
}

bool placement_owes_plugin(const struct job_view *v, const struct task_group *g,
                           const struct node *n)
{
    return !(n->drain && drain_is_expired(n->drain, v->d->in.now)) &&
           csi_node_need(v->d->in.snap, n, v->job, g) != CSI_NEED_NONE;
}

int64_t placement_missing_everywhere(struct job_view *v, const struct task_group *g)
{
    const struct objs nodes = all_nodes(v->d);
    cleanup_fit struct fit fit = {0};
    int64_t count = 0;
    struct candidate *candidates = all_candidates(v->d);
    if (!candidates || !fit_init(&fit, v->d, v->job, g, v->allocs, false))
        return 0;
    fit.skips_assignment = true;
    for (size_t i = 0; i < nodes.n && budget_step(&v->d->budget, 1); i++) {
        const struct node *n = nodes.items[i];
        const int64_t missing =
            node_is_ready(n) || placement_owes_plugin(v, g, n) ? count_missing(&fit, n) : 0;
        if (missing <= 0)
            continue;
        /* A node that has never had the driver or the CSI plugin is not meant to run the job. */
        const struct obstacle o = fit_obstacle(&fit, &candidates[i]);
        if (o.kind > OBSTACLE_VOLUME || (o.kind == OBSTACLE_DRIVER && o.passed) ||
            (o.kind == OBSTACLE_CSI && o.passed > CSI_NO_PLUGIN && o.passed != CSI_OTHER_TOPOLOGY))
            count += missing;
    }
    return v->d->budget.state ? 0 : count;
}
