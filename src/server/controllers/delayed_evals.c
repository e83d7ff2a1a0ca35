// SPDX-License-Identifier: Apache-2.0
/* Finds delayed evaluations that have become obsolete. An evaluation that waits for a reschedule
 * delay or a disconnect timeout keeps its job pending, which blocks periodic launches, garbage
 * collection and the deletion of the namespace. It is obsolete if its job has no live allocation
 * and there is nothing left to wait for. The leader then runs it at once.
 *
 * The evaluation is run rather than canceled, because the job can change before a cancellation is
 * applied. The scheduler then sees the change, and creates another delayed evaluation if
 * necessary. */
#include "server/controllers/scheduling_parts.h"

#include "state/instances.h"

static bool has_alloc_to_reschedule(const struct snap *snap, const struct job *j,
                                    const struct evaluation *e)
{
    struct state_iter it;
    state_instances_by_job(&it, snap, j);
    for (const struct instance *i; (i = state_next(&it));) {
        const struct allocation *x =
            i->result == RESULT_FAILED ? state_get_alloc(snap, &i->alloc_id) : NULL;
        const struct task_group *g =
            x && uuid_eq(&x->followup_eval_id, &e->id) ? alloc_latest_group(j, x) : NULL;
        if (g && g->count > 0 && state_alloc_has_result(snap, j, x) &&
            (!j->stable || job_find_group(j, i->task_group)))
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

void delayed_evals_end_obsolete(struct broker *b, const struct snap *snap,
                                const struct job_stats *job, uint64_t before)
{
    struct state_iter it;
    if (job->live_allocs || !job->live_evals)
        return;
    state_evals_by_job(&it, snap, job->ns, job->job_id);
    for (const struct evaluation *e; (e = state_next(&it));)
        if (e->status == EVAL_PENDING && e->wait_until && e->create_index < before &&
            !has_purpose(snap, e))
            broker_end_delay(b, &e->id);
}
