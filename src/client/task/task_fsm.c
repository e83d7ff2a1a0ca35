// SPDX-License-Identifier: Apache-2.0
#include "client/task/task_fsm.h"

#include <errno.h>
#include <stdio.h>

#define TO(s) (1U << TFS_##s)

/* The legal moves. An attempt's end leads to BACKOFF or DEAD,
 * and back to WAIT for a task that is run again from the beginning. */
static const unsigned moves[TFS_MAX] = {
    [TFS_WAIT] = TO(SETUP) | TO(DEAD),
    [TFS_SETUP] = TO(STARTING) | TO(BACKOFF) | TO(DEAD) | TO(WAIT),
    [TFS_STARTING] = TO(SETUP) | TO(RUNNING) | TO(STOPPING) | TO(BACKOFF) | TO(DEAD) | TO(WAIT),
    [TFS_RUNNING] = TO(KILL_DELAY) | TO(STOPPING) | TO(BACKOFF) | TO(DEAD) | TO(WAIT),
    [TFS_KILL_DELAY] = TO(STOPPING) | TO(BACKOFF) | TO(DEAD) | TO(WAIT),
    [TFS_STOPPING] = TO(BACKOFF) | TO(DEAD) | TO(WAIT),
    [TFS_BACKOFF] = TO(SETUP) | TO(DEAD) | TO(WAIT),
    [TFS_DEAD] = TO(WAIT),
};

static const char *const names[TFS_MAX] = {
    [TFS_WAIT] = "wait",
    [TFS_SETUP] = "setup",
    [TFS_STARTING] = "starting",
    [TFS_RUNNING] = "running",
    [TFS_KILL_DELAY] = "kill-delay",
    [TFS_STOPPING] = "stopping",
    [TFS_BACKOFF] = "backoff",
    [TFS_DEAD] = "dead",
};

struct turn {
    struct task_fsm *f;
    const struct task_fsm_config *c;
    const struct task_fsm_event *e;
    struct task_fsm_effects *fx;
};

const char *task_fsm_state_name(enum task_fsm_state s)
{
    assert(s < TFS_MAX);
    return names[s];
}

static void move(struct turn *s, enum task_fsm_state to)
{
    assert(moves[s->f->state] & (1U << to));
    s->f->state = to;
}

static void note(struct turn *s, const struct task_note *n)
{
    assert(s->fx->n_notes < TASK_FSM_NOTES);
    s->fx->notes[s->fx->n_notes++] = *n;
}

static void event_note(struct turn *s)
{
    if (s->e->note)
        note(s, s->e->note);
}

static void run_state(struct turn *s, enum task_run_state state)
{
    s->fx->what |= TFX_RUN_STATE;
    s->fx->run_state = state;
}

static void timer(struct turn *s, nsec_t delay)
{
    s->fx->what |= TFX_TIMER;
    s->fx->delay = delay;
}

static void dead(struct turn *s, enum work_end end)
{
    s->fx->end = end;
    move(s, TFS_DEAD);
    run_state(s, TASK_DEAD);
    s->fx->what |= TFX_DEAD;
}

static void setup(struct turn *s)
{
    move(s, TFS_SETUP);
    s->fx->what |= TFX_SETUP;
}

static void stop_unit(struct turn *s)
{
    move(s, TFS_STOPPING);
    s->fx->what |= TFX_STOP;
}

static void wait_again(struct turn *s)
{
    s->f->rerun = s->f->triggered = false;
    s->f->restart = (struct restart_tracker){0};
    move(s, TFS_WAIT);
    run_state(s, TASK_PENDING);
    s->fx->what |= TFX_FORGET;
}

/* An attempt is over: what next? */
static void after_attempt(struct turn *s, struct restart_cause cause)
{
    struct restart_answer a;
    if (s->f->rerun && !s->f->killed) {
        wait_again(s);
        return;
    }
    cause.killed = s->f->killed;
    cause.triggered = s->f->was_triggered = s->f->triggered;
    s->f->triggered = false;
    restart_decide(&s->f->restart, s->c->policy, s->c->on_success, &cause, s->e->now, s->e->seed,
                   &a);
    snprintf(s->fx->reason, sizeof(s->fx->reason), "%s", a.reason);
    struct task_note n = {.text = *a.reason ? s->fx->reason : NULL};
    switch (a.verdict) {
    case RESTART_AGAIN:
        n.type = NOTE_RESTARTING;
        n.delay = a.delay;
        note(s, &n);
        run_state(s, TASK_PENDING);
        move(s, TFS_BACKOFF);
        timer(s, a.delay);
        return;
    case RESTART_KILLED:
        n.type = NOTE_KILLED;
        note(s, &n);
        break;
    case RESTART_NOT:
        n.type = NOTE_NOT_RESTARTING;
        n.fails_task = true;
        note(s, &n);
        break;
    default:
        break;
    }
    const bool has_finished = cause.success && !s->c->on_success;
    dead(s, has_finished                                      ? END_FINISHED
            : cause.killed || s->e->was_stopped || s->e->lost ? END_INTERRUPTED
                                                              : END_FAILED);
}

static int on_begin(struct turn *s)
{
    if (s->f->state != TFS_WAIT)
        return -EINVAL;
    setup(s);
    return 0;
}

static int on_setup_done(struct turn *s)
{
    if (s->f->state != TFS_SETUP)
        return -EINVAL;
    move(s, TFS_STARTING);
    s->fx->what |= TFX_START;
    return 0;
}

static int on_failed(struct turn *s, enum task_fsm_state in)
{
    if (s->f->state != in)
        return -EINVAL;
    event_note(s);
    after_attempt(
        s, (struct restart_cause){.start_error = true, .unrecoverable = s->e->unrecoverable});
    return 0;
}

/* What was asked of it meanwhile is done at once: there is nothing to stop. */
static int on_start_lost(struct turn *s)
{
    if (s->f->state != TFS_STARTING)
        return -EINVAL;
    if (s->f->killed || s->f->rerun) {
        after_attempt(s, (struct restart_cause){.start_error = true});
    } else {
        s->f->triggered = false;
        setup(s);
    }
    return 0;
}

static void report_start(struct turn *s)
{
    note(s, &(struct task_note){.type = NOTE_STARTED});
    run_state(s, TASK_RUNNING);
}

static int on_ready(struct turn *s)
{
    if (s->f->state != TFS_RUNNING || !s->c->awaits_ready)
        return -EINVAL;
    report_start(s);
    return 0;
}

static int on_started(struct turn *s)
{
    if (s->f->state != TFS_STARTING)
        return -EINVAL;
    if (s->c->awaits_ready) {
        note(s, &(struct task_note){.type = NOTE_LAUNCHED});
        s->fx->what |= TFX_LAUNCHED;
    } else {
        report_start(s);
    }
    if (s->f->killed)
        note(s, &(struct task_note){.type = NOTE_KILLING, .delay = s->c->kill_timeout});
    if (s->f->killed || s->f->triggered) {
        stop_unit(s);
    } else {
        move(s, TFS_RUNNING);
    }
    return 0;
}

static int on_exited(struct turn *s)
{
    if (!task_fsm_has_unit(s->f) || s->f->state == TFS_STARTING)
        return -EINVAL;
    if (s->f->state == TFS_KILL_DELAY)
        s->fx->what |= TFX_CANCEL_TIMER;
    note(s, &(struct task_note){.type = NOTE_TERMINATED,
                                .code = s->e->code,
                                .sig = s->e->sig,
                                .oom = s->e->oom,
                                .detail = s->e->detail});
    /* What was stopped for its failing check has failed, however well it ended. */
    bool was_sick =
        s->f->state == TFS_STOPPING && !s->f->killed && !s->f->triggered && !s->f->rerun;
    s->f->triggered |= s->e->lost && !s->c->runs_at_most_once;
    bool success = !was_sick && !s->e->lost && !s->e->was_stopped && s->e->code == 0 &&
                   s->e->sig == 0 && !s->e->oom && isempty(s->e->detail);
    after_attempt(s, (struct restart_cause){.success = success});
    return 0;
}

static int on_timer(struct turn *s)
{
    if (s->f->state == TFS_BACKOFF)
        setup(s);
    else if (s->f->state == TFS_KILL_DELAY)
        stop_unit(s);
    else
        return -EINVAL;
    return 0;
}

/* Time for others to stop using the task, before it hears of its end. */
static void stop_later(struct turn *s)
{
    nsec_t delay = MIN(s->c->shutdown_delay + s->e->delay, s->e->max_delay ?: INT64_MAX);
    bool waits = delay > 0 && !s->e->no_delay;
    if (delay > 0)
        note(s, &(struct task_note){.type = waits ? NOTE_DELAYING : NOTE_NOT_DELAYING,
                                    .delay = delay});
    if (waits) {
        move(s, TFS_KILL_DELAY);
        timer(s, delay);
    } else {
        stop_unit(s);
    }
}

static int on_kill(struct turn *s)
{
    if (s->f->state == TFS_DEAD)
        return -EINVAL;
    if (s->f->killed && !s->e->no_delay)
        return 0;
    /* What is being started is told to be killed once it has started. */
    if (!s->f->killed && s->f->state != TFS_STARTING)
        event_note(s);
    s->f->killed = true;
    switch (s->f->state) {
    case TFS_WAIT:
    case TFS_SETUP:
    case TFS_BACKOFF:
        if (s->f->state == TFS_SETUP)
            s->fx->what |= TFX_CANCEL_SETUP;
        if (s->f->state == TFS_BACKOFF)
            s->fx->what |= TFX_CANCEL_TIMER;
        dead(s, END_INTERRUPTED);
        break;
    case TFS_RUNNING:
        stop_later(s);
        break;
    case TFS_KILL_DELAY:
        if (!s->e->no_delay) /* it was to restart: the time for others runs already */
            break;
        s->fx->what |= TFX_CANCEL_TIMER;
        stop_unit(s);
        break;
    default: /* STARTING stops once it runs, STOPPING already does */
        break;
    }
    return 0;
}

static int on_restart(struct turn *s)
{
    if (s->f->killed || (s->f->state != TFS_RUNNING && s->f->state != TFS_STARTING))
        return -EINVAL;
    event_note(s);
    s->f->triggered = !s->e->by_policy;
    if (s->f->state == TFS_RUNNING && s->e->by_policy)
        stop_unit(s);
    else if (s->f->state == TFS_RUNNING)
        stop_later(s);
    return 0;
}

static int on_rerun(struct turn *s)
{
    if (s->f->killed || s->f->state == TFS_WAIT)
        return -EINVAL;
    event_note(s);
    s->f->rerun = s->f->triggered = true;
    if (s->f->state == TFS_RUNNING) {
        stop_later(s);
    } else if (!task_fsm_has_unit(s->f)) {
        s->fx->what |= TFX_CANCEL_TIMER | TFX_CANCEL_SETUP;
        wait_again(s);
    }
    return 0;
}

static int on_fail(struct turn *s)
{
    if (s->f->state != TFS_WAIT && s->f->state != TFS_SETUP && s->f->state != TFS_BACKOFF)
        return -EINVAL;
    s->fx->what |= TFX_CANCEL_TIMER | TFX_CANCEL_SETUP;
    event_note(s);
    dead(s, END_FAILED);
    return 0;
}

int task_fsm_step(struct task_fsm *f, const struct task_fsm_config *c,
                  const struct task_fsm_event *e, struct task_fsm_effects *ret)
{
    struct turn s = {f, c, e, ret};
    *ret = (struct task_fsm_effects){0};
    switch (e->type) {
    case TFE_BEGIN:
        return on_begin(&s);
    case TFE_SETUP_DONE:
        return on_setup_done(&s);
    case TFE_SETUP_FAILED:
        return on_failed(&s, TFS_SETUP);
    case TFE_STARTED:
        return on_started(&s);
    case TFE_READY:
        return on_ready(&s);
    case TFE_START_FAILED:
        return on_failed(&s, TFS_STARTING);
    case TFE_START_LOST:
        return on_start_lost(&s);
    case TFE_EXITED:
        return on_exited(&s);
    case TFE_TIMER:
        return on_timer(&s);
    case TFE_KILL:
        return on_kill(&s);
    case TFE_RESTART:
        return on_restart(&s);
    case TFE_RERUN:
        return on_rerun(&s);
    case TFE_FAIL:
        return on_fail(&s);
    default:
        return -EINVAL;
    }
}
