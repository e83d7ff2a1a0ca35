// SPDX-License-Identifier: Apache-2.0
/* Finds a job's earlier events: failures, and allocations that were stopped or moved. */
#include "diagnosis/alloc.h"
#include "diagnosis/failure.h"
#include "diagnosis/job_view.h"
#include "diagnosis/obstacle.h"
#include "model/deployment.h"
#include "model/instance.h"
#include "model/migration.h"
#include "model/rebalance.h"
#include "sched/reconcile/reconcile.h"
#include "state/cause_records.h"

/* Failures and stops each have these limits, so that neither displaces the other. */
enum { ALLOCS_EXAMINED = 16, EVENTS_KEPT = 4 };

const struct deployment *job_deployment(const struct snap *snap, const struct job *j)
{
    const struct deployment *latest = state_latest_deployment(snap, j->ns, j->id);
    return latest && deployment_is_of(latest, j) && !(j->stable && deployment_terminal(latest))
               ? latest
               : NULL;
}

struct job_view job_view_of(struct diagnoser *d, const struct job *j)
{
    const struct job_stats *stats = state_get_job_stats(d->in.snap, j->ns, j->id);
    struct job_view v = {.d = d, .job = j, .has_open_evals = stats && stats->live_evals};
    struct state_iter it;
    v.deployment = job_deployment(d->in.snap, j);
    state_allocs_by_job(&it, d->in.snap, j->ns, j->id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (x->job_create_index == j->create_index)
            list_append(d, &v.allocs, x);
    return v;
}

/* A new blocked evaluation may lack its failures, which the one stored with it has. */
static bool is_later_result(const struct evaluation *e, const struct evaluation *than)
{
    if (!than || e->modify_index != than->modify_index)
        return !than || e->modify_index > than->modify_index;
    return e->failed_tg_allocs.n > than->failed_tg_allocs.n;
}

void job_read_evals(struct job_view *v)
{
    struct state_iter it;
    if (v->has_read_evals)
        return;
    v->has_read_evals = true;
    state_evals_by_job(&it, v->d->in.snap, v->job->ns, v->job->id);
    for (const struct evaluation *e; (e = state_next(&it));) {
        if (e->status == EVAL_PENDING && e->wait_until <= v->d->in.now &&
            (!v->pending_eval || e->create_index < v->pending_eval->create_index))
            v->pending_eval = e;
        /* A blocked evaluation is pending while it is retried, and keeps its failures meanwhile. */
        if ((e->status != EVAL_PENDING || e->failed_tg_allocs.n) && e->status != EVAL_CANCELED &&
            e->modify_index >= v->job->job_modify_index && is_later_result(e, v->last_eval))
            v->last_eval = e;
    }
}

/* --- stops --- */

static struct cause *drained_cause(struct diagnoser *d, const struct allocation *x,
                                   const struct node *n, const char *outcome)
{
    const struct drain_metadata *m = n ? n->last_drain : NULL;
    struct cause *c = cause_new(d, CAUSE_DRAINED, "the drain of node \"%s\" stopped group \"%s\"%s",
                                nonull(x->node_name), nonull(x->task_group), outcome);
    const char *message = m ? smap_get(&m->meta, "message") : NULL;
    if (m && m->started_at <= (x->stop_time ?: x->modify_time) && (m->actor || message))
        c->node_evidence = phrase(d, "the drain was started%s%s%s", phrase_actor(d, m->actor),
                                  message ? " with the message: " : "", phrase_quote(d, message));
    return c;
}

/* The allocation was stopped for the last version that was submitted before it ended. */
static struct cause *updated_cause(const struct job_view *v, const struct allocation *x,
                                   const struct allocation *next)
{
    struct diagnoser *d = v->d;
    struct state_iter it;
    const struct job *j;
    state_job_versions(&it, d->in.snap, x->ns, x->job_id);
    while ((j = state_next(&it)) && j->job_modify_index > x->alloc_modify_index)
        ;
    if (!j || j->version <= x->job_version)
        return NULL;
    const struct task_group *g = job_find_group(j, x->task_group),
                            *old = job_find_group(x->job, x->task_group);
    const char *actor = phrase_actor(d, j->actor);
    struct cause *c;
    if (j->stop)
        c = cause_new(d, CAUSE_STOPPED, "the job was stopped%s", actor);
    else if (!next && g && old && g->count < old->count)
        c = cause_new(d, CAUSE_SCALED, "group \"%s\" was scaled to %lld%s", nonull(g->name),
                      (long long)g->count, actor);
    else
        c = cause_new(d, CAUSE_UPDATED, "the %s version %llu%s %s group \"%s\"",
                      has_prefix(j->status_description, JOB_REVERTED) ? "automatic revert in"
                                                                      : "update to",
                      (unsigned long long)j->version, actor,
                      g ? "replaced allocations of" : "removed", nonull(x->task_group));
    cause_suggest(d, c, "job history -p", x->ns, x->job_id);
    return c;
}

/* The record of a move is kept only for minutes, so the history cannot rely on its cause. */
static bool may_have_been_drained(const struct allocation *x, const struct node *n)
{
    const struct drain_metadata *m = n ? n->last_drain : NULL;
    return !n || n->drain || (m && m->updated_at >= x->create_time);
}

static bool has_failed_to_fetch_disk(const struct allocation *x)
{
    bool has_failed = false;
    if (!x->task_states.n || alloc_has_started(x))
        return false;
    OBJS_FOR (const struct task_event, e, task_at(x, 0).state->events)
        has_failed |= has_prefix(nonull(e->display_message), ALLOC_TRANSFER_FAILED);
    return has_failed;
}

/* A controller's mark has no actor, and neither has any mark from before DIAGNOSIS_FORMAT. */
static struct cause *migrated_cause(struct diagnoser *d, const struct allocation *x,
                                    const struct node *n, const char *outcome)
{
    const char *actor = x->desired_transition->actor;
    if (isempty(actor) && has_failed_to_fetch_disk(x))
        return cause_new(d, CAUSE_STOPPED,
                         "a move stopped group \"%s\"%s, because it could not fetch its ephemeral "
                         "disk on node \"%s\"",
                         nonull(x->task_group), outcome, nonull(x->node_name));
    if (isempty(actor) && may_have_been_drained(x, n))
        return drained_cause(d, x, n, outcome);
    return cause_new(d, CAUSE_STOPPED,
                     "a %s%s stopped the allocation on node \"%s\" of group \"%s\"%s",
                     isempty(actor) ? "move" : "request", phrase_actor(d, actor),
                     nonull(x->node_name), nonull(x->task_group), outcome);
}

/* A node that returns changes its lost allocations again, so their own time is too late. */
static nsec_t time_of_loss(const struct allocation *x, const struct node *n)
{
    nsec_t time = 0;
    OBJS_FOR (const struct node_event, e, n->events)
        if (e->create_index <= x->alloc_modify_index &&
            has_suffix(nonull(e->message), "heartbeat missed"))
            time = e->timestamp;
    return time > x->create_time ? time : 0;
}

/* The text may be stored, so it does not name a job of another namespace. */
static struct cause *preempted_cause(struct diagnoser *d, const struct allocation *x,
                                     const char *outcome)
{
    const struct allocation *by = state_get_alloc(d->in.snap, &x->preempted_by);
    const char *job = by && streq(by->ns, x->ns) ? phrase(d, "job \"%s\" (priority %lld)",
                                                          by->job_id, (long long)by->job->priority)
                                                 : "a job of higher priority";
    struct cause *c = cause_new(d, CAUSE_PREEMPTED, "on node \"%s\", %s preempted group \"%s\"%s",
                                nonull(x->node_name), job, nonull(x->task_group), outcome);
    cause_suggest_for_alloc(d, c, "alloc status", x);
    return c;
}

/* Batch work that a drain has given up would have run again after the loss of its node. */
static bool was_lost(const struct allocation *x)
{
    if (x->job->type == JOB_BATCH && alloc_is_abandoned(x))
        return false;
    return alloc_stop_reason(x) == STOP_LOST || x->client_status == ALLOC_UNKNOWN ||
           (x->client_status == ALLOC_LOST && x->desired_status == ALLOC_RUN);
}

struct cause *alloc_stop_cause(const struct job_view *v, const struct allocation *x)
{
    struct diagnoser *d = v->d;
    const struct allocation *next = state_get_alloc(d->in.snap, &x->next_allocation);
    const struct node *n = node_of(d, x);
    const char *outcome = !next ? ""
                          : uuid_eq(&next->node_id, &x->node_id)
                              ? ", which was replaced on the same node"
                              : phrase(d, MOVED_TO_NODE " \"%s\"", nonull(next->node_name));
    struct cause *c = NULL;
    if (x->desired_status == ALLOC_EVICT)
        c = preempted_cause(d, x, outcome);
    else if (was_lost(x))
        c = cause_new(d, CAUSE_LOST, "node \"%s\" went down and lost group \"%s\"%s",
                      nonull(x->node_name), nonull(x->task_group), outcome);
    else if (alloc_should_migrate(x) && alloc_rebalance_target(x))
        c = cause_new(d, CAUSE_REBALANCED,
                      "a rebalancing%s stopped the allocation on node \"%s\" of group \"%s\"%s",
                      phrase_actor(d, x->desired_transition->actor), nonull(x->node_name),
                      nonull(x->task_group), outcome);
    else if (alloc_should_migrate(x))
        c = migrated_cause(d, x, n, outcome);
    else if (alloc_stop_reason(x) == STOP_RECONNECTED)
        c = cause_new(
            d, CAUSE_RECONNECTED,
            "group \"%s\" was stopped on node \"%s\", because another allocation of its instance "
            "went on or had finished the work",
            nonull(x->task_group), nonull(x->node_name));
    else if (alloc_stop_reason(x) == STOP_UPDATING || alloc_stop_reason(x) == STOP_NOT_NEEDED)
        c = updated_cause(v, x, next);
    if (!c)
        return NULL;
    c->time = n && cause_is(c, CAUSE_LOST) ? time_of_loss(x, n) : x->stop_time;
    cause_set_alloc(c, x);
    if (n && (cause_is(c, CAUSE_LOST) || cause_is(c, CAUSE_DRAINED)))
        cause_suggest_for_node(d, c, "node why", n);
    return c;
}

/* --- the list of events --- */

struct cause *history_event(struct cause *c, bool is_failure)
{
    c->health = DIAGNOSIS_INACTIVE;
    c->is_past = true;
    c->is_failure = is_failure;
    c->alloc_ids = (struct uuids){0};
    return c;
}

/* Of two equal events, the one whose allocation still exists is kept. */
static int compare_events(const void *left, const void *right)
{
    const struct cause *a = *(void *const *)left, *b = *(void *const *)right;
    if (a->time != b->time)
        return a->time > b->time ? -1 : 1;
    return uuid_cmp(&b->alloc_id, &a->alloc_id) ?: strcmp(nonull(a->summary), nonull(b->summary));
}

static bool is_repeated(struct objs events, const struct cause *c)
{
    OBJS_FOR (const struct cause, other, events)
        if (streq(other->summary, c->summary) &&
            (!c->is_failure || other->job_version == c->job_version))
            return true;
    return false;
}

struct objs history_compact(struct diagnoser *d, struct objs events)
{
    struct objs kept = {0};
    size_t counts[2] = {0};
    if (events.n > 1)
        qsort(events.items, events.n, sizeof(*events.items), compare_events);
    OBJS_FOR (const struct cause, c, events)
        if (c->time > d->in.now - CAUSE_RETENTION && !is_repeated(kept, c) &&
            counts[c->is_failure]++ < EVENTS_KEPT)
            list_append(d, &kept, c);
    return kept;
}

struct newest_allocs {
    const struct allocation *items[ALLOCS_EXAMINED + 1];
    size_t n;
};

static void keep_if_newest(struct newest_allocs *list, const struct allocation *x)
{
    size_t at = list->n;
    const nsec_t time = alloc_event_time(x);
    for (; at > 0 && alloc_event_time(list->items[at - 1]) < time; at--)
        list->items[at] = list->items[at - 1];
    list->items[at] = x;
    list->n = MIN(list->n + 1, (size_t)ALLOCS_EXAMINED);
}

/* An update that was never placed has no allocation that could tell why it has failed. */
static void add_unplaced_update(struct job_view *v, struct objs *events)
{
    const struct snap *snap = v->d->in.snap;
    const struct evaluation *last = NULL;
    const struct deployment *failed = NULL;
    struct state_iter it;
    state_evals_by_job(&it, snap, v->job->ns, v->job->id);
    for (const struct evaluation *e; (e = state_next(&it));) {
        const struct deployment *of = state_get_deployment(snap, &e->deployment_id);
        if (of && of->status == DEPLOYMENT_FAILED && of->job_create_index == v->job->create_index &&
            e->status == EVAL_COMPLETE && e->modify_index < of->modify_index &&
            is_later_result(e, last)) {
            last = e;
            failed = of;
        }
    }
    if (!last || !last->failed_tg_allocs.n || !last->failed_tg_allocs.items[0].value)
        return;
    const struct okv *group = &last->failed_tg_allocs.items[0];
    struct cause *c = metric_cause(v->d, v->job, group->value);
    cause_prefix(v->d, c, phrase(v->d, "group \"%s\" could not be placed", nonull(group->key)));
    c->group = group->key;
    c->job_version = failed->job_version;
    c->time = last->modify_time;
    list_append(v->d, events, history_event(c, true));
}

struct objs job_history(struct job_view *v)
{
    struct diagnoser *d = v->d;
    struct newest_allocs failed, stopped;
    struct objs events = {0};
    struct cause *c;
    failed.n = stopped.n = 0;
    OBJS_FOR (const struct allocation, x, v->allocs) {
        if (alloc_may_have_failed(x))
            keep_if_newest(&failed, x);
        if ((x->desired_status != ALLOC_RUN || alloc_is_replaced(x)) &&
            alloc_stop_reason(x) != STOP_RESCHEDULED)
            keep_if_newest(&stopped, x);
    }
    for (size_t i = 0; i < failed.n; i++)
        if ((c = alloc_last_failure(d, failed.items[i])))
            list_append(d, &events, history_event(c, true));
    for (size_t i = 0; i < stopped.n; i++)
        if ((c = alloc_stop_cause(v, stopped.items[i])))
            list_append(d, &events, history_event(c, false));
    if (has_prefix(v->job->status_description, JOB_REVERTED) ||
        (v->deployment && v->deployment->status == DEPLOYMENT_FAILED))
        add_unplaced_update(v, &events);
    if (v->failed_run)
        list_append(d, &events, v->failed_run);
    const struct cause_record *r = state_get_cause_record(d->in.snap, v->job->ns, v->job->id);
    for (size_t i = 0; r && i < r->causes.n; i++)
        list_append(d, &events, cause_copy(d, r->causes.items[i]));
    return history_compact(d, events);
}
