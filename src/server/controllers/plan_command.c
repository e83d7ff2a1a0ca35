// SPDX-License-Identifier: Apache-2.0
/* A run's answer as plan entries: stops first, the evaluation's end and what follows from it with
 * the last. */
#include "model/deployment.h"
#include "model/resize.h"
#include "server/apply/command.h"
#include "server/controllers/scheduling_parts.h"
#include "state/job_waits.h"

/* Beyond this size, a blocked evaluation does not repeat the placement failures of its predecessor,
 * because both must fit into one log entry. */
enum { REPEATED_FAILURES_MAX = 256 << 10 };

struct evaluation *add_eval_with_status(struct arena *a, struct command *c,
                                        const struct evaluation *old, int32_t status,
                                        const char *description)
{
    struct evaluation *e = model_copy(&evaluation_schema, a, old);
    if (!e || objs_add(a, &c->evals, e) < 0)
        return NULL;
    e->status = status;
    e->status_description = description;
    return e;
}

static int add_stop(struct eval_run *r, struct command *c, const struct stop_request *q)
{
    struct stop_record s = {.id = q->alloc->id,
                            .client_status = q->reason == STOP_LOST ? ALLOC_LOST : -1,
                            .needs_reservation = q->needs_reservation};
    if (r->s->env->command_version >= INSTANCE_FORMAT)
        s.reason = q->reason;
    else
        s.description = stop_reason_text(q->reason);
    return objs_add_copy(r->arena, &c->plan.stops, &s, sizeof(s));
}

static size_t n_untold(const struct eval_run *r)
{
    const struct reconcile_result *t = r->todo;
    return t->n_stop + t->inplace.n + t->resizes.n + t->unknown.n;
}

bool run_stops_first(const struct eval_run *r)
{
    return n_untold(r) > SCHED_PIECE_MAX;
}

static void *take_first(struct objs *l)
{
    l->n--;
    return *l->items++;
}

/* Those that no placement needs, in pieces too: an entry is applied in one go. */
static int add_untold(struct eval_run *r, struct command *c)
{
    struct reconcile_result *t = r->todo;
    int e = 0;
    for (size_t n = MIN(n_untold(r), (size_t)SCHED_PIECE_MAX); e == 0 && n; n--) {
        if (t->n_stop) {
            t->n_stop--;
            e = add_stop(r, c, t->stop++);
        } else if (t->inplace.n) {
            const struct allocation *x = take_first(&t->inplace);
            e = uuids_add(r->arena, &c->plan.inplace, &x->id);
        } else if (t->resizes.n) {
            const struct resize_request *q = take_first(&t->resizes);
            e = uuids_add(r->arena, &c->plan.resizes, &q->alloc->id);
        } else {
            const struct allocation *x = take_first(&t->unknown);
            e = uuids_add(r->arena, &c->plan.unknown, &x->id);
        }
    }
    return e;
}

static int add_placed(struct eval_run *r, struct command *c)
{
    const struct place_result *p = r->placed;
    if (!p)
        return 0;
    c->plan.placed = p->allocs;
    int e = 0;
    OBJS_FOR (const struct stop_request, s, p->stops)
        e = e ?: add_stop(r, c, s);
    return e;
}

/* With the evaluations they name: without these a marked allocation would never be replaced. */
static int add_marks(struct eval_run *r, struct command *c)
{
    OBJS_FOR (const struct followup_mark, mark, r->todo->marks) {
        const struct mark_record m = {mark->alloc->id, mark->eval_id};
        if (objs_add_copy(r->arena, &c->plan.marks, &m, sizeof(m)) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* What could not be placed waits as a blocked evaluation: this one again if it is one already. */
static int add_blocked(struct eval_run *r, struct command *c, struct evaluation *done)
{
    if (streq(done->triggered_by, TRIGGER_QUEUED_ALLOCS)) {
        done->status = EVAL_BLOCKED;
        done->status_description = EVAL_BLOCKED_DESC;
        done->class_eligibility = r->placed->class_eligibility;
        done->escaped_computed_class = r->placed->escaped;
        done->quota_limit_reached = r->placed->quota_reached;
        return 0;
    }
    struct uuid id;
    env_uuid(r->s->env, &id);
    struct evaluation *b = sched_blocked_eval(r->arena, done, &id, r->placed);
    if (!b)
        return -ENOMEM;
    b->snapshot_index = snap_index(r->snap);
    if (model_encoded_size(&evaluation_schema, done) > REPEATED_FAILURES_MAX)
        b->failed_tg_allocs = (struct omap){0};
    done->blocked_eval = id;
    return objs_add(r->arena, &c->evals, b);
}

/* Cancels evaluations that have nothing to add to this one, which saw them: many nodes that come or
 * go at once make one each, and the next step of a system job's update has just been planned anew.
 */
static int cancel_seen(struct eval_run *r, struct command *c)
{
    struct state_iter it;
    const struct evaluation *e;
    bool nodes = streq(r->eval->triggered_by, TRIGGER_NODE_UPDATE);
    bool steps = r->job && job_runs_everywhere(r->job);
    if (!nodes && !steps)
        return 0;
    state_evals_by_job(&it, r->snap, r->eval->ns, r->eval->job_id);
    while ((e = state_next(&it)) && c->evals.n < SCHED_PIECE_MAX) {
        bool needless = (nodes && streq(e->triggered_by, TRIGGER_NODE_UPDATE)) ||
                        (steps && streq(e->triggered_by, TRIGGER_ROLLING_UPDATE));
        if (e->status == EVAL_PENDING && e != r->eval && needless &&
            !add_eval_with_status(r->arena, c, e, EVAL_CANCELED,
                                  "canceled after more recent eval was processed"))
            return -ENOMEM;
    }
    return 0;
}

static const char *describe_wait(const struct eval_run *r)
{
    const struct job_wait *w = r->job ? state_job_wait(r->snap, r->job) : NULL;
    if (!job_wait_is_pending(w))
        return w && w->state == WAIT_FAILED ? "a dependency of the job has not succeeded" : "";
    return w->state == WAIT_QUEUED ? "the job waits in its parent's queue"
                                   : "the job waits for its dependencies";
}

/* Nomad's programs watch this deployment to learn the result of a submission, also if it has ended.
 * The failure of another version is not the result of this one. */
static struct uuid reported_deployment(const struct eval_run *r)
{
    if (!uuid_is_zero(&r->todo->deployment_id) || !r->job || r->job->stop)
        return r->todo->deployment_id;
    if (!uuid_is_zero(&r->begun_id))
        return r->begun_id;
    const struct deployment *d = state_latest_deployment(r->snap, r->job->ns, r->job->id);
    const bool is_relevant =
        d && (deployment_is_of(d, r->job) ||
              (d->status == DEPLOYMENT_SUCCESSFUL && d->job_create_index == r->job->create_index));
    return is_relevant ? d->id : (struct uuid){{0}};
}

static int add_last(struct eval_run *r, struct command *c)
{
    struct evaluation *done = model_copy(&evaluation_schema, r->arena, r->eval);
    if (!done || cancel_seen(r, c) < 0)
        return -ENOMEM;
    done->status = EVAL_COMPLETE;
    done->status_description = describe_wait(r);
    done->quota_limit_reached = NULL;
    done->deployment_id = reported_deployment(r);
    done->snapshot_index = snap_index(r->snap);
    done->annotations = NULL;
    if (r->s->env->command_version >= EVAL_DETAILS_FORMAT &&
        !(done->annotations = reconcile_annotations(r->arena, r->todo, (struct objs){0})))
        return -ENOMEM;
    /* Of this run: a blocked evaluation still holds those of the run before. */
    done->failed_tg_allocs = r->placed ? r->placed->failed : (struct omap){0};
    done->queued_allocations = r->placed ? r->placed->queued : (struct imap){0};
    const struct imap waiting = done->queued_allocations;
    for (size_t i = 0; i < r->todo->n_groups; i++) {
        int64_t n;
        const char *name = r->todo->groups[i].name;
        if (!imap_get(&waiting, name, &n) &&
            imap_push(r->arena, &done->queued_allocations, name, 0) < 0)
            return -ENOMEM;
    }
    if (map_sort(r->arena, &done->queued_allocations) < 0)
        return -ENOMEM;
    if (r->placed && r->placed->waits_for_room && add_blocked(r, c, done) < 0)
        return -ENOMEM;
    OBJS_FOR (struct evaluation, e, r->todo->followups)
        if (objs_add(r->arena, &c->evals, e) < 0)
            return -ENOMEM;
    return add_marks(r, c) < 0 ? -ENOMEM : objs_add(r->arena, &c->evals, done);
}

/* With the first entry, since what is placed belongs to it; its size and its end are told with the
 * last. */
static int add_deployment(struct eval_run *r, struct command *c)
{
    if (r->placed)
        reconcile_take_declined(r->todo, &r->placed->declined);
    c->plan.deployment_id = r->todo->deployment_id;
    c->plan.begun = r->todo->begun;
    if (r->todo->begun)
        r->begun_id = r->todo->begun->id;
    r->todo->begun = NULL;
    c->plan.deployed = r->last && r->todo->deployed;
    return r->last ? reconcile_resized(r->arena, r->todo, &c->plan.resized) : 0;
}

int run_command(struct eval_run *r, struct command *c)
{
    r->last = !run_stops_first(r) && (!r->placed || r->placed->next >= r->todo->n_place);
    if ((r->todo->resizes.n && r->s->env->command_version < RESIZE_FORMAT) ||
        (r->in.may_preempt && r->s->env->command_version < PREEMPTION_FORMAT))
        return -EAGAIN; /* An older server has joined since the plan was made. */
    c->plan.ns = r->eval->ns;
    c->plan.job_id = r->eval->job_id;
    c->plan.eval_id = r->eval->id;
    if (r->s->env->command_version >= INSTANCE_FORMAT)
        c->plan.snapshot_index = snap_index(r->snap);
    if (r->job) {
        c->plan.job_version = r->job->version;
        c->plan.job_modify_index = r->job->job_modify_index;
    }
    const int e = add_deployment(r, c) ?: add_untold(r, c) ?: add_placed(r, c);
    return e == 0 && r->last ? add_last(r, c) : e;
}
