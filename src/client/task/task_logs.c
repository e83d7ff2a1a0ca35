// SPDX-License-Identifier: Apache-2.0
/* The logs hook. It connects a task's stdout and stderr to the log relay. */
#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "client/env/user.h"
#include "client/task/task_runner.h"
#include "systemd/relay_unit.h"

#define AGAIN_MS 200
#define TRIES_MAX 20

/* The hook has this state from its beginning until the unit has the streams. */
struct task_logs {
    int streams[2]; /* -1 until they are registered with the relay. */
    struct client_timer *timer;
    unsigned tries;
};

static struct task_logs *logs_of(const struct task_runner *tr)
{
    return steps_state(&tr->steps, &step_logs);
}

int task_logs_stream(const struct task_runner *tr, size_t index)
{
    const struct task_logs *logs = logs_of(tr);
    return logs ? logs->streams[index] : -1;
}

static int give_stream(struct task_runner *tr, const struct user_ids *user, size_t i,
                       struct err *err)
{
    static const char *const names[] = {"stdout", "stderr"};
    const struct log_config *l = tr->task->logs;
    char dir[4200], prefix[300], run[512];
    snprintf(dir, sizeof(dir), "%s/alloc/logs", tr->home->dir.path);
    snprintf(prefix, sizeof(prefix), "%s.%s", tr->task->name, names[i]);
    snprintf(run, sizeof(run), "%s/fifo", tr->home->env->config.run_dir);
    struct relay_stream_spec s = {
        .dir = run,
        .target_dir = dir,
        .prefix = prefix,
        .max_files = l && l->max_files > 0 ? (unsigned)l->max_files : 10,
        .max_file_size = (uint64_t)(l && l->max_file_size_mb > 0 ? l->max_file_size_mb : 10) << 20,
        .uid = user->uid,
        .gid = user->gid,
    };
    struct relay_stream stream;
    int r = relay_stream_register(&s, err, &stream);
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

static int give_streams(struct task_runner *tr, struct step_failure *f)
{
    struct task_logs *logs = logs_of(tr);
    struct user_ids user;
    int r = task_runner_user_ids(tr, &user, &f->err);
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(logs->streams); i++)
        r = give_stream(tr, &user, i, &f->err);
    f->note = NOTE_DRIVER_FAILURE;
    f->final = task_error_is_final(r);
    if (r < 0)
        close_streams(logs);
    return r;
}

/* Schedules a retry if the relay's socket does not exist yet, and returns whether it did. */
static bool is_tried_again(struct task_runner *tr, int r);

static void on_again(void *user)
{
    struct task_runner *tr = user;
    struct step_failure f = {0};
    if (!units_is_up(tr->home->env->units)) { /* Only systemd can start the relay. */
        env_timer_start(logs_of(tr)->timer, on_again, AGAIN_MS);
        return;
    }
    int r = give_streams(tr, &f);
    if (!is_tried_again(tr, r))
        steps_went(&tr->steps, r, &f);
}

static bool is_tried_again(struct task_runner *tr, int r)
{
    struct task_logs *logs = logs_of(tr);
    if ((r != -ENOTCONN && r != -ECONNRESET) || logs->tries >= TRIES_MAX)
        return false;
    if (!logs->timer)
        logs->timer = env_timer_new(tr->home->env, tr);
    if (!logs->timer)
        return false;
    logs->tries++;
    tr->home->env->ops->ask_relay(tr->home->env);
    env_timer_start(logs->timer, on_again, AGAIN_MS);
    return true;
}

static void forget(void *of)
{
    struct task_runner *tr = of;
    struct task_logs *logs = logs_of(tr);
    if (!logs)
        return;
    env_timer_free(logs->timer);
    close_streams(logs);
    steps_drop_state(&tr->steps, &step_logs);
}

static int begin(void *of, struct step_failure *f)
{
    struct task_runner *tr = of;
    if (tr->task->logs && tr->task->logs->disabled)
        return 0;
    forget(tr);
    struct task_logs *logs = steps_make_state(&tr->steps, &step_logs, sizeof(*logs));
    if (!logs)
        return -ENOMEM;
    logs->streams[0] = logs->streams[1] = -1;
    int r = give_streams(tr, f);
    return is_tried_again(tr, r) ? STEP_WAITS : r;
}

static int undo(void *of, struct err *err unused_arg)
{
    forget(of);
    return 0;
}

/* Once the unit runs, it has its own copies of the streams. */
const struct step step_logs = {.name = "logs",
                               .each = true,
                               .begin = begin,
                               .cancel = forget,
                               .started = forget,
                               .undo = undo,
                               .leave = forget};
