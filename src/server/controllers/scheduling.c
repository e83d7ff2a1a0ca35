// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/scheduling.h"

#include <errno.h>

#include "base/log.h"
#include "model/csi_rules.h"
#include "server/apply/fsm_volumes.h"
#include "model/resize.h"
#include "server/controllers/scheduling_parts.h"
#include "state/volume_ties.h"

void scheduling_landed(struct scheduling *s)
{
    s->in_flight--;
    if (s->freed_cb && s->in_flight == 0) {
        s->freed_cb(s->freed_ctx);
        free(s);
    }
}

/* --- the pump: work starts from a timer, never from within an apply --- */

/* Evaluations that start together share the wake-ups of threads and a write to the disk. */
#define PUMP_INTERVAL (4 * NSEC_MSEC)

static void pump(struct scheduling *s);

static void on_pump(void *ctx)
{
    struct scheduling *s = ctx;
    s->pump_timer = NULL;
    pump(s);
}

void scheduling_pump_soon(struct scheduling *s)
{
    if (s->lead && !s->pump_timer)
        s->pump_timer =
            s->env->timer(s->env, pace_wait(&s->pace, s->env->mono(s->env)), on_pump, s);
}

static void on_wake(void *ctx)
{
    struct scheduling *s = ctx;
    s->wake_timer = NULL;
    pump(s);
}

static void arm_wake(struct scheduling *s)
{
    /* When paused, the entry that ends the pause pumps. */
    nsec_t at = s->paused ? INT64_MAX : broker_wake_time(s->lead->broker);
    if (s->wake_timer && at == s->wake_at)
        return;
    env_cancel_timer(s->env, &s->wake_timer);
    s->wake_at = at;
    if (at != INT64_MAX)
        s->wake_timer = s->env->timer(s->env, MAX(at - s->env->now(s->env), (nsec_t)0), on_wake, s);
}

static bool take_next(struct scheduling *s, struct uuid *ret)
{
    struct broker *b = s->lead->broker;
    const nsec_t now = s->env->now(s->env);
    return s->n_runs < RUNS_MAX + broker_count_overdue(b) ? broker_next(b, now, ret)
                                                          : broker_next_overdue(b, now, ret);
}

static void pump(struct scheduling *s)
{
    struct uuid id;
    const size_t before = s->n_runs;
    while (s->lead && !s->paused && take_next(s, &id))
        run_start(s, &id, 1);
    if (s->n_runs >= RUNS_MAX) /* More may be waiting, and a backlog needs no pause. */
        s->pace.until = s->env->mono(s->env);
    else if (s->n_runs > before)
        pace_done(&s->pace, s->env->mono(s->env), PUMP_INTERVAL);
    if (s->lead)
        arm_wake(s);
}

/* --- evaluations whose status the leader itself changes --- */

static void scan(void *ctx);

/* The log did not take it, but may soon: what was lost is found in the state. */
static void rescan_later(struct scheduling *s)
{
    if (s->lead && !s->rescan_timer)
        s->rescan_timer = s->env->timer(s->env, NSEC_SEC, scan, s);
}

struct placer *scheduling_placer(struct scheduling *s)
{
    return s->lead->placer;
}

void scheduling_room_again(struct scheduling *s)
{
    cleanup_snap struct snap *snap = state_pin(s->st);
    s->lead->latest.nodes = MAX(s->lead->latest.nodes, snap_index(snap) + 1);
    s->lead->latest.quotas = MAX(s->lead->latest.quotas, snap_index(snap) + 1);
    rescan_later(s);
}

static void status_applied(void *ctx, int r, const struct fsm_result *res)
{
    struct scheduling *s = ctx;
    if (r < 0)
        rescan_later(s);
    scheduling_landed(s);
}

static void set_status(struct scheduling *s, const struct snap *snap, const struct uuid *ids,
                       size_t n, int32_t status, const char *description)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct command *c = a ? command_new(a, CMD_EVAL_UPDATE) : NULL;
    int r = c ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < n; i++) {
        const struct evaluation *old = state_get_eval(snap, &ids[i]);
        if (old && !eval_terminal(old) && old->status != status)
            r = add_eval_with_status(a, c, old, status, description) ? 0 : -ENOMEM;
    }
    if (r == 0 && c->evals.n && (r = env_propose_decision(s->env, c, status_applied, s)) == 0)
        s->in_flight++;
    if (r < 0)
        rescan_later(s);
}

/* --- what a commit means for the queues --- */

static void wake_blocked(struct scheduling *s, const struct snap *snap)
{
    const size_t most = 256; /* The size of a log entry is limited. */
    cleanup_vec eval_ids woken = {0};
    if (blocked_wake(s->lead->blocked, &woken) < 0)
        rescan_later(s);
    for (size_t i = 0; i < woken.n; i += most)
        set_status(s, snap, woken.items + i, MIN(woken.n - i, most), EVAL_PENDING, "");
}

static void forget_eval(struct lead *l, const struct evaluation *e)
{
    broker_remove(l->broker, &e->id);
    blocked_remove(l->blocked, &e->id);
}

static void take_eval(struct scheduling *s, const struct evaluation *e, const struct snap *snap)
{
    struct lead *l = s->lead;
    struct uuid dup;
    if (e->status == EVAL_PENDING) {
        blocked_mark_pending(l->blocked, &e->id);
        if (broker_enqueue(l->broker, e, s->env->now(s->env)) < 0)
            log_error("scheduler", "no memory to queue evaluation %s", UUID_Z(&e->id));
    } else if (e->status == EVAL_BLOCKED) {
        const struct shape shape = shape_of(snap, e);
        broker_remove(l->broker, &e->id);
        if (blocked_add(l->blocked, e, &shape, l->latest, &dup) < 0)
            log_error("scheduler", "no memory to queue evaluation %s", UUID_Z(&e->id));
        else if (!uuid_is_zero(&dup))
            set_status(s, snap, &dup, 1, EVAL_CANCELED,
                       "existing blocked evaluation exists for job");
    } else {
        forget_eval(l, e);
    }
}

static const char *class_of_node(const struct snap *snap, const struct uuid *id)
{
    const struct node *n = state_get_node(snap, id);
    return n ? nonull(n->computed_class) : NULL;
}

/* A volume may be used that could not be before, or an instance is free to take another. */
static const char *class_of_volume(const struct store_change *c, const struct snap *snap)
{
    if (!c->now)
        return "";
    const struct volume *now = c->table == TABLE_VOLUMES ? state_data(c->now) : NULL;
    return now && streq(now->state, VOLUME_READY) ? class_of_node(snap, &now->node_id) : NULL;
}

/* What was lost with its node has ended there after all, and writes to no volume any more. */
static bool lets_go(const struct allocation *old, const struct allocation *now)
{
    const struct task_group *g =
        old->client_status == ALLOC_LOST && old->job && (!now || now->client_status != ALLOC_LOST)
            ? job_find_group(old->job, old->task_group)
            : NULL;
    return g && g->volumes.n;
}

/* Only the servers change resources, so most reports of clients need no comparison. */
static bool has_shrunk(const struct allocation *old, const struct allocation *now)
{
    if (!now || now->alloc_modify_index == old->alloc_modify_index)
        return false;
    const struct capacity freed = resources_growth(now->resources, old->resources);
    return freed.cpu || freed.memory_mb;
}

/* With preemption, the resources of an allocation that is stopping can be given away already. */
static bool helps_preemption(const struct allocation *old, const struct allocation *now,
                             const struct snap *snap)
{
    return now && now->alloc_modify_index != old->alloc_modify_index && !alloc_terminal(old) &&
           (alloc_terminal(now) || now->job->priority < old->job->priority) &&
           scheduler_preempts(state_scheduler_config(snap));
}

static bool may_free_csi_volume(const struct store_change *c)
{
    if (c->table == TABLE_CSI_VOLUMES) {
        const struct csi_volume *old = state_data(c->old), *now = state_data(c->now);
        return now && (!old || old->modify_time != now->modify_time);
    }
    if (c->table == TABLE_CSI_CLAIMS) {
        const struct csi_claim *old = state_data(c->old), *now = state_data(c->now);
        return old && !csi_claim_is_ending(old) && (!now || csi_claim_is_ending(now));
    }
    return c->table == TABLE_CSI_PLUGINS;
}

static const char *class_of_room(const struct store_change *c, const struct snap *snap)
{
    if (c->table == TABLE_SCHEDULER_CONFIG) /* Every queue tries a class that it does not know. */
        return scheduler_preempts(state_scheduler_config(snap)) ? "" : NULL;
    if (may_free_csi_volume(c) || state_change_may_free_volumes(c))
        return "";
    if (c->table == TABLE_VOLUMES || c->table == TABLE_VOLUME_CLAIMS)
        return class_of_volume(c, snap);
    if (c->table == TABLE_RESERVATIONS && c->old) {
        const struct reservation *old = state_data(c->old), *now = state_data(c->now);
        if (now && uuid_eq(&old->id, &now->id))
            return NULL;
        return old->previous_resources || old->is_way_back ? ""
                                                           : class_of_node(snap, &old->node_id);
    }
    if (c->table == TABLE_NODES) {
        const struct node *old = state_data(c->old), *now = state_data(c->now);
        if (!now || !node_is_ready(now))
            return NULL;
        if (old && node_is_ready(old) && streq(old->computed_class, now->computed_class) &&
            !fsm_node_differs_within_class(old, now) && nodes_have_same_volumes(old, now))
            return NULL;
        return nonull(now->computed_class);
    }
    if (c->table == TABLE_ALLOCS) {
        const struct allocation *old = state_data(c->old), *now = state_data(c->now);
        if (!old ||
            ((!alloc_holds_resources(old) || (now && alloc_holds_resources(now))) &&
             !lets_go(old, now) && !has_shrunk(old, now) && !helps_preemption(old, now, snap)))
            return NULL;
        return class_of_node(snap, &old->node_id);
    }
    return NULL;
}

/* A quota was changed, less of it is used, or a namespace got another. */
static void look_at_quotas(struct lead *l, const struct store_change *c, uint64_t index)
{
    const void *old = state_data(c->old), *now = state_data(c->now);
    if (c->table == TABLE_QUOTAS && now) {
        blocked_unblock_quota(l->blocked, ((const struct quota *)now)->name, NULL, index);
    } else if (c->table == TABLE_QUOTA_SUMS && old) {
        const struct quota_sum *was = old, *is = now;
        if (!quota_use_fell(&was->used, is ? &is->used : &(struct quota_use){{0}}))
            return;
        blocked_unblock_quota(l->blocked, was->quota, NULL, index);
    } else if (c->table == TABLE_RESERVATIONS && !now && old) {
        blocked_unblock_quota(l->blocked, NULL, ((const struct reservation *)old)->ns, index);
    } else if (c->table == TABLE_NAMESPACES && now) {
        const struct namespace *was = old, *is = now;
        if (streq(was ? was->quota : NULL, is->quota))
            return;
        blocked_unblock_quota(l->blocked, NULL, is->name, index);
        l->latest.nodes = index; /* who waited for a quota may wait for none now */
    } else {
        return;
    }
    l->latest.quotas = index;
}

static void on_changes(struct store_listener *l, const struct store_changes *c)
{
    struct scheduling *s = container_of(l, struct scheduling, listener);
    const char *done = NULL;
    bool affects_broker = false;
    if (!s->lead || c->cause == STATE_RESTORED)
        return;
    feed_changes(s, c);
    s->paused = state_scheduler_config(c->snap)->pause_eval_broker;
    for (size_t i = 0; i < c->n; i++) {
        look_at_quotas(s->lead, &c->items[i], c->index);
        const char *computed_class = class_of_room(&c->items[i], c->snap);
        if (!computed_class || (done && streq(done, computed_class)))
            continue;
        done = computed_class;
        s->lead->latest.nodes = c->index;
        blocked_unblock(s->lead->blocked, computed_class, c->index);
    }
    for (size_t i = 0; i < c->n; i++) {
        const struct store_change *x = &c->items[i];
        affects_broker |= x->table == TABLE_EVALS || x->table == TABLE_JOB_STATS ||
                          x->table == TABLE_SCHEDULER_CONFIG;
        if (x->table == TABLE_EVALS && x->now)
            take_eval(s, state_data(x->now), c->snap);
        else if (x->table == TABLE_EVALS && x->old)
            forget_eval(s->lead, state_data(x->old));
    }
    for (size_t i = 0; i < c->n; i++)
        if (c->items[i].table == TABLE_JOB_STATS && c->items[i].now)
            delayed_evals_end_obsolete(s->lead->broker, c->snap, state_data(c->items[i].now),
                                       c->index);
    wake_blocked(s, c->snap);
    if (affects_broker)
        scheduling_pump_soon(s);
}

/* --- leadership --- */

struct scheduling *scheduling_new(struct server_env *env, struct state *st)
{
    struct scheduling *s = calloc(1, sizeof(*s));
    if (!s)
        return NULL;
    s->env = env;
    s->st = st;
    gate_init(&s->workers, 3, 2); /* POOL_THREADS in agent/command.c leaves room for these. */
    gate_init(&s->placer, 3, 2);
    gate_init(&s->dry_runs, 4, 2);
    s->listener.cb = on_changes;
    state_listen(st, &s->listener);
    return s;
}

static void nothing(void *ctx)
{
}

/* Comes after everything that was queued for the placer. */
static void free_lead(void *ctx)
{
    struct lead *l = ctx;
    struct scheduling *s = l->owner;
    placer_free(l->placer);
    ledger_free(l->ledger);
    state_unpin(l->snap);
    broker_free(l->broker);
    blocked_free(l->blocked);
    free(l);
    scheduling_landed(s);
}

/* Queues what is to do; what is queued already stays as it is. */
static void scan(void *ctx)
{
    struct scheduling *s = ctx;
    cleanup_snap struct snap *snap = state_pin(s->st);
    struct state_iter it;
    const struct evaluation *e;
    s->rescan_timer = NULL;
    state_iter_all(&it, snap, TABLE_EVALS);
    while ((e = state_next(&it)))
        if (!eval_terminal(e))
            take_eval(s, e, snap);
    state_iter_all(&it, snap, TABLE_JOB_STATS);
    for (const struct job_stats *job; (job = state_next(&it));)
        delayed_evals_end_obsolete(s->lead->broker, snap, job, UINT64_MAX);
    wake_blocked(s, snap);
    scheduling_pump_soon(s);
}

void scheduling_start(struct scheduling *s)
{
    struct lead *l = calloc(1, sizeof(*l));
    cleanup_snap struct snap *snap = state_pin(s->st);
    assert(!s->lead);
    if (!l || !(l->ledger = ledger_new()) || !(l->placer = placer_new(l->ledger)) ||
        !(l->broker = broker_new()) || !(l->blocked = blocked_new()))
        abort();
    l->owner = s;
    s->lead_serial++;
    /* Whoever led before may have died before it said that there is room, or before it sent a plan
     * whose room nobody else could have. All that waits is tried once. */
    l->latest.nodes = l->latest.quotas = snap_index(snap);
    s->lead = l;
    s->paused = state_scheduler_config(snap)->pause_eval_broker;
    feed_changes(s, NULL);
    scan(s);
}

void scheduling_stop(struct scheduling *s)
{
    struct lead *l = s->lead;
    if (!l)
        return;
    s->lead = NULL;
    env_cancel_timer(s->env, &s->pump_timer);
    env_cancel_timer(s->env, &s->wake_timer);
    env_cancel_timer(s->env, &s->rescan_timer);
    s->in_flight++;
    s->env->place(s->env, nothing, free_lead, l);
}

void scheduling_free(struct scheduling *s, void (*freed_cb)(void *), void *ctx)
{
    assert(!s->lead);
    store_unlisten(&s->listener);
    s->freed_cb = freed_cb;
    s->freed_ctx = ctx;
    s->in_flight++;
    scheduling_landed(s);
}

void scheduling_stats(struct scheduling *s, struct scheduling_stats *ret)
{
    *ret = s->stats;
    if (!s->lead)
        return;
    ret->broker = broker_stats(s->lead->broker);
    ret->blocked = blocked_count(s->lead->blocked);
}
