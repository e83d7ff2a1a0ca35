// SPDX-License-Identifier: Apache-2.0
#include "client/task/task_readiness.h"

#include <errno.h>

#include "base/text.h"
#include "client/task/notify_socket.h"

/* The report is polled if the kernel has no inotify watch left. */
#define POLL_INTERVAL (250 * NSEC_MSEC)
#define STATUS_RETRY_INTERVAL (5 * NSEC_SEC)
#define DRAIN_TIMEOUT (30 * NSEC_SEC)

struct readiness {
    struct notify_socket socket;
    struct client_timer *timer;
    nsec_t since; /* The monotonic time at which the process started. */
    /* The process has exited before its READY=1 was seen, which may still be on its way. */
    bool has_exited;
    nsec_t drain_until; /* The exit is held back at most until then. It is 0 afterwards. */
};

static struct readiness *readiness_of(const struct task_runner *tr)
{
    return hooks_state(&tr->hooks, &hook_readiness);
}

/* ---- following the report ---- */

/* Keeps the previous text, and returns false, while the secrets that it may quote are unknown. */
static bool show_status(struct task_runner *tr, struct notify_report *report)
{
    cleanup_buf struct buf text = {0};
    if (*report->status && !task_runner_redact_output(tr, report->status))
        return false;
    blank_control_characters(report->status);
    utf8_add_clean(&text, str_of(report->status));
    if (task_status_set_text(&tr->status, text.p))
        task_changed(tr);
    return true;
}

static nsec_t ready_deadline(const struct task_runner *tr, const struct notify_report *report)
{
    const nsec_t timeout = task_systemd(tr->task)->ready_timeout, since = readiness_of(tr)->since;
    if (timeout <= 0 || !task_awaits_readiness(tr) || (report->flags & NOTIFY_READY))
        return INT64_MAX;
    return MAX(since + MIN(timeout, INT64_MAX - since), report->extended_until);
}

/* Leaves `out` empty if the task has not failed. */
static void describe_failure(const struct task_runner *tr, const struct notify_report *report,
                             struct buf *out)
{
    if (report->flags & NOTIFY_WATCHDOG_TRIGGERED) {
        buf_addz(out, "watchdog: the task sent WATCHDOG=trigger");
    } else if (report->flags & NOTIFY_WATCHDOG_MISSED) {
        buf_addz(out, "watchdog: the task sent no WATCHDOG=1 for ");
        duration_format(out, report->watchdog);
    } else if (now_mono() < ready_deadline(tr, report)) {
        return;
    } else if (report->flags & NOTIFY_SERVED) {
        buf_addz(out, "the task sent no READY=1 within its ready_timeout of ");
        duration_format(out, task_systemd(tr->task)->ready_timeout);
    } else {
        buf_addz(out, "nothing receives the task's READY=1; run `systemctl restart " RELAY_UNIT
                      "` on the node");
    }
}

static void apply_ready(struct task_runner *tr, const struct notify_report *report)
{
    if (!(report->flags & NOTIFY_READY) || !task_awaits_readiness(tr))
        return;
    tr->keeps_services &= tr->fsm.triggered;
    task_runner_event(tr, &(struct task_fsm_event){.type = TFE_READY});
}

/* Returns false while the relay may still have messages of the exited process. */
static bool resume_exit(struct task_runner *tr, const struct notify_report *report)
{
    struct readiness *s = readiness_of(tr);
    if (!(report->flags & (NOTIFY_READY | NOTIFY_DRAINED)) && now_mono() < s->drain_until) {
        notify_socket_send_end(&s->socket, tr);
        return false;
    }
    apply_ready(tr, report);
    if (task_runner_watch(tr, true) < 0)
        return false;
    s->drain_until = 0;
    return true;
}

static void check_report(void *owner)
{
    struct task_runner *tr = owner;
    struct readiness *s = readiness_of(tr);
    struct notify_report report = notify_socket_read(&s->socket);
    cleanup_buf struct buf failure = {0};
    const bool is_shown = show_status(tr, &report);
    if (s->drain_until && !resume_exit(tr, &report))
        env_timer_start(s->timer, check_report, POLL_INTERVAL / NSEC_MSEC);
    if (s->has_exited || tr->fsm.state != TFS_RUNNING)
        return;
    const nsec_t now = now_mono();
    const nsec_t next_poll = !s->socket.watch ? now + POLL_INTERVAL
                             : is_shown       ? INT64_MAX
                                              : now + STATUS_RETRY_INTERVAL;
    const nsec_t next = MIN(ready_deadline(tr, &report), next_poll);
    if (next < INT64_MAX)
        env_timer_start(s->timer, check_report, (uint64_t)(MAX(next - now, 0) / NSEC_MSEC) + 1);
    describe_failure(tr, &report, &failure);
    if (failure.n) {
        const struct task_note note = {.type = NOTE_RESTART_SIGNAL, .text = failure.p};
        task_runner_event(
            tr, &(struct task_fsm_event){.type = TFE_RESTART, .by_policy = true, .note = &note});
    } else {
        apply_ready(tr, &report);
    }
}

static bool delays_exit(void *owner)
{
    struct task_runner *tr = owner;
    struct readiness *s = readiness_of(tr);
    if (!s || s->has_exited || tr->fsm.state != TFS_RUNNING || !task_awaits_readiness(tr))
        return false;
    s->has_exited = true;
    s->drain_until = now_mono() + DRAIN_TIMEOUT;
    env_timer_start(s->timer, check_report, 0);
    return true;
}

/* ---- the hook ---- */

/* A new state finds the socket that an earlier agent has left. Returns NULL for a task without
 * sd_notify, or if memory is short. */
static struct readiness *load_readiness(struct task_runner *tr)
{
    struct readiness *s = readiness_of(tr);
    if (s || !task_systemd(tr->task)->notify)
        return s;
    struct client_timer *timer = env_timer_new(tr->ctx->env, tr);
    s = timer ? hooks_make_state(&tr->hooks, &hook_readiness, sizeof(*s)) : NULL;
    if (!s) {
        env_timer_free(timer);
        return NULL;
    }
    s->timer = timer;
    notify_socket_find(&s->socket, tr);
    return s;
}

static int begin_readiness(void *owner, struct hook_failure *f)
{
    struct task_runner *tr = owner;
    struct readiness *s = load_readiness(tr);
    if (!s)
        return task_systemd(tr->task)->notify ? -ENOMEM : 0;
    (void)task_status_set_text(&tr->status, NULL);
    notify_socket_remove(&s->socket, tr);
    return notify_socket_create(&s->socket, tr, &f->err);
}

static void follow_process(void *owner)
{
    struct task_runner *tr = owner;
    struct readiness *s = load_readiness(tr);
    if (!s)
        return;
    const nsec_t age = tr->fsm.state == TFS_STARTING ? 0 : now_wall() - tr->status.head.started_at;
    s->since = MAX(now_mono() - MAX(age, 0), 0);
    notify_socket_watch(&s->socket, tr, check_report);
    env_timer_start(s->timer, check_report, 0);
}

static void release_readiness(void *owner)
{
    struct task_runner *tr = owner;
    struct readiness *s = readiness_of(tr);
    if (!s)
        return;
    notify_socket_unwatch(&s->socket);
    env_timer_free(s->timer);
    hooks_drop_state(&tr->hooks, &hook_readiness);
}

static int undo_readiness(void *owner, struct err *err unused_arg)
{
    struct task_runner *tr = owner;
    struct readiness *s = load_readiness(tr);
    if (!s)
        return 0;
    struct notify_report last = notify_socket_read(&s->socket);
    if (*last.status)
        (void)show_status(tr, &last);
    apply_ready(tr, &last);
    tr->keeps_services &= tr->fsm.triggered;
    notify_socket_remove(&s->socket, tr);
    release_readiness(tr);
    return 0;
}

const struct hook hook_readiness = {.name = "readiness",
                                    .per_attempt = true,
                                    .may_have_begun = true,
                                    .begin = begin_readiness,
                                    .started = follow_process,
                                    .delays_exit = delays_exit,
                                    .undo = undo_readiness,
                                    .release = release_readiness};
