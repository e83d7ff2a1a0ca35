// SPDX-License-Identifier: Apache-2.0
/* Implements `job restart`, which restarts allocations in batches, either in place or by
 * rescheduling them. */
#include <errno.h>
#include <time.h>
#include <unistd.h>

#include "cli/verbs.h"
#include "model/ending.h"
#include "model/deployment.h"
#include "model/task_systemd.h"
#include "rpc/messages_stub.h"
#include "sched/rules/availability.h"
#include "sched/reconcile/reconcile.h"

struct restart {
    const struct job *job;
    const char **groups, **tasks; /* An empty list selects all. */
    size_t batch;
    nsec_t wait;
    bool reschedule, ask_always, may_ask, stops_on_error;
    size_t n_errors;
    const char *errors; /* One line per error. */
};

static bool is_selected(const char **names, const char *name)
{
    for (const char **p = names; *p; p++)
        if (streq(*p, name))
            return true;
    return !*names;
}

static void print_step(struct cli *c, const char *text)
{
    say("%s", colorize(c, arena_printf(c->arena, "[bold]==> %s: %s[reset]",
                                       time_text(c, now_wall()), text)));
    fflush(stdout);
}

/* ---- restarting one batch concurrently ---- */

static bool has_task(const struct restart *r, const struct alloc_stub *a, const char *task)
{
    const struct task_group *g = job_find_group(r->job, a->task_group);
    return omap_get(&a->task_states, task) || (g && group_find_task(g, task));
}

/* One allocation of a batch. */
struct slot {
    const struct alloc_stub *alloc;
    const char *error;         /* NULL unless the restart has failed. */
    uint64_t stopped_at;       /* The Raft index of the stop request. */
    struct allocation *before; /* Its state before the restart. */
    bool is_skipped;           /* It has ended before its turn. */
};

static bool discard_cb(void *ctx unused_arg, const char *p unused_arg, size_t n unused_arg)
{
    return true;
}

static struct api_source restart_request(struct cli *c, const struct alloc_stub *a,
                                         const char *task, bool all)
{
    struct buf body = {0};
    buf_addz(&body, "{\"TaskName\":");
    val_to_json(val_str(str_of(nonull(task))), &body, 0);
    buf_printf(&body, ",\"AllTasks\":%s}", all ? "true" : "false");
    say("    %s: Restarting %s%s%s in allocation \"%s\" for group \"%s\"", time_text(c, now_wall()),
        task  ? "task \""
        : all ? "all tasks"
              : "running tasks",
        nonull(task), task ? "\"" : "", id_short(c, &a->id), a->task_group);
    struct api_source q = {
        .path = arena_printf(c->arena, "/v1/client/allocation/%s/restart", UUID_Z(&a->id)),
        .cb = discard_cb,
        .put = arena_strdup(c->arena, body.p),
    };
    buf_free(&body);
    return q;
}

/* Restarts a task in all allocations of the batch, or all their tasks if `task` is NULL. */
static void restart_task(struct cli *c, const struct restart *r, struct slot *t, size_t n,
                         const char *task)
{
    struct api_source *q = arena_array(c->arena, struct api_source, n);
    struct slot **of = arena_array(c->arena, struct slot *, n);
    const char **errors = arena_array(c->arena, const char *, n);
    size_t k = 0;
    for (size_t i = 0; i < n; i++)
        if (!t[i].error && (!task || has_task(r, t[i].alloc, task))) {
            of[k] = &t[i];
            q[k++] = restart_request(c, t[i].alloc, task, !task && flag_on(c, "all-tasks"));
        }
    fflush(stdout);
    /* A request for which there is no path to the node has not been delivered. */
    for (const nsec_t deadline = now_mono() + FOLLOW_TIMEOUT; k > 0;) {
        const size_t sent = k;
        (void)api_each(c, q, sent, errors);
        k = 0;
        for (size_t i = 0; i < sent; i++) {
            of[i]->error = errors[i];
            if (strstr(nonull(errors[i]), NO_PATH_TO_NODE) && now_mono() < deadline) {
                of[k] = of[i];
                q[k++] = q[i];
            }
        }
        if (k > 0)
            sleep(1);
    }
}

/* Waits briefly for a version that is newer than `index`, unless that is 0. */
static int fetch_allocation(struct cli *c, const struct uuid *id, uint64_t index,
                            struct allocation **ret)
{
    const char *path = arena_printf(c->arena, "/v1/allocation/%s?index=%llu&wait=2s", UUID_Z(id),
                                    (unsigned long long)index);
    const int r = api_get(c, &allocation_schema, path, (void **)ret);
    return r || *ret ? r : err_set(&c->err, -ENOENT, "the allocation is gone");
}

/* Returns 1 if the wait is over, 0 if not, or a negative errno. */
typedef int (*task_condition)(struct cli *c, const struct allocation *a, const char *task,
                              const struct task_state *old, const struct task_state *s);

static int await_task(struct cli *c, const struct allocation *before, const char *task,
                      task_condition condition)
{
    const struct task_state *old = omap_get(&before->task_states, task);
    int r = 0;
    for (uint64_t index = 0; r == 0; index = c->last_index) {
        struct allocation *a;
        r = fetch_allocation(c, &before->id, index, &a);
        if (r)
            return r;
        r = condition(c, a, task, old, omap_get(&a->task_states, task) ?: old);
    }
    return MIN(r, 0);
}

static int has_exited(struct cli *c, const struct allocation *a, const char *task,
                      const struct task_state *old, const struct task_state *s)
{
    return s->state != TASK_RUNNING || s->started_at != old->started_at ||
           alloc_client_terminal(a) || a->client_status == ALLOC_UNKNOWN;
}

/* Any restart but the requested one shows that the new process has failed. -all-tasks counts none.
 */
static int is_ready(struct cli *c, const struct allocation *a, const char *task,
                    const struct task_state *old, const struct task_state *s)
{
    const bool has_failed = s->failed || s->restarts > old->restarts + !flag_on(c, "all-tasks") ||
                            a->desired_status != ALLOC_RUN || a->client_status == ALLOC_FAILED;
    if (!has_failed && s->state != TASK_PENDING && s->started_at != old->started_at)
        return 1;
    if (has_failed || task_is_paused(s) || alloc_client_terminal(a) ||
        a->client_status == ALLOC_UNKNOWN)
        return err_set(&c->err, -EIO,
                       "task \"%s\" did not become ready; see `nomad alloc status %s`", task,
                       id_short(c, &a->id));
    return 0;
}

/* The node responds before it has stopped the task, and the next batch must not stop meanwhile. */
static int await_task_exit(struct cli *c, const struct allocation *before, const char *task)
{
    const struct task_state *old = omap_get(&before->task_states, task);
    return old && old->state == TASK_RUNNING ? await_task(c, before, task, has_exited) : 0;
}

static int await_task_ready(struct cli *c, const struct allocation *before, const char *task)
{
    const struct task_state *old = omap_get(&before->task_states, task);
    if (!old || !old->started_at || old->state == TASK_DEAD || task_is_paused(old))
        return 0;
    say("    %s: Waiting for task \"%s\" in allocation \"%s\" to be ready",
        time_text(c, now_wall()), task, id_short(c, &before->id));
    fflush(stdout);
    return await_task(c, before, task, is_ready);
}

static void await_restart(struct cli *c, const struct restart *r, struct slot *t)
{
    const struct allocation *a = t->before;
    const struct task_group *g = a && a->job ? job_find_group(a->job, a->task_group) : NULL;
    for (size_t i = 0; g && !t->error && i < g->tasks.n; i++) {
        const struct task *task = g->tasks.items[i];
        if (is_selected(r->tasks, task->name) &&
            (task_systemd(task)->notify ? await_task_ready : await_task_exit)(c, a, task->name))
            t->error = arena_strdup(c->arena, c->err.text);
    }
}

static void restart_in_place(struct cli *c, const struct restart *r, struct slot *t, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (fetch_allocation(c, &t[i].alloc->id, 0, &t[i].before))
            t[i].error = arena_strdup(c->arena, c->err.text);
    if (!*r->tasks)
        restart_task(c, r, t, n, NULL);
    for (const char **task = r->tasks; *task; task++)
        restart_task(c, r, t, n, *task);
    for (size_t i = 0; i < n; i++)
        await_restart(c, r, &t[i]);
}

/* Returns -ENOSPC if an evaluation since `index` failed to place the group, 1 if the scheduler has
 * no more work for the job, and otherwise 0. */
static int check_evaluations(struct cli *c, const struct restart *r, const char *group,
                             uint64_t index)
{
    struct objs evals;
    bool is_idle = true;
    const char *path = arena_printf(c->arena, "/v1/job/%s/evaluations", url_escape(c, r->job->id));
    if (api_get_list(c, &evaluation_schema, path, &evals))
        return 0;
    OBJS_FOR (const struct evaluation, e, evals) {
        is_idle &= eval_terminal(e);
        const struct alloc_metric *m = omap_get(&e->failed_tg_allocs, group);
        if (e->create_index < index || !m)
            continue;
        return err_set(&c->err, -ENOSPC,
                       "Evaluation \"%s\" has placement failures for group \"%s\":\n%s",
                       id_short(c, &e->id), group, alloc_metrics_text(c, m, false, "    "));
    }
    return is_idle;
}

static bool has_ended_unreplaced(const struct allocation *a)
{
    return !alloc_is_replaced(a) && (a->desired_status != ALLOC_RUN || alloc_client_terminal(a));
}

static bool has_failed_for_good(const struct allocation *a)
{
    nsec_t when;
    return a->client_status == ALLOC_FAILED && a->desired_status == ALLOC_RUN &&
           !reschedule_time(a, &when);
}

/* An allocation and the evaluations are read separately, so one idle read proves nothing. */
enum { IDLE_READS = 3 };

/* Follows the replacements until one runs. */
static int await_replacement(struct cli *c, const struct restart *r, const struct alloc_stub *old,
                             uint64_t stopped_at)
{
    struct uuid id = old->id;
    uint64_t index = 0;
    for (int idle_reads = 0;;) {
        struct allocation *a;
        int q = fetch_allocation(c, &id, index, &a);
        if (q)
            return q;
        index = c->last_index;
        if (alloc_is_replaced(a)) {
            say("    %s: Allocation \"%s\" replaced by \"%s\"", time_text(c, now_wall()),
                id_short(c, &id), id_short(c, &a->next_allocation));
            id = a->next_allocation;
            index = 0;
            idle_reads = 0;
        } else if (!uuid_eq(&id, &old->id) && a->client_status == ALLOC_RUNNING &&
                   !has_failed_task(&a->task_states) &&
                   !group_awaits_main_task(a->job ? job_find_group(a->job, a->task_group) : NULL,
                                           &a->task_states)) {
            say("    %s: Allocation \"%s\" is \"running\"", time_text(c, now_wall()),
                id_short(c, &id));
            return 0;
        } else if (!uuid_eq(&id, &old->id) && alloc_end(a) == END_FINISHED) {
            say("    %s: Allocation \"%s\" is \"complete\"", time_text(c, now_wall()),
                id_short(c, &id));
            return 0;
        } else if (!uuid_eq(&id, &old->id) && has_failed_for_good(a)) {
            return err_set(&c->err, -EIO,
                           "its replacement \"%s\" has failed and will not be rescheduled",
                           id_short(c, &id));
        } else if ((q = check_evaluations(c, r, old->task_group, stopped_at)) < 0) {
            return q;
        } else if ((idle_reads = q && alloc_client_terminal(a) ? idle_reads + 1 : 0) ==
                   IDLE_READS) {
            return err_set(&c->err, -EIO,
                           "allocation \"%s\" has ended without a replacement; the job may have "
                           "been stopped or scaled down",
                           id_short(c, &id));
        }
        fflush(stdout);
    }
}

static void stop_alloc(struct cli *c, const struct restart *r, struct slot *t)
{
    const struct alloc_stub *a = t->alloc;
    t->is_skipped =
        fetch_allocation(c, &a->id, 0, &t->before) == 0 && has_ended_unreplaced(t->before);
    if (t->is_skipped) {
        say("    %s: Skipping allocation \"%s\", which has ended meanwhile",
            time_text(c, now_wall()), id_short(c, &a->id));
        return;
    }
    const char *path =
        arena_printf(c->arena, "/v1/allocation/%s/stop?no_shutdown_delay=%s%s", UUID_Z(&a->id),
                     flag_on(c, "no-shutdown-delay") ? "true" : "false",
                     r->job->type == JOB_BATCH ? "&reschedule=true" : "");
    say("    %s: Rescheduling allocation \"%s\" for group \"%s\"", time_text(c, now_wall()),
        id_short(c, &a->id), a->task_group);
    fflush(stdout);
    if (api_send(c, "PUT", path, NULL, NULL, NULL))
        t->error = arena_strdup(c->arena, c->err.text);
    t->stopped_at = c->last_index;
}

/* Stops all allocations of the batch, and then waits for their replacements. */
static void reschedule_batch(struct cli *c, const struct restart *r, struct slot *t, size_t n)
{
    for (size_t i = 0; i < n; i++)
        stop_alloc(c, r, &t[i]);
    for (size_t i = 0; i < n; i++)
        if (!t[i].error && !t[i].is_skipped && await_replacement(c, r, t[i].alloc, t[i].stopped_at))
            t[i].error = arena_strdup(c->arena, c->err.text);
}

/* ---- batches ---- */

static void restart_batch(struct cli *c, struct restart *r, void *const *allocs, size_t n)
{
    struct slot *t = arena_array(c->arena, struct slot, n);
    for (size_t i = 0; i < n; i++)
        t[i].alloc = allocs[i];
    (r->reschedule ? reschedule_batch : restart_in_place)(c, r, t, n);
    for (size_t i = 0; i < n; i++) {
        if (!t[i].error)
            continue;
        r->n_errors++;
        r->errors = arena_printf(c->arena, "%s\n* Error restarting allocation \"%s\": %s",
                                 r->errors, id_short(c, &t[i].alloc->id), t[i].error);
    }
}

/* Prompts or waits between batches. Returns false if the restart must stop. */
static bool should_continue(struct cli *c, struct restart *r, bool failed)
{
    int unused_code;
    if (failed && r->stops_on_error) {
        print_step(c, "Stopping job restart due to error");
        return false;
    }
    if (r->may_ask && (failed || r->ask_always)) {
        if (failed)
            fprintf(stderr, "%s\n", r->errors + 1);
        if (!confirmed(c,
                       failed ? "Ignore the errors above and proceed with the next batch? [y/N]"
                              : "Proceed with the next batch? [y/N]",
                       "Job restart canceled", &unused_code))
            return false;
    }
    if (r->wait > 0) {
        struct timespec t = {r->wait / NSEC_SEC, r->wait % NSEC_SEC};
        print_step(c, arena_printf(c->arena, "Waiting %s before restarting the next batch",
                                   flag_text(c, "batch-wait")));
        nanosleep(&t, NULL);
    }
    return true;
}

static int restart_all(struct cli *c, struct restart *r, const struct objs *allocs)
{
    print_step(c, arena_printf(c->arena, "Restarting %zu allocation%s", allocs->n,
                               allocs->n == 1 ? "" : "s"));
    for (size_t i = 0; i < allocs->n;) {
        size_t errors = r->n_errors, end = MIN(allocs->n, i + r->batch);
        if (r->batch > 1)
            print_step(c, arena_printf(c->arena, "Restarting batch %zu of %zu allocations",
                                       i / r->batch + 1, end - i));
        if (i > 0) /* Only a read is repeated, so this one waits for an agent that is restarting. */
            (void)api_get(c, NULL,
                          arena_printf(c->arena, "/v1/job/%s/summary", url_escape(c, r->job->id)),
                          NULL);
        restart_batch(c, r, allocs->items + i, end - i);
        i = end;
        if (i < allocs->n && !should_continue(c, r, r->n_errors > errors))
            return r->n_errors ? fail(c, "%s", r->errors + 1) : 0;
    }
    if (r->n_errors) {
        print_step(c, "Job restart finished with errors");
        return fail(c, "%s", r->errors + 1);
    }
    print_step(c, "Job restart finished");
    say("\nJob restarted successfully!");
    return 0;
}

/* ---- options ---- */

static int read_batch(struct cli *c, const char *text, size_t n_allocs, size_t *ret)
{
    struct str s = str_of(text);
    bool percent = s.n && s.p[s.n - 1] == '%';
    uint64_t n;
    s.n -= percent;
    if (parse_u64(s, &n) < 0 || n == 0 || n > INT32_MAX)
        return fail(c,
                    "Invalid -batch-size value \"%s\": expected a positive number or a percentage",
                    text);
    *ret = percent ? ((size_t)n * n_allocs + 99) / 100 : (size_t)n;
    return 0;
}

static int read_options(struct cli *c, struct restart *r)
{
    const char *wait = flag_text(c, "batch-wait"), *on_error = flag_text(c, "on-error");
    *r = (struct restart){
        .groups = flag_list(c, "group"),
        .tasks = flag_list(c, "task"),
        .reschedule = flag_on(c, "reschedule"),
        .ask_always = wait && streq(wait, "ask"),
        .may_ask = !flag_on(c, "yes") && isatty(0),
        .stops_on_error = streq(on_error, "fail") || (!flag_on(c, "yes") && !isatty(0)),
        .errors = "",
    };
    if (on_error && !streq(on_error, "ask") && !streq(on_error, "fail"))
        return fail(c, "Invalid -on-error value \"%s\": expected \"ask\" or \"fail\"", on_error);
    if (wait && !r->ask_always && duration_parse(str_of(wait), &r->wait) < 0)
        return fail(
            c, "Invalid -batch-wait value \"%s\": expected a duration such as \"30s\", or \"ask\"",
            wait);
    if (*r->tasks && (flag_on(c, "all-tasks") || r->reschedule))
        return fail(c, "-task cannot be used with %s",
                    r->reschedule ? "-reschedule" : "-all-tasks");
    if (r->ask_always && !r->may_ask && !flag_on(c, "yes"))
        return fail(c, "Invalid -batch-wait value \"ask\": the terminal is not interactive");
    /* These two are read for each allocation, and there may be none. */
    flag_accept(c, r->reschedule ? "no-shutdown-delay" : "all-tasks");
    if (r->reschedule)
        flag_warn_ignored(c, "all-tasks", "with -reschedule");
    else
        flag_warn_ignored(c, "no-shutdown-delay", "without -reschedule");
    return 0;
}

static bool is_wanted(const struct restart *r, const struct alloc_stub *a)
{
    bool has = !*r->tasks;
    for (const char **t = r->tasks; *t; t++)
        has |= has_task(r, a, *t);
    return has && a->client_status == ALLOC_RUNNING && a->desired_status == ALLOC_RUN &&
           !has_failed_task(&a->task_states) && is_selected(r->groups, a->task_group);
}

/* Waits for an active deployment, which would count restarted allocations as unhealthy. */
static int await_deployment(struct cli *c, const struct job *j)
{
    struct deployment *d = NULL;
    const char *path = arena_printf(c->arena, "/v1/job/%s/deployment", url_escape(c, j->id)),
               *path_now;
    for (uint64_t index = 0;; index = c->last_index) {
        path_now =
            arena_printf(c->arena, "%s?index=%llu&wait=10s", path, (unsigned long long)index);
        int r = api_get(c, &deployment_schema, path_now, (void **)&d);
        if (r && r != 404)
            return fail_api(c, "retrieving deployment");
        if (r || !d || deployment_terminal(d))
            return 0;
        if (d->status != DEPLOYMENT_RUNNING || strstr(nonull(d->status_description), "promotion"))
            return fail(c, "Deployment \"%s\" is in progress: %s", id_short(c, &d->id),
                        nonull(d->status_description));
        if (!index)
            print_step(c, arena_printf(c->arena, "Waiting for the end of deployment \"%s\"",
                                       id_short(c, &d->id)));
    }
}

static int run_restart(struct cli *c)
{
    struct restart r;
    struct job *j;
    struct objs all, wanted = {0};
    const char *batch = flag_text(c, "batch-size");
    int q = read_options(c, &r);
    if (q || (q = read_batch(c, batch ? batch : "1", 1, &r.batch)) ||
        (q = find_job(c, c->args[0], &j)))
        return q;
    c->ns = j->ns;
    r.job = j;
    api_begin_following(c);
    if ((q = await_deployment(c, j)))
        return q;
    if (r.reschedule && j->type == JOB_SYSBATCH)
        return fail(c, "Jobs of type \"sysbatch\" are not allowed to be rescheduled.");
    if (api_get_list(c, &alloc_stub_schema,
                     arena_printf(c->arena, "/v1/job/%s/allocations", url_escape(c, j->id)), &all))
        return fail_api(c, "retrieving allocations");
    OBJS_FOR (struct alloc_stub, a, all)
        if (is_wanted(&r, a) && objs_add(c->arena, &wanted, a) < 0)
            return fail(c, "out of memory");
    if (!wanted.n) {
        say("No allocations to restart");
        return 0;
    }
    q = read_batch(c, batch ? batch : "1", wanted.n, &r.batch);
    return q ? q : restart_all(c, &r, &wanted);
}

static const struct flag_def restart_flags[] = {
    {"all-tasks", FLAG_BOOL, NULL, "Restart all tasks in lifecycle order, even finished ones"},
    {"batch-size", FLAG_TEXT, "<n|n%>",
     "Number or percentage of allocations per batch (default 1)"},
    {"batch-wait", FLAG_TEXT, "<time|ask>", "Delay between batches, or \"ask\" to prompt"},
    {"group", FLAG_LIST, "<group>", "Restart only this task group; may be repeated"},
    {"no-shutdown-delay", FLAG_BOOL, NULL, "With -reschedule: ignore shutdown_delay"},
    {"on-error", FLAG_TEXT, "<ask|fail>",
     "Prompt or stop after a failed batch; stops without a terminal"},
    {"reschedule", FLAG_BOOL, NULL, "Replace the allocations instead of restarting them in place"},
    {"task", FLAG_LIST, "<task>", "Restart only this task; may be repeated"},
    {"yes", FLAG_BOOL, NULL, "Never prompt, and continue after errors unless -on-error=fail"},
    VERBOSE_FLAG,
    {NULL},
};

const struct cli_command job_restart_commands[] = {
    {"job restart", "<job>", 1, 1, restart_flags, run_restart,
     .synopsis = "Restart the allocations of a job in batches",
     .help = "Restarts a job's running allocations in place, or replaces them with -reschedule. "
             "It first waits for a running deployment to finish. The command itself drives the "
             "batches, so interrupting it skips the remaining ones.",
     .example = "nomad job restart -batch-size=25% -batch-wait=30s web"},
    {NULL},
};
