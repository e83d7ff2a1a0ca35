// SPDX-License-Identifier: Apache-2.0
/* A step: a task's output goes to the log relay. */
#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "client/env/user.h"
#include "client/task/task_runner.h"
#include "systemd/relay_unit.h"

#define AGAIN_MS 200
#define TRIES_MAX 20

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
        tr->streams[i] = stream.write_fd;
    return r;
}

static void close_streams(void *of)
{
    struct task_runner *tr = of;
    for (size_t i = 0; i < ARRAY_LEN(tr->streams); i++) {
        if (tr->streams[i] >= 0)
            close(tr->streams[i]);
        tr->streams[i] = -1;
    }
}

static int give_streams(struct task_runner *tr, struct step_failure *f)
{
    struct user_ids user;
    int r = task_runner_user_ids(tr, &user, &f->err);
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(tr->streams); i++)
        r = give_stream(tr, &user, i, &f->err);
    f->note = NOTE_DRIVER_FAILURE;
    f->final = task_error_is_final(r);
    if (r < 0)
        close_streams(tr);
    return r;
}

/* The relay's socket may not be there yet, which is no fault of the task's. */
static bool is_tried_again(struct task_runner *tr, int r);

static void on_again(void *user)
{
    struct task_runner *tr = user;
    struct step_failure f = {0};
    if (!units_is_up(tr->home->env->units)) { /* who would start the relay? */
        env_timer_start(tr->stream_timer, on_again, AGAIN_MS);
        return;
    }
    int r = give_streams(tr, &f);
    if (!is_tried_again(tr, r))
        steps_went(&tr->steps, r, &f);
}

static bool is_tried_again(struct task_runner *tr, int r)
{
    if ((r != -ENOTCONN && r != -ECONNRESET) || tr->stream_tries >= TRIES_MAX)
        return false;
    if (!tr->stream_timer)
        tr->stream_timer = env_timer_new(tr->home->env, tr);
    if (!tr->stream_timer)
        return false;
    tr->stream_tries++;
    tr->home->env->ops->ask_relay(tr->home->env);
    env_timer_start(tr->stream_timer, on_again, AGAIN_MS);
    return true;
}

static int begin(void *of, struct step_failure *f)
{
    struct task_runner *tr = of;
    if (tr->task->logs && tr->task->logs->disabled)
        return 0;
    tr->stream_tries = 0;
    int r = give_streams(tr, f);
    return is_tried_again(tr, r) ? STEP_WAITS : r;
}

static void forget(void *of)
{
    struct task_runner *tr = of;
    tr->stream_timer = env_timer_free(tr->stream_timer);
    close_streams(tr);
}

static int undo(void *of, struct err *err unused_arg)
{
    forget(of);
    return 0;
}

/* The unit has them once it runs. */
const struct step step_logs = {.name = "logs",
                               .each = true,
                               .begin = begin,
                               .cancel = forget,
                               .started = close_streams,
                               .undo = undo,
                               .leave = forget};
