// SPDX-License-Identifier: Apache-2.0
#include "server/apply/command_cost.h"

#include "model/deployment.h"

/* A command may name an older version or go back to one, so the largest counts. */
static struct command_cost cost_of_job(const struct snap *snap, const char *ns, const char *id)
{
    struct command_cost cost = {ns, id};
    struct state_iter it;
    state_job_versions(&it, snap, ns, id);
    for (const struct job *version; (version = state_next(&it));)
        cost.bytes = MAX(cost.bytes, state_object_bytes(version));
    if (cost.bytes)
        cost.bytes += state_object_bytes(state_get_job_summary(snap, ns, id)) +
                      state_object_bytes(state_get_job_scaling(snap, ns, id));
    return cost;
}

static struct command_cost cost_of_stop(const struct snap *snap, const struct command *c)
{
    struct command_cost cost = cost_of_job(snap, c->job_deregister.ns, c->job_deregister.job_id);
    struct state_iter it;
    if (!c->job_deregister.no_shutdown_delay)
        return cost;
    state_allocs_by_job(&it, snap, cost.ns, cost.job_id);
    for (const struct allocation *x; (x = state_next(&it));)
        cost.bytes += alloc_terminal(x) ? 0 : state_object_bytes(x);
    return cost;
}

static struct command_cost cost_of_allocations(const struct snap *snap, const struct uuids *ids)
{
    struct command_cost cost = {0};
    for (size_t i = 0; i < ids->n; i++) {
        const struct allocation *x = state_get_alloc(snap, &ids->items[i]);
        if (x)
            cost = (struct command_cost){x->ns, x->job_id, cost.bytes + state_object_bytes(x)};
    }
    return cost;
}

static struct command_cost cost_of_deployment(const struct snap *snap, const struct command *c)
{
    const struct deployment *d = state_get_deployment(snap, &c->deployment.id);
    if (!d)
        return (struct command_cost){0};
    return (struct command_cost){d->ns, d->job_id,
                                 state_object_bytes(d) + cost_of_job(snap, d->ns, d->job_id).bytes +
                                     cost_of_allocations(snap, &c->deployment.healthy).bytes +
                                     cost_of_allocations(snap, &c->deployment.unhealthy).bytes};
}

struct command_cost command_cost(const struct snap *snap, const struct command *c)
{
    switch (c->type) {
    case CMD_JOB_REGISTER:
        return cost_of_job(snap, c->job_register.job->ns, c->job_register.job->id);
    case CMD_JOB_DEREGISTER:
        return cost_of_stop(snap, c);
    case CMD_JOB_STABLE:
        return cost_of_job(snap, c->job_stable.ns, c->job_stable.job_id);
    case CMD_JOB_TAG:
        return cost_of_job(snap, c->job_tag.ns, c->job_tag.job_id);
    case CMD_SCALING_EVENT:
        return cost_of_job(snap, c->scaling_event.ns, c->scaling_event.job_id);
    case CMD_PERIODIC:
    case CMD_DISPATCH:
        return cost_of_job(snap, c->launch.ns, c->launch.job_id);
    case CMD_ALLOC_TRANSITION:
        return cost_of_allocations(snap, &c->alloc_transition.ids);
    case CMD_DEPLOYMENT:
        return cost_of_deployment(snap, c);
    default:
        return (struct command_cost){0};
    }
}
