// SPDX-License-Identifier: Apache-2.0
/* A task's unit while it exists: its end, its stop, what is left afterwards. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>

#include "base/log.h"
#include "client/task/task_runner.h"
#include "client/task/task_usage.h"
#include "client/env/proc_read.h"
#include "base/signal_probe.h"
#include "base/signals.h"
#include "drivers/traits.h"

static void on_reaped(void *user unused_arg, int r, const struct err *err)
{
    if (r < 0 && r != -ECONNRESET)
        log_warn("client", "cannot reap a unit: %s", err->text);
}

static void reap(struct task_runner *tr)
{
    if (tr->ended)
        (void)units_reap(tr->ctx->env->units, task_runner_unit_of(tr, tr->ended).z, on_reaped,
                         tr->ctx->env);
    tr->ended = 0;
}

static void on_end_recorded(void *user, int r)
{
    if (r >= 0)
        reap(user);
}

/* The attempt is over: nothing of its unit is needed any more. The unit itself holds the exit
 * status until the record does, so it is reaped after that. */
void task_runner_forget_unit(struct task_runner *tr)
{
    tr->watch = unit_watch_free(tr->watch);
    reap(tr);
    tr->ended = tr->attempt;
    tr->attempt = 0;
    tr->has_invocation = tr->stop_requested = tr->unit_started = tr->lost = false;
}

void task_runner_reap_later(struct task_runner *tr)
{
    int r = task_save(tr, on_end_recorded);
    if (r < 0)
        log_error("client", "cannot record an end of task %s: %s", tr->task->name, strerror(-r));
}

/* Returns the limit in bytes at which the task was killed, or 0. The allocation's cgroup remembers
 * whether a limit was met: a task that is killed because the machine is out of memory has met none.
 */
static int64_t explain_oom(const struct task_runner *tr, struct unit_exit *e)
{
    static const char prefix[] = "OOM Killed: memory limit ";
    struct cgstat_sample s = {0};
    if (!e->error && alloc_context_sample(tr->ctx, NULL, &s) == 0 && s.have & CGSTAT_EVENTS &&
        s.oom <= tr->ooms)
        snprintf(e->text, sizeof(e->text), "OOM Killed: the machine was out of memory");
    const uint64_t mib =
        has_prefix(e->text, prefix) ? strtoull(e->text + strlen(prefix), NULL, 10) : 0;
    return mib <= UINT32_MAX ? (int64_t)(mib << 20) : 0;
}

/* Records the usage of the attempt, and adds its peak to the text of an OOM kill. */
static void account_exit(struct task_runner *tr, struct unit_exit *e)
{
    const bool is_oom = e->end == UNIT_END_OOM;
    const nsec_t at = e->at || !e->stopped ? e->at : now_wall();
    const struct task_usage used = task_usage_finish(tr, at, is_oom ? explain_oom(tr, e) : 0);
    const size_t n = strlen(e->text);
    if (is_oom && used.memory_peak != INT_UNSET)
        snprintf(e->text + n, sizeof(e->text) - n, ", the task peaked at %.1f MiB%s",
                 (double)used.memory_peak / (1 << 20), used.is_memory_sampled ? " or more" : "");
}

static void on_exit_seen(void *user, const struct unit_exit *ex,
                         const struct unit_state *state unused_arg)
{
    struct task_runner *tr = user;
    tr->has_exited_unseen = false;
    if (ex->end == UNIT_END_EXIT && !ex->code && hooks_delay_exit(&tr->hooks)) {
        tr->watch = unit_watch_free(tr->watch);
        return;
    }
    struct unit_exit e = *ex;
    bool wanted = tr->stop_requested || e.stopped;
    struct task_fsm_event ev = {.type = TFE_EXITED,
                                .was_stopped = e.stopped || e.stopped_from_outside ||
                                               tr->was_told_to_end || e.end == UNIT_END_GONE ||
                                               e.error == -ECANCELED || e.error == -ECONNABORTED};
    account_exit(tr, &e);
    switch (e.end) {
    case UNIT_END_EXIT:
        ev.code = e.code;
        ev.detail = e.error ? e.text : NULL;
        if (!e.code && !wanted && task_awaits_readiness(tr))
            ev.detail = "the task exited without sending READY=1";
        /* It has ended with its daemon. No other node would replace it if it failed. */
        ev.lost = e.error == -ECONNABORTED && tr->ctx->alloc->job->type == JOB_SYSTEM;
        break;
    case UNIT_END_SIGNAL:
    case UNIT_END_OOM:
        ev.code = 128 + e.sig;
        ev.sig = e.sig;
        ev.oom = e.end == UNIT_END_OOM;
        ev.detail = ev.oom ? e.text : NULL;
        break;
    case UNIT_END_GONE:
        ev.lost = tr->lost;
        ev.detail = tr->lost ? "the host restarted" : wanted ? NULL : e.text;
        ev.code = wanted && !tr->lost ? 0 : -1;
        break;
    default:
        ev.code = e.code;
        ev.detail = e.text;
    }
    if (e.stopped_from_outside && !wanted && !ev.detail)
        ev.detail = "the unit was stopped from outside";
    task_runner_log(tr, LOGL_INFO, "unit=%s: %s", task_runner_unit(tr).z, e.text);
    hooks_undo(&tr->hooks, false);
    task_runner_forget_unit(tr);
    if (e.end == UNIT_END_GONE) /* nothing to reap: who has its name now is another */
        tr->ended = 0;
    task_runner_event(tr, &ev);
    task_runner_reap_later(tr);
}

int task_runner_watch(struct task_runner *tr, bool attach)
{
    struct units *u = tr->ctx->env->units;
    if (!attach)
        return unit_watch_create(u, task_runner_unit(tr).z, true, on_exit_seen, tr, &tr->watch);
    return unit_watch_attach(u, task_runner_unit(tr).z, true,
                             tr->has_invocation ? tr->invocation_id : NULL, on_exit_seen, tr,
                             &tr->watch);
}

static void on_stopped(void *user, int r, const struct err *err)
{
    struct task_runner *tr = user;
    if (r >= 0 || tr->fsm.state != TFS_STOPPING)
        return; /* the watch tells how it ended */
    task_runner_log(tr, LOGL_WARN, "cannot stop %s: %s", task_runner_unit(tr).z, err->text);
}

void task_runner_abort_start(struct task_runner *tr)
{
    const struct driver *d = driver_find(tr->task->driver);
    if (driver_uses_daemon(d) && tr->attempt)
        (void)units_stop(tr->ctx->env->units, task_runner_unit(tr).z, on_stopped, tr);
}

/* The processes of its unit; 0 where they cannot be read. One of them may be process 1 of the
 * task's PID namespace, from which the kernel keeps the signal. */
static size_t count_processes(const struct task_runner *tr, int sig, enum signal_fate *ret_fate)
{
    char path[40];
    int pid, n = 0;
    size_t count = 0;
    cleanup_buf struct buf b = {0}, procs = {0};
    alloc_context_cgroup(tr->ctx, task_runner_unit(tr).z, &b);
    buf_printf(&b, "/cgroup.procs");
    if (!b.failed)
        proc_read(b.p, PROC_LIST_MAX, &procs);
    for (const char *p = nonull(procs.p); sscanf(p, "%d\n%n", &pid, &n) == 1; p += n, count++) {
        struct signal_probe probe;
        snprintf(path, sizeof(path), "/proc/%d", pid);
        cleanup_fd int dir = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
        signal_probe_take(dir, &probe);
        const enum signal_fate fate = signal_probe_judge(&probe, sig);
        if (fate != SIGNAL_ARRIVES)
            *ret_fate = fate;
    }
    return count;
}

/* systemd signals the main process. Where that is deaf it has no plan for its children either: they
 * are told themselves, and one that is alone need not be waited for. */
static void on_stop_recorded(void *user, int r unused_arg)
{
    struct task_runner *tr = user;
    const struct driver *d = driver_find(tr->task->driver);
    int sig = task_runner_kill_signal(tr);
    enum signal_fate fate = SIGNAL_ARRIVES;
    if (tr->fsm.state != TFS_STOPPING || !tr->attempt)
        return;
    size_t n = driver_is_sandboxed(d) && sig > 0 ? count_processes(tr, sig, &fate) : 0;
    r = units_stop(tr->ctx->env->units, task_runner_unit(tr).z, on_stopped, tr);
    if (r >= 0 && (n > 1 ? fate != SIGNAL_ARRIVES : fate == SIGNAL_IS_DROPPED))
        (void)units_kill(tr->ctx->env->units, task_runner_unit(tr).z,
                         n > 1 ? UNIT_KILL_ALL : UNIT_KILL_MAIN, n > 1 ? sig : SIGKILL, on_stopped,
                         tr);
    if (r < 0 && r != -ENOTCONN)
        log_warn("client", "cannot stop %s: %s", task_runner_unit(tr).z, strerror(-r));
}

static void ignore_answer(void *user unused_arg, int r unused_arg, const struct err *err unused_arg)
{
}

static void send_signal(struct task_runner *tr, int sig)
{
    (void)units_kill(tr->ctx->env->units, task_runner_unit(tr).z, UNIT_KILL_MAIN, sig,
                     ignore_answer, tr);
}

/* Without the record, the next agent would take an exit with 0 for finished work. */
static void on_signal_recorded(void *user, int r)
{
    struct task_runner *tr = user;
    if (r < 0 && tr->unsent_signals &&
        !restart_on_success(tr->ctx->alloc->job->type, tr->task->lifecycle)) {
        char text[128];
        snprintf(text, sizeof(text), "The signal was not sent, because it cannot be recorded: %s",
                 strerror(-r));
        tr->unsent_signals = 0;
        task_emit_event(tr, &(struct task_note){.type = NOTE_DRIVER_MESSAGE, .text = text});
        task_changed(tr);
    }
    for (int sig = 1; sig <= 64; sig++)
        if (tr->unsent_signals & signal_bit(sig) && task_fsm_has_unit(&tr->fsm))
            send_signal(tr, sig);
    tr->unsent_signals = 0;
}

/* A signal that asks the task to end is recorded before it is sent, as a stop is. */
void task_runner_signal(struct task_runner *tr, int sig, const char *why)
{
    char name[24];
    struct task_note n = {.type = NOTE_SIGNALING, .text = why, .detail = signal_name(sig, name)};
    const bool asks_to_end = sig == SIGINT || sig == SIGTERM || sig == task_runner_kill_signal(tr);
    tr->was_told_to_end |= asks_to_end;
    task_emit_event(tr, &n);
    task_changed(tr);
    if (!asks_to_end || sig == SIGKILL) {
        send_signal(tr, sig);
        return;
    }
    tr->unsent_signals |= signal_bit(sig);
    const int r = task_save(tr, on_signal_recorded);
    if (r < 0)
        on_signal_recorded(tr, r);
}

/* An obeyed SIGTERM leaves nothing behind that could be read after an agent restart, so that the
 * stop was wanted is on disk before systemd hears of it. */
void task_runner_stop_unit(struct task_runner *tr)
{
    tr->stop_requested = true;
    task_usage_sample(tr);
    if (task_save(tr, on_stop_recorded) < 0)
        on_stop_recorded(tr, 0);
}
