// SPDX-License-Identifier: Apache-2.0
/* From "may start" to a unit: record the attempt, build its spec, give the streams, ask systemd. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>

#include "base/log.h"
#include "client/task/attempt.h"
#include "client/task/notify_socket.h"
#include "client/task/task_journal.h"
#include "client/task/task_sockets.h"

#define LOST_STARTS_MAX 20
#define LOST_START_DELAY_MS 200

static void start_failed(struct task_runner *tr, int r, const char *text)
{
    task_runner_forget_unit(tr);
    hooks_undo(&tr->hooks, false);
    if (tr->fsm.killed)
        task_runner_event(tr, &(struct task_fsm_event){.type = TFE_START_FAILED});
    else
        task_runner_fail(tr, TFE_START_FAILED, NOTE_DRIVER_FAILURE, task_error_is_final(r), text);
    task_runner_reap_later(tr);
}

static void on_start_timer(void *user)
{
    struct task_runner *tr = user;
    if (tr->fsm.state == TFS_STARTING && !tr->fsm.killed && !units_is_up(tr->ctx->env->units))
        env_timer_start(tr->start_timer, on_start_timer, LOST_START_DELAY_MS);
    else if (tr->fsm.state == TFS_STARTING)
        task_runner_start(tr);
}

/* systemd never heard of it, or forgot it: no fault of the task's, so no event and no attempt of
 * its policy. The name is not used again, whatever may still come of it is reaped. */
static bool start_again(struct task_runner *tr, int r)
{
    if ((r != -ECONNRESET && r != -ENOTCONN) || tr->fsm.killed ||
        tr->lost_starts >= LOST_STARTS_MAX)
        return false;
    if (!tr->start_timer)
        tr->start_timer = env_timer_new(tr->ctx->env, tr);
    if (!tr->start_timer)
        return false;
    tr->lost_starts++;
    task_runner_forget_unit(tr);
    task_runner_reap_later(tr);
    env_timer_start(tr->start_timer, on_start_timer, LOST_START_DELAY_MS);
    return true;
}

static void on_started(void *user, int r, const struct unit_state *state, const struct err *err)
{
    struct task_runner *tr = user;
    if (r < 0) {
        task_runner_log(tr, LOGL_WARN, "cannot start: %s", err->text);
        if (!start_again(tr, r))
            start_failed(tr, r, err->text);
        return;
    }
    tr->lost_starts = 0;
    memcpy(tr->invocation_id, state->invocation_id, sizeof(tr->invocation_id));
    tr->has_invocation = tr->unit_started = true;
    hooks_started(&tr->hooks);
    task_runner_event(tr, &(struct task_fsm_event){.type = TFE_STARTED});
}

static int launch(struct task_runner *tr, struct attempt *at, struct err *err)
{
    cleanup_fd int sockets_fd = -1;
    int r = notify_socket_add_vars(tr, at->a, &at->process_vars);
    if (r == 0)
        r = task_sockets_pass(tr, at->a, &at->process_vars, err, &sockets_fd);
    if (r == 0)
        r = attempt_translate(tr, at, NULL, NULL, err);
    at->unit.launch.has_sockets = sockets_fd >= 0;
    at->unit.spec.logs_all_levels = task_journal_has_output(tr);
    if (r == 0)
        r = at->unit.order.n ? launch_seal(at->unit.order, err, &at->stdin_fd)
                             : launch_memfd(&at->unit.launch, err, &at->stdin_fd);
    at->unit.spec.stdout_fd = sockets_fd >= 0 ? sockets_fd : task_logs_stream(tr, 0);
    at->unit.spec.stderr_fd = task_logs_stream(tr, 1);
    if (r == 0)
        r = attempt_complete(tr, at, err);
    if (r == 0)
        r = task_runner_watch(tr, false);
    return r < 0 ? r : units_start(tr->ctx->env->units, &at->unit.spec, on_started, tr, err);
}

static void on_recorded(void *user, int r)
{
    struct task_runner *tr = user;
    struct err err = {0};
    if (tr->fsm.state != TFS_STARTING)
        return;
    struct attempt at = {.a = arena_new(0),
                         .stdin_fd = -1,
                         .name = task_runner_unit(tr),
                         .slice = unit_name_slice(&tr->ctx->id)};
    if (tr->fsm.killed)
        r = -ECANCELED;
    else if (r < 0)
        err_errno(&err, r, "cannot record the start");
    else
        r = at.a ? launch(tr, &at, &err) : -ENOMEM;
    attempt_free(&at);
    if (r < 0 && !start_again(tr, r))
        start_failed(tr, r, err.text);
}

/* The name is on disk before systemd hears it: a unit of ours is never unknown to us. */
void task_runner_start(struct task_runner *tr)
{
    if (!tr->next_attempt)
        task_logs_rename_unit(tr);
    tr->attempt = tr->last_attempt = task_runner_next_attempt(tr);
    tr->next_attempt = 0;
    tr->stop_requested = tr->was_told_to_end = tr->has_invocation = tr->unit_started = false;
    tr->unsent_signals = 0;
    tr->lost = false; /* A task that had no unit at the reboot still has this mark. */
    alloc_context_ack_ooms(tr->ctx, NULL);
    if (task_save(tr, on_recorded) < 0)
        on_recorded(tr, -ENOMEM);
}

bool task_runner_resume_start(struct task_runner *tr)
{
    if (task_runner_watch(tr, false) < 0)
        return false;
    if (units_resume_start(tr->ctx->env->units, task_runner_unit(tr).z, on_started, tr) < 0) {
        tr->watch = unit_watch_free(tr->watch);
        return false;
    }
    task_restore_node_values(tr);
    if (tr->fsm.killed)
        task_runner_abort_start(tr);
    return true;
}
