// SPDX-License-Identifier: Apache-2.0
/* Applies the clients' updates of allocations, and the desired transitions that servers set. */
#include "model/deployment.h"
#include "model/diagnosis.h"
#include "model/migration.h"
#include "model/rebalance.h"
#include "model/resize.h"
#include "model/usage.h"
#include "server/apply/fsm_move.h"
#include "server/apply/fsm_parts.h"
#include "state/instances.h"

/* The client reports the health and its timestamp. The canary flag belongs to the servers. */
static void merge_health(struct fsm_apply *f, struct allocation *a,
                         const struct alloc_deployment_status *update)
{
    struct alloc_deployment_status *s = a->deployment_status;
    if (!s && !(s = model_new(&alloc_deployment_status_schema, f->arena)))
        abort();
    s->healthy = update->healthy;
    s->recovered = f->cmd->version >= 6 && update->recovered;
    s->timestamp = update->timestamp;
    s->modify_index = f->result->index;
    a->deployment_status = s;
}

/* Clients report only the first health result, but a failure counts until the deployment ends. */
static void revoke_health(struct fsm_apply *f, struct allocation *a)
{
    struct alloc_deployment_status *s = a->deployment_status;
    const bool has_failed = a->client_status == ALLOC_FAILED ||
                            (f->cmd->version >= 6 && has_failed_task(&a->task_states));
    const struct deployment *d =
        has_failed && health_is_good(s) ? state_get_deployment(f->snap, &a->deployment_id) : NULL;
    if (!d || deployment_terminal(d))
        return;
    s->healthy = 0;
    s->recovered = false;
    s->timestamp = f->cmd->now;
}

/* The client requests and releases a restart slot. Only the servers grant one. */
static void merge_restart_slot(struct fsm_apply *f, struct allocation *a,
                               const struct alloc_turn *update)
{
    if (!a->turn && update->asked && !(a->turn = model_new(&alloc_turn_schema, f->arena)))
        abort();
    if (update->asked)
        a->turn->asked = update->asked;
    else
        a->turn = NULL;
}

/* Older servers would ignore these fields. */
static void drop_newer_fields(const struct fsm_apply *f, struct task_state *s)
{
    if (s && f->cmd->version < RESIZE_FORMAT)
        s->resize_index = s->failed_resize_index = 0;
    if (s && f->cmd->version < USAGE_FORMAT)
        s->usage = NULL;
    if (s && f->cmd->version < INSTANCE_FORMAT)
        s->end = END_NONE;
}

/* Only what the client owns is taken from its update; the rest is the servers'. */
static void merge_client_fields(struct fsm_apply *f, struct allocation *a,
                                const struct allocation *update)
{
    a->client_status = update->client_status;
    a->client_description = update->client_description;
    a->task_states = update->task_states;
    for (size_t i = 0; f->cmd->version < 6 && i < a->task_states.n; i++)
        if (a->task_states.items[i].value)
            ((struct task_state *)a->task_states.items[i].value)->outages = (struct smap){0};
    a->checks_failing = f->cmd->version >= 6 && update->checks_failing;
    /* An agent that was restarted no longer knows why an allocation has ended. */
    if (f->cmd->version >= DIAGNOSIS_FORMAT &&
        (!isempty(update->check_failure) || !alloc_terminal(a)))
        a->check_failure = update->check_failure;
    for (size_t i = 0; i < a->task_states.n; i++)
        drop_newer_fields(f, a->task_states.items[i].value);
    if (update->network_status)
        a->network_status = update->network_status;
    if (update->deployment_status)
        merge_health(f, a, update->deployment_status);
    if (f->cmd->version >= 5)
        revoke_health(f, a);
    if (update->turn && f->cmd->version >= 5)
        merge_restart_slot(f, a, update->turn);
}

static bool same_event(const struct task_event *a, const struct task_event *b)
{
    return a->time == b->time && streq(a->type, b->type);
}

/* Returns the number of events in `is` after the last event of `was`, or -1 if `is` lacks that
 * one. */
static int64_t events_since(const struct task_state *is, const struct task_state *was)
{
    if (was->events.n == 0)
        return (int64_t)is->events.n;
    const struct task_event *last = was->events.items[was->events.n - 1];
    for (size_t i = is->events.n; i-- > 0;)
        if (same_event(is->events.items[i], last))
            return (int64_t)(is->events.n - 1 - i);
    return -1;
}

/* Returns whether the update is older than the stored one: some task has fewer events, and none has
 * new ones. Timestamps cannot decide this, because the clocks of clients jump. */
static bool is_stale_update(const struct allocation *old, const struct allocation *u)
{
    bool behind = false;
    for (size_t i = 0; i < u->task_states.n; i++) {
        const struct task_state *known = omap_get(&old->task_states, u->task_states.items[i].key);
        int64_t since = known ? events_since(known, u->task_states.items[i].value) : -1;
        if (since < 0)
            return false;
        behind |= since > 0;
    }
    return behind;
}

/* An agent that could not record an end may report another one after its restart. */
static bool contradicts_end(const struct fsm_apply *f, const struct allocation *old,
                            const struct allocation *u)
{
    return f->cmd->version >= INSTANCE_FORMAT && u->client_status != old->client_status &&
           alloc_has_reported_end(old);
}

/* A replacement may have been placed or may be waiting, and is now needless. */
static void evaluate_late_finish(struct fsm_apply *f, const struct allocation *a)
{
    if (f->cmd->version < INSTANCE_FORMAT || a->client_status != ALLOC_COMPLETE ||
        (a->desired_status == ALLOC_RUN && uuid_is_zero(&a->next_allocation)))
        return;
    const struct job *j = state_get_job(f->snap, a->ns, a->job_id);
    const struct instance *i = state_instance_of(f->snap, a);
    if (j && !j->stop && i && (i->result == RESULT_FINISHED || i->result == RESULT_TIMED_OUT) &&
        i->modify_index == f->result->index)
        fsm_add_eval(f, j, TRIGGER_RECONNECT, NULL);
}

void fsm_alloc_client(struct fsm_apply *f)
{
    OBJS_FOR (struct allocation, u, f->cmd->alloc_client.allocs) {
        const struct allocation *old = state_get_alloc(f->snap, &u->id);
        struct allocation *a;
        /* Skip deleted allocations and stale updates. An update from a node on which the allocation
         * was declared lost must not revive it after its replacement started. */
        if (!old || (alloc_client_terminal(old) && !alloc_client_terminal(u)) ||
            contradicts_end(f, old, u) || (f->cmd->version >= 4 && is_stale_update(old, u)))
            continue;
        /* Storing makes a deep copy anyway, so the large parts that stay or go are left out. */
        struct allocation changing = *old;
        changing.metrics = NULL;
        changing.resources = resources_hold_memory(old->resources) ? old->resources : NULL;
        changing.task_states = (struct omap){0};
        if (!(a = model_copy(&allocation_schema, f->arena, &changing)))
            abort();
        a->metrics = old->metrics;
        a->resources = a->resources ?: old->resources;
        merge_client_fields(f, a, u);
        a->modify_time = f->cmd->now;
        if (alloc_release_held_memory(a)) /* The client then lowers the limit of the slice. */
            state_upsert_alloc(f->st, a);
        else
            state_update_alloc_from_client(f->st, a);
        evaluate_late_finish(f, state_get_alloc(f->snap, &u->id));
    }
    fsm_put_evals(f);
}

/* Grants slots to the allocations that still wait. A slot that is already held keeps its expiry. */
static void grant_restart_slots(struct fsm_apply *f)
{
    for (size_t i = 0; i < f->cmd->alloc_transition.ids.n; i++) {
        const struct allocation *old =
            state_get_alloc(f->snap, &f->cmd->alloc_transition.ids.items[i]);
        struct allocation *a;
        if (!old || !old->turn)
            continue;
        if (!(a = model_copy(&allocation_schema, f->arena, old)))
            abort();
        a->turn->given = a->turn->asked;
        if (a->turn->until <= f->cmd->now)
            a->turn->until = f->cmd->alloc_transition.turn_until;
        a->modify_time = f->cmd->now;
        state_upsert_alloc(f->st, a);
    }
}

/* A drain's conditional mark may arrive after the drain was cancelled, after `alloc stop`, or after
 * a handover has begun whose replacement is still there. */
static bool is_stale_mark(const struct fsm_apply *f, const struct allocation *x)
{
    const struct desired_transition *t = f->cmd->alloc_transition.transition;
    if (!t || t->migrate_mode == MIGRATE_NOW)
        return false;
    const struct node *n = state_get_node(f->snap, &x->node_id);
    const bool has_begun = f->cmd->version >= INSTANCE_FORMAT && alloc_is_handing_over(x) &&
                           !uuid_is_zero(&x->next_allocation) && !alloc_rebalance_target(x) &&
                           (f->cmd->version < MOVE_FORMAT || state_live_successor(f->snap, x));
    return !n || !n->drain || has_begun ||
           (alloc_should_migrate(x) && alloc_migrate_mode(x) == MIGRATE_NOW);
}

static void store_transition(struct fsm_apply *f, const struct allocation *old,
                             struct desired_transition *t)
{
    struct allocation *a = model_copy(&allocation_schema, f->arena, old);
    if (!a)
        abort();
    a->desired_transition = t;
    a->modify_time = f->cmd->now;
    state_upsert_alloc(f->st, a);
}

/* A plan must not replace the mark of a drain or of `alloc stop`. */
static void store_rebalance_targets(struct fsm_apply *f)
{
    const struct uuids ids = f->cmd->alloc_transition.ids,
                       targets = f->cmd->alloc_transition.targets;
    struct desired_transition t = {0};
    model_init(&desired_transition_schema, &t);
    t.actor = f->cmd->actor;
    for (size_t i = 0; i < MIN(ids.n, targets.n); i++) {
        const struct allocation *x = state_get_alloc(f->snap, &ids.items[i]);
        const bool cancels = uuid_is_zero(&targets.items[i]);
        if (!x || (cancels ? !alloc_is_being_rebalanced(x)
                           : alloc_terminal(x) || alloc_should_migrate(x)))
            continue;
        if (alloc_should_migrate(x))
            fsm_add_eval(f, x->job, TRIGGER_REBALANCE, NULL);
        t.rebalance_node = targets.items[i];
        t.rebalance_order = (int64_t)i;
        store_transition(f, x, cancels ? NULL : &t);
    }
}

static void mark_for_rebalancing(struct fsm_apply *f, const struct allocation *x)
{
    struct desired_transition t = *x->desired_transition;
    t.migrate = 1;
    t.migrate_mode = f->cmd->alloc_transition.transition->migrate_mode;
    store_transition(f, x, &t);
}

void fsm_alloc_transition(struct fsm_apply *f)
{
    if (f->cmd->alloc_transition.turn_until) {
        grant_restart_slots(f);
        return;
    }
    fsm_store_moves(f);
    if (f->cmd->alloc_transition.targets.n) {
        store_rebalance_targets(f);
        return;
    }
    if (f->cmd->version < 2 &&
        f->cmd->alloc_transition.transition) /* Older servers would ignore the field. */
        f->cmd->alloc_transition.transition->migrate_disable_placement = TRI_UNSET;
    if (f->cmd->alloc_transition.transition)
        f->cmd->alloc_transition.transition->actor = f->cmd->actor;
    for (size_t i = 0; i < f->cmd->alloc_transition.ids.n; i++) {
        const struct allocation *old =
            state_get_alloc(f->snap, &f->cmd->alloc_transition.ids.items[i]);
        if (!old) {
            fsm_refuse(f, 404, "alloc not found");
            return;
        }
        if (!is_stale_mark(f, old))
            store_transition(f, old, f->cmd->alloc_transition.transition);
        else if (alloc_awaits_rebalancing(old))
            mark_for_rebalancing(f, old);
    }
    fsm_put_evals(f);
}
