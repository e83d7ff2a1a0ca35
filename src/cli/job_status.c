// SPDX-License-Identifier: Apache-2.0
/* job status. */
#include "cli/deployment.h"
#include "cli/diagnosis.h"
#include "cli/job_children.h"
#include "cli/verbs.h"
#include "rpc/messages_stub.h"

/* What `-json` tells of a job besides its stub. */
static int add_details(struct cli *c, struct json_writer *w, const char *ns, const char *id)
{
    const char *const parts[][2] = {
        {"Summary", "summary"},
        {"Allocations", flag_on(c, "all-allocs") ? "allocations?all=true" : "allocations"},
        {"LatestDeployment", "deployment"},
        {"Evaluations", "evaluations"},
    };
    c->ns = ns;
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        struct val v = val_null();
        const char *path = arena_printf(c->arena, "/v1/job/%s/%s", url_escape(c, id), parts[i][1]);
        int r = api_value(c, path, &v);
        if (r && r != 404) /* it may have gone meanwhile */
            return fail_api(c, "querying job");
        jw_key(w, parts[i][0]);
        jw_val(w, v);
    }
    return 0;
}

static int print_jobs_json(struct cli *c, const struct objs *jobs)
{
    cleanup_buf struct buf b = {0};
    struct json_writer w = json_writer(&b, JSONF_PRETTY);
    int r = 0;
    flag_accept(c, "evals"); /* JSON always includes them. */
    flag_accept(c, "all-allocs");
    jw_arr_begin(&w);
    OBJS_FOR (const struct job_stub, j, *jobs) {
        jw_obj(&w, &job_stub_schema, j);
        jw_obj_reopen(&w);
        if ((r = add_details(c, &w, j->ns, j->id)))
            return r;
        jw_obj_end(&w);
    }
    jw_arr_end(&w);
    say("%s", print_text(c, &b));
    return 0;
}

int job_list_of(struct cli *c, const char *path, const char *none)
{
    struct objs jobs;
    if (api_get_list(c, &job_stub_schema, list_path(c, path), &jobs))
        return fail_api(c, "querying jobs");
    say("%s", flag_on(c, "json") ? print_json_list(c, &job_stub_schema, &jobs)
              : jobs.n           ? job_health_table(c, &jobs)
                                 : none);
    if (!flag_on(c, "json"))
        say_next_page(c);
    if (!jobs.n && namespace_is_missing(c))
        fprintf(stderr, "There is no namespace \"%s\"\n", c->ns);
    return 0;
}

int job_list(struct cli *c)
{
    struct objs jobs;
    if (!flag_on(c, "json")) {
        flag_accept(c, "short");
        web_page(c, "View and manage Nomad jobs", "/jobs", NULL, NULL);
        return job_list_of(c, "/v1/jobs", "No running jobs");
    }
    return api_get_list(c, &job_stub_schema, "/v1/jobs", &jobs) ? fail_api(c, "querying jobs")
                                                                : print_jobs_json(c, &jobs);
}

static void print_basic(struct cli *c, const struct job *j, const struct diagnosis *d)
{
    struct table t = {{0}};
    table_row(&t, "ID", j->id);
    table_row(&t, "Name", j->name);
    table_row(&t, "Submit Date", time_text(c, j->submit_time));
    table_row(&t, "Type", enum_text(&job_type_texts, j->type));
    table_row(&t, "Priority", number(c, j->priority));
    table_row(&t, "Datacenters", strs_text(c, &j->datacenters, ","));
    table_row(&t, "Namespace", j->ns);
    table_row(&t, "Node Pool", j->node_pool);
    table_row(&t, "Status", job_status_text(c, j->status, j->stop));
    if (!isempty(j->status_description))
        table_row(&t, "Status Description", j->status_description);
    table_row(&t, "Periodic", j->periodic ? "true" : "false");
    table_row(&t, "Parameterized", job_awaits_dispatch(j) ? "true" : "false");
    if (!isempty(j->idempotency_token))
        table_row(&t, "Idempotency Token", j->idempotency_token);
    if (j->periodic && !job_awaits_dispatch(j))
        table_row(&t, "Next Periodic Launch", next_launch_text(c, j));
    if (j->depends_on.n)
        table_row(&t, "Depends On", strs_text(c, &j->depends_on, ", "));
    if (d && d->queue_position)
        table_row(&t, "Queue Position", number(c, d->queue_position));
    if (d)
        table_row(&t, "Health", enum_text(&diagnosis_health_texts, d->health));
    say("%s", kv_format(c->arena, &t));
}

static int print_summary(struct cli *c, const char *job_path)
{
    struct job_summary *s;
    struct table t = {{0}};
    if (api_get(c, &job_summary_schema, arena_printf(c->arena, "%s/summary", job_path),
                (void **)&s))
        return fail_api(c, "querying job summary");
    if (!s)
        return 0;
    say("%s", colorize(c, "\n[bold]Summary[reset]"));
    table_head(&t, "Task Group|Queued|Starting|Running|Failed|Complete|Lost|Unknown");
    for (size_t i = 0; i < s->summary.n; i++) {
        const struct group_summary *g = s->summary.items[i].value;
        table_row(&t, s->summary.items[i].key, number(c, g->queued), number(c, g->starting),
                  number(c, g->running), number(c, g->failed), number(c, g->complete),
                  number(c, g->lost), number(c, g->unknown));
    }
    say("%s", table_format(c->arena, &t));
    return 0;
}

static const char *failures_text(const struct evaluation *e)
{
    if (e->status == EVAL_BLOCKED)
        return "N/A - In Progress";
    return e->failed_tg_allocs.n ? "true" : "false";
}

static void print_evals(struct cli *c, struct objs *evals)
{
    struct table t = {{0}};
    newest_first(evals, struct evaluation);
    say("%s", colorize(c, "\n[bold]Evaluations[reset]"));
    table_head(&t, "ID|Priority|Triggered By|Status|Placement Failures");
    OBJS_FOR (struct evaluation, e, *evals)
        table_row(&t, id_short(c, &e->id), number(c, e->priority), e->triggered_by,
                  enum_text(&eval_status_texts, e->status), failures_text(e));
    say("%s", table_format(c->arena, &t));
}

/* Of the newest evaluation that failed, as long as something waits. */
static void print_failures(struct cli *c, const struct objs *evals)
{
    const struct evaluation *latest = NULL;
    bool blocked = false;
    OBJS_FOR (struct evaluation, e, *evals) {
        blocked |= e->status == EVAL_BLOCKED;
        if (e->failed_tg_allocs.n && (!latest || latest->modify_index < e->modify_index))
            latest = e;
    }
    if (!blocked || !latest)
        return;
    say("%s", colorize(c, "\n[bold]Placement Failure[reset]"));
    for (size_t i = 0; i < latest->failed_tg_allocs.n; i++)
        say("Task Group \"%s\":\n%s", latest->failed_tg_allocs.items[i].key,
            alloc_metrics_text(c, latest->failed_tg_allocs.items[i].value, false, "  "));
}

/* When failed allocations will be replaced. */
static void print_reschedules(struct cli *c, const struct objs *evals, const struct objs *allocs)
{
    struct table t = {{0}};
    size_t n = 0;
    OBJS_FOR (struct evaluation, e, *evals) {
        if (e->status != EVAL_PENDING || e->wait_until <= now_wall())
            continue;
        OBJS_FOR (struct alloc_stub, a, *allocs) {
            bool waits = a->desired_status == ALLOC_RUN && uuid_is_zero(&a->next);
            if (!waits || !uuid_eq(&a->followup_eval_id, &e->id))
                continue;
            if (n++ == 0)
                table_head(&t, "Task Group|Eval ID|Eval Time");
            table_row(&t, a->task_group, id_short(c, &e->id), time_ago(c, e->wait_until));
            break;
        }
    }
    if (n)
        say("%s\n%s", colorize(c, "\n[bold]Future Rescheduling Attempts[reset]"),
            table_format(c->arena, &t));
}

/* The last one, with what went wrong as long as that is the job's state. */
static int print_deployment(struct cli *c, const char *job_path)
{
    struct deployment *d = NULL;
    struct table t = {{0}};
    int r = api_get(c, &deployment_schema, arena_printf(c->arena, "%s/deployment", job_path),
                    (void **)&d);
    if (r && r != 404)
        return fail_api(c, "querying latest job deployment");
    if (r || !d)
        return 0;
    table_row(&t, "ID", id_short(c, &d->id));
    table_row(&t, "Status", enum_text(&deployment_status_texts, d->status));
    table_row(&t, "Description", deployment_description(d));
    say("%s\n%s\n\n%s", colorize(c, "\n[bold]Latest Deployment[reset]"), kv_format(c->arena, &t),
        deployment_detail(c, d));
    return 0;
}

/* Of an array, those that are done would hide the others. */
static void print_allocs(struct cli *c, const struct job *j, struct objs *allocs)
{
    bool folds = j->dispatched && allocs->n > 20 && !flag_on(c, "verbose");
    struct objs shown = {allocs->items, 0};
    OBJS_FOR (struct alloc_stub, a, *allocs)
        if (!folds || alloc_stub_end(a, j) != END_FINISHED)
            shown.items[shown.n++] = a;
    say("%s", colorize(c, "\n[bold]Allocations[reset]"));
    if (shown.n || !folds)
        say("%s", alloc_table(c, &shown, false));
    if (shown.n < allocs->n)
        say("%zu are complete, which -verbose shows", allocs->n - shown.n);
}

static int job_detail_json(struct cli *c, const char *prefix)
{
    const struct job_stub *only;
    int r = find_job_stub(c, prefix, &only);
    struct objs one = {0};
    if (r == 0 && objs_add(c->arena, &one, (void *)(uintptr_t)only) < 0)
        return fail(c, "out of memory");
    return r ? r : print_jobs_json(c, &one);
}

int job_detail(struct cli *c, const char *prefix)
{
    struct job *j;
    struct objs evals, allocs;
    if (flag_on(c, "json"))
        return job_detail_json(c, prefix);
    int r = find_job(c, prefix, &j);
    if (r)
        return r;
    c->ns = j->ns;
    web_page(c, "View job details and metrics", "/jobs/", j->id, j->ns);
    const struct diagnosis *d = try_job_diagnosis(c, j->ns, j->id);
    print_basic(c, j, d);
    if (flag_on(c, "short"))
        return 0;
    say_diagnosis_section(c, d);
    flag_accept(c, "all-allocs"); /* A job that launches others has no allocations. */
    if (job_is_template(j))
        return print_children(c, j);
    const char *path = arena_printf(c->arena, "/v1/job/%s", url_escape(c, j->id));
    if ((r = print_summary(c, path)))
        return r;
    if (api_get_list(c, &evaluation_schema, arena_printf(c->arena, "%s/evaluations", path), &evals))
        return fail_api(c, "querying job evaluations");
    if (flag_on(c, "evals") || flag_on(c, "verbose"))
        print_evals(c, &evals);
    print_failures(c, &evals);
    if (api_get_list(c, &alloc_stub_schema,
                     arena_printf(c->arena, "%s/allocations%s", path,
                                  flag_on(c, "all-allocs") ? "?all=true" : ""),
                     &allocs))
        return fail_api(c, "querying job allocations");
    print_reschedules(c, &evals, &allocs);
    if ((r = print_deployment(c, path)))
        return r;
    say_job_services(c, j, &allocs);
    print_allocs(c, j, &allocs);
    return 0;
}

static int show_status(struct cli *c)
{
    return c->n_args ? job_detail(c, c->args[0]) : job_list(c);
}

static int run_status(struct cli *c)
{
    struct job *j = NULL;
    if (!flag_on(c, "watch"))
        return show_status(c);
    if (!c->n_args)
        return watch_events(c, "topic=Job&topic=Allocation&topic=Deployment&topic=Evaluation",
                            show_status);
    if (find_job(c, c->args[0], &j))
        return 1;
    const char *id = url_escape(c, j->id);
    return watch_events(
        c,
        arena_printf(c->arena,
                     "topic=Job:%s&topic=Allocation:%s&topic=Deployment:%s&topic=Evaluation:%s", id,
                     id, id, id),
        show_status);
}

static const struct flag_def status_flags[] = {
    WATCH_FLAG,
    {"short", FLAG_BOOL, NULL, "Show only basic information"},
    {"evals", FLAG_BOOL, NULL, "Also show the job's evaluations"},
    {"all-allocs", FLAG_BOOL, NULL, "Include allocations of a purged job with the same ID"},
    {"verbose", FLAG_BOOL, NULL, "Show full IDs and exact times"},
    JSON_FLAGS,
    WEB_FLAG,
    {NULL},
};

const struct cli_command job_status_commands[] = {
    {"job status", "[<job>]", 0, 1, status_flags, run_status,
     .synopsis = "List jobs or show the status of one",
     .help =
         "Shows a job with its health, allocations, latest deployment and placement failures. The "
         "argument is an ID or a unique prefix. Without an argument, lists jobs.",
     .example = "nomad job status web"},
    {NULL},
};
