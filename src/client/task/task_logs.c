// SPDX-License-Identifier: Apache-2.0
/* The logs hook. It connects a task's stdout and stderr to the log relay. */
#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "client/env/user.h"
#include "client/task/task_journal.h"
#include "client/task/task_runner.h"
#include "systemd/relay_unit.h"

#define RETRY_MS 200
#define TRIES_MAX 20

/* The hook has this state from its beginning until the unit has the streams. */
struct task_logs {
    int streams[2]; /* -1 until they are registered with the relay. */
    struct client_timer *timer;
    unsigned tries;
};

static struct task_logs *logs_of(const struct task_runner *tr)
{
    return hooks_state(&tr->hooks, &hook_logs);
}

int task_logs_stream(const struct task_runner *tr, size_t index)
{
    const struct task_logs *logs = logs_of(tr);
    return logs ? logs->streams[index] : -1;
}

static struct journal_options journal_options_of(struct task_runner *tr, const char *stream,
                                                 struct buf *fields)
{
    const struct client_settings *s = tr->ctx->env->config.settings;
    const uint64_t task = hash_bytes(tr->task->name, strlen(tr->task->name),
                                     hash_bytes(&tr->ctx->id, sizeof(tr->ctx->id), 0));
    task_journal_add_fields(tr->ctx, tr, task_runner_unit_of(tr, task_runner_next_attempt(tr)).z,
                            fields);
    buf_printf(fields, "NOMAD_STREAM=%s\n", stream);
    return (struct journal_options){buf_str(fields), task, (uint64_t)s->journal.rate_limit_burst,
                                    (uint64_t)(s->journal.rate_limit_interval / NSEC_MSEC)};
}

static int register_stream(struct task_runner *tr, const struct user_ids *user, size_t i,
                           struct err *err)
{
    static const char *const names[] = {"stdout", "stderr"};
    const struct log_config *l = tr->task->logs;
    char dir[4200], prefix[300];
    snprintf(dir, sizeof(dir), "%s/alloc/logs", tr->ctx->dir.path);
    snprintf(prefix, sizeof(prefix), "%s.%s", tr->task->name, names[i]);
    struct relay_stream_spec s = {
        .dir = tr->ctx->env->relay_dir,
        .target_dir = dir,
        .prefix = prefix,
        .max_files = l && l->max_files > 0 ? (unsigned)l->max_files : 10,
        .max_file_size = (uint64_t)(l && l->max_file_size_mb > 0 ? l->max_file_size_mb : 10) << 20,
        .uid = user->uid,
        .gid = user->gid,
    };
    struct relay_stream stream;
    cleanup_buf struct buf fields = {0};
    if (task_journal_has_output(tr))
        s.journal = journal_options_of(tr, names[i], &fields);
    int r = fields.failed ? -ENOMEM : relay_stream_register(&s, err, &stream);
    if (r == 0)
        logs_of(tr)->streams[i] = stream.write_fd;
    return r;
}

static void close_streams(struct task_logs *logs)
{
    for (size_t i = 0; i < ARRAY_LEN(logs->streams); i++) {
        if (logs->streams[i] >= 0)
            close(logs->streams[i]);
        logs->streams[i] = -1;
    }
}

static int register_streams(struct task_runner *tr, struct hook_failure *f)
{
    struct task_logs *logs = logs_of(tr);
    struct user_ids user;
    int r = task_runner_user_ids(tr, &user, &f->err);
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(logs->streams); i++)
        r = register_stream(tr, &user, i, &f->err);
    f->note = NOTE_DRIVER_FAILURE;
    f->final = task_error_is_final(r);
    if (r < 0)
        close_streams(logs);
    return r;
}

void task_logs_rename_unit(struct task_runner *tr)
{
    struct task_logs *logs = logs_of(tr);
    struct hook_failure f = {0};
    if (!logs || !task_journal_has_output(tr))
        return;
    struct task_logs old = *logs;
    logs->streams[0] = logs->streams[1] = -1;
    if (register_streams(tr, &f) < 0)
        *logs = old;
    else
        close_streams(&old);
}

/* Schedules a retry if the relay's socket does not exist yet, and returns whether it did. */
static bool schedule_retry(struct task_runner *tr, int r);

static void on_retry_timer(void *user)
{
    struct task_runner *tr = user;
    struct hook_failure f = {0};
    if (!units_is_up(tr->ctx->env->units)) { /* Only systemd can start the relay. */
        env_timer_start(logs_of(tr)->timer, on_retry_timer, RETRY_MS);
        return;
    }
    int r = register_streams(tr, &f);
    if (!schedule_retry(tr, r))
        hooks_complete(&tr->hooks, r, &f);
}

static bool schedule_retry(struct task_runner *tr, int r)
{
    struct task_logs *logs = logs_of(tr);
    if ((r != -ENOTCONN && r != -ECONNRESET) || logs->tries >= TRIES_MAX)
        return false;
    if (!logs->timer)
        logs->timer = env_timer_new(tr->ctx->env, tr);
    if (!logs->timer)
        return false;
    logs->tries++;
    tr->ctx->env->ops->request_relay(tr->ctx->env);
    env_timer_start(logs->timer, on_retry_timer, RETRY_MS);
    return true;
}

static void release_logs(void *owner)
{
    struct task_runner *tr = owner;
    struct task_logs *logs = logs_of(tr);
    if (!logs)
        return;
    env_timer_free(logs->timer);
    close_streams(logs);
    hooks_drop_state(&tr->hooks, &hook_logs);
}

static int begin_logs(void *owner, struct hook_failure *f)
{
    struct task_runner *tr = owner;
    if (tr->task->logs && tr->task->logs->disabled)
        return 0;
    release_logs(tr);
    struct task_logs *logs = hooks_make_state(&tr->hooks, &hook_logs, sizeof(*logs));
    if (!logs)
        return -ENOMEM;
    logs->streams[0] = logs->streams[1] = -1;
    int r = register_streams(tr, f);
    return schedule_retry(tr, r) ? HOOK_WAITS : r;
}

static int undo_logs(void *owner, struct err *err unused_arg)
{
    release_logs(owner);
    return 0;
}

/* Once the unit runs, it has its own copies of the streams. */
const struct hook hook_logs = {.name = "logs",
                               .per_attempt = true,
                               .begin = begin_logs,
                               .cancel = release_logs,
                               .started = release_logs,
                               .undo = undo_logs,
                               .release = release_logs};
