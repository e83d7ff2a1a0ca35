// SPDX-License-Identifier: Apache-2.0
/* Counts the allocations of each task group, and collects the causes of those that are missing or
 * not healthy. */
#include "base/hash.h"
#include "diagnosis/alloc.h"
#include "diagnosis/failure.h"
#include "diagnosis/job_view.h"
#include "diagnosis/move.h"
#include "model/deployment.h"
#include "model/launch.h"
#include "model/migration.h"
#include "model/preemption.h"
#include "sched/rules/availability.h"
#include "sched/rules/distinct.h"
#include "sched/reconcile/reconcile.h"
#include "state/instances.h"

enum { GROUP_CAUSES_MAX = 10 };

struct group_view {
    struct job_view *v;
    const struct task_group *g;
    struct objs causes;
    const struct allocation *stopping; /* It may yet finish work that has been given up. */
    bool was_preempted;                /* A preempted allocation has not been replaced. */
    int64_t present, healthy, starting, outdated, leaving, canaries, ready_canaries;
    int64_t superseded;  /* These have ended, but the newest version may have to run again. */
    bool may_lack_nodes; /* Only the scheduler's result shows whether the group runs everywhere. */
};

/* Most texts differ between allocations only in ports and paths. */
static bool is_same_cause(const struct cause *a, const struct cause *b)
{
    const bool needs_same_text = cause_is(a, CAUSE_EXITED) || cause_is(a, CAUSE_NODE_DOWN) ||
                                 cause_is(a, CAUSE_MISSING_VALUE) ||
                                 cause_is(a, CAUSE_DISK_REQUIRED);
    return streq(a->kind, b->kind) && streq(a->task, b->task) && a->job_version == b->job_version &&
           (!needs_same_text || streq(a->summary, b->summary));
}

/* The worst and then the latest allocation stands for all that have the same cause. */
static void merge_cause(struct group_view *w, struct cause *c, const struct allocation *x)
{
    struct diagnoser *d = w->v->d;
    size_t i = 0;
    while (i < w->causes.n && !is_same_cause(w->causes.items[i], c) &&
           (w->causes.n < GROUP_CAUSES_MAX ||
            !streq(((struct cause *)w->causes.items[i])->kind, c->kind)))
        i++;
    struct cause *kept = i < w->causes.n ? w->causes.items[i] : c;
    if (i == w->causes.n) {
        list_append(d, &w->causes, c);
    } else if (c->health != kept->health ? c->health > kept->health : c->time > kept->time) {
        c->alloc_ids = kept->alloc_ids;
        *kept = *c;
    }
    if (d->in.is_detailed)
        d->is_out_of_memory |= uuids_add(d->arena, &kept->alloc_ids, &x->id) < 0;
}

/* Returns whether the allocation takes one of the places that the group's count asks for. */
static bool holds_place(const struct job_view *v, const struct allocation *x)
{
    const bool is_batch = job_type_is_batch(v->job->type);
    const struct instance *i = is_batch ? state_instance_of(v->d->in.snap, x) : NULL;
    if (!alloc_terminal(x))
        return !alloc_is_replaced(x) && !instance_is_over(i, v->job) &&
               !(alloc_is_handing_over(x) && state_live_successor(v->d->in.snap, x));
    if (v->job->type == JOB_SYSTEM) {
        const struct node *n = node_of(v->d, x);
        const bool is_in_use = n && n->status == NODE_READY &&
                               ((!n->drain && (node_is_ready(n) || node_ineligibility_event(n))) ||
                                placement_owes_plugin(v, job_find_group(v->job, x->task_group), n));
        if (!is_in_use || (x->job_version != v->job->version && v->job->stable))
            return false;
    }
    /* No other node does the work that a sysbatch job has lost. While the scheduler tries to place
     * it again, it counts as missing instead. */
    if (v->job->type == JOB_SYSBATCH && i && uuid_eq(&i->alloc_id, &x->id) &&
        instance_awaits_successor(i)) {
        const struct node *n = node_of(v->d, x);
        return !n || !node_is_ready(n) || v->job->status == JOB_DEAD;
    }
    return state_alloc_has_result(v->d->in.snap, v->job, x);
}

static struct cause *stopping_cause(struct diagnoser *d, const struct allocation *x)
{
    struct cause *c =
        cause_new(d, CAUSE_STOPPED, "the work is being stopped, and may still finish%s",
                  alloc_stop_progress(d, x));
    alloc_mark_stopping(d, c, x);
    return c;
}

static struct cause *cause_of(struct group_view *w, const struct allocation *x)
{
    struct job_view *v = w->v;
    const struct instance *i = alloc_terminal(x) ? state_instance_of(v->d->in.snap, x) : NULL;
    if (!i || x->client_status == ALLOC_FAILED || i->result == RESULT_TIMED_OUT)
        return alloc_current_cause(v->d, x);
    if (i->result == RESULT_FINISHED) {
        v->completed++;
        v->has_surplus_work |= alloc_name_index(x->name) >= w->g->count;
        return NULL;
    }
    struct cause *c = w->stopping && i->result == RESULT_ABANDONED
                          ? stopping_cause(v->d, w->stopping)
                          : cause_wrap(v->d, CAUSE_INTERRUPTED, "the work did not finish",
                                       alloc_stop_cause(v, x));
    cause_set_alloc(c, x);
    return c;
}

/* A task goes on working during an outage of a service, but not without its device. */
static bool runs_with_its_devices(const struct allocation *x)
{
    for (size_t i = 0; i < x->task_states.n; i++)
        if (smap_get(&task_at(x, i).state->outages, "devices"))
            return false;
    return x->client_status == ALLOC_RUNNING;
}

static void count_alloc(struct group_view *w, const struct allocation *x)
{
    struct job_view *v = w->v;
    struct cause *c = cause_of(w, x);
    const bool is_canary =
        alloc_is_canary(x) && v->deployment && uuid_eq(&x->deployment_id, &v->deployment->id);
    const bool is_fine = !c || c->health == DIAGNOSIS_INACTIVE ||
                         (cause_is(c, CAUSE_OUTAGE) && runs_with_its_devices(x));
    w->present++;
    w->superseded += alloc_terminal(x) && x->job_version != v->job->version;
    w->leaving += !alloc_terminal(x) && alloc_should_migrate(x);
    w->canaries += is_canary;
    w->ready_canaries += is_canary && is_fine && alloc_is_ready_canary(x, node_of(v->d, x));
    w->outdated += !alloc_terminal(x) && x->job_version != v->job->version;
    w->healthy += is_fine;
    v->paused += c && c->health == DIAGNOSIS_INACTIVE;
    if (!c)
        return;
    w->starting += c->health == DIAGNOSIS_PROGRESSING;
    v->out->failing += !is_fine && diagnosis_needs_attention(c->health);
    merge_cause(w, c, x);
}

/* --- missing allocations --- */

static int64_t count_desired_canaries(struct group_view *w)
{
    struct job_view *v = w->v;
    const struct deployment_state *s = v->deployment && !deployment_terminal(v->deployment)
                                           ? omap_get(&v->deployment->task_groups, w->g->name)
                                           : NULL;
    if (!s || !deployment_waits_for_promotion(s))
        return 0;
    v->needs_promotion |= !s->auto_promote;
    v->lacks_canaries |= w->ready_canaries < s->desired_canaries;
    return s->desired_canaries;
}

static int64_t count_desired(struct group_view *w)
{
    const struct job *j = w->v->job;
    const int64_t canaries = count_desired_canaries(w), count = MAX(w->g->count, (int64_t)0);
    if (!job_runs_everywhere(j))
        return count + MAX(canaries, w->canaries);
    /* A launched run is only for the nodes of its time. */
    const bool follows_nodes = count && (j->type == JOB_SYSTEM || isempty(j->parent_id));
    const int64_t missing = follows_nodes ? placement_missing_everywhere(w->v, w->g) : 0;
    w->may_lack_nodes = count && (!follows_nodes || w->v->d->budget.state ||
                                  (j->type == JOB_SYSBATCH && w->v->has_open_evals));
    return MAX(w->present + missing, count);
}

/* Explains allocations that are missing although the scheduler has reported no failed placement. */
static struct cause *unscheduled_cause(struct group_view *w)
{
    struct job_view *v = w->v;
    if (v->pending_eval || (v->last_eval && v->last_eval->status == EVAL_FAILED))
        return NULL; /* workload.c reports these for the whole job. */
    struct cause *c = placement_cause(v, w->g, NULL, false);
    if (c || (v->deployment && v->deployment->status != DEPLOYMENT_SUCCESSFUL &&
              v->deployment->status != DEPLOYMENT_CANCELLED))
        return c;
    /* The end of a run does not make the scheduler retry what such a constraint has declined. */
    if (v->job->type == JOB_SYSBATCH && v->completed && asks_distinct(v->job, w->g))
        c = cause_new(
            v->d, CAUSE_CONSTRAINT,
            "a distinct constraint kept runs of group \"%s\" from starting beside others, "
            "and only a new evaluation places them",
            nonull(w->g->name));
    else
        c = cause_new(v->d, CAUSE_UNKNOWN,
                      "group \"%s\" lacks allocations, and no evaluation is waiting to place them",
                      nonull(w->g->name));
    cause_suggest(v->d, c, "job eval", v->job->ns, v->job->id);
    return c;
}

static struct cause *missing_cause(struct group_view *w, int64_t missing)
{
    struct job_view *v = w->v;
    if (missing <= 0 && !w->may_lack_nodes && !w->outdated && !w->superseded && !w->leaving &&
        w->healthy == w->present)
        return NULL; /* Any failed placement is out of date. */
    if (missing > 0 || w->outdated || w->may_lack_nodes)
        job_read_evals(v);
    const struct alloc_metric *m =
        v->last_eval ? omap_get(&v->last_eval->failed_tg_allocs, w->g->name) : NULL;
    struct cause *c =
        m             ? placement_cause(v, w->g, m,
                                        missing <= 0 || (w->superseded && job_runs_everywhere(v->job)))
        : missing > 0 ? unscheduled_cause(w)
                      : NULL;
    /* A system job has no blocked evaluation that would outlive garbage collection. */
    if (!c && w->outdated && v->job->type == JOB_SYSTEM && v->deployment &&
        streq(v->deployment->status_description, DEPLOYMENT_NEEDS_CAPACITY))
        c = placement_cause(v, w->g, NULL, true);
    if (!c || moves_explain_placement(v, w->g, missing))
        return NULL;
    if (c->health == DIAGNOSIS_PROGRESSING)
        cause_prefix(v->d, c, phrase(v->d, "group \"%s\" is waiting", nonull(w->g->name)));
    else if (!cause_is(c, CAUSE_UNKNOWN))
        cause_prefix(v->d, c,
                     phrase(v->d, "group \"%s\" %scannot be %s", nonull(w->g->name),
                            missing > 0 && w->was_preempted ? "was preempted and " : "",
                            missing <= 0 && w->leaving                ? "moved"
                            : missing > 0 && w->present > w->outdated ? "placed in full"
                                                                      : "placed"));
    c->group = w->g->name;
    c->job_version = v->job->version;
    if (w->healthy || w->starting)
        c->health = MIN(c->health, (int32_t)DIAGNOSIS_DEGRADED);
    return c;
}

static void count_results_without_allocs(struct group_view *w)
{
    const struct snap *snap = w->v->d->in.snap;
    const struct job *j = w->v->job;
    struct state_iter it;
    if (!job_may_lack_allocs(snap, j))
        return;
    state_instances_by_job(&it, snap, j);
    for (const struct instance *i; (i = state_next(&it));) {
        const bool counts = streq(i->task_group, w->g->name) && i->result == RESULT_FINISHED &&
                            instance_is_over(i, j) && !state_get_alloc(snap, &i->alloc_id);
        w->present += counts;
        w->healthy += counts;
        w->v->completed += counts;
    }
}

static void diagnose_group(struct job_view *v, const struct task_group *g, struct objs allocs)
{
    struct group_view w = {.v = v, .g = g};
    OBJS_FOR (const struct allocation, x, allocs) {
        w.was_preempted |= x->desired_status == ALLOC_EVICT && !alloc_is_replaced(x);
        if (x->desired_status != ALLOC_RUN && x->client_status == ALLOC_RUNNING &&
            state_alloc_may_yet_finish(v->d->in.snap, v->job, x))
            w.stopping = x;
    }
    OBJS_FOR (const struct allocation, x, allocs)
        if (holds_place(v, x))
            count_alloc(&w, x);
    count_results_without_allocs(&w);
    const int64_t desired = count_desired(&w);
    const struct cause *missing = missing_cause(&w, desired - w.present);
    if (missing)
        list_append(v->d, &v->out->causes, missing);
    OBJS_FOR (struct cause, c, w.causes) {
        if (w.healthy && (cause_is(c, CAUSE_NODE_DOWN) || cause_is(c, CAUSE_DISK_REQUIRED)))
            c->health = MIN(c->health, (int32_t)DIAGNOSIS_DEGRADED);
        if (c->alloc_ids.n > 1)
            cause_add_evidence(v->d, c, "this affects %zu allocations", c->alloc_ids.n);
        list_append(v->d, &v->out->causes, c);
    }
    v->outdated += w.outdated;
    v->out->desired += MAX(desired, w.present);
    v->out->healthy += w.healthy;
    v->out->starting += w.starting;
}

static bool are_all_in_group(struct objs allocs, const struct task_group *g)
{
    OBJS_FOR (const struct allocation, x, allocs)
        if (!streq(x->task_group, g->name))
            return false;
    return true;
}

void diagnose_groups(struct job_view *v)
{
    const struct objs groups = v->job->task_groups;
    if (groups.n == 1 && are_all_in_group(v->allocs, groups.items[0])) {
        diagnose_group(v, groups.items[0], v->allocs);
        return;
    }
    cleanup_map struct map by_group = {0};
    cleanup_free struct objs *lists = calloc(groups.n + 1, sizeof(*lists));
    v->d->is_out_of_memory |= !lists;
    if (!lists)
        return;
    for (size_t i = 0; i < groups.n; i++) {
        const struct task_group *g = groups.items[i];
        v->d->is_out_of_memory |= map_put(&by_group, str_of(nonull(g->name)), &lists[i], NULL) < 0;
    }
    OBJS_FOR (const struct allocation, x, v->allocs) {
        struct objs *list = map_get(&by_group, str_of(nonull(x->task_group)));
        if (list)
            list_append(v->d, list, x);
        else
            v->outdated += !alloc_terminal(x);
    }
    for (size_t i = 0; i < groups.n; i++)
        diagnose_group(v, groups.items[i], lists[i]);
}
