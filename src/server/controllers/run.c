// SPDX-License-Identifier: Apache-2.0
/* One try of one evaluation: reconcile on a worker, place on the placer's thread, a plan entry
 * through the log, and again while there are pieces left. */
#include <errno.h>

#include "base/log.h"
#include "base/metric.h"
#include "model/resize.h"
#include "server/apply/fsm_namespace.h"
#include "server/controllers/scheduling_parts.h"
#include "state/job_waits.h"

void run_reconcile(void *ctx)
{
    struct eval_run *r = ctx;
    struct reconcile_input in = {r->snap,   r->eval,
                                 r->job,    r->s->env->command_version,
                                 r->now,    {r->seed[0], r->seed[1]},
                                 r->cancel, fsm_check_old_version};
    r->code = reconcile_read_job(r->arena, &in) ?: reconcile(r->arena, &in, &r->err, &r->todo);
}

/* The placer lends a replacement its predecessor's room. Since the run's snapshot, the ledger may
 * have given that back, or the held memory that a resize or a replacement counts on. */
static int refresh_predecessors(struct eval_run *r)
{
    OBJS_FOR (struct resize_request, q, r->in.resizes) {
        const struct allocation *now =
            q->planned ? state_get_alloc(r->placer_snap, &q->alloc->id) : NULL;
        if (now && now->resources)
            q->growth = resources_rebase_resize(q->planned, now->resources);
    }
    for (size_t i = r->in.first; i < r->todo->n_place; i++) {
        struct place_request *q = &r->todo->place[i];
        const struct allocation *old = q->previous;
        const struct allocation *now = old ? state_get_alloc(r->placer_snap, &old->id) : NULL;
        const bool has_ended = old && q->stop_reason && !alloc_client_terminal(old) &&
                               !(now && alloc_holds_resources(now));
        if (!has_ended && !(now && resources_hold_memory(old->resources)))
            continue;
        struct allocation *copy = arena_memdup(r->arena, old, sizeof(*old));
        if (!copy || (now && !(copy->resources = model_copy(&allocated_resources_schema, r->arena,
                                                            now->resources))))
            return -ENOMEM;
        if (has_ended)
            copy->client_status = now ? now->client_status : ALLOC_LOST;
        q->previous = copy;
    }
    return 0;
}

static void run_place(void *ctx)
{
    struct eval_run *r = ctx;
    r->placed = NULL;
    if ((r->code = refresh_predecessors(r)) < 0)
        return;
    ledger_set_snapshot(r->lead->ledger, r->placer_snap);
    const nsec_t start = now_mono();
    r->code = placer_place(r->lead->placer, r->arena, &r->in, &r->err, &r->placed);
    metric_time("nomad.nomad.plan.evaluate", start);
}

/* --- turns on the threads --- */

static void skip_work(void *ctx)
{
    struct eval_run *r = ctx;
    r->code = err_set(&r->err, -ECANCELED, "the request was cancelled");
}

static bool is_wanted(const struct eval_run *r)
{
    return run_is_current(r) && !(r->cancel.cancelled && r->cancel.cancelled(r->cancel.ctx));
}

static void end_turn(void *ctx)
{
    struct eval_run *r = ctx;
    state_unpin(take_ptr(r->placer_snap));
    gate_leave(&r->ticket);
    r->done(r);
}

/* Without allocations, the reconciler compares nothing and only lists what is to be placed. */
static bool is_small_and_new(const struct eval_run *r)
{
    enum { GROUPS_AND_INSTANCES_MAX = 64 };
    struct state_iter it;
    double size = 0;
    if (!r->job || r->job->version > 0)
        return false;
    OBJS_FOR (const struct task_group, g, r->job->task_groups)
        size += 1 + job_allocations_of(r->job, g, 0);
    state_allocs_by_job(&it, r->snap, r->eval->ns, r->eval->job_id);
    return size <= GROUPS_AND_INSTANCES_MAX && !job_runs_everywhere(r->job) && !state_next(&it);
}

static void begin_on_worker(void *ctx)
{
    struct eval_run *r = ctx;
    struct server_env *env = r->s->env;
    const bool is_brief = r->work == run_reconcile && is_small_and_new(r);
    (is_brief ? env->brief_work : env->work)(env, is_wanted(r) ? r->work : skip_work, end_turn, r);
}

void run_on_worker(struct eval_run *r, void (*work)(void *ctx), void (*done)(void *ctx))
{
    r->work = work;
    r->done = done;
    gate_enter(&r->s->workers, &r->ticket, r->eval->ns, begin_on_worker, r);
}

static void begin_on_placer(void *ctx)
{
    struct eval_run *r = ctx;
    struct server_env *env = r->s->env;
    r->in = (struct place_input){
        .eval = r->eval,
        .job = r->job,
        .deployment_id = r->todo->deployment_id,
        .requests = r->todo->place,
        .n_requests = r->todo->n_place,
        .first = r->placed ? r->placed->next : 0,
        .stops = r->todo->stop,
        .n_stops = r->todo->n_stop,
        .resizes = r->todo->resizes,
        .failed = r->placed ? r->placed->failed : (struct omap){0},
        .now = env->now(env),
        .dry_run = r->plan_cb != NULL,
        .empty_first = state_scheduler_config(r->snap)->algorithm == SCHEDULER_SPREAD,
        .may_preempt = job_preempts_in(r->snap, r->job, env->command_version),
        .cancel = r->cancel,
        .has_move_format = env->command_version >= MOVE_FORMAT,
    };
    r->in.seed[0] = env->random(env);
    r->in.seed[1] = env->random(env);
    r->placer_snap = state_pin(r->s->st);
    env->place(env, is_wanted(r) ? run_place : skip_work, end_turn, r);
}

void run_on_placer(struct eval_run *r, void (*done)(void *ctx))
{
    r->done = done;
    gate_enter(&r->s->placer, &r->ticket, r->eval->ns, begin_on_placer, r);
}

/* --- the stages of a run --- */

static void run_free(struct eval_run *r)
{
    r->s->n_runs--;
    state_unpin(r->snap);
    arena_free(r->arena);
    free(r);
}

static void finished(struct eval_run *r, bool retry)
{
    struct scheduling *s = r->s;
    if (run_is_current(r)) {
        if (retry)
            broker_nack(r->lead->broker, &r->eval_id, s->env->now(s->env));
        else
            broker_ack(r->lead->broker, &r->eval_id);
    }
    scheduling_pump_soon(s); /* A new leadership also waits for the runs of the last one. */
    run_free(r);
    scheduling_landed(s);
}

static void release_claims(struct eval_run *r)
{
    if (!r->placed || !run_is_current(r))
        return;
    scheduling_room_again(r->s);
    feed_release(r);
}

static void failed_applied(void *ctx, int code, const struct fsm_result *res)
{
    finished(ctx, code < 0);
}

/* Work that was only refused too often is looked at again later. */
static int add_follow_up(struct eval_run *r, struct command *c, struct evaluation *failed)
{
    struct evaluation *e = eval_new(r->arena, failed->ns, failed->job_id, failed->type,
                                    failed->priority, TRIGGER_FAILED_FOLLOW_UP);
    if (!e)
        return -ENOMEM;
    env_uuid(r->s->env, &e->id);
    e->status_description = "created to try a failed evaluation again";
    e->previous_eval = failed->id;
    e->wait_until = env_stamp(r->s->env) + FOLLOW_UP_WAIT;
    failed->next_eval = e->id;
    return objs_add(r->arena, &c->evals, e);
}

/* The evaluation cannot be done: say so in the state. */
static void give_up(struct eval_run *r, const char *why, bool again)
{
    struct command *c = command_new(r->arena, CMD_EVAL_UPDATE);
    struct evaluation *e = c ? add_eval_with_status(r->arena, c, r->eval, EVAL_FAILED, why) : NULL;
    log_warn("scheduler", "evaluation failed: eval_id=%s job=%s error=\"%s\"", UUID_Z(&r->eval_id),
             r->eval->job_id, why);
    if (!e || (again && add_follow_up(r, c, e) < 0) ||
        env_propose_decision(r->s->env, c, failed_applied, r) < 0)
        finished(r, true);
}

static void go_on(struct eval_run *r);
static void restart(struct eval_run *r);

static void plan_applied(void *ctx, int code, const struct fsm_result *res)
{
    struct eval_run *r = ctx;
    struct scheduling *s = r->s;
    s->stats.plans_queued--;
    metric_time("nomad.nomad.plan.submit", r->plan_started);
    if (code < 0 || res->code || res->dropped || res->dropped_changes)
        release_claims(r);
    if (code < 0) {
        finished(r, true);
        return;
    }
    s->stats.dropped += res->dropped;
    const bool has_overbooked = res->no_capacity > (r->placed ? r->placed->n_counting_on_stops : 0);
    s->stats.no_room += has_overbooked ? res->no_capacity : 0;
    if (r->placed)
        s->stats.placements += r->placed->allocs.n - res->dropped;
    if (has_overbooked)
        log_error("scheduler", "placements refused for lack of room: eval_id=%s count=%llu",
                  UUID_Z(&r->eval_id), (unsigned long long)res->no_capacity);
    if (res->code || !run_is_current(r)) {
        finished(r, false);
    } else if (res->dropped || res->dropped_changes) {
        restart(r);
    } else if (!r->last) {
        go_on(r);
    } else {
        s->stats.evals_done++;
        char name[64];
        stpcpy(stpcpy(name, "nomad.nomad.worker.invoke_scheduler."),
               enum_text(&job_type_texts, r->eval->type));
        metric_time(name, r->started);
        finished(r, false);
    }
}

static void propose_plan(struct eval_run *r)
{
    struct command *c = command_new(r->arena, CMD_PLAN);
    r->plan_started = now_mono();
    r->s->stats.plans_queued++;
    int q = c ? run_command(r, c) : -ENOMEM;
    q = q ?: env_propose_decision(r->s->env, c, plan_applied, r);
    if (q == 0)
        return;
    r->s->stats.plans_queued--;
    release_claims(r);
    if (q == -EBADMSG) /* nor would it be better the next time */
        give_up(r, "the plan cannot be written to the log", false);
    else if (q == -E2BIG)
        give_up(r,
                "an allocation, or the reasons why groups were not placed, take too much room (the "
                "limit is 4 MiB)",
                false);
    else
        finished(r, true);
}

/* Continues after the reconciler or the placer has had its turn. */
static void after_turn(void *ctx)
{
    struct eval_run *r = ctx;
    if (!run_is_current(r) || r->code == -ENOMEM) {
        finished(r, true);
    } else if (r->code < 0) {
        give_up(r, r->err.text, false);
    } else if (!r->placed) {
        if (r->job && job_wait_prevents_placement(state_job_wait(r->snap, r->job)))
            r->todo->n_place = 0; /* The end of the wait creates another evaluation. */
        go_on(r);
    } else if (r->placed->is_late) {
        release_claims(r);
        restart(r);
    } else {
        if (r->placed->has_missed_victims)
            scheduling_room_again(r->s);
        propose_plan(r);
    }
}

static void go_on(struct eval_run *r)
{
    if ((r->todo->n_place || r->todo->resizes.n) && !run_stops_first(r))
        run_on_placer(r, after_turn);
    else
        propose_plan(r);
}

/* From a fresh snapshot, keeping the evaluation's place in the broker. */
static void restart(struct eval_run *r)
{
    struct scheduling *s = r->s;
    struct uuid id = r->eval_id;
    int attempt = r->attempt + 1;
    if (attempt > PLAN_ATTEMPTS_MAX) {
        give_up(r, "maximum attempts reached (5)", true);
    } else {
        run_free(r);
        run_start(s, &id, attempt);
        scheduling_landed(s);
    }
}

void run_start(struct scheduling *s, const struct uuid *eval_id, int attempt)
{
    struct eval_run *r = calloc(1, sizeof(*r));
    if (!r || !(r->arena = arena_new(4096))) {
        free(r);
        broker_nack(s->lead->broker, eval_id, s->env->now(s->env));
        return;
    }
    r->s = s;
    r->lead = s->lead;
    r->lead_serial = s->lead_serial;
    r->eval_id = *eval_id;
    r->attempt = attempt;
    r->started = now_mono();
    r->snap = state_pin(s->st);
    r->eval = state_get_eval(r->snap, eval_id);
    r->now = s->env->now(s->env);
    r->seed[0] = s->env->random(s->env);
    r->seed[1] = s->env->random(s->env);
    s->n_runs++;
    s->in_flight++;
    if (!r->eval || r->eval->status != EVAL_PENDING) {
        finished(r, false);
        return;
    }
    r->job = (struct job *)state_get_job(r->snap, r->eval->ns, r->eval->job_id);
    /* A deleted namespace leaves its dead jobs, to which no quota or other rule applies. */
    if (r->job && !r->job->stop && !state_get_named(r->snap, TABLE_NAMESPACES, r->job->ns)) {
        give_up(r, "the job's namespace does not exist", false);
        return;
    }
    run_on_worker(r, run_reconcile, after_turn);
}
