// SPDX-License-Identifier: Apache-2.0
/* Follows `disk restore`. An instance's record names the restored disk until an allocation has
 * taken over its data, and that allocation from then on. */
#include "cli/diagnosis.h"
#include "cli/disk.h"

/* A transfer may take any time, so only the time during which the job has a problem is limited. */
#define PROBLEM_TIMEOUT (10 * NSEC_MIN)
enum { KEEP_WAITING = -1 };

struct restore {
    const struct instance *before;
    const struct uuid *disk_id;
    uint64_t index;
    struct uuid taker; /* This allocation was last reported to have the data. */
    const char *last_problem;
    nsec_t problem_since;
};

int disk_get_instances(struct cli *c, const char *job_id, uint64_t index, struct objs *ret)
{
    const char *query =
        index ? arena_printf(c->arena, "?index=%llu&wait=1s", (unsigned long long)index) : "";
    return api_get_list(
        c, &instance_schema,
        arena_printf(c->arena, "/v1/job/%s/instances%s", url_escape(c, job_id), query), ret);
}

static const struct instance *find_instance(struct objs instances, const struct instance *like)
{
    OBJS_FOR (const struct instance, i, instances)
        if (instance_is_same(i, like))
            return i;
    return NULL;
}

static bool is_wanted(const struct instance *i, const struct job *j)
{
    const struct task_group *g = job_find_group(j, i->task_group);
    return !j->stop && g && alloc_name_index(i->name) < g->count && !instance_is_over(i, j);
}

/* Returns the exit code, or KEEP_WAITING. */
static int check_taker(struct cli *c, struct restore *r, const struct disk *d)
{
    struct allocation *x = NULL;
    if (!uuid_eq(&r->taker, &d->id))
        say("    Allocation \"%s\" on node \"%s\" has taken over the data", id_short(c, &d->id),
            one_line(c->arena, nonull(d->node_name)));
    r->taker = d->id;
    if (api_get(c, &allocation_schema, arena_printf(c->arena, "/v1/allocation/%s", UUID_Z(&d->id)),
                (void **)&x) ||
        !x)
        return fail(c, "==> Error reading the allocation: %s", c->err.text);
    if (x->client_status == ALLOC_FAILED || has_failed_task(&x->task_states))
        return fail(c, "==> Allocation \"%s\" has the data, but has failed", id_short(c, &x->id));
    if (x->client_status != ALLOC_RUNNING && alloc_end(x) != END_FINISHED)
        return KEEP_WAITING;
    say("==> Allocation \"%s\" has started with the data of disk \"%s\"", id_short(c, &x->id),
        id_short(c, r->disk_id));
    return 0;
}

static int check_problem(struct cli *c, struct restore *r)
{
    const struct diagnosis *d = find_job_problem(c, c->ns, r->before->job_id, UINT64_MAX);
    say_new_problem(c, d, &r->last_problem);
    r->problem_since = d ? r->problem_since ?: now_mono() : 0;
    return d && now_mono() - r->problem_since >= PROBLEM_TIMEOUT
               ? fail(c, "==> The instance has not started yet; the restore stays in effect")
               : KEEP_WAITING;
}

static int poll_restore(struct cli *c, struct restore *r)
{
    const char *job_id = r->before->job_id;
    struct objs instances;
    struct job *j = NULL;
    if (disk_get_instances(c, job_id, r->index, &instances))
        return fail(c, "==> Error reading the job's instances: %s", c->err.text);
    r->index = c->last_index;
    const struct instance *i = find_instance(instances, r->before);
    if (!i)
        return fail(c, "==> The instance no longer exists");
    const struct disk *d = instance_find_disk(i, r->disk_id);
    if (!i->disk || (d && d != i->disk))
        return fail(c, "==> The instance goes on without the disk: %s",
                    nonull(d ? d->loss : i->loss));
    const int code = d ? KEEP_WAITING : check_taker(c, r, i->disk);
    if (code != KEEP_WAITING)
        return code;
    if (api_get(c, &job_schema, arena_printf(c->arena, "/v1/job/%s", url_escape(c, job_id)),
                (void **)&j) ||
        !j)
        return fail(c, "==> Error reading the job: %s", c->err.text);
    if (!is_wanted(i, j))
        return fail(c, "==> No allocation will start, because the job does not run this instance");
    return check_problem(c, r);
}

int disk_follow_restore(struct cli *c, const struct instance *before, const struct uuid *restored)
{
    struct restore r = {before, restored};
    int code;
    say("==> Waiting for an allocation to start with the data");
    api_begin_following(c);
    do
        fflush(stdout);
    while ((code = poll_restore(c, &r)) == KEEP_WAITING);
    return code;
}
