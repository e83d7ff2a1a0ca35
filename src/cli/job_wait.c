// SPDX-License-Identifier: Apache-2.0
#include "cli/job_wait.h"

#include "base/hash.h"
#include "cli/deployment.h"
#include "cli/diagnosis.h"
#include "cli/verbs.h"
#include "model/deployment.h"
#include "model/job_services.h"
#include "rpc/messages_stub.h"
#include "sched/rules/availability.h"

#define DEFAULT_MIN_HEALTHY_TIME (10 * NSEC_SEC)
#define DEFAULT_PROGRESS_DEADLINE (10 * NSEC_MIN)

struct wait {
    const char *path;
    struct job *job; /* The job version to wait for. */
    uint64_t index;
    int64_t healthy; /* The last count that was printed. */
    nsec_t deadline;
    const char *last_problem;
    struct map passed; /* These allocations have passed their checks. */
};

struct tally {
    int64_t wanted, healthy;
    bool is_open; /* Some allocations may still become healthy. */
    nsec_t timeout;
};

static bool is_followed(const struct task_group *g)
{
    return g && g->count > 0;
}

/* Queries the node, because the servers have no check results before health is reported. */
static bool passes_checks(struct cli *c, struct wait *w, const struct alloc_stub *a)
{
    if (map_get(&w->passed, uuid_key(&a->id)))
        return true;
    if (!alloc_checks_pass(c, &a->id))
        return false;
    map_put(&w->passed, uuid_key(&a->id), w, NULL); /* A failure only repeats the query. */
    return true;
}

/* The servers' time limits the result, because the node's clock may be ahead. */
static nsec_t last_start(const struct alloc_stub *a, const struct task_group *g)
{
    nsec_t last = 0;
    for (size_t i = 0; i < a->task_states.n; i++) {
        const struct task_state *s = a->task_states.items[i].value;
        const struct task *t = group_find_task(g, a->task_states.items[i].key);
        if (t && !t->lifecycle)
            last = MAX(last, MAX(s->started_at, s->last_restart));
    }
    return last ? MIN(last, a->modify_time) : a->modify_time;
}

/* Returns 1 (healthy), 0 or TRI_UNSET. The health that a client reported is valid until a task
 * restarts. It is computed here for system jobs without a deployment, which get no report, and for
 * older clients, which report no recovery. */
static int8_t health_of(struct cli *c, struct wait *w, const struct job *j,
                        const struct task_group *g, const struct alloc_stub *a)
{
    const struct alloc_deployment_status *verdict = a->deployment_status;
    if (has_failed_task(&a->task_states))
        return 0;
    if (a->client_status != ALLOC_RUNNING)
        return a->client_status == ALLOC_PENDING ? TRI_UNSET : 0;
    if (health_is_bad(verdict) && !j->stable)
        return 0;
    if (a->checks_failing || group_awaits_main_task(g, &a->task_states))
        return TRI_UNSET;
    const bool is_good = health_is_good(verdict);
    if (is_good && last_start(a, g) <= verdict->timestamp)
        return 1;
    if (!is_good && !j->stable && j->type == JOB_SERVICE)
        return TRI_UNSET;
    const nsec_t least = g->update ? g->update->min_healthy_time : DEFAULT_MIN_HEALTHY_TIME;
    const bool by_checks =
        !is_good && group_has_checks(g) && (!g->update || streq(g->update->health_check, "checks"));
    if (now_wall() >= last_start(a, g) + least && (!by_checks || passes_checks(c, w, a)))
        return 1;
    return health_is_bad(verdict) ? 0 : TRI_UNSET;
}

static struct tally count_healthy(struct cli *c, struct wait *w, const struct job *j,
                                  struct objs allocs, bool has_next_step)
{
    struct tally t = {.is_open = has_next_step};
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        if (!is_followed(g))
            continue;
        t.wanted += j->type == JOB_SERVICE ? g->count : 0;
        t.timeout = MAX(t.timeout, g->update ? g->update->progress_deadline : 0);
    }
    OBJS_FOR (const struct alloc_stub, a, allocs) {
        const struct task_group *g = job_find_group(j, a->task_group);
        if (!is_followed(g) || a->desired_status != ALLOC_RUN ||
            (!uuid_is_zero(&a->next) && a->client_status != ALLOC_RUNNING))
            continue;
        const bool is_current = a->job_version == j->version;
        /* An older allocation of a system job may be on a node that is not eligible. */
        t.wanted += j->type == JOB_SYSTEM && (is_current || has_next_step);
        const int8_t health = is_current ? health_of(c, w, j, g, a) : 0;
        t.healthy += health == 1;
        t.is_open |= health == TRI_UNSET;
    }
    t.timeout = t.timeout > 0 ? t.timeout : DEFAULT_PROGRESS_DEADLINE;
    return t;
}

/* Evaluations are read on both sides of the allocations, so that no step is missed between them. */
static int has_open_evaluation(struct cli *c, const struct wait *w, bool *ret)
{
    struct objs evals;
    if (api_get_list(c, &evaluation_schema, arena_printf(c->arena, "%s/evaluations", w->path),
                     &evals))
        return fail(c, "==> Error reading evaluations: %s", c->err.text);
    OBJS_FOR (const struct evaluation, e, evals)
        *ret |= !eval_terminal(e);
    return 0;
}

/* Returns the exit code, or -1 to keep waiting. */
static int poll_once(struct cli *c, struct wait *w)
{
    struct job *now = NULL;
    struct objs allocs;
    bool has_next_step = false;
    const char *path = arena_printf(c->arena, "%s/allocations?index=%llu&wait=1s", w->path,
                                    (unsigned long long)w->index);
    if (has_open_evaluation(c, w, &has_next_step))
        return 1;
    if (api_get_list(c, &alloc_stub_schema, path, &allocs))
        return fail(c, "==> Error reading allocations: %s", c->err.text);
    w->index = c->last_index;
    if (has_open_evaluation(c, w, &has_next_step))
        return 1;
    const int r = api_get(c, &job_schema, w->path, (void **)&now);
    if (r && r != 404)
        return fail(c, "==> Error reading the job: %s", c->err.text);
    if (!now || now->stop)
        return fail(c, "==> Cancelled because job is stopped");
    if (now->version != w->job->version || now->create_index != w->job->create_index)
        return fail(c, "==> Cancelled due to newer version of job");
    const struct tally t = count_healthy(c, w, now, allocs, has_next_step);
    if (t.healthy != w->healthy) {
        say("    %lld/%lld healthy", (long long)t.healthy, (long long)t.wanted);
        fflush(stdout);
        w->healthy = t.healthy;
        w->deadline = now_wall() + t.timeout;
    }
    if (t.healthy >= t.wanted && t.healthy)
        return 0;
    say_new_problem(c, find_job_problem(c, now->ns, now->id, UINT64_MAX), &w->last_problem);
    if (!t.is_open)
        return t.wanted ? fail(c, "==> Failed due to unhealthy allocations") : 0;
    return now_wall() < w->deadline ? -1 : fail(c, "==> Failed due to progress deadline");
}

/* Reports and returns whether a failed deployment holds the version back. */
static bool report_held_back(struct cli *c, const struct wait *w)
{
    struct deployment *d = NULL;
    if (api_get(c, &deployment_schema, arena_printf(c->arena, "%s/deployment", w->path),
                (void **)&d) ||
        !d || d->status != DEPLOYMENT_FAILED || d->job_version != w->job->version ||
        d->job_create_index != w->job->create_index)
        return false;
    fail(c,
         "==> Version %llu of job \"%s\" is held back by deployment \"%s\": %s\n"
         "    The job's count is kept with a version that has worked, if there is one.\n"
         "    To deploy again, run the job with any change other than its count, or revert it.",
         (unsigned long long)d->job_version, w->job->id, id_short(c, &d->id),
         nonull(d->status_description));
    return true;
}

int job_wait(struct cli *c, const struct evaluation *e)
{
    struct wait w = {.healthy = -1};
    bool follows = false;
    int code;
    c->ns = isempty(e->ns) ? c->ns : e->ns;
    w.path = arena_printf(c->arena, "/v1/job/%s", url_escape(c, e->job_id));
    if (api_get(c, &job_schema, w.path, (void **)&w.job) || !w.job)
        return fail(c, "==> Error reading the job: %s", c->err.text);
    OBJS_FOR (const struct task_group, g, w.job->task_groups)
        follows |= is_followed(g);
    if (!follows || w.job->stop || (w.job->type != JOB_SERVICE && w.job->type != JOB_SYSTEM))
        return 0;
    if (report_held_back(c, &w)) {
        say_new_problem(c, find_job_problem(c, c->ns, e->job_id, UINT64_MAX), &w.last_problem);
        return 1;
    }
    say("==> Monitoring version %llu of job \"%s\"", (unsigned long long)w.job->version, w.job->id);
    while ((code = poll_once(c, &w)) < 0)
        ;
    map_free(&w.passed);
    return code;
}
