// SPDX-License-Identifier: Apache-2.0
/* `alloc exec`: a command beside a running task, as a unit of its own in the allocation's slice,
 * with the task's user, environment, limits and sandbox. All output goes before the exit code; with
 * the caller, or the task, goes the unit. */
#include "client/session/exec_session.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>

#include "base/log.h"
#include "client/task/attempt.h"
#include "client/session/exec_streams.h"
#include "client/session/namespaces.h"
#include "drivers/limits.h"
#include "drivers/traits.h"

#define RETRY_MS 20 /* until a task that has just been started is in its sandbox */
#define RETRIES 250

struct exec_session {
    struct list node; /* client.sessions */
    struct client_env *env;
    struct task_runner *tr;
    struct rpc_stream *to;
    struct exec_streams *streams;
    struct arena *arena; /* cmd */
    struct strs cmd;
    bool tty, exited;
    bool own;              /* the agent's: nobody asked for it */
    int launcher_end;      /* of the socket, until the unit has it */
    struct unit_name name; /* "" until systemd was asked */
    struct unit_watch *watch;
    struct unit_exit ex;
    struct client_timer *timer;
    struct slot *slot; /* Only the agent's own sessions have one. */
    unsigned tries;
};

/* ---- the end ---- */

static void ignore_answer(void *user unused_arg, int r unused_arg, const struct err *err unused_arg)
{
}

static void close_launcher_end(struct exec_session *s)
{
    cleanup_fd int fd = take_fd(&s->launcher_end);
    (void)fd;
}

/* Whatever is left of the command is stopped. */
static void session_free(struct exec_session *s)
{
    list_del(&s->node);
    units_cancel(s->env->units, s);
    s->watch = unit_watch_free(s->watch);
    if (!s->name.z[0])
        slot_release(s->slot);
    else if (s->slot)
        slot_release_after_unit(s->slot, s->name.z);
    else
        (void)units_reap(s->env->units, s->name.z, ignore_answer, s->env);
    s->timer = env_timer_free(s->timer);
    s->streams = exec_streams_free(s->streams);
    close_launcher_end(s);
    arena_free(s->arena);
    free(s);
}

static void end_with(struct exec_session *s, const struct err *err)
{
    struct rpc_stream *to = s->to;
    task_runner_log(s->tr, s->own ? LOGL_DEBUG : LOGL_INFO, "unit=%s: exec session ended: %s",
                    s->name.z, err ? err->text : s->ex.text);
    session_free(s);
    to->end(to, err);
}

/* As a shell reports it. */
static int exit_code(const struct unit_exit *ex)
{
    if (ex->end == UNIT_END_SETUP)
        return ex->code == LAUNCH_EXIT_NOT_FOUND ? 127 : 126;
    return ex->end == UNIT_END_EXIT ? ex->code : 128 + ex->sig;
}

/* Exit and end of the output come in any order; both lead here. */
static void end_if_done(void *user)
{
    struct exec_session *s = user;
    struct err err;
    if (!s->exited || !exec_streams_at_end(s->streams))
        return;
    if (s->ex.end == UNIT_END_GONE || !exec_streams_collect(s->streams)) {
        err_set(&err, -EIO, "%s", s->ex.text);
        end_with(s, &err);
        return;
    }
    struct exec_result result = {.exit_code = exit_code(&s->ex)};
    (void)exec_streams_send(s->to, &(struct exec_frame){.exited = true, .result = &result});
    end_with(s, NULL);
}

/* What the command left running would keep the streams open. */
static void on_exit_seen(void *user, const struct unit_exit *ex,
                         const struct unit_state *state unused_arg)
{
    struct exec_session *s = user;
    s->watch = unit_watch_free(s->watch);
    s->exited = true;
    s->ex = *ex;
    (void)exec_streams_collect(s->streams);
    (void)units_kill(s->env->units, s->name.z, UNIT_KILL_ALL, SIGKILL, ignore_answer, s->env);
    end_if_done(s);
}

/* ---- the unit ---- */

static void on_started(void *user, int r, const struct unit_state *state unused_arg,
                       const struct err *err)
{
    if (r < 0)
        end_with(user, err);
}

/* What full-screen programs ask for, where the job does not say. */
static int add_term(struct attempt *at)
{
    size_t n = 0;
    const char *const *env = at->unit.launch.env;
    for (; env && env[n]; n++)
        if (has_prefix(env[n], "TERM="))
            return 0;
    const char **more = arena_array(at->a, const char *, n + 2);
    if (!more)
        return -ENOMEM;
    if (n)
        memcpy(more, env, n * sizeof(*more));
    more[n] = "TERM=xterm";
    at->unit.launch.env = more;
    return 0;
}

static int ask_for_unit(struct exec_session *s, struct attempt *at, struct err *err)
{
    struct unit_spec *spec = &at->unit.spec;
    at->unit.launch.session = true;
    at->unit.launch.terminal = s->tty;
    int r = s->tty ? add_term(at) : 0;
    if (r == 0)
        r = launch_memfd(&at->unit.launch, err, &at->stdin_fd);
    if (r == 0)
        r = attempt_complete(s->tr, at, err);
    if (r == 0)
        r = unit_watch_create(s->env->units, at->name.z, true, on_exit_seen, s, &s->watch);
    if (r < 0)
        return r;
    spec->stdout_fd = s->launcher_end;
    spec->kill_signal = SIGHUP;
    spec->main_first = false; /* a shell's commands hear of the hangup, too */
    /* When the allocation reaches its memory limit, the kernel ends this before any task. */
    spec->set_oom_score_adjust = true;
    spec->oom_score_adjust = OOM_SCORE_FIRST_VICTIM;
    s->name = at->name;
    return units_start(s->env->units, spec, on_started, s, err);
}

static struct unit_name unit_of(const struct exec_session *s)
{
    char label[300];
    struct uuid random;
    uint32_t nonce;
    uuid_random(&random);
    memcpy(&nonce, random.b, sizeof(nonce));
    snprintf(label, sizeof(label), EXEC_UNIT_PREFIX "%s", s->tr->task->name);
    return unit_name_service(&s->tr->ctx->id, str_of(label), nonce);
}

static void start(struct exec_session *s)
{
    const struct driver *d = driver_find(s->tr->task->driver);
    struct err err = {0};
    struct attempt at = {.a = arena_new(0),
                         .stdin_fd = -1,
                         .terminal = s->tty,
                         .is_script = s->own,
                         .name = unit_of(s),
                         .slice = unit_name_slice(&s->tr->ctx->id)};
    int r = at.a ? attempt_translate(s->tr, &at, d->session, &s->cmd, &err) : -ENOMEM;
    if (r == 0)
        r = ask_for_unit(s, &at, &err);
    attempt_free(&at);
    close_launcher_end(s);
    if (r < 0 && isempty(err.text))
        err_errno(&err, r, "cannot start the command");
    if (r < 0)
        end_with(s, &err);
}

/* ---- into the task's sandbox ---- */

static void ask_for_task(struct exec_session *s);

static void on_timer(void *user)
{
    ask_for_task(user);
}

/* The answers of systemd for many sessions arrive together. */
static void start_in_turn(void *user)
{
    struct exec_session *s = user;
    if (env_loop_is_behind(s->env))
        env_timer_start(s->timer, start_in_turn, 1);
    else
        start(s);
}

static void on_task_state(void *user, int r, const struct unit_state *state,
                          const struct err *err unused_arg)
{
    struct exec_session *s = user;
    struct unit_name unit = task_runner_unit(s->tr);
    if (r >= 0)
        r = namespaces_send(exec_streams_socket(s->streams), state->main_pid, unit.z);
    if (r == -EAGAIN && s->tries++ < RETRIES) {
        env_timer_start(s->timer, on_timer, RETRY_MS);
    } else if (r < 0) {
        struct err text;
        err_set(&text, r, "task \"%s\" is not running.", s->tr->task->name);
        end_with(s, &text);
    } else {
        start_in_turn(s);
    }
}

static void ask_for_task(struct exec_session *s)
{
    int r = units_get(s->env->units, task_runner_unit(s->tr).z, on_task_state, s);
    if (r < 0)
        on_task_state(s, r, NULL, NULL);
}

static void enter(struct exec_session *s)
{
    const struct driver *d = driver_find(s->tr->task->driver);
    if (driver_is_sandboxed(d))
        ask_for_task(s);
    else
        start(s);
}

/* ---- the call ---- */

static int on_input(struct rpc_stream *to, const void *p, size_t n)
{
    const struct exec_session *s = to->producer;
    return exec_streams_input(s->streams, p, n);
}

static void on_resume(struct rpc_stream *to)
{
    const struct exec_session *s = to->producer;
    exec_streams_resume(s->streams);
}

static void on_cancel(struct rpc_stream *to)
{
    session_free(to->producer);
}

static int copy_command(struct exec_session *s, const struct strs *cmd)
{
    int r = s->arena ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < cmd->n; i++)
        r = strs_add(s->arena, &s->cmd, arena_strdup(s->arena, cmd->items[i]));
    return r;
}

static struct exec_session *session_new(struct task_runner *tr, const struct strs *cmd, bool tty,
                                        struct rpc_stream *to)
{
    struct exec_session *s = calloc(1, sizeof(*s));
    if (!s)
        return NULL;
    *s = (struct exec_session){.env = tr->ctx->env, .tr = tr, .to = to, .tty = tty};
    s->arena = arena_new(0);
    s->timer = env_timer_new(s->env, s);
    s->streams = exec_streams_new(s->env->loop, to, end_if_done, s, &s->launcher_end);
    list_add_tail(&s->env->sessions, &s->node);
    if (!s->timer || !s->streams || copy_command(s, cmd) < 0) {
        session_free(s);
        return NULL;
    }
    to->producer = s;
    to->input = on_input;
    to->resume = on_resume;
    to->cancel = on_cancel;
    return s;
}

/* The task's runner, or NULL after failing the call. Texts are Nomad's. */
static struct task_runner *find_task(const struct allocs *all, struct rpc_call *call)
{
    const struct alloc_exec_args *args = call->args;
    struct alloc_runner *ar = allocs_find(all, &args->alloc_id);
    struct task_runner *tr = ar ? alloc_context_task(&ar->ctx, nonull(args->task)) : NULL;
    if (all->env->config.settings->disable_remote_exec)
        rpc_fail(call, 403, "Permission denied");
    else if (!ar)
        rpc_fail(call, 404, "Unknown allocation \"%s\"", UUID_Z(&args->alloc_id));
    else if (!isempty(args->job_id) && !streq(args->job_id, ar->ctx.alloc->job_id))
        rpc_fail(call, 400, "job %s does not have allocation %s", args->job_id,
                 UUID_Z(&args->alloc_id));
    else if (isempty(args->task))
        rpc_fail(call, 400, "must provide task name");
    else if (args->cmd.n == 0 && isempty(args->action))
        rpc_fail(call, 400, "command is not present");
    else if (!tr)
        rpc_fail(call, 400, "unknown task name \"%s\"", args->task);
    else if (tr->status.head.started_at == 0)
        rpc_fail(call, 404, "task \"%s\" not started yet.", args->task);
    else if (tr->fsm.state != TFS_RUNNING || !tr->attempt)
        rpc_fail(call, 404, "task \"%s\" is not running.", args->task);
    else
        return tr;
    return NULL;
}

/* Its command becomes the call's. False: the call has failed. */
static bool take_action(struct rpc_call *call, const struct task *t)
{
    struct alloc_exec_args *args = call->args;
    OBJS_FOR (const struct action, x, t->actions) {
        if (!streq(x->name, args->action) || isempty(x->command))
            continue;
        args->cmd = (struct strs){0};
        int r = strs_add(call->arena, &args->cmd, x->command);
        for (size_t i = 0; r == 0 && i < x->args.n; i++)
            r = strs_add(call->arena, &args->cmd, x->args.items[i]);
        if (r < 0)
            rpc_fail(call, 500, "out of memory");
        return r == 0;
    }
    rpc_fail(call, 400, "action %s not found in task %s", args->action, t->name);
    return false;
}

void exec_session_open(const struct allocs *all, struct rpc_call *call, struct rpc_stream *stream)
{
    const struct alloc_exec_args *args = call->args;
    struct task_runner *tr = find_task(all, call);
    if (!tr || (!isempty(args->action) && !take_action(call, tr->task)))
        return;
    struct exec_session *s = session_new(tr, &args->cmd, args->tty, stream);
    if (!s) {
        rpc_fail(call, 500, "out of memory");
        return;
    }
    task_runner_log(tr, LOGL_INFO, "exec session: %s%s", args->cmd.items[0],
                    args->tty ? " (with a terminal)" : "");
    rpc_finish(call);
    enter(s);
}

/* A task may have thousands of scripts that are due at once. */
static void on_own_turn(void *user)
{
    struct exec_session *s = user;
    if (env_loop_is_behind(s->env))
        env_timer_start(s->timer, on_own_turn, 1);
    else
        enter(s);
}

int exec_session_run(struct task_runner *tr, const struct strs *cmd, struct slot *slot,
                     struct rpc_stream *to)
{
    struct exec_session *s = session_new(tr, cmd, false, to);
    if (!s)
        return -ENOMEM;
    s->own = true;
    s->slot = slot;
    env_timer_start(s->timer, on_own_turn, 0);
    return 0;
}

/* ---- the task's end ---- */

/* at_once: none refers to the runner afterwards. */
static void end_sessions(struct task_runner *tr, bool at_once)
{
    struct err err;
    err_set(&err, -ESRCH, "task \"%s\" has ended", tr->task->name);
    list_for_each_safe (it, &tr->ctx->env->sessions) {
        struct exec_session *s = list_item(it, struct exec_session, node);
        if (s->tr != tr)
            continue;
        if (at_once || !s->name.z[0])
            end_with(s, &err);
        else
            (void)units_stop(s->env->units, s->name.z, ignore_answer, s->env);
    }
}

static int end_now(void *of, struct err *err unused_arg)
{
    end_sessions(of, false);
    return 0;
}

static void leave(void *of)
{
    end_sessions(of, true);
}

const struct hook hook_sessions = {
    .name = "sessions", .per_attempt = true, .undo = end_now, .release = leave};
