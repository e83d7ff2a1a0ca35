// SPDX-License-Identifier: Apache-2.0
/* Applies an allocation's time limits: max_run_duration, the `schedule` of each task, and the time
 * that the allocation may take to stop. A task paused by its schedule has exited and waits to start
 * again; its resources and files stay. */
#include "client/alloc/alloc_fsm.h"
#include "client/alloc/alloc_runner.h"
#include "model/launch.h"

#define RECHECK_INTERVAL (30 * NSEC_SEC) /* Timers do not notice changes of the wall clock. */
#define POSTSTOP_WAIT_MAX (2 * NSEC_MIN)

static void set_pause(struct task_runner *tr, enum task_pause to)
{
    static const char *const texts[] = {[PAUSE_NONE] = "Running due to schedule",
                                        [PAUSE_SCHEDULED] = "Pausing due to schedule",
                                        [PAUSE_FORCED] = "Pausing due to override",
                                        [PAUSE_FORBIDDEN] = "Running due to override"};
    if (tr->status.head.paused == (int32_t)to)
        return;
    tr->status.head.paused = (int32_t)to;
    bool pauses = task_is_paused(&tr->status.head);
    task_emit_event(
        tr, &(struct task_note){.type = pauses ? NOTE_PAUSING : NOTE_RUNNING, .text = texts[to]});
    task_changed(tr);
}

/* Pauses or resumes the task according to its schedule, and returns when that may change next. */
static nsec_t follow_schedule(struct task_runner *tr)
{
    const struct task_schedule *s = tr->task->schedule;
    cleanup_arena struct arena *a = s ? arena_new(0) : NULL;
    struct err err = {"out of memory"};
    nsec_t until = INT64_MAX;
    int open = !s ? 1 : a ? schedule_is_open(a, s, now_wall(), &until, &err) : -1;
    if (open >= 0)
        set_pause(tr, open ? PAUSE_NONE : PAUSE_SCHEDULED);
    else if (tr->fsm.state == TFS_WAIT)
        task_runner_fail(tr, TFE_FAIL, NOTE_SETUP_FAILURE, true, err.text);
    return until;
}

void alloc_runner_pause(struct task_runner *tr, enum task_pause to)
{
    if (to == PAUSE_BY_SCHEDULE)
        follow_schedule(tr);
    else
        set_pause(tr, to);
}

static nsec_t check_task_pause(struct alloc_runner *ar, struct task_runner *tr)
{
    const struct task_state *s = &tr->status.head;
    if (tr->fsm.state == TFS_DEAD || tr->fsm.killed || alloc_task_role(tr->task) == ROLE_POSTSTOP)
        return INT64_MAX;
    nsec_t until = s->paused <= PAUSE_SCHEDULED ? follow_schedule(tr) : INT64_MAX;
    if (task_is_paused(s) && tr->fsm.state != TFS_WAIT && tr->fsm.state != TFS_DEAD &&
        !tr->fsm.rerun)
        task_runner_event(
            tr, &(struct task_fsm_event){.type = TFE_RERUN,
                                         .delay = MAX(ar->ctx.group->shutdown_delay, (nsec_t)0)});
    return until;
}

static bool has_ended(const struct task_runner *tr)
{
    return tr->fsm.state == TFS_DEAD || tr->has_exited_unseen;
}

/* The others are then stopped anyway, and only a poststop task can still take too long. */
static bool has_leader_ended(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        const struct task_runner *tr = &ar->ctx.tasks[i];
        if (tr->task->leader && alloc_task_role(tr->task) != ROLE_POSTSTOP && has_ended(tr))
            return true;
    }
    return false;
}

/* Sidecars end with the others, and so do poststop tasks that have not begun. */
static bool counts_as_running(const struct alloc_runner *ar, const struct task_runner *tr)
{
    enum alloc_task_role role = alloc_task_role(tr->task);
    return !has_ended(tr) && !alloc_task_is_sidecar(role) &&
           (role == ROLE_POSTSTOP ? tr->fsm.state != TFS_WAIT : !has_leader_ended(ar));
}

static nsec_t check_max_run(struct alloc_runner *ar)
{
    nsec_t limit = group_max_run(ar->job->job, ar->ctx.group), end;
    if (!limit || alloc_runner_is_held_back(ar) ||
        __builtin_add_overflow(ar->received_at, limit, &end))
        return INT64_MAX;
    if (now_wall() < end)
        return end;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (counts_as_running(ar, &ar->ctx.tasks[i])) {
            ar->timed_out = true;
            task_emit_event(&ar->ctx.tasks[i],
                            &(struct task_note){.type = NOTE_TIMED_OUT, .text = ALLOC_TIMED_OUT});
        }
    return INT64_MAX;
}

void alloc_runner_end_without_delay(struct alloc_runner *ar, const char *why)
{
    const struct task_note cause = {.type = NOTE_DRIVER_MESSAGE, .text = why};
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        struct task_runner *tr = &ar->ctx.tasks[i];
        if (tr->fsm.state == TFS_DEAD || (tr->fsm.killed && tr->fsm.state != TFS_KILL_DELAY))
            continue;
        task_emit_event(tr, &cause);
        task_runner_kill(tr, NULL, -1);
    }
}

/* A job chooses how long its shutdown_delay and its poststop tasks last. */
static nsec_t check_stop_time(struct alloc_runner *ar)
{
    const nsec_t limit = ar->ctx.env->config.settings->max_stop_time;
    if (limit <= 0)
        return INT64_MAX;
    if (!ar->stopping_since)
        ar->stopping_since = now_mono();
    const nsec_t left = limit - (now_mono() - ar->stopping_since);
    if (left > 0)
        return now_wall() + MIN(left, NSEC_HOUR);
    alloc_runner_end_without_delay(
        ar, "The allocation has taken longer to stop than client.max_stop_time");
    return INT64_MAX;
}

/* Downloads have their own time-outs, and the restart policy governs a task that has run. */
static bool makes_progress(const struct task_runner *tr)
{
    return task_fsm_has_unit(&tr->fsm) || hooks_waiting_for(&tr->hooks, &hook_artifacts) ||
           hooks_waiting_for(&tr->hooks, &hook_image) ||
           (tr->fsm.state == TFS_BACKOFF && tr->status.head.started_at);
}

/* A poststop task may wait for something that was deleted with its job, such as a variable. Nobody
 * could end that wait in an allocation that has been stopped, and one that has failed is not
 * replaced before it has ended. */
static nsec_t check_poststop_wait(struct alloc_runner *ar)
{
    bool waits = false, progresses = false;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        const struct task_runner *tr = &ar->ctx.tasks[i];
        waits |= alloc_task_role(tr->task) == ROLE_POSTSTOP && tr->fsm.state != TFS_DEAD;
        progresses |= makes_progress(tr);
    }
    if (!waits)
        return INT64_MAX;
    if (progresses) {
        ar->stalled_since = 0;
        /* The end of a download schedules no deferred pass. */
        return now_wall() + RECHECK_INTERVAL;
    }
    if (!ar->stalled_since)
        ar->stalled_since = now_mono();
    const nsec_t left = POSTSTOP_WAIT_MAX - (now_mono() - ar->stalled_since);
    if (left > 0)
        return now_wall() + left;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (alloc_task_role(ar->ctx.tasks[i].task) == ROLE_POSTSTOP)
            task_runner_fail(&ar->ctx.tasks[i], TFE_FAIL, NOTE_SETUP_FAILURE, true,
                             "the allocation is ending, and its poststop task has waited for two "
                             "minutes without being able to start");
    return INT64_MAX;
}

/* With the mode "delay", a poststop task that keeps failing would prevent the replacement for ever.
 */
static void end_poststop_retries(struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        struct task_runner *tr = &ar->ctx.tasks[i];
        const struct restart_policy *policy = tr->task->restart ?: ar->ctx.group->restart;
        if (alloc_task_role(tr->task) == ROLE_POSTSTOP && tr->fsm.state == TFS_BACKOFF && policy &&
            !tr->fsm.was_triggered && tr->status.head.restarts > policy->attempts)
            task_runner_fail(tr, TFE_FAIL, NOTE_NOT_RESTARTING, true,
                             "The allocation is ending, and the task has used up its attempts");
    }
}

static nsec_t check_limits(struct alloc_runner *ar)
{
    if (alloc_runner_is_stopping(ar) || alloc_runner_has_failed(ar))
        end_poststop_retries(ar);
    if (alloc_runner_is_stopping(ar)) {
        const nsec_t limit = check_stop_time(ar), wait = check_poststop_wait(ar);
        return MIN(limit, wait) == INT64_MAX ? 0 : MIN(limit, wait);
    }
    ar->stopping_since = 0; /* A snapshot restore can revert the stop. */
    nsec_t at = check_max_run(ar);
    if (alloc_runner_has_failed(ar)) {
        const nsec_t wait = check_poststop_wait(ar);
        at = MIN(at, wait);
    } else {
        ar->stalled_since = 0;
    }
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        at = MIN(at, check_task_pause(ar, &ar->ctx.tasks[i]));
    return at == INT64_MAX ? 0 : MIN(at, now_wall() + RECHECK_INTERVAL);
}

nsec_t alloc_runner_check_clock(struct alloc_runner *ar)
{
    if (!ar->ctx.group || alloc_runner_is_done(ar))
        return 0;
    const nsec_t limit = check_limits(ar), wait = alloc_runner_awaits_servers_until(ar);
    return limit && wait ? MIN(limit, wait) : limit ?: wait;
}
