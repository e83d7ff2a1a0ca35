// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/delayed_evals.h"

#include "sched/sched.h"

/* The original can complete on a node that was away while its replacement failed. */
static bool was_done_by_another(const struct snap *snap, const struct job *j,
                                const struct allocation *failed)
{
    struct state_iter it;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (x->client_status == ALLOC_COMPLETE && streq(x->name, failed->name) &&
            sched_needs_ended(j, x))
            return true;
    return false;
}

static bool has_alloc_to_reschedule(const struct snap *snap, const struct job *j,
                                    const struct evaluation *e)
{
    struct state_iter it;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    for (const struct allocation *x; (x = state_next(&it));) {
        const struct task_group *g =
            uuid_eq(&x->followup_eval_id, &e->id) ? alloc_latest_group(j, x) : NULL;
        if (g && g->count > 0 && sched_needs_ended(j, x) && !was_done_by_another(snap, j, x))
            return true;
    }
    return false;
}

static bool has_purpose(const struct snap *snap, const struct evaluation *e)
{
    const struct job *j = state_get_job(snap, e->ns, e->job_id);
    if (!j || j->stop || streq(e->triggered_by, TRIGGER_DISCONNECT_TIMEOUT))
        return false;
    return !streq(e->triggered_by, TRIGGER_ALLOC_FAILURE) || has_alloc_to_reschedule(snap, j, e);
}

void delayed_evals_find_obsolete(const struct snap *snap, const struct job_stats *job,
                                 uint64_t before, void (*cb)(void *ctx, const struct uuid *eval_id),
                                 void *ctx)
{
    struct state_iter it;
    if (job->live_allocs || !job->live_evals)
        return;
    state_evals_by_job(&it, snap, job->ns, job->job_id);
    for (const struct evaluation *e; (e = state_next(&it));)
        if (e->status == EVAL_PENDING && e->wait_until && e->create_index < before &&
            !has_purpose(snap, e))
            cb(ctx, &e->id);
}
