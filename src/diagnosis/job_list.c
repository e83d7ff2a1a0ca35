// SPDX-License-Identifier: Apache-2.0
/* Diagnoses many jobs. Looking up the objects of each job would mostly wait for memory, so the
 * indexes are read in one pass, in the order of the jobs, and objects are prefetched. */
#include <errno.h>

#include "diagnosis/job_view.h"
#include "model/deployment.h"

/* A shorter list, such as a page or a small namespace, is cheaper with lookups. */
enum { SHARE_OF_ALL_JOBS = 4 };

/* The objects of one table, ordered by namespace and job ID. */
struct cursor {
    struct objs objects;
    size_t next;
};

static struct cursor open_cursor(struct diagnoser *d, enum state_table table,
                                 enum state_index index)
{
    struct cursor c = {0};
    struct state_iter it;
    snap_iter_index(&it.it, d->in.snap, table, index, str_of(""));
    d->is_out_of_memory |= state_collect(&it, d->arena, &c.objects) < 0;
    return c;
}

static const void *peek(const struct cursor *c, size_t ahead)
{
    return c->next + ahead < c->objects.n ? c->objects.items[c->next + ahead] : NULL;
}

static int compare_with_job(const char *ns, const char *id, const struct job *j)
{
    return strcmp(nonull(ns), j->ns) ?: strcmp(nonull(id), j->id);
}

static const void *first_of(const struct objs *list)
{
    return list->n ? list->items[0] : NULL;
}

static const struct task_group *first_group(const struct cursor *c, size_t ahead)
{
    const struct job *j = peek(c, ahead);
    return j ? first_of(&j->task_groups) : NULL;
}

static void prefetch_jobs(const struct cursor *c)
{
    const struct job *j = peek(c, 5);
    const struct task_group *far = first_group(c, 3), *near = first_group(c, 2),
                            *next = first_group(c, 1);
    const struct task *t = next ? first_of(&next->tasks) : NULL;
    objs_fetch_ahead(&c->objects, c->next, 0, sizeof(*j) + 64);
    if (j)
        __builtin_prefetch(j->task_groups.items);
    if (far) {
        __builtin_prefetch(far);
        __builtin_prefetch(&far->tasks);
        __builtin_prefetch(&far->services.n);
    }
    if (near) {
        __builtin_prefetch(near->name);
        __builtin_prefetch(near->tasks.items);
    }
    if (t)
        __builtin_prefetch(&t->services.n);
}

/* Allocations that share a version of the job need no comparison of names. */
static int compare_alloc(const struct allocation *x, const struct job_view *v)
{
    const struct allocation *previous = v->allocs.n ? v->allocs.items[v->allocs.n - 1] : NULL;
    return previous && previous->job == x->job ? 0 : compare_with_job(x->ns, x->job_id, v->job);
}

/* The job's allocations are moved to the front of those that are passed. */
static void take_allocs(struct cursor *c, struct job_view *v)
{
    int order;
    v->allocs.items = c->objects.n ? c->objects.items + c->next : NULL;
    for (const struct allocation *x; (x = peek(c, 0)) && (order = compare_alloc(x, v)) <= 0;
         c->next++) {
        allocs_fetch_ahead(&c->objects, c->next);
        if (order == 0 && x->job_create_index == v->job->create_index)
            v->allocs.items[v->allocs.n++] = (void *)x;
    }
}

/* The cursor has only the active deployments. */
static void take_deployment(struct cursor *c, struct job_view *v)
{
    const struct deployment *latest = NULL;
    int order;
    for (const struct deployment *x;
         (x = peek(c, 0)) && (order = compare_with_job(x->ns, x->job_id, v->job)) <= 0; c->next++) {
        objs_fetch_ahead(&c->objects, c->next, 0, sizeof(*x) + 32);
        if (order == 0 && (!latest || x->create_index > latest->create_index))
            latest = x;
    }
    if (latest && deployment_is_of(latest, v->job))
        v->deployment = latest;
    else if (!v->job->stable)
        v->deployment = job_deployment(v->d->in.snap, v->job);
}

static void take_stats(struct cursor *c, struct job_view *v)
{
    int order;
    for (const struct job_stats *x;
         (x = peek(c, 0)) && (order = compare_with_job(x->ns, x->job_id, v->job)) <= 0; c->next++) {
        objs_fetch_ahead(&c->objects, c->next, 0, sizeof(*x) + 32);
        v->has_open_evals = order == 0 && x->live_evals;
    }
}

static bool is_long_and_ascending(const struct diagnoser *d, struct objs jobs)
{
    const struct job *first = jobs.n > 1 ? jobs.items[0] : NULL;
    return first && jobs.n * SHARE_OF_ALL_JOBS >= snap_count(d->in.snap, TABLE_JOBS) &&
           compare_with_job(first->ns, first->id, jobs.items[1]) < 0;
}

int diagnose_jobs(struct diagnoser *d, struct objs *list)
{
    if (!is_long_and_ascending(d, *list)) {
        for (size_t i = 0; i < list->n; i++)
            list->items[i] = diagnose_job(d, list->items[i]);
        return d->is_out_of_memory ? -ENOMEM : 0;
    }
    struct cursor allocs = open_cursor(d, TABLE_ALLOCS, ALLOCS_BY_JOB),
                  deployments = open_cursor(d, TABLE_DEPLOYMENTS, DEPLOYMENTS_ACTIVE),
                  stats = open_cursor(d, TABLE_JOB_STATS, STATE_BY_ID);
    for (struct cursor jobs = {*list}; jobs.next < list->n && !d->is_out_of_memory; jobs.next++) {
        struct job_view v = {.d = d, .job = list->items[jobs.next]};
        prefetch_jobs(&jobs);
        take_allocs(&allocs, &v);
        take_deployment(&deployments, &v);
        take_stats(&stats, &v);
        list->items[jobs.next] = diagnose_view(&v);
    }
    return d->is_out_of_memory ? -ENOMEM : 0;
}

int diagnosis_list_jobs(struct arena *a, const struct snap *snap, const char *ns,
                        bool with_children, struct objs *ret)
{
    struct objs all = {0};
    struct state_iter it;
    size_t kept = 0;
    if (streq(ns, "*"))
        state_iter_all(&it, snap, TABLE_JOBS);
    else
        state_iter_id_prefix(&it, snap, TABLE_JOBS, ns, NULL);
    if (state_collect(&it, a, &all) < 0)
        return -ENOMEM;
    for (size_t i = 0; i < all.n; i++) {
        objs_fetch_ahead(&all, i, offsetof(struct job, parent_id), 1);
        if (with_children || !diagnosis_parent_of(snap, all.items[i]))
            all.items[kept++] = all.items[i];
    }
    *ret = (struct objs){all.items, kept};
    return 0;
}
