// SPDX-License-Identifier: Apache-2.0
/* The thin shell around task_fsm: does what the effects say. */
#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "client/task/task_metrics.h"
#include "client/task/task_runner.h"
#include "client/task/task_usage.h"
#include "model/migration.h"

static const struct restart_policy *policy_of(const struct task_runner *tr)
{
    return tr->task->restart ?: tr->ctx->group->restart;
}

static bool is_batch_without_restarts(const struct task_runner *tr)
{
    const struct restart_policy *policy = policy_of(tr);
    const int32_t type = tr->ctx->alloc->job->type;
    return job_type_is_batch(type) && policy && !policy->attempts && streq(policy->mode, "fail");
}

static struct task_fsm_config config_of(const struct task_runner *tr)
{
    const struct task *t = tr->task;
    const bool on_success = restart_on_success(tr->ctx->alloc->job->type, t->lifecycle);
    return (struct task_fsm_config){
        .policy = policy_of(tr),
        .on_success = on_success,
        .runs_at_most_once = !on_success && is_batch_without_restarts(tr) &&
                             group_forbids_replacement(tr->ctx->group),
        .shutdown_delay = t->shutdown_delay == INT_UNSET ? 0 : t->shutdown_delay,
        .kill_timeout = task_runner_kill_timeout(tr),
        .awaits_ready = task_awaits_readiness(tr),
    };
}

static void restore(struct task_runner *tr, const struct task_record *rec)
{
    tr->fsm.state = (enum task_fsm_state)rec->fsm_state;
    tr->fsm.restart = (struct restart_tracker){rec->restart_count, rec->restart_interval_start,
                                               rec->restart_next};
    tr->fsm.killed = rec->killed;
    /* Earlier releases did not record the end. */
    if (tr->fsm.state == TFS_DEAD && !tr->status.head.end)
        tr->status.head.end = rec->killed              ? END_INTERRUPTED
                              : tr->status.head.failed ? END_FAILED
                                                       : END_FINISHED;
    tr->fsm.triggered = rec->triggered;
    tr->fsm.was_triggered = rec->was_triggered;
    tr->fsm.rerun = rec->rerun;
    tr->restart_due = (enum restart_due)rec->restart_due;
    tr->stop_requested = rec->stop_requested;
    /* The time of an earlier agent's request is unknown, so any exit may have followed it. */
    tr->was_told_to_end = rec->was_told_to_end || rec->stop_requested;
    tr->stop_at = rec->stop_at;
    tr->leased_templates = (uint64_t)rec->leased_templates;
    tr->withdraws_group_services = rec->withdraws_group_services;
    tr->keeps_services = rec->keeps_services;
    struct unit_name_parts unit;
    if (!isempty(rec->unit) && unit_name_parse(str_of(rec->unit), &unit) == 0)
        tr->attempt = tr->last_attempt = unit.nonce;
    if (!streq(task_runner_unit(tr).z, rec->unit))
        tr->short_name_attempt = tr->attempt;
    if (rec->invocation_id.n == sizeof(tr->invocation_id)) {
        memcpy(tr->invocation_id, rec->invocation_id.p, sizeof(tr->invocation_id));
        tr->has_invocation = true;
    }
}

static int restore_told(struct task_runner *tr, const struct ints *from)
{
    if (!from->n)
        return 0;
    tr->seen_marks.items = malloc(from->n * sizeof(*from->items));
    if (!tr->seen_marks.items)
        return -ENOMEM;
    memcpy(tr->seen_marks.items, from->items, from->n * sizeof(*from->items));
    tr->seen_marks.n = from->n;
    return 0;
}

/* ---- hooks ---- */

static void resume_completed(struct task_runner *tr)
{
    if (!task_keeps_credentials(tr))
        return;
    hooks_resume_completed(&tr->hooks);
    task_poll_soon(tr);
}

static void on_ready(void *of)
{
    struct task_runner *tr = of;
    if (tr->fsm.state == TFS_DEAD)
        resume_completed(tr);
    else
        task_runner_event(tr, &(struct task_fsm_event){.type = TFE_SETUP_DONE});
}

static void on_failed(void *of, const struct hook *hook unused_arg, const struct hook_failure *f)
{
    struct task_runner *tr = of;
    if (tr->fsm.state == TFS_DEAD)
        resume_completed(tr);
    else
        task_runner_fail(tr, TFE_SETUP_FAILED, f->note, f->final, f->err.text);
}

static void on_undone(void *of, bool all, bool broken)
{
    struct task_runner *tr = of;
    if (all)
        tr->ctx->ops->undone(tr->ctx, broken);
}

static const struct hooks_ops steps_ops = {
    .ready = on_ready, .failed = on_failed, .undone = on_undone};

/* ---- making and freeing ---- */

int task_runner_init(struct task_runner *tr, struct alloc_context *ac, const struct task *task,
                     const struct task_record *rec)
{
    *tr = (struct task_runner){.task = task};
    int r = task_status_init(&tr->status, rec ? rec->state : NULL);
    if (r < 0)
        return r;
    tr->ctx = ac;
    hooks_init(&tr->hooks, ac->env->task_hooks, &steps_ops, tr, rec && rec->setup_done);
    if (rec) {
        restore(tr, rec);
        r = tokens_merge(&tr->tokens, &rec->tokens);
        if (r == 0)
            r = restore_told(tr, &rec->templates);
        if (r == 0)
            r = task_user_restore(tr, rec);
        if (r == 0)
            r = task_usage_restore(tr, rec->meter);
    } else
        r = task_status_note(&tr->status, &(struct task_note){.type = NOTE_RECEIVED}, now_wall());
    return r;
}

void task_runner_free(struct task_runner *tr)
{
    hooks_release(&tr->hooks);
    units_cancel(tr->ctx->env->units, tr);
    record_store_cancel(tr->ctx->env->store, tr);
    tr->watch = unit_watch_free(tr->watch);
    if (tr->ended && !tr->ctx->env->stopping) /* else only the unit knows its end */
        task_runner_forget_unit(tr);
    tr->timer = env_timer_free(tr->timer);
    tr->start_timer = env_timer_free(tr->start_timer);
    task_status_free(&tr->status);
    tokens_free(&tr->tokens);
    free(tr->seen_marks.items);
    arena_free(tr->template_env.arena);
    arena_free(tr->secrets.arena);
    arena_free(tr->node_values.arena);
    tr->ctx = NULL;
}

int task_runner_record(const struct task_runner *tr, struct arena *a, struct task_record *ret)
{
    ret->name = tr->task->name;
    ret->state = task_status_copy(&tr->status, a);
    ret->fsm_state = tr->fsm.state;
    ret->restart_count = tr->fsm.restart.count;
    ret->restart_interval_start = tr->fsm.restart.interval_start;
    ret->restart_next = tr->fsm.restart.next;
    ret->killed = tr->fsm.killed;
    ret->triggered = tr->fsm.triggered;
    ret->was_triggered = tr->fsm.was_triggered;
    ret->rerun = tr->fsm.rerun;
    ret->restart_due = tr->restart_due;
    ret->setup_done = hooks_setup_done(&tr->hooks);
    ret->stop_requested = tr->stop_requested;
    ret->was_told_to_end = tr->was_told_to_end;
    ret->meter = task_usage_meter(tr);
    ret->stop_at = tr->stop_at;
    ret->withdraws_group_services = tr->withdraws_group_services;
    ret->keeps_services = tr->keeps_services;
    ret->tokens = tr->tokens.all; /* the record is written at once */
    ret->templates = tr->seen_marks;
    ret->leased_templates = (int64_t)tr->leased_templates;
    ret->unit = arena_strdup(a, task_runner_unit(tr).z);
    if (tr->has_invocation)
        ret->invocation_id = str_n((const char *)tr->invocation_id, sizeof(tr->invocation_id));
    return ret->state && ret->unit ? task_user_record(tr, a, ret) : -ENOMEM;
}

/* ---- effects ---- */

static void on_timer(void *user)
{
    struct task_runner *tr = user;
    task_runner_event(tr, &(struct task_fsm_event){.type = TFE_TIMER});
}

static void start_timer(struct task_runner *tr, nsec_t delay)
{
    if (!tr->timer)
        tr->timer = env_timer_new(tr->ctx->env, tr);
    if (tr->timer)
        env_timer_start(tr->timer, on_timer, (uint64_t)(delay / NSEC_MSEC));
}

static void start(struct task_runner *tr)
{
    OBJS_FOR (struct token_record, t, tr->tokens.all)
        t->is_unannounced = false;
    tr->withdraws_group_services = false;
    task_pin_node_values(tr);
    hooks_starting(&tr->hooks);
    task_runner_start(tr);
}

static void clear_outages(struct task_runner *tr)
{
    for (int kind = 0; kind < OUTAGE_MAX; kind++)
        (void)task_status_set_outage(&tr->status, (enum task_outage)kind, NULL);
}

static void apply(struct task_runner *tr, const struct task_fsm_effects *fx, nsec_t now)
{
    for (size_t i = 0; i < fx->n_notes; i++)
        task_emit_event(tr, &fx->notes[i]);
    if (fx->what & TFX_FORGET)
        task_status_forget(&tr->status);
    if (fx->what & TFX_RUN_STATE) {
        task_status_set(&tr->status, fx->run_state, now);
        tr->status.head.end = (int32_t)fx->end;
    }
    if (fx->what & TFX_LAUNCHED)
        tr->status.head.started_at = now;
    if (fx->what & TFX_DEAD)
        clear_outages(tr);
    task_metrics_count(tr, fx);
    if (fx->what & TFX_CANCEL_SETUP)
        hooks_undo(&tr->hooks, false);
    if ((fx->what & TFX_CANCEL_TIMER) && tr->timer)
        env_timer_stop(tr->timer);
    if (fx->what & TFX_TIMER)
        start_timer(tr, fx->delay);
    if ((fx->what & TFX_TIMER) && tr->fsm.state == TFS_KILL_DELAY)
        tr->stop_at = now + MIN(fx->delay, INT64_MAX - now);
    task_changed(tr);
    if (fx->what & TFX_SETUP)
        hooks_begin(&tr->hooks);
    if (fx->what & TFX_START)
        start(tr);
    if (fx->what & TFX_STOP)
        task_runner_stop_unit(tr);
}

void task_runner_event(struct task_runner *tr, struct task_fsm_event *e)
{
    struct uuid dice;
    struct task_fsm_effects fx;
    enum task_fsm_state before = tr->fsm.state;
    e->now = now_wall();
    uuid_random(&dice);
    memcpy(&e->seed, dice.b, sizeof(e->seed));
    const struct task_fsm_config config = config_of(tr);
    int r = task_fsm_step(&tr->fsm, &config, e, &fx);
    log_debug("client", "alloc_id=%s task=%s event=%d: %s -> %s%s", UUID_Z(&tr->ctx->id),
              tr->task->name, (int)e->type, task_fsm_state_name(before),
              task_fsm_state_name(tr->fsm.state), r < 0 ? " (ignored)" : "");
    if (r == 0)
        apply(tr, &fx, e->now);
}

void task_runner_fail(struct task_runner *tr, enum task_fsm_event_type type,
                      enum task_note_type note, bool unrecoverable, const char *text)
{
    struct task_note n = {.type = note, .text = text, .fails_task = type == TFE_FAIL};
    task_runner_event(
        tr, &(struct task_fsm_event){.type = type, .note = &n, .unrecoverable = unrecoverable});
}

void task_runner_confirm_start(struct task_runner *tr)
{
    if (!tr->status.head.started_at && !tr->last_attempt && tr->fsm.state != TFS_DEAD &&
        is_batch_without_restarts(tr))
        task_runner_fail(tr, TFE_FAIL, NOTE_NOT_RESTARTING, true,
                         "The node has lost its record of the task, which has started before");
}

void task_runner_kill(struct task_runner *tr, const struct task_note *cause, nsec_t delay)
{
    if (cause && !tr->fsm.killed && tr->fsm.state != TFS_DEAD)
        task_emit_event(tr, cause);
    struct task_note n = {.type = NOTE_KILLING, .delay = task_runner_kill_timeout(tr)};
    task_runner_event(
        tr, &(struct task_fsm_event){
                .type = TFE_KILL, .note = &n, .no_delay = delay < 0, .delay = MAX(delay, 0)});
    if (tr->fsm.state == TFS_STARTING)
        task_runner_abort_start(tr);
}

void task_runner_restart(struct task_runner *tr, bool from_hook, nsec_t delay)
{
    struct task_note n = {.type = NOTE_RESTART_SIGNAL,
                          .text = from_hook ? "User requested all tasks to restart"
                                            : "User requested task to restart"};
    tr->withdraws_group_services = delay > 0 && tr->fsm.state == TFS_RUNNING;
    task_runner_event(tr, &(struct task_fsm_event){.type = from_hook ? TFE_RERUN : TFE_RESTART,
                                                   .note = &n,
                                                   .delay = delay});
}

void task_runner_release(struct task_runner *tr)
{
    if (!task_may_leave_credentials(tr))
        return;
    hooks_release_completed(&tr->hooks);
    clear_outages(tr);
}

/* ---- after an agent restart ---- */

/* there: the unit still exists. If not, the watch tells of its end. */
static void resume_unit(struct task_runner *tr, bool there)
{
    struct err err = {0};
    int r = task_runner_watch(tr, true);
    if (r < 0) {
        err_errno(&err, r, "cannot watch unit %s", task_runner_unit(tr).z);
        log_error("client", "%s", err.text);
        return;
    }
    task_restore_node_values(tr);
    if (there)
        hooks_started(&tr->hooks);
    if (tr->fsm.state == TFS_STARTING)
        task_runner_event(tr, &(struct task_fsm_event){.type = TFE_STARTED});
    if (tr->fsm.state == TFS_KILL_DELAY && there)
        start_timer(tr, MAX(tr->stop_at - now_wall(), 0));
    else if (tr->fsm.state == TFS_STOPPING && there)
        task_runner_stop_unit(tr);
}

/* Other tasks may use the credentials that it has rendered, also while it waits for a restart. */
static void resume_delayed(struct task_runner *tr)
{
    if (tr->lost)
        tr->fsm.restart.next = now_wall(); /* Its next attempt renders them again. */
    else if (tr->fsm.restart.next > now_wall())
        hooks_resume_completed(&tr->hooks);
}

void task_runner_resume_completed(struct task_runner *tr)
{
    if (tr->fsm.state == TFS_BACKOFF && tr->leased_templates)
        resume_delayed(tr);
    if (tr->fsm.state != TFS_DEAD)
        return;
    if (tr->lost && task_keeps_credentials(tr))
        hooks_begin_one(&tr->hooks, &hook_secrets); /* The reboot has taken secrets/ away. */
    else
        resume_completed(tr);
}

void task_runner_resume(struct task_runner *tr, const struct unit_item *item)
{
    switch (tr->fsm.state) {
    case TFS_SETUP:
        hooks_begin(&tr->hooks);
        break;
    case TFS_BACKOFF:
        start_timer(tr, restart_left(&tr->fsm.restart, config_of(tr).policy, now_wall()));
        break;
    case TFS_STARTING:
        if (!item) {
            tr->attempt = 0;
            task_runner_event(tr, &(struct task_fsm_event){.type = TFE_START_LOST});
            break;
        }
        if (streq(item->state.active, "activating") && task_runner_resume_start(tr))
            break;
        memcpy(tr->invocation_id, item->state.invocation_id, sizeof(tr->invocation_id));
        tr->has_invocation = true;
        resume_unit(tr, true);
        break;
    case TFS_RUNNING:
    case TFS_KILL_DELAY:
    case TFS_STOPPING:
        if (item && item->state.main_pid)
            alloc_context_ack_ooms(tr->ctx, tr);
        tr->has_exited_unseen = !item || !item->state.main_pid;
        resume_unit(tr, item);
        break;
    default:
        break;
    }
}
