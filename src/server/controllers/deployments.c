// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/deployments.h"

#include <errno.h>

#include "base/log.h"
#include "model/constraint.h"
#include "model/migration.h"
#include "model/resize.h"
#include "sched/rules/availability.h"
#include "sched/rules/distinct.h"
#include "sched/reconcile/reconcile.h"
#include "server/apply/fsm_namespace.h"
#include "state/by_group.h"

struct deployment_pass {
    struct arena *a;
    const struct deployment_options *o;
    const struct snap *snap;
    const struct deployment *d;
    const struct job *job; /* The version that is being deployed. */
    nsec_t now;
    uint64_t *seed;
    struct controller_result *out;
    struct map budgets; /* By namespace, for the constraints that one pass checks. */
};

/* Counts of a group's current allocations. */
struct group_counts {
    int64_t healthy, canaries; /* `canaries` counts the healthy, unpromoted ones. */
    int64_t ready;             /* Healthy canaries that are also running now. */
    int64_t relapsed;          /* Allocations that were healthy but are not serving now. */
    nsec_t relapsed_at;        /* The oldest of the relapsed allocations' last reports. */
    nsec_t room_at;            /* Victims have kept an allocation from starting until then. */
    bool unrecoverable;        /* An unhealthy allocation cannot be replaced. */
    bool incomplete;           /* An allocation is not healthy, or has an older version. */
};

/* An allocation that has refused a resize keeps running, so waiting for a replacement is futile. */
static bool may_be_replaced(const struct task_group *g, const struct deployment_state *s,
                            const struct allocation *x)
{
    const struct reschedule_policy *p = g->reschedule;
    nsec_t at;
    if (s->progress_deadline == 0 || !p || alloc_resize_state(x) == RESIZE_FAILED)
        return false;
    return x->client_status == ALLOC_FAILED ? reschedule_time(x, &at)
                                            : p->unlimited == 1 || p->attempts > 0;
}

static nsec_t last_end_of(const struct deployment_pass *l, struct uuids ids, nsec_t at_least)
{
    for (size_t i = 0; i < ids.n; i++) {
        const struct allocation *x = state_get_alloc(l->snap, &ids.items[i]);
        if (x)
            at_least = MAX(at_least, alloc_client_terminal(x) ? x->modify_time : l->now);
    }
    return at_least;
}

static struct group_counts count_allocs(const struct deployment_pass *l, const struct task_group *g,
                                        const struct deployment_state *s, struct objs allocs)
{
    struct group_counts c = {0};
    OBJS_FOR (const struct allocation, x, allocs) {
        const int8_t health = deployment_health_of(x);
        bool stays = x->desired_status == ALLOC_RUN && !alloc_is_replaced(x);
        bool ours = uuid_eq(&x->deployment_id, &l->d->id);
        if (!stays)
            continue;
        const bool has_successor = alloc_handover_has_begun(x);
        bool good = ours && health == 1 && !alloc_terminal(x) && !has_successor;
        c.healthy += good;
        if (good && alloc_has_relapsed(x))
            c.relapsed_at = c.relapsed++ ? MIN(c.relapsed_at, x->modify_time) : x->modify_time;
        c.canaries += good && alloc_is_canary(x);
        c.ready += good && alloc_is_canary(x) &&
                   alloc_is_ready_canary(x, state_get_node(l->snap, &x->node_id));
        c.unrecoverable |= ours && health == 0 && !may_be_replaced(g, s, x);
        c.incomplete |= !good;
        /* A replacement leaves a gap while it waits, which the deadline has to limit. */
        if (ours && health < 0 && !alloc_terminal(x) && uuid_is_zero(&x->previous_allocation))
            c.room_at = last_end_of(l, x->preempted_allocations,
                                    last_end_of(l, alloc_awaited(x), c.room_at));
    }
    return c;
}

/* Clients could not report while there was no leader, and a restored state lacks their reports. A
 * deadline from before that time, which would leave them no time to report, starts again. */
static nsec_t extend_after_outage(const struct deployment_pass *l, nsec_t deadline, nsec_t length)
{
    const nsec_t since = __atomic_load_n(&l->o->leading_since, __ATOMIC_RELAXED);
    if (!deadline || deadline - length >= since || deadline >= since + CLIENT_REPORT_TIME)
        return deadline;
    return since + MIN(MAX(length, CLIENT_REPORT_TIME), INT64_MAX - since);
}

static nsec_t progress_deadline(const struct deployment_pass *l, const struct deployment_state *s,
                                struct group_counts c)
{
    nsec_t deadline = s->require_progress_by;
    if (deadline && c.room_at) {
        const nsec_t after_wait = c.room_at + MIN(s->progress_deadline, INT64_MAX - c.room_at);
        deadline = MAX(deadline, after_wait);
    }
    return extend_after_outage(l, deadline, s->progress_deadline);
}

/* If all allocations are healthy and of the new version, the rest may wait for capacity without a
 * deadline. So may a job that has never worked, because there is nothing to go back to. */
static bool missed_deadline(const struct deployment_pass *l, const struct deployment_state *s,
                            struct group_counts c)
{
    if (!s->require_progress_by || progress_deadline(l, s, c) > l->now)
        return false;
    return c.incomplete || (!c.healthy && state_revert_target(l->snap, l->d));
}

/* The group's own deadline may have passed while it waited for another group, for its promotion or
 * for capacity. An allocation that has relapsed therefore gets one of its own. Returns 0 if none
 * has. */
static nsec_t relapse_deadline(const struct deployment_pass *l, const struct task_group *g,
                               const struct deployment_state *s, struct group_counts c)
{
    const nsec_t time = s->progress_deadline ?: g->update ? g->update->healthy_deadline : 0;
    const nsec_t since = MAX(c.relapsed_at, l->d->modify_time); /* A pause may just have ended. */
    return c.relapsed && time > 0
               ? extend_after_outage(l, since + MIN(time, INT64_MAX - since), time)
               : 0;
}

static bool has_enough_healthy(const struct deployment_state *s, struct group_counts c)
{
    return deployment_waits_for_promotion(s) ? c.canaries >= s->desired_canaries
                                             : c.healthy - c.relapsed >= s->desired_total;
}

/* --- commands --- */

static struct command *command_with_eval(struct arena *a, uint64_t seed[2], enum command_type type,
                                         const struct deployment *d, const struct job *j)
{
    struct command *c = command_new(a, type);
    struct evaluation *v = controller_new_eval(a, seed, j, TRIGGER_DEPLOYMENT);
    if (!c || !v || objs_add(a, &c->evals, v) < 0)
        return NULL;
    if (d->eval_priority)
        v->priority = d->eval_priority;
    v->deployment_id = d->id;
    return c;
}

struct command *deployment_command(struct arena *a, uint64_t seed[2],
                                   const struct deployment_options *o, const struct deployment *d,
                                   const struct job *j, enum deployment_event e)
{
    struct command *c = command_with_eval(a, seed, CMD_DEPLOYMENT, d, j);
    if (!c)
        return NULL;
    c->deployment.id = d->id;
    c->deployment.event = e;
    c->deployment.versions_kept = o->versions_kept;
    return c;
}

void deployment_set_failure(struct arena *a, const struct snap *snap, const struct deployment *d,
                            struct command *c, const char *why, bool revert)
{
    const struct job *target = revert ? state_revert_target(snap, d) : NULL;
    const char *refusal = NULL;
    struct err err;
    if (target && fsm_check_old_version(snap, a, target, &err) < 0) {
        revert = false;
        refusal = arena_printf(a, "%s - not rolling back to stable job version %llu: %s", why,
                               (unsigned long long)target->version, err.text);
    }
    c->deployment.event = DEPLOYMENT_FAIL;
    c->deployment.why = refusal ? refusal : why;
    c->deployment.revert = revert;
}

/* The command is NULL if memory was short. */
static int add_command(struct deployment_pass *l, struct command *c)
{
    return c ? objs_add(l->a, &l->out->commands, c) : -ENOMEM;
}

static int fail_deployment(struct deployment_pass *l, const char *why, bool revert)
{
    struct command *c = deployment_command(l->a, l->seed, l->o, l->d, l->job, DEPLOYMENT_FAIL);
    if (c)
        deployment_set_failure(l->a, l->snap, l->d, c, why, revert);
    return add_command(l, c);
}

static int64_t take_slots(struct map *counts, const struct feasible *f, const struct node *n,
                          int64_t most)
{
    const int64_t left = distinct_count(counts, f, n, 0), taken = MIN(left, most);
    distinct_count(counts, f, n, taken);
    return taken;
}

/* Returns 1 if the nodes have changed so that a system job cannot have that many allocations,
 * whatever their free capacity. Those count too that run on where no new one may be placed. */
static int has_too_few_slots(struct deployment_pass *l, const struct task_group *g,
                             struct objs allocs, int64_t wanted)
{
    struct budget *budget = constraint_budget_of_namespace(&l->budgets, l->d->ns);
    struct feasible *f = NULL;
    struct map counts = {0};
    struct state_iter it;
    const int r = !budget         ? -ENOMEM
                  : budget->state ? -E2BIG
                                  : feasible_new(l->job, g, budget, NULL, &f);
    if (r < 0)
        return r == -ENOMEM ? r : 0;
    state_iter_all(&it, l->snap, TABLE_NODES);
    for (const struct node *n; wanted > 0 && (n = state_next(&it));)
        wanted -= node_is_ready(n) && feasible_here(f, n) ? take_slots(&counts, f, n, g->count) : 0;
    OBJS_FOR (const struct allocation, x, allocs) {
        const bool is_member = !alloc_terminal(x) && uuid_eq(&x->deployment_id, &l->d->id);
        const struct node *n =
            is_member && wanted > 0 ? state_get_node(l->snap, &x->node_id) : NULL;
        if (!node_is_lost(n) && !(node_is_ready(n) && feasible_here(f, n)))
            wanted -= take_slots(&counts, f, n, 1);
    }
    map_free_with_values(&counts);
    feasible_free(f);
    return !budget->state && wanted > 0;
}

/* A renamed group runs until its successor serves (sched/reconcile/removed.c). */
static bool has_outgoing_group(const struct deployment_pass *l, const struct map *by_group)
{
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(by_group, &i));) {
        const struct objs *allocs = slot->value;
        const char *group = slot->key.p;
        if (omap_get(&l->d->task_groups, group) || job_find_group(l->job, group))
            continue;
        OBJS_FOR (const struct allocation, x, *allocs)
            if (!alloc_terminal(x))
                return true;
    }
    return false;
}

static int check_deployment(struct deployment_pass *l)
{
    bool unrecoverable = false, late = false, revert = false, waits = false, promotes = true,
         all = true;
    bool shrunk = false;
    cleanup_map struct map by_group = {0};
    struct state_iter it;
    state_allocs_by_job(&it, l->snap, l->d->ns, l->d->job_id);
    if (allocs_by_group(&it, l->a, &by_group) < 0)
        return -ENOMEM;
    const bool is_renaming = has_outgoing_group(l, &by_group);
    OBJS_FOR (const struct task_group, g, l->job->task_groups) {
        const struct deployment_state *s = omap_get(&l->d->task_groups, g->name);
        if (!s)
            continue;
        const struct objs allocs = allocs_of_group(&by_group, g->name);
        struct group_counts c = count_allocs(l, g, s, allocs);
        l->out->visited += allocs.n;
        c.incomplete |= is_renaming;
        bool enough = has_enough_healthy(s, c), waits_here = deployment_waits_for_promotion(s);
        const nsec_t recover_by = relapse_deadline(l, g, s, c);
        bool late_here = (!enough && missed_deadline(l, s, c)) ||
                         (recover_by && controller_has_come(l->out, l->now, recover_by));
        int too_many = !enough && job_runs_everywhere(l->job)
                           ? has_too_few_slots(l, g, allocs, s->desired_total)
                           : 0;
        if (too_many < 0)
            return too_many;
        shrunk |= too_many;
        unrecoverable |= c.unrecoverable;
        late |= late_here;
        revert |= (c.unrecoverable || late_here) && s->auto_revert;
        all &= enough;
        waits |= waits_here;
        promotes &= !waits_here || (c.ready >= s->desired_canaries && s->auto_promote);
        (void)controller_has_come(l->out, l->now, enough ? 0 : progress_deadline(l, s, c));
    }
    if (unrecoverable || late)
        return fail_deployment(l, unrecoverable ? DEPLOYMENT_BAD_ALLOCS : DEPLOYMENT_TOO_LATE,
                               revert);
    if (waits && promotes)
        return add_command(
            l, deployment_command(l->a, l->seed, l->o, l->d, l->job, DEPLOYMENT_PROMOTE));
    /* The scheduler recounts, and completes the deployment unless it finds more to do. */
    if (shrunk || (all && !waits))
        return add_command(l, command_with_eval(l->a, l->seed, CMD_EVAL_UPDATE, l->d, l->job));
    return 0;
}

static int reconcile_deployments(void *ctx, struct arena *a, const struct snap *snap, nsec_t now,
                                 uint64_t seed[2], struct controller_result *ret)
{
    struct state_iter it;
    struct deployment_pass l = {
        .a = a, .o = ctx, .snap = snap, .now = now, .seed = seed, .out = ret};
    int r = 0;
    state_deployments_active(&it, snap);
    while (r == 0 && (l.d = state_next(&it))) {
        ret->busy = true;
        l.job = state_get_job_version(snap, l.d->ns, l.d->job_id, l.d->job_version);
        if (deployment_runs(l.d) && l.job)
            r = check_deployment(&l);
    }
    map_free_with_values(&l.budgets);
    return r;
}

/* Watches deployments, the health of their allocations, and nodes that they may have counted on. A
 * new allocation of an earlier version ends the wait for capacity, which has no deadline. */
static bool is_relevant_change(const struct store_change *c, bool busy)
{
    if (c->table == TABLE_DEPLOYMENTS)
        return c->now;
    if (c->table == TABLE_NODES)
        return busy && c->old && node_is_ready(state_data(c->old));
    const struct allocation *x = c->table == TABLE_ALLOCS ? state_data(c->now) : NULL;
    const struct allocation *old = x ? state_data(c->old) : NULL;
    if (!x || uuid_is_zero(&x->deployment_id))
        return busy && x && !old && x->job->type == JOB_SERVICE;
    return deployment_health_of(x) != deployment_health_of(old) ||
           (old && alloc_has_relapsed(x) != alloc_has_relapsed(old)) ||
           (old && alloc_is_canary(x) && x->client_status != old->client_status);
}

/* The description names the version that the job goes back to. */
static void log_failure(const struct store_change *c)
{
    const struct deployment *d = c->table == TABLE_DEPLOYMENTS ? state_data(c->now) : NULL;
    const struct deployment *old = d ? state_data(c->old) : NULL;
    if (old && old->status != d->status && d->status == DEPLOYMENT_FAILED)
        log_warn(
            "deployments",
            "deployment failed: deployment_id=%s namespace=%s job=%s version=%llu reason=\"%s\"",
            UUID_Z(&d->id), d->ns, d->job_id, (unsigned long long)d->job_version,
            nonull(d->status_description));
}

const struct controller_ops deployment_controller = {is_relevant_change, reconcile_deployments,
                                                     log_failure};
