// SPDX-License-Identifier: Apache-2.0
/* Following an evaluation: what changed since the last look becomes a line. */
#include <time.h>

#include "cli/deployment.h"
#include "cli/rollout.h"

struct seen {
    const char *status; /* "" before the first look */
    struct objs allocs; /* alloc_stub */
};

static const struct alloc_stub *find(const struct objs *l, const struct uuid *id)
{
    OBJS_FOR (struct alloc_stub, a, *l)
        if (uuid_eq(&a->id, id))
            return a;
    return NULL;
}

static void report_alloc(struct cli *c, const struct evaluation *e, const struct alloc_stub *old,
                         const struct alloc_stub *a)
{
    if (!old && a->create_index < e->create_index)
        say("    Allocation \"%s\" modified: node \"%s\", group \"%s\"", id_short(c, &a->id),
            id_short(c, &a->node_id), a->task_group);
    else if (!old && a->desired_status == ALLOC_RUN)
        say("    Allocation \"%s\" created: node \"%s\", group \"%s\"", id_short(c, &a->id),
            id_short(c, &a->node_id), a->task_group);
    else if (old && old->client_status != a->client_status)
        say("    Allocation \"%s\" status changed: \"%s\" -> \"%s\"%s%s%s", id_short(c, &a->id),
            enum_text(&alloc_client_texts, old->client_status),
            enum_text(&alloc_client_texts, a->client_status),
            isempty(a->client_description) ? "" : " (", nonull(a->client_description),
            isempty(a->client_description) ? "" : ")");
}

static void report(struct cli *c, struct seen *seen, const struct evaluation *e,
                   const struct objs *allocs)
{
    const char *status = enum_text(&eval_status_texts, e->status);
    if (isempty(seen->status)) {
        if (!uuid_is_zero(&e->node_id))
            say("    Evaluation triggered by node \"%s\"", id_short(c, &e->node_id));
        if (!isempty(e->job_id))
            say("    Evaluation triggered by job \"%s\"", e->job_id);
        if (!uuid_is_zero(&e->deployment_id))
            say("    Evaluation within deployment: \"%s\"", id_short(c, &e->deployment_id));
    }
    OBJS_FOR (struct alloc_stub, a, *allocs)
        report_alloc(c, e, find(&seen->allocs, &a->id), a);
    if (e->status != EVAL_PENDING && !streq(seen->status, status))
        say("    Evaluation status changed: \"%s\" -> \"%s\"",
            isempty(seen->status) ? "pending" : seen->status, status);
    seen->status = status;
    seen->allocs = *allocs;
}

static void report_failures(struct cli *c, const struct evaluation *e)
{
    for (size_t i = 0; i < e->failed_tg_allocs.n; i++) {
        const struct alloc_metric *m = e->failed_tg_allocs.items[i].value;
        say("    Task Group \"%s\" (failed to place %lld allocation%s):",
            e->failed_tg_allocs.items[i].key, (long long)m->coalesced_failures + 1,
            m->coalesced_failures ? "s" : "");
        say("%s", alloc_metrics_text(c, m, false, "      "));
    }
    if (!uuid_is_zero(&e->blocked_eval))
        say("    Evaluation \"%s\" waiting for additional capacity to place remainder",
            id_short(c, &e->blocked_eval));
}

static int finished(struct cli *c, const struct evaluation *e)
{
    const char *status = enum_text(&eval_status_texts, e->status);
    if (e->failed_tg_allocs.n == 0) {
        say("==> Evaluation \"%s\" finished with status \"%s\"%s%s", id_short(c, &e->id), status,
            isempty(e->status_description) ? "" : ": ", nonull(e->status_description));
        return e->status == EVAL_FAILED ? 1 : 0;
    }
    say("==> Evaluation \"%s\" finished with status \"%s\" but failed to place all allocations:",
        id_short(c, &e->id), status);
    report_failures(c, e);
    return 2;
}

int monitor(struct cli *c, const struct uuid *eval_id)
{
    struct seen seen = {""};
    const char *id = arena_strdup(c->arena, UUID_Z(eval_id));
    uint64_t index = 0;
    say("==> Monitoring evaluation \"%s\"", id_short(c, eval_id));
    for (;;) {
        struct evaluation *e;
        struct objs allocs;
        /* Blocks until the evaluation changes: no polling. */
        const char *path = index ? arena_printf(c->arena, "/v1/evaluation/%s?index=%llu&wait=5s",
                                                id, (unsigned long long)index)
                                 : arena_printf(c->arena, "/v1/evaluation/%s", id);
        if (api_get(c, &evaluation_schema, path, (void **)&e) || !e)
            return fail(c, "==> No evaluation with id \"%s\" found: %s", id, c->err.text);
        if (api_get_list(c, &alloc_stub_schema,
                         arena_printf(c->arena, "/v1/evaluation/%s/allocations", id), &allocs))
            return fail(c, "==> Error reading allocations: %s", c->err.text);
        index = e->modify_index;
        report(c, &seen, e, &allocs);
        fflush(stdout);
        if (eval_terminal(e) || e->status == EVAL_BLOCKED) {
            int code = finished(c, e);
            return code == 0 && !uuid_is_zero(&e->next_eval) ? monitor(c, &e->next_eval) : code;
        }
    }
}

/* ---- after the evaluation: do the allocations become healthy? ---- */

struct watch {
    const char *job_path, *shown;
    struct job *job; /* the version that is waited for */
    uint64_t index;
    int64_t progress;
    nsec_t progress_at;
};

static void show_rollout(struct cli *c, struct watch *w, const char *status,
                         const struct rollout *r)
{
    struct table head = {{0}}, groups = {{0}};
    table_row(&head, "Job ID", w->job->id);
    table_row(&head, "Job Version", number(c, (int64_t)w->job->version));
    table_row(&head, "Status", status);
    table_row(&head, "Description", r->description);
    table_head(&groups, "Task Group|Desired|Placed|Healthy|Unhealthy|Progress Deadline");
    for (size_t i = 0; i < r->n; i++) {
        const struct rollout_group *g = &r->groups[i];
        nsec_t until = g->progress_deadline ? w->progress_at + g->progress_deadline : 0;
        table_row(&groups, g->name, number(c, g->desired), number(c, g->placed),
                  number(c, g->healthy), number(c, g->unhealthy), time_text(c, until));
    }
    const char *text =
        arena_printf(c->arena, "%s\n\n%s\n%s", kv_format(c->arena, &head),
                     colorize(c, "[bold]Deployed[reset]"), table_format(c->arena, &groups));
    if (!streq(text, w->shown))
        say("\n%s\n%s", time_text(c, now_wall()), text);
    w->shown = text;
    fflush(stdout);
}

/* Another version, or none, is wanted by now. */
static const char *why_over(const struct watch *w, const struct job *now)
{
    return !now || now->stop ? "Cancelled because job is stopped"
           : now->version != w->job->version || now->create_index != w->job->create_index
               ? "Cancelled due to newer version of job"
               : NULL;
}

/* Only of system jobs, which say nowhere on how many nodes they are to run. */
static int has_more_steps(struct cli *c, const struct watch *w, bool *ret)
{
    struct objs evals = {0};
    *ret = false;
    if (w->job->type == JOB_SYSTEM &&
        api_get_list(c, &evaluation_schema, arena_printf(c->arena, "%s/evaluations", w->job_path),
                     &evals))
        return fail(c, "==> Error reading evaluations: %s", c->err.text);
    OBJS_FOR (const struct evaluation, e, evals)
        *ret |= e->status == EVAL_PENDING;
    return 0;
}

/* -1: go on. */
static int look_again(struct cli *c, struct watch *w)
{
    static const char *const texts[] = {"", "running", "successful", "failed"};
    struct job *now = NULL;
    struct objs allocs;
    struct rollout r;
    bool more;
    const char *path = arena_printf(c->arena, "%s/allocations?index=%llu&wait=1s", w->job_path,
                                    (unsigned long long)w->index);
    if (api_get_list(c, &alloc_stub_schema, path, &allocs))
        return fail(c, "==> Error reading allocations: %s", c->err.text);
    w->index = c->last_index;
    int q = api_get(c, &job_schema, w->job_path, (void **)&now);
    if (q && q != 404)
        return fail(c, "==> Error reading the job: %s", c->err.text);
    if ((q = has_more_steps(c, w, &more)))
        return q;
    if (rollout_look(c->arena, w->job, &allocs, more, now_wall(), &r) < 0)
        return fail(c, "out of memory");
    if (r.status == ROLLOUT_NONE)
        return 0;
    if (w->progress != rollout_progress(&r)) {
        w->progress = rollout_progress(&r);
        w->progress_at = now_wall();
    }
    const char *over = why_over(w, now);
    nsec_t patience = rollout_patience(&r);
    bool late = patience && now_wall() >= w->progress_at + patience;
    if (r.status == ROLLOUT_RUNNING && late) {
        r.status = ROLLOUT_FAILED;
        r.description = "Failed due to progress deadline";
    }
    if (over)
        r.description = over;
    show_rollout(c, w, over ? "cancelled" : texts[r.status], &r);
    return over ? 1 : r.status == ROLLOUT_RUNNING ? -1 : r.status == ROLLOUT_SUCCESSFUL ? 0 : 1;
}

static int watch_rollout(struct cli *c, const struct evaluation *e)
{
    struct watch w = {.progress = -1, .shown = ""};
    int code;
    c->ns = isempty(e->ns) ? c->ns : e->ns;
    w.job_path = arena_printf(c->arena, "/v1/job/%s", url_escape(c, e->job_id));
    if (api_get(c, &job_schema, w.job_path, (void **)&w.job) || !w.job)
        return fail(c, "==> Error reading the job: %s", c->err.text);
    struct rollout r;
    if (rollout_look(c->arena, w.job, &(struct objs){0}, false, 0, &r) < 0 ||
        r.status == ROLLOUT_NONE)
        return 0;
    say("==> Monitoring version %llu of job \"%s\"", (unsigned long long)w.job->version, w.job->id);
    while ((code = look_again(c, &w)) < 0)
        ;
    return code;
}

int monitor_change(struct cli *c, const struct uuid *eval_id)
{
    struct evaluation *e;
    if (uuid_is_zero(eval_id)) /* it only launches others */
        return 0;
    int code = monitor(c, eval_id);
    if (code)
        return code;
    if (api_get(c, &evaluation_schema, arena_printf(c->arena, "/v1/evaluation/%s", UUID_Z(eval_id)),
                (void **)&e) ||
        !e)
        return fail(c, "==> No evaluation with id \"%s\" found: %s", UUID_Z(eval_id), c->err.text);
    if (!uuid_is_zero(&e->deployment_id))
        return deployment_follow_all(c, &e->deployment_id);
    return isempty(e->job_id) ? 0 : watch_rollout(c, e);
}
