// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "model/deployment.h"
#include "state/state_impl.h"

int state_upsert_deployment(struct state *st, const struct deployment *d)
{
    struct key k = key_of_uuid(&d->id);
    /* What is given may point into what it replaces. */
    const void *old = state_ref(table_data(state_txn(st), TABLE_DEPLOYMENTS, &k));
    int q = upsert_plain(st, TABLE_DEPLOYMENTS, &k, d);
    if (q == 0 && d->status == DEPLOYMENT_SUCCESSFUL)
        state_set_job_stable(st, d->ns, d->job_id, d->job_version, true);
    state_unref(old);
    return q;
}

int state_delete_deployment(struct state *st, const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    return delete_plain(st, TABLE_DEPLOYMENTS, &k);
}

struct progress {
    int placed, healthy, unhealthy;
};

static struct progress progress_of(const struct allocation *old, const struct allocation *now)
{
    bool joins = !old || !uuid_eq(&old->deployment_id, &now->deployment_id);
    int8_t was = joins ? TRI_UNSET : deployment_health_of(old), is = deployment_health_of(now);
    return (struct progress){joins, (is == 1) - (was == 1), (is == 0) - (was == 0)};
}

static void note_canary(struct arena *a, struct deployment_state *s, const struct uuid *id)
{
    for (size_t i = 0; i < s->placed_canaries.n; i++)
        if (uuid_eq(&s->placed_canaries.items[i], id))
            return;
    must(uuids_add(a, &s->placed_canaries, id), "noting a canary");
}

static bool is_healthy_member(const struct allocation *x, const struct uuid *deployment)
{
    return x && uuid_eq(&x->deployment_id, deployment) && deployment_health_of(x) == 1 &&
           !alloc_terminal(x);
}

/* The termination rule of docs/updates.md. Each placement, each healthy allocation and the loss of
 * one restart the progress deadline, because the time before them may have been spent waiting for
 * capacity or for the promotion. A rescheduled allocation does so only if it has lasted for a whole
 * deadline, or a version that crashes soon after it is healthy would never fail. */
static bool restarts_deadline(const struct state *st, const struct deployment_state *s,
                              const struct allocation *old, const struct allocation *now,
                              struct progress p)
{
    if (p.placed && s->require_progress_by == 0)
        return true;
    if (snap_entry_version(state_txn(st)) < 6)
        return p.healthy > 0;
    if (p.placed)
        return old || !now->reschedule_tracker || s->placed == 0;
    const bool is_retry =
        now->reschedule_tracker && now->modify_time - now->create_time < s->progress_deadline;
    if (p.healthy > 0)
        return !is_retry;
    return is_healthy_member(old, &now->deployment_id) &&
           !is_healthy_member(now, &now->deployment_id) &&
           !(is_retry &&
             (now->client_status == ALLOC_FAILED || has_failed_task(&now->task_states)));
}

void deploy_alloc(struct state *st, const struct allocation *old, struct allocation *now)
{
    if (uuid_is_zero(&now->deployment_id))
        return;
    struct key k = key_of_uuid(&now->deployment_id);
    const struct deployment *d = table_data(state_txn(st), TABLE_DEPLOYMENTS, &k);
    struct progress p = progress_of(old, now);
    const struct deployment_state *before = d ? omap_get(&d->task_groups, now->task_group) : NULL;
    if (!before || deployment_terminal(d))
        return;
    const bool restarts = before->progress_deadline && restarts_deadline(st, before, old, now, p);
    if (!restarts && !p.placed && !p.healthy && !p.unhealthy)
        return;
    if (now->deployment_status && (p.healthy || p.unhealthy))
        now->deployment_status->modify_index = txn_index(st);
    struct record *r = own_record(st, TABLE_DEPLOYMENTS, &k);
    struct deployment *own = r->data;
    own->modify_index = txn_index(st);
    struct deployment_state *s = omap_get(&own->task_groups, now->task_group);
    s->placed += p.placed;
    s->healthy += p.healthy;
    s->unhealthy += p.unhealthy;
    if (now->deployment_status && now->deployment_status->canary)
        note_canary(r->arena, s, &now->id);
    if (restarts)
        s->require_progress_by =
            MAX(s->require_progress_by, deployment_next_deadline(own, s, now->modify_time));
}
