// SPDX-License-Identifier: Apache-2.0
#include "sched/rules/feasible.h"
#include "server/apply/fsm_csi.h"
#include "server/apply/fsm_volumes.h"

enum { EVENTS_MAX = 10 };

/* A failed update may have left the node's datacenter or pool by mistake. */
static bool working_version_targets(struct fsm_apply *f, const struct job *j, const struct node *n)
{
    const struct deployment *d =
        f->cmd->version >= 6 && !j->stable ? state_latest_deployment(f->snap, j->ns, j->id) : NULL;
    const struct job *stable = d ? state_revert_target(f->snap, d) : NULL;
    return stable && job_targets(stable, n);
}

/* Something about the node is new: its jobs are looked at, and if it may be used, the system jobs
 * that are not there yet. Only here is it certain that none is missed. */
void fsm_node_tell(struct fsm_apply *f, const struct node *n)
{
    struct state_iter it;
    const struct allocation *a;
    const struct job *j;
    state_allocs_by_node(&it, f->snap, &n->id);
    while ((a = state_next(&it)))
        /* Those told to stop too: on a dead node nobody else will say that they ended. */
        if (alloc_holds_resources(a))
            fsm_add_eval(f, a->job, TRIGGER_NODE_UPDATE, n);
    if (!node_is_ready(n)) {
        fsm_evaluate_needed_plugins(f, n);
        return;
    }
    state_jobs_everywhere(&it, f->snap);
    while ((j = state_next(&it)))
        if (job_targets(j, n) || working_version_targets(f, j, n))
            fsm_add_eval(f, j, TRIGGER_NODE_UPDATE, n);
}

static struct node *copy_node(struct fsm_apply *f, const struct node *old)
{
    struct node *n = model_copy(&node_schema, f->arena, old);
    if (!n)
        abort();
    return n;
}

static void add_event(struct fsm_apply *f, struct node *n, struct node_event *e)
{
    if (objs_add(f->arena, &n->events, e) < 0)
        abort();
    e->create_index = f->result->index;
    if (n->events.n > EVENTS_MAX) {
        n->events.items += n->events.n - EVENTS_MAX;
        n->events.n = EVENTS_MAX;
    }
}

void fsm_node_event(struct fsm_apply *f, struct node *n, const char *subsystem, const char *text)
{
    struct node_event *e = model_new(&node_event_schema, f->arena);
    if (!e)
        abort();
    e->message = text;
    e->subsystem = subsystem;
    e->actor = f->cmd->actor;
    e->timestamp = f->cmd->now;
    add_event(f, n, e);
}

struct node *fsm_node_change(struct fsm_apply *f, const struct uuid *id)
{
    const struct node *old = state_get_node(f->snap, id);
    if (!old)
        fsm_refuse(f, 404, "node not found");
    return old ? copy_node(f, old) : NULL;
}

/* A pool begins with its first node. */
static void make_pool(struct fsm_apply *f, const char *name)
{
    struct node_pool p = {.name = name, .identity_ttl = NODE_IDENTITY_TTL};
    if (!isempty(name) && !state_get_node_pool(f->snap, name))
        state_upsert_object(f->st, TABLE_NODE_POOLS, &p);
}

bool fsm_node_differs_within_class(const struct node *a, const struct node *b)
{
    static const char *const fields[] = {"Name",          "Attributes",        "Meta",
                                         "NodeResources", "ReservedResources", "NodeMaxAllocs"};
    for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
        const struct field *f = schema_field(&node_schema, str_of(fields[i]));
        const struct schema one_field = {.size = node_schema.size, .fields = f, .n_fields = 1};
        if (!model_equal(&one_field, a, b, true))
            return true;
    }
    return false;
}

void fsm_node_register(struct fsm_apply *f)
{
    struct node *n = f->cmd->node_register.node;
    const struct node *old = state_get_node(f->snap, &n->id);
    n->computed_class = node_computed_class(f->arena, n);
    n->held = n->until_start = n->is_overdue = false;
    bool changed = !old || old->status != n->status ||
                   !streq(old->computed_class, n->computed_class) ||
                   (f->cmd->version >= 5 && !nodes_have_same_volumes(n, old)) ||
                   (f->cmd->version >= 6 && fsm_node_differs_within_class(n, old));
    if (old) {
        struct node *keep = copy_node(f, old);
        n->status_updated_at = old->status_updated_at;
        n->events = keep->events;
        n->drain = keep->drain;
        n->last_drain = keep->last_drain;
        n->eligibility = old->eligibility;
        n->owes_instance_reports =
            old->owes_instance_reports && smap_get(&n->attributes, DISKS_ATTRIBUTE);
        n->unclaimed_disks = keep->unclaimed_disks;
        if (old->until_start) { /* the agent is back */
            n->eligibility = NODE_ELIGIBLE;
            n->drain = NULL;
        }
        if (old->status == NODE_DOWN)
            fsm_node_event(f, n, "Cluster", "Node re-registered");
    } else {
        n->events = (struct objs){0};
        fsm_node_event(f, n, "Cluster", "Node registered");
    }
    if (!old || old->status != n->status)
        n->status_updated_at = f->cmd->now / NSEC_SEC;
    make_pool(f, n->node_pool);
    fsm_recover_csi_claims(f, old, n);
    n->csi_mounts = (struct objs){0};
    fsm_verify_csi_instances(f, n);
    fsm_update_node_plugins(f, old, n);
    state_upsert_node(f->st, n);
    fsm_update_node_volumes(f, n);
    if (changed)
        fsm_node_tell(f, n);
}

void fsm_node_status(struct fsm_apply *f)
{
    struct node *n = fsm_node_change(f, &f->cmd->node_status.id);
    if (!n)
        return;
    n->is_overdue = f->cmd->node_status.is_overdue;
    if (n->is_overdue) {
        if (!node_is_away(n))
            state_upsert_node(f->st, n);
        return;
    }
    bool held = f->cmd->node_status.held && !n->drain; /* somebody wants its work to move */
    bool changed = n->status != f->cmd->node_status.status || n->held != held;
    n->status = f->cmd->node_status.status;
    n->held = held;
    n->status_updated_at = f->cmd->now / NSEC_SEC;
    if (f->cmd->node_status.event)
        add_event(f, n, f->cmd->node_status.event);
    fsm_update_node_plugins(f, state_get_node(f->snap, &n->id), n);
    state_upsert_node(f->st, n);
    fsm_update_node_volumes(f, n);
    if (node_is_away(n) && !n->held)
        state_delete_services_of_node(f->st, &n->id);
    if (changed && !n->held)
        fsm_node_tell(f, n);
}

void fsm_node_eligibility(struct fsm_apply *f)
{
    struct node *n = fsm_node_change(f, &f->cmd->node_eligibility.id);
    bool yes = f->cmd->node_eligibility.eligibility == NODE_ELIGIBLE;
    if (!n)
        return;
    if (yes && n->drain) {
        fsm_refuse(f, 400,
                   "can not set node's scheduling eligibility to eligible while it is draining");
        return;
    }
    bool usable_again = yes && n->eligibility != NODE_ELIGIBLE;
    n->eligibility = f->cmd->node_eligibility.eligibility;
    n->until_start = false;
    fsm_node_event(f, n, "Cluster",
                   yes ? "Node marked as eligible for scheduling" : NODE_MARKED_INELIGIBLE);
    state_upsert_node(f->st, n);
    if (usable_again)
        fsm_node_tell(f, n);
}

void fsm_node_evaluate(struct fsm_apply *f)
{
    const struct node *n = state_get_node(f->snap, &f->cmd->node_evaluate.id);
    if (n)
        fsm_node_tell(f, n);
    else
        fsm_refuse(f, 404, "node not found");
}

/* What ran there counts as lost. An agent that lives registers its node anew. */
void fsm_node_purge(struct fsm_apply *f)
{
    struct node *n = fsm_node_change(f, &f->cmd->node_purge.id);
    if (!n)
        return;
    n->status = NODE_DOWN; /* no job is to run there any more */
    fsm_update_node_volumes(f, n);
    fsm_forget_node_volumes(f, n);
    fsm_update_node_plugins(f, state_get_node(f->snap, &n->id), n);
    state_delete_services_of_node(f->st, &n->id);
    fsm_node_tell(f, n);
    state_delete_node(f->st, &n->id);
}
