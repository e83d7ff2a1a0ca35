// SPDX-License-Identifier: Apache-2.0
/* Implements `job dispatch` and `job periodic force`. */
#include "cli/job_children.h"
#include "cli/verbs.h"
#include "model/job_wait.h"
#include "rpc/messages_launch.h"
#include "rpc/messages_stub.h"

enum { EXIT_TIMED_OUT = 124 }; /* The same exit code as timeout(1). */

/* Resolves a prefix to a periodic or parameterized job, ignoring its children, which also match. */
static int find_parent(struct cli *c, const char *name, const char **ret)
{
    struct job *j = NULL;
    struct objs all, parents = {0};
    if (!streq(c->ns, "*") && *name) {
        int r = api_get(c, &job_schema, arena_printf(c->arena, "/v1/job/%s", url_escape(c, name)),
                        (void **)&j);
        *ret = name;
        if (r != 404) /* A token may be allowed to dispatch a job but not to read it. */
            return 0;
    }
    if (api_get_list(c, &job_stub_schema,
                     arena_printf(c->arena, "/v1/jobs?prefix=%s", url_escape(c, name)), &all))
        return fail_api(c, "querying job");
    OBJS_FOR (struct job_stub, s, all)
        if (*name && (s->periodic || s->parameterized))
            objs_add(c->arena, &parents, s);
    if (!parents.n)
        return fail(c, "No periodic or parameterized job with prefix or ID \"%s\" found", name);
    if (parents.n > 1)
        return fail(c, "Prefix matched multiple jobs\n\n%s", job_table(c, &parents));
    const struct job_stub *only = parents.items[0];
    c->ns = only->ns;
    *ret = only->id;
    return 0;
}

/* --- waiting for completion --- */

/* Returns the failed task's exit code as a shell reports it, or 1 if the task never ran. */
static int exit_code_of(const struct alloc_stub *a)
{
    int64_t code = 0;
    for (size_t i = 0; i < a->task_states.n; i++) {
        const struct task_state *s = a->task_states.items[i].value;
        OBJS_FOR (const struct task_event, e, s->events)
            if (s->failed && streq(e->type, "Terminated"))
                code = e->signal ? 128 + e->signal : e->exit_code;
    }
    return code > 0 && code < 256 ? (int)code : 1;
}

static enum run_outcome outcome_of_end(const struct alloc_stub *a, const struct job *j)
{
    switch (alloc_stub_end(a, j)) {
    case END_FINISHED:
        return RUN_COMPLETE;
    case END_FAILED:
        return RUN_FAILED;
    case END_TIMED_OUT:
        return RUN_TIMED_OUT;
    default:
        return a->client_status == ALLOC_LOST ? RUN_FAILED : RUN_STOPPED;
    }
}

/* Prints the outcome and returns the exit code. Nomad's servers always report RUN_OPEN, so the
 * outcome is then derived from the allocations. */
static int report_outcome(struct cli *c, const struct job *j, enum run_outcome outcome,
                          const struct objs *allocs)
{
    const struct alloc_stub *blamed = NULL;
    enum run_outcome worst = RUN_COMPLETE;
    OBJS_FOR (const struct alloc_stub, a, *allocs) {
        enum run_outcome o = outcome_of_end(a, j);
        if (uuid_is_zero(&a->next) && o > worst) {
            worst = o;
            blamed = a;
        }
    }
    outcome = outcome == RUN_OPEN ? worst : outcome;
    say("==> Job \"%s\" has ended: %s", nonull(j->id), run_outcome_texts.texts[outcome]);
    if (!blamed)
        return outcome != RUN_COMPLETE;
    say("    Logs of %s: nomad alloc logs -stderr %s", nonull(blamed->name),
        id_short(c, &blamed->id));
    return worst == RUN_TIMED_OUT ? EXIT_TIMED_OUT : exit_code_of(blamed);
}

static bool has_stopping_alloc(const struct objs *allocs)
{
    OBJS_FOR (const struct alloc_stub, a, *allocs)
        if (a->client_status == ALLOC_PENDING || a->client_status == ALLOC_RUNNING)
            return true;
    return false;
}

/* A dead job has no outcome while a drain is still stopping its work, which may have finished. */
static int read_end(struct cli *c, const char *path, const struct job *j,
                    struct job_summary **ret_summary, struct objs *ret_allocs)
{
    for (uint64_t index = 0;;) {
        const char *url = arena_printf(c->arena, "%s/summary?index=%llu&wait=30s", path,
                                       (unsigned long long)index);
        if (api_get(c, &job_summary_schema, url, (void **)ret_summary) || !*ret_summary)
            return -1;
        index = c->last_index;
        const int32_t outcome = (*ret_summary)->outcome;
        *ret_allocs = (struct objs){0};
        if (outcome != RUN_COMPLETE &&
            api_get_list(c, &alloc_stub_schema, arena_printf(c->arena, "%s/allocations", path),
                         ret_allocs))
            return -1;
        if (outcome != RUN_OPEN || j->stop || !has_stopping_alloc(ret_allocs))
            return 0;
    }
}

static int wait_for_end(struct cli *c, const char *id)
{
    const char *path = arena_printf(c->arena, "/v1/job/%s", url_escape(c, id));
    struct job *j;
    struct job_summary *s;
    struct objs allocs = {0};
    fflush(stdout);
    api_begin_following(c);
    for (uint64_t index = 0;; index = c->last_index) {
        if (api_get(
                c, &job_schema,
                arena_printf(c->arena, "%s?index=%llu&wait=30s", path, (unsigned long long)index),
                (void **)&j) ||
            !j)
            return fail_api(c, "waiting for the job");
        if (job_is_template(j))
            return fail(c, "Job \"%s\" is periodic: it has no end to wait for", id);
        if (j->status == JOB_DEAD)
            break;
    }
    if (read_end(c, path, j, &s, &allocs))
        return fail_api(c, "reading how the job ended");
    if (s->wait && s->wait->state == WAIT_FAILED)
        return fail(c, "Job \"%s\" did not run, because its dependency \"%s\" %s", id,
                    nonull(s->wait->failed_dependency), nonull(s->wait->failure));
    return report_outcome(c, j, (enum run_outcome)s->outcome, &allocs);
}

/* --- dispatch --- */

static int positive_flag(struct cli *c, const char *name, int64_t least, int64_t *ret)
{
    const char *text = flag_text(c, name);
    if (text && (parse_i64(str_of(text), ret) < 0 || *ret < least))
        return fail(c, "-%s must be a positive number, not \"%s\"", name, text);
    return 0;
}

static int read_request(struct cli *c, struct dispatch *d)
{
    if (positive_flag(c, "priority", 0, &d->priority) || positive_flag(c, "count", 1, &d->count))
        return 1;
    for (const char **m = flag_list(c, "meta"); *m; m++) {
        const char *equals = strchr(*m, '=');
        if (!equals)
            return fail(c, "Error parsing meta value \"%s\": expected key=value", *m);
        smap_set(c->arena, &d->meta, arena_strndup(c->arena, *m, (size_t)(equals - *m)),
                 equals + 1);
    }
    for (const char **id = flag_list(c, "depends-on"); *id; id++)
        strs_add(c->arena, &d->depends_on, *id);
    if (c->n_args > 1 && read_bytes(c, c->args[1], &d->payload) < 0)
        return fail(c, "Error reading input data: %s", c->err.text);
    return 0;
}

static int run_dispatch(struct cli *c)
{
    struct dispatch_args args = {.id_prefix = flag_text(c, "id-prefix-template")};
    struct launch_reply *reply;
    struct table t = {{0}};
    cleanup_buf struct buf body = {0};
    if (flag_on(c, "wait") && flag_on(c, "detach"))
        return fail(c, "-wait and -detach cannot be used together");
    if (read_request(c, &args.with) || find_parent(c, c->args[0], &args.job_id))
        return 1;
    model_json(&dispatch_args_schema, &args, &body, 0);
    const char *path = arena_printf(c->arena, "/v1/job/%s/dispatch?idempotency_token=%s",
                                    url_escape(c, args.job_id),
                                    url_escape(c, nonull(flag_text(c, "idempotency-token"))));
    if (api_send(c, "PUT", path, body.p, &dispatch_reply_schema, (void **)&reply) || !reply)
        return fail(c, "Failed to dispatch job: %s", c->err.text);
    bool starts = !uuid_is_zero(&reply->eval_id);
    table_row(&t, "Dispatched Job ID", reply->job_id);
    if (starts)
        table_row(&t, "Evaluation ID", id_short(c, &reply->eval_id));
    say("%s", kv_format(c->arena, &t));
    web_page(c, "View this job", "/jobs/", reply->job_id, isempty(c->ns) ? "default" : c->ns);
    /* Job arrays are expected to queue for capacity, so their placement is not monitored. */
    int code =
        starts && !flag_on(c, "detach") && !args.with.count ? monitor(c, &reply->eval_id) : 0;
    return flag_on(c, "wait") && code != 1 ? wait_for_end(c, nonull(reply->job_id)) : code;
}

static const struct flag_def dispatch_flags[] = {
    {"meta", FLAG_LIST, "<key=value>", "Set a metadata key that the job allows; may be repeated"},
    {"count", FLAG_TEXT, "<n>",
     "Run an array of n allocations per group, numbered by NOMAD_ALLOC_INDEX"},
    {"depends-on", FLAG_LIST, "<job ID>",
     "Start only after this job has succeeded; may be repeated"},
    {"wait", FLAG_BOOL, NULL, "Wait for the run to finish, and exit with its exit code"},
    DETACH_FLAG,
    {"idempotency-token", FLAG_TEXT, "<token>", "Do not dispatch if a job with this token exists"},
    {"id-prefix-template", FLAG_TEXT, "<text>", "Text to include in the new job's ID"},
    {"priority", FLAG_TEXT, "<n>", "Override the job's priority"},
    VERBOSE_FLAG,
    WEB_FLAG,
    {NULL},
};

/* --- force --- */

static int run_force(struct cli *c)
{
    const char *id = NULL;
    struct launch_reply *reply;
    if (find_parent(c, c->args[0], &id))
        return 1;
    const char *path = arena_printf(c->arena, "/v1/job/%s/periodic/force", url_escape(c, id));
    if (api_send(c, "PUT", path, "{}", &force_reply_schema, (void **)&reply) || !reply)
        return fail(c, "Error forcing periodic job \"%s\": %s", id, c->err.text);
    if (!flag_on(c, "detach"))
        return monitor(c, &reply->eval_id);
    say("Force periodic successful\nEvaluation ID: %s", UUID_Z(&reply->eval_id));
    return 0;
}

const struct cli_command job_launch_commands[] = {
    {"job dispatch", "<job> [<payload file>]", 1, 2, dispatch_flags, run_dispatch,
     .synopsis = "Start a run of a parameterized job",
     .help = "Creates a child job of a parameterized job. The optional payload is a file of at "
             "most 16 KiB, or \"-\" for standard input.",
     .example = "nomad job dispatch -meta=month=2026-11 -wait report"},
    {"job periodic force", "<job>", 1, 1, detach_flags, run_force,
     .synopsis = "Launch a periodic job now",
     .help = "Launches a periodic job outside its schedule, even if a previous run is still "
             "active and prohibit_overlap is set.",
     .example = "nomad job periodic force backup"},
    {NULL},
};
