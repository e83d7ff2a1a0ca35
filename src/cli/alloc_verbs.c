// SPDX-License-Identifier: Apache-2.0
/* alloc logs, stop, restart, signal. */
#include <errno.h>

#include "cli/log_cursor.h"
#include "cli/stream_follow.h"
#include "cli/job_children.h"
#include "cli/verbs.h"
#include "rpc/messages_alloc.h"
#include "rpc/messages_launch.h"
#include "rpc/messages_stub.h"

int pick_task(struct cli *c, const struct allocation *a, const char *name, const char **ret)
{
    const struct task_group *g = a->job ? job_find_group(a->job, a->task_group) : NULL;
    if (!g)
        return fail(c, "Could not find group \"%s\" of the allocation's job",
                    nonull(a->task_group));
    if (name && group_find_task(g, name)) {
        *ret = name;
        return 0;
    }
    cleanup_buf struct buf names = {0};
    OBJS_FOR (struct task, t, g->tasks)
        buf_printf(&names, "\n  * %s", t->name);
    const char *list = nonull(names.p);
    if (name)
        return fail(c, "Failed to validate task: Could not find task named: %s, found:%s", name,
                    list);
    if (g->tasks.n != 1)
        return fail(
            c,
            "Failed to validate task: Allocation \"%s\" is running the following tasks:%s\n\n"
            "Please specify the task.",
            id_short(c, &a->id), list);
    *ret = ((struct task *)g->tasks.items[0])->name;
    return 0;
}

static int allocs_of(struct cli *c, const char *job_id, struct objs *ret)
{
    const char *path = arena_printf(c->arena, "/v1/job/%s/allocations", url_escape(c, job_id));
    return api_get_list(c, &alloc_stub_schema, path, ret) ? fail_api(c, "fetching allocations") : 0;
}

static int allocs_of_last_run(struct cli *c, const char *job_id, struct objs *ret)
{
    struct objs children;
    int r = fetch_children(c, job_id, &children);
    for (size_t i = 0; r == 0 && i < children.n && !ret->n; i++)
        r = allocs_of(c, ((const struct job_stub *)children.items[i])->id, ret);
    newest_first(ret, struct alloc_stub);
    return r;
}

int alloc_of_job(struct cli *c, const char *job_id, struct allocation **ret)
{
    return alloc_of_group(c, job_id, flag_text(c, "group"), ret);
}

int alloc_of_group(struct cli *c, const char *job_id, const char *group, struct allocation **ret)
{
    struct objs l = {0};
    const struct job_stub *job = NULL;
    const struct alloc_stub *best = NULL;
    int r = streq(c->ns, "*") ? 0 : allocs_of(c, job_id, &l); /* a purged job's are still there */
    if (r == 0 && !l.n)
        r = match_job(c, job_id, &job);
    if (r == 0 && job) {
        c->ns = job->ns;
        r = (job->periodic || job->parameterized ? allocs_of_last_run : allocs_of)(c, job->id, &l);
    }
    if (r)
        return r;
    OBJS_FOR (struct alloc_stub, a, l)
        if (group && !streq(a->task_group, group))
            continue;
        else if (!best ||
                 (a->client_status == ALLOC_RUNNING && best->client_status != ALLOC_RUNNING))
            best = a;
    if (!best)
        return fail(c, "No allocations of job \"%s\"%s%s%s found", job_id,
                    group ? " and group \"" : "", nonull(group), group ? "\"" : "");
    return find_alloc(c, arena_strdup(c->arena, UUID_Z(&best->id)), ret);
}

struct log_of {
    const char *alloc, *task, *how; /* escaped; "origin=start&…" */
    bool is_tail, is_empty_tail;
};

static const char *log_path(struct cli *c, const struct log_of *l, bool error, const char *query)
{
    return arena_printf(c->arena, "/v1/client/fs/logs/%s?task=%s&type=%s&%s", l->alloc, l->task,
                        error ? "stderr" : "stdout", query);
}

struct followed_log {
    const struct log_of *log;
    bool error;
    FILE *file;
    struct log_cursor cursor;
    bool is_malformed;
};

static const char *next_log_path(struct cli *c, void *ctx)
{
    struct followed_log *f = ctx;
    cleanup_buf struct buf position = {0};
    log_cursor_begin(&f->cursor, &position);
    return log_path(c, f->log, f->error,
                    arena_printf(c->arena, "follow=true&%s&until_end=true",
                                 f->cursor.has_position ? nonull(position.p) : f->log->how));
}

static bool print_log_frames(void *ctx, const char *p, size_t n)
{
    struct followed_log *f = ctx;
    cleanup_buf struct buf text = {0};
    f->is_malformed = log_cursor_feed(&f->cursor, str_n(p, n), &text) < 0;
    return !f->is_malformed && (!text.n || !f->file || to_stdout(f->file, text.p, text.n));
}

/* Prints the tail and finds its end, from which a repeated request continues. Only data tell the
 * position, so an empty tail reads the last byte without printing it. */
static int read_tail(struct cli *c, struct followed_log *f)
{
    const struct log_of *l = f->log;
    const char *query = arena_printf(c->arena, "follow=false&%s",
                                     l->is_empty_tail ? "origin=end&offset=1" : l->how);
    f->file = l->is_empty_tail ? NULL : stdout;
    const int r = api_stream(c, log_path(c, l, f->error, query), print_log_frames, f);
    f->file = stdout;
    log_cursor_caught_up(&f->cursor);
    return r;
}

/* With both streams, each goes to its own descriptor as it arrives. */
static int follow_logs(struct cli *c, const struct log_of *l, bool error, bool both)
{
    struct followed_log logs[] = {{l, error && !both, stdout, {.tail = -1}},
                                  {l, true, stderr, {.tail = -1}}};
    const struct followed_stream streams[] = {{next_log_path, print_log_frames, &logs[0]},
                                              {next_log_path, print_log_frames, &logs[1]}};
    int r = l->is_tail ? read_tail(c, &logs[0]) : 0;
    if (r == 0 && !logs[0].is_malformed)
        r = streams_follow(c, streams, both ? 2 : 1);
    for (size_t i = 0; i < ARRAY_LEN(logs); i++) {
        log_cursor_end(&logs[i].cursor, NULL);
        if (logs[i].is_malformed)
            r = err_set(&c->err, -EBADMSG, "the response is not a log");
    }
    return r;
}

static int run_logs(struct cli *c)
{
    struct allocation *a;
    const char *task;
    bool by_job = flag_on(c, "job");
    const char *lines = flag_text(c, "n"), *bytes = flag_text(c, "c"), *name = flag_text(c, "task");
    int r = by_job ? alloc_of_job(c, c->args[0], &a) : find_alloc(c, c->args[0], &a);
    if (r)
        return r;
    if (!by_job)
        flag_warn_ignored(c, "group", "without -job");
    if (name && c->n_args > 1 && !streq(name, c->args[1]))
        argument_warn_ignored(c->args[1], "with -task");
    if ((r = pick_task(c, a, name || c->n_args < 2 ? name : c->args[1], &task)))
        return r;
    bool tail = flag_on(c, "tail") || lines || bytes;
    int64_t offset = 0, n = 10;
    if ((bytes && parse_i64(str_of(bytes), &offset) < 0) ||
        (lines && parse_i64(str_of(lines), &n) < 0) || offset < 0 || n < 0 || n > INT32_MAX)
        return fail(c, "-n and -c want numbers");
    if (lines && bytes)
        return fail(c, "both -n and -c set");
    const char *how = tail ? "origin=end" : "origin=start";
    if (bytes)
        how = arena_printf(c->arena, "%s&offset=%lld", how, (long long)offset);
    else if (tail) /* an agent without `lines` takes Nomad's guess, 120 bytes each */
        how = arena_printf(c->arena, "%s&offset=%lld&lines=%lld", how, (long long)n * 120,
                           (long long)n);
    const struct log_of l = {arena_strdup(c->arena, UUID_Z(&a->id)), url_escape(c, task), how, tail,
                             tail && (bytes ? offset : n) == 0};
    bool error = flag_on(c, "stderr"), output = flag_on(c, "stdout"),
         both = flag_on(c, "f") && !tail && error == output;
    if (error && !both)
        flag_warn_ignored(c, "stdout", "with -stderr");
    const char *query = arena_printf(c->arena, "follow=false&plain=true&%s", how);
    if (flag_on(c, "f") ? follow_logs(c, &l, error, both)
                        : api_stream(c, log_path(c, &l, error, query), to_stdout, NULL))
        return fail(c, "Error reading file: %s", c->err.text);
    return 0;
}

static const struct flag_def logs_flags[] = {
    {"stderr", FLAG_BOOL, NULL, "Print standard error instead of standard output"},
    {"stdout", FLAG_BOOL, NULL, "Print standard output (default)"},
    {"f", FLAG_BOOL, NULL,
     "Follow the log; prints both streams unless -stdout, -stderr or -tail is given"},
    {"tail", FLAG_BOOL, NULL, "Start near the end instead of at the beginning"},
    {"n", FLAG_TEXT, "<lines>", "Number of lines for -tail (default 10)"},
    {"c", FLAG_TEXT, "<bytes>", "Number of bytes for -tail"},
    {"job", FLAG_BOOL, NULL, "Treat the argument as a job and use one of its allocations"},
    GROUP_FLAG,
    {"task", FLAG_TEXT, "<task>", "Name of the task, if there are several"},
    VERBOSE_FLAG,
    {NULL},
};

/* ---- stop ---- */

static int run_stop(struct cli *c)
{
    struct allocation *a;
    struct eval_id_reply *reply;
    int r = find_alloc(c, c->args[0], &a);
    if (r)
        return r;
    const char *path =
        arena_printf(c->arena, "/v1/allocation/%s/stop%s", UUID_Z(&a->id),
                     flag_on(c, "no-shutdown-delay") ? "?no_shutdown_delay=true" : "");
    if (api_send(c, "PUT", path, NULL, &eval_id_reply_schema, (void **)&reply) || !reply)
        return fail_api(c, "stopping allocation");
    if (flag_on(c, "detach")) {
        say("%s", UUID_Z(&reply->eval_id));
        return 0;
    }
    return monitor(c, &reply->eval_id);
}

static const struct flag_def stop_flags[] = {
    DETACH_FLAG,
    {"no-shutdown-delay", FLAG_BOOL, NULL, "Ignore the group's shutdown_delay"},
    VERBOSE_FLAG,
    {NULL},
};

/* ---- restart, signal ---- */

static int send_action(struct cli *c, const struct allocation *a, const char *verb,
                       const char *body, const char *what)
{
    const char *path = arena_printf(c->arena, "/v1/client/allocation/%s/%s", UUID_Z(&a->id), verb);
    return api_send(c, "PUT", path, body, NULL, NULL) ? fail(c, "%s%s", what, c->err.text) : 0;
}

/* -task wins over the argument. NULL: none was named. */
static int find_target(struct cli *c, struct allocation **ret, const char **ret_task)
{
    const char *task = flag_text(c, "task");
    if (task && c->n_args > 1 && !streq(task, c->args[1]))
        argument_warn_ignored(c->args[1], "with -task");
    task = task || c->n_args < 2 ? task : c->args[1];
    int r = find_alloc(c, c->args[0], ret);
    *ret_task = NULL;
    return r || !task ? r : pick_task(c, *ret, task, ret_task);
}

static int run_restart(struct cli *c)
{
    struct allocation *a;
    const char *task;
    bool all = flag_on(c, "all-tasks");
    if (all && (flag_text(c, "task") || c->n_args > 1))
        return fail(c, "The -all-tasks option is not allowed when restarting a specific task.");
    int r = find_target(c, &a, &task);
    const char *body = arena_printf(c->arena, "{\"TaskName\":%s,\"AllTasks\":%s}",
                                    json_text(c, task), all ? "true" : "false");
    return r ? r
             : send_action(c, a, "restart", body,
                           task ? "Failed to restart task:\n\n"
                                : "Failed to restart allocation:\n\n");
}

static const struct flag_def restart_flags[] = {
    {"task", FLAG_TEXT, "<task>", "Name of the task"},
    {"all-tasks", FLAG_BOOL, NULL, "Restart all tasks in lifecycle order, even finished ones"},
    VERBOSE_FLAG,
    {NULL},
};

static int run_pause(struct cli *c)
{
    struct allocation *a;
    struct pause_reply *reply;
    const char *task;
    int r = find_target(c, &a, &task);
    if (r || (r = pick_task(c, a, task, &task)))
        return r;
    if (!flag_on(c, "status")) {
        const char *state = flag_text(c, "state");
        const char *body = arena_printf(c->arena, "{\"ScheduleState\":%s,\"Task\":%s}",
                                        json_text(c, state ? state : "pause"), json_text(c, task));
        return send_action(c, a, "pause", body, "Error setting task pause state: ");
    }
    const char *path = arena_printf(c->arena, "/v1/client/allocation/%s/pause?task=%s",
                                    UUID_Z(&a->id), url_escape(c, task));
    if (api_get(c, &pause_reply_schema, path, (void **)&reply) || !reply)
        return fail_api(c, "getting task pause state");
    say("%s", reply->state == PAUSE_NONE ? "run" : enum_text(&task_pause_texts, reply->state));
    return 0;
}

static const struct flag_def pause_flags[] = {
    {"state", FLAG_TEXT, "<state>",
     "New state: pause (default), run, or scheduled to follow the task's schedule block"},
    {"status", FLAG_BOOL, NULL, "Show the pause state without changing it"},
    {"task", FLAG_TEXT, "<task>", "Name of the task, if there are several"},
    VERBOSE_FLAG,
    {NULL},
};

static int run_signal(struct cli *c)
{
    struct allocation *a;
    const char *task, *sig = flag_text(c, "s");
    int r = find_target(c, &a, &task);
    const char *body = arena_printf(c->arena, "{\"Signal\":%s,\"Task\":%s}",
                                    json_text(c, sig ? sig : "SIGKILL"), json_text(c, task));
    return r ? r : send_action(c, a, "signal", body, "Error signalling allocation: ");
}

static const struct flag_def signal_flags[] = {
    {"s", FLAG_TEXT, "<signal>", "Signal to send (default SIGKILL)"},
    {"task", FLAG_TEXT, "<task>", "Name of the task"},
    VERBOSE_FLAG,
    {NULL},
};

const struct cli_command alloc_commands[] = {
    {"alloc logs", "<allocation> [<task>]", 1, 2, logs_flags, run_logs,
     .synopsis = "Print the log of a task",
     .help = "Prints the standard output or standard error of a task. The task name is optional "
             "if the allocation has only one task.",
     .example = "nomad alloc logs -stderr -tail -n=50 5f3a9c1e server"},
    {"alloc stop", "<allocation>", 1, 1, stop_flags, run_stop,
     .synopsis = "Stop and replace an allocation",
     .help = "Stops an allocation and monitors the evaluation that places its replacement.",
     .example = "nomad alloc stop 5f3a9c1e"},
    {"alloc restart", "<allocation> [<task>]", 1, 2, restart_flags, run_restart,
     .synopsis = "Restart the tasks of an allocation",
     .help = "Restarts one task, or all running tasks, on the same node and in the same "
             "allocation.",
     .example = "nomad alloc restart 5f3a9c1e server"},
    {"alloc pause", "<allocation> [<task>]", 1, 2, pause_flags, run_pause,
     .synopsis = "Pause or resume a task",
     .help = "Stops a task until it is resumed with -state=run. A paused task keeps its "
             "allocation and its files.",
     .example = "nomad alloc pause -state=pause 5f3a9c1e server"},
    {"alloc signal", "<allocation> [<task>]", 1, 2, signal_flags, run_signal,
     .synopsis = "Send a signal to tasks",
     .help = "Sends a signal to one task, or to all tasks of an allocation. The default is "
             "SIGKILL.",
     .example = "nomad alloc signal -s=SIGHUP 5f3a9c1e server"},
    {NULL},
};
