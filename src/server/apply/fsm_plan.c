// SPDX-License-Identifier: Apache-2.0
/* A plan's stops and placements. Every placement is checked again, in integers, alike on every
 * server: node ready, job unchanged, name free, work not done yet, room. What fails is dropped, and
 * what it was to replace does not stop; then the evaluation's own update is held back, so that it
 * is tried again. */
#include "base/hash.h"
#include "model/csi.h"
#include "model/deployment.h"
#include "model/migration.h"
#include "model/move.h"
#include "model/preemption.h"
#include "model/resize.h"
#include "sched/rules/availability.h"
#include "sched/place/countable.h"
#include "sched/rules/csi_claims.h"
#include "sched/reconcile/reconcile.h"
#include "server/apply/fsm_csi.h"
#include "server/apply/fsm_move.h"
#include "state/moves.h"
#include "server/apply/fsm_volumes.h"
#include "state/instances.h"

static struct allocation *copy_alloc(struct fsm_apply *f, const struct uuid *id)
{
    const struct allocation *old = state_get_alloc(f->snap, id);
    struct allocation *a = old ? model_copy(&allocation_schema, f->arena, old) : NULL;
    if (old && !a)
        abort();
    if (a)
        a->modify_time = f->cmd->now;
    return a;
}

static void stop(struct fsm_apply *f, const struct stop_record *s)
{
    struct allocation *a = copy_alloc(f, &s->id);
    if (!a)
        return;
    if (a->desired_status != ALLOC_EVICT) {
        fsm_mark_stopped(f, a, stop_record_reason(s));
        a->desired_description = s->reason ? a->desired_description : s->description;
    }
    if (s->client_status >= 0 && !alloc_client_terminal(a))
        a->client_status = (int32_t)s->client_status;
    state_upsert_alloc(f->st, a);
}

/* The move may have turned back, or its drain may have been cancelled, since the plan was made. The
 * allocation then keeps its name, so the plan's placement for that name is refused. */
static bool has_lost_reservation(struct fsm_apply *f, const struct stop_record *s)
{
    const struct allocation *a = s->needs_reservation ? state_get_alloc(f->snap, &s->id) : NULL;
    return a && f->cmd->version >= MOVE_FORMAT &&
           !(alloc_should_migrate(a) &&
             state_reservation_allows_stop(f->snap, state_reservation_of(f->snap, a->job, a)));
}

/* Given up by the plan, and meanwhile its client has told how it ended: that is what counts. */
static bool is_late_loss(struct fsm_apply *f, const struct stop_record *s)
{
    const struct allocation *a = state_get_alloc(f->snap, &s->id);
    return s->client_status == ALLOC_LOST && a && alloc_client_terminal(a);
}

/* Those that nothing in this entry replaces. The others are returned beside the placements they
 * belong to. */
static const struct stop_record **apply_stops(struct fsm_apply *f)
{
    const struct command *c = f->cmd;
    const struct stop_record **with =
        arena_array(f->arena, const struct stop_record *, c->plan.placed.n);
    struct map stops = {0};
    if (!with)
        abort();
    OBJS_FOR (struct stop_record, s, c->plan.stops)
        if (map_put(&stops, uuid_key(&s->id), s, NULL) < 0)
            abort();
    for (size_t i = 0; i < c->plan.placed.n; i++) {
        const struct allocation *a = c->plan.placed.items[i];
        with[i] = map_del(&stops, uuid_key(&a->previous_allocation));
    }
    OBJS_FOR (const struct stop_record, s, c->plan.stops)
        if (has_lost_reservation(f, s))
            f->result->dropped_changes++;
        else if (map_get(&stops, uuid_key(&s->id)) && !is_late_loss(f, s))
            stop(f, s);
    map_free(&stops);
    return with;
}

/* Unless the node came back meanwhile. */
static void apply_unknown(struct fsm_apply *f)
{
    for (size_t i = 0; i < f->cmd->plan.unknown.n; i++) {
        struct allocation *a = copy_alloc(f, &f->cmd->plan.unknown.items[i]);
        const struct node *n = a ? state_get_node(f->snap, &a->node_id) : NULL;
        if (!n || alloc_terminal(a) || !node_is_away(n))
            continue;
        a->client_status = ALLOC_UNKNOWN;
        a->client_description = ALLOC_UNKNOWN_DESC;
        state_upsert_alloc(f->st, a);
    }
}

/* It belongs to the deployment under way, whose group waits until it is healthy again. */
static void join_deployment(struct fsm_apply *f, struct allocation *a)
{
    const struct deployment *d = state_get_deployment(f->snap, &f->cmd->plan.deployment_id);
    if (!d || !omap_get(&d->task_groups, a->task_group))
        return;
    a->healthy_before_update = f->cmd->version >= 6 && alloc_was_healthy(a);
    a->deployment_id = d->id;
    a->deployment_status = NULL;
}

static void update_in_place(struct fsm_apply *f, const struct job *j, struct allocation *a)
{
    a->job_version = j->version;
    a->job_create_index = j->create_index;
    a->eval_id = f->cmd->plan.eval_id;
    if (job_runs_everywhere(j) && alloc_is_canary(a)) /* of an earlier deployment */
        a->deployment_status->canary = false;
    join_deployment(f, a);
    state_upsert_alloc(f->st, a);
    fsm_update_csi_claims(f, j, a);
}

/* Batch work that has ended since the plan was made has not run in the new version. */
static void apply_inplace(struct fsm_apply *f, const struct job *j)
{
    bool has_missed_work = false;
    for (size_t i = 0; i < f->cmd->plan.inplace.n; i++) {
        struct allocation *a = copy_alloc(f, &f->cmd->plan.inplace.items[i]);
        if (a && !alloc_terminal(a))
            update_in_place(f, j, a);
        else
            has_missed_work = j->type == JOB_BATCH && f->cmd->version >= INSTANCE_FORMAT;
    }
    if (has_missed_work)
        fsm_add_eval(f, j, TRIGGER_JOB_REGISTER, NULL);
}

static void apply_marks(struct fsm_apply *f)
{
    OBJS_FOR (struct mark_record, m, f->cmd->plan.marks) {
        struct allocation *a = copy_alloc(f, &m->alloc_id);
        if (!a)
            continue;
        a->followup_eval_id = m->eval_id;
        state_upsert_alloc(f->st, a);
    }
}

/* Against what the node's allocations that are to run hold: the state keeps the sums. */
static bool fits(const struct admission *x)
{
    const struct node_usage used = state_node_usage(x->snap, &x->node->id);
    struct capacity cap = node_capacity(x->node), ask = alloc_usage(x->alloc->resources);
    OBJS_FOR (const struct allocation, leaving, x->leaving) {
        const struct capacity back = alloc_usage(leaving->resources);
        ask = (struct capacity){ask.cpu - back.cpu, ask.memory_mb - back.memory_mb,
                                ask.disk_mb - back.disk_mb};
    }
    return used.live_cpu + ask.cpu <= cap.cpu &&
           used.live_memory_mb + ask.memory_mb <= cap.memory_mb &&
           used.live_disk_mb + ask.disk_mb <= cap.disk_mb;
}

static void add_leaving(struct admission *x, const struct allocation *a)
{
    if (a && !alloc_terminal(a) && uuid_eq(&a->node_id, &x->node->id) &&
        objs_add(x->arena, &x->leaving, (void *)(uintptr_t)a) < 0)
        abort();
}

/* Returns false if the allocation has ended, or if its node or its quota no longer has the
 * capacity. */
static bool apply_resize(struct fsm_apply *f, const struct job *j, const struct uuid *id)
{
    const struct allocation *old = state_get_alloc(f->snap, id);
    const struct node *n = old ? state_get_node(f->snap, &old->node_id) : NULL;
    if (!n || alloc_terminal(old))
        return false;
    struct allocation *a = copy_alloc(f, id);
    resources_resize(a->resources, job_find_group(old->job, a->task_group),
                     job_find_group(j, a->task_group), f->result->index);
    const struct node_usage used = state_node_usage(f->snap, &n->id);
    struct capacity left = node_capacity(n);
    const struct capacity reserved = fsm_reserved_capacity(f, &n->id);
    left.cpu -= used.live_cpu + reserved.cpu;
    left.memory_mb -= used.live_memory_mb + reserved.memory_mb;
    if (!growth_fits(resources_growth(old->resources, a->resources), left) ||
        !quotas_countable.admits(
            &(struct admission){f->snap, f->arena, f->cmd->version, j, n, a, old}))
        return false;
    update_in_place(f, j, a);
    return true;
}

/* What only one living allocation of the job may have: its name, in system jobs on each node. A
 * canary has that of what it may replace. */
static struct str name_key(struct fsm_apply *f, const struct job *j, const struct allocation *a)
{
    const char *key = a->name;
    if (job_runs_everywhere(j))
        key = arena_printf(f->arena, "%s %s", a->name, UUID_Z(&a->node_id));
    else if (alloc_is_canary(a))
        key = arena_printf(f->arena, "%s canary", a->name);
    if (!key)
        abort();
    return str_of(key);
}

/* A name belongs to the last of the allocations that replace each other. An earlier one can outlive
 * the handover, as a CSI plugin does while its node needs it. */
static bool has_passed_name_on(struct fsm_apply *f, const struct allocation *a)
{
    const struct allocation *next =
        f->cmd->version >= MOVE_FORMAT ? state_live_successor(f->snap, a) : NULL;
    return alloc_is_handing_over(a) || (next && next->client_status != ALLOC_UNKNOWN);
}

/* Most plans place one allocation of a large job, whose other names then need not be collected. */
static bool may_be_placed(const struct objs *placed, const char *name)
{
    return placed->n > 1 || streq(((const struct allocation *)placed->items[0])->name, name);
}

/* Allocations that are away or are handing over have none: their replacements have it. The names
 * are borrowed from objects that this entry has not stored itself, which last until its commit. */
static void live_names(struct fsm_apply *f, const struct job *j, struct map *names)
{
    struct state_iter it;
    struct objs allocs = {0};
    state_allocs_by_job(&it, f->snap, f->cmd->plan.ns, f->cmd->plan.job_id);
    if (state_collect(&it, f->arena, &allocs) < 0)
        abort();
    OBJS_FOR (const struct allocation, a, allocs) {
        allocs_fetch_ahead(&allocs, a_i);
        if (may_be_placed(&f->cmd->plan.placed, a->name) && !alloc_terminal(a) &&
            a->client_status != ALLOC_UNKNOWN && !has_passed_name_on(f, a) &&
            map_put(names, name_key(f, j, a), (void *)a, NULL) < 0)
            abort();
    }
}

/* The job the plan was made for; NULL when it changed or is to stop: another evaluation sees to
 * that. */
static const struct job *planned_job(struct fsm_apply *f)
{
    const struct job *j = state_get_job(f->snap, f->cmd->plan.ns, f->cmd->plan.job_id);
    bool same = j && !j->stop && j->version == f->cmd->plan.job_version &&
                j->job_modify_index == f->cmd->plan.job_modify_index;
    return same ? j : NULL;
}

/* `old`, which may be NULL, gives up its name. */
static bool name_is_free(const struct map *names, struct str key, const struct allocation *old)
{
    const struct allocation *same = map_get(names, key);
    return !same || (old && uuid_eq(&same->id, &old->id));
}

/* Work may finish while the plan to move it is made. Earlier formats have no instances. */
static bool is_done(struct fsm_apply *f, const struct job *j, const struct allocation *placed)
{
    if (f->cmd->version >= INSTANCE_FORMAT) {
        struct allocation own = *placed;
        own.job = (struct job *)(uintptr_t)j;
        own.job_create_index = j->create_index;
        return instance_is_over(state_instance_of(f->snap, &own), j);
    }
    const struct allocation *x =
        j->type == JOB_BATCH ? state_get_alloc(f->snap, &placed->previous_allocation) : NULL;
    return x && x->client_status == ALLOC_COMPLETE && x->desired_status == ALLOC_RUN &&
           (x->job_version == j->version || is_done_before_resize(j, x)) &&
           x->job_create_index == j->create_index;
}

/* A placement may have an earlier version of the job; in format 5 only its predecessor's. */
static bool keeps_version(struct fsm_apply *f, const struct allocation *a)
{
    if (f->cmd->version >= 6)
        return true;
    const struct allocation *old = state_get_alloc(f->snap, &a->previous_allocation);
    return f->cmd->version >= 5 && old && old->job_version == a->job_version &&
           old->job_create_index == a->job_create_index;
}

/* While the plan was made. */
static bool was_promoted(struct fsm_apply *f, const struct allocation *a)
{
    const struct deployment *d = state_get_deployment(f->snap, &a->deployment_id);
    const struct deployment_state *s = d ? omap_get(&d->task_groups, a->task_group) : NULL;
    return s && s->promoted;
}

/* Each item is the stop that belongs to a later placement of the entry, or NULL. */
struct later_stops {
    const struct stop_record *const *items;
    size_t n;
};

static const struct stop_record *find_stop(struct later_stops later, const struct uuid *id)
{
    for (size_t i = 0; i < later.n; i++)
        if (later.items[i] && uuid_eq(&later.items[i]->id, id))
            return later.items[i];
    return NULL;
}

/* A victim's priority may have risen, and the plan that was to stop another allocation may have
 * failed. The placer counts on a later placement's stop only if that is unconditional. */
static bool admit_preemption(struct fsm_apply *f, struct admission *x, struct later_stops later)
{
    const struct uuids victims = x->alloc->preempted_allocations, awaited = alloc_awaited(x->alloc);
    for (size_t i = 0; i < victims.n + awaited.n; i++) {
        const bool is_victim = i < victims.n;
        const struct allocation *other =
            state_get_alloc(f->snap, is_victim ? &victims.items[i] : &awaited.items[i - victims.n]);
        if (!other || alloc_terminal(other) || other == x->replaced)
            continue;
        if (is_victim ? !job_can_preempt(x->job, other) ||
                            !scheduler_preempts_for(state_scheduler_config(f->snap), x->job->type)
                      : !find_stop(later, &other->id))
            return false;
        add_leaving(x, other);
    }
    return true;
}

static void apply_preemption(struct fsm_apply *f, const struct allocation *a,
                             struct later_stops later)
{
    const struct uuids awaited = alloc_awaited(a);
    for (size_t i = 0; i < awaited.n; i++) {
        const struct allocation *x = state_get_alloc(f->snap, &awaited.items[i]);
        const struct stop_record *s = x && !alloc_terminal(x) ? find_stop(later, &x->id) : NULL;
        if (s)
            stop(f, s);
    }
    for (size_t i = 0; i < a->preempted_allocations.n; i++) {
        struct allocation *x = copy_alloc(f, &a->preempted_allocations.items[i]);
        if (!x || alloc_terminal(x))
            continue;
        const struct job *newest = state_get_job(f->snap, x->ns, x->job_id);
        if (newest) /* Without an evaluation, the job would count as ended. */
            fsm_add_eval(f, newest, TRIGGER_PREEMPTION, NULL);
        fsm_mark_stopped(f, x, STOP_PREEMPTED);
        x->desired_status = ALLOC_EVICT;
        x->preempted_by = a->id;
        x->desired_description =
            arena_printf(f->arena, "%s %s", x->desired_description, UUID_Z(&a->id));
        if (!x->desired_description)
            abort();
        state_upsert_alloc(f->st, x);
    }
}

/* An ineligible node takes a CSI plugin that it needs, and an instance whose volumes it has. */
static bool accepts_placement(struct fsm_apply *f, const struct job *j, const struct node *n,
                              const struct allocation *a)
{
    return node_is_ready(n) || csi_node_need(f->snap, n, j, job_find_group(j, a->task_group)) ||
           (n->status == NODE_READY && fsm_is_reserved_for_volumes(f, j, a, &n->id));
}

static bool place(struct fsm_apply *f, const struct job *j, struct map *names, struct allocation *a,
                  const struct stop_record *with, struct later_stops later)
{
    const bool preempts = f->cmd->version >= PREEMPTION_FORMAT && alloc_takes_others_resources(a);
    struct str key = name_key(f, j, a);
    const struct node *n = state_get_node(f->snap, &a->node_id);
    const struct allocation *old = with ? state_get_alloc(f->snap, &with->id) : NULL;
    if (f->cmd->version >= 6 && a->job_version != j->version)
        j = state_job_of_alloc(f->snap, a); /* Its volumes are those of its own version. */
    if (!j || !n || !accepts_placement(f, j, n, a) || state_get_alloc(f->snap, &a->id) ||
        !name_is_free(names, key, old) || is_done(f, j, a))
        return false;
    struct admission check = {f->snap, f->arena, f->cmd->version, j, n, a, old};
    add_leaving(&check, old);
    if (preempts && !admit_preemption(f, &check, later))
        return false;
    const struct countable *refusal = countables_find_refusal(&check);
    if (refusal || !fits(&check)) {
        f->result->no_capacity += !refusal || refusal->is_capacity;
        return false;
    }
    a->create_time = a->modify_time = f->cmd->now;
    if (job_runs_everywhere(j) && alloc_is_canary(a) && was_promoted(f, a))
        a->deployment_status->canary = false;
    if (!keeps_version(f, a))
        a->job_version = f->cmd->plan.job_version;
    if (state_upsert_alloc(f->st, a) < 0)
        return false;
    fsm_use_reservation(f, j, a, old && stop_record_reason(with) == STOP_MIGRATING ? old : NULL);
    fsm_claim_volumes(f, j, n, a);
    fsm_create_csi_claims(f, j, a);
    if (old) {
        map_del(names, key);
        stop(f, with);
    }
    if (preempts)
        apply_preemption(f, a, later);
    if (map_put(names, key, a, NULL) < 0)
        abort();
    return true;
}

static void apply_placed(struct fsm_apply *f, const struct job *j, const struct stop_record **with)
{
    struct map names = {0};
    if (f->cmd->plan.placed.n)
        live_names(f, j, &names);
    for (size_t i = 0; i < f->cmd->plan.placed.n; i++)
        f->result->dropped +=
            !place(f, j, &names, f->cmd->plan.placed.items[i], with[i],
                   (struct later_stops){with + i + 1, f->cmd->plan.placed.n - i - 1});
    map_free(&names);
}

void fsm_plan(struct fsm_apply *f)
{
    const struct evaluation *e = state_get_eval(f->snap, &f->cmd->plan.eval_id);
    const uint64_t seen = f->cmd->plan.snapshot_index;
    /* Somebody else has finished the evaluation, or a restore has replaced the plan's state. */
    if (!e || eval_terminal(e) || (seen && seen < snap_restored(f->snap))) {
        f->result->dropped = f->cmd->plan.placed.n;
        fsm_refuse(f, 409, "evaluation is no longer pending");
        return;
    }
    const struct job *j = planned_job(f);
    if (j)
        fsm_plan_deployment(f);
    const struct stop_record **with = apply_stops(f);
    apply_unknown(f);
    if (j) {
        apply_placed(f, j, with);
        apply_inplace(f, j);
    } else {
        f->result->dropped = f->cmd->plan.placed.n;
    }
    for (size_t i = 0; i < f->cmd->plan.resizes.n; i++)
        f->result->dropped_changes += !j || !apply_resize(f, j, &f->cmd->plan.resizes.items[i]);
    if (f->result->dropped == 0 && f->result->dropped_changes == 0) {
        if (j)
            fsm_plan_finish_deployment(f);
        apply_marks(f); /* they name evaluations of this entry */
        fsm_put_evals(f);
    }
}
