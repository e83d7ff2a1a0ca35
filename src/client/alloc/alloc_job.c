// SPDX-License-Identifier: Apache-2.0
/* The allocations of one group and version share one copy of their job: a thousand of them cost a
 * thousand allocations, not a thousand jobs. */
#include "base/str.h"
#include "client/alloc/alloc_runner.h"

static const char *first_group(const struct job *j)
{
    return j->task_groups.n ? ((const struct task_group *)j->task_groups.items[0])->name : "";
}

/* By content: servers that lost their state give the same indexes again. */
static bool is_same(const struct job *a, const struct job *b)
{
    return a->job_modify_index == b->job_modify_index && streq(nonull(a->id), nonull(b->id)) &&
           streq(first_group(a), first_group(b)) && model_equal(&job_schema, a, b, true);
}

struct alloc_job *alloc_job_get(struct allocs *all, const struct job *job)
{
    list_for_each (it, &all->jobs) {
        struct alloc_job *j = list_item(it, struct alloc_job, node);
        if (is_same(j->job, job)) {
            j->refs++;
            return j;
        }
    }
    struct alloc_job *j = calloc(1, sizeof(*j));
    if (!j)
        return NULL;
    list_init(&j->node);
    j->refs = 1;
    j->arena = arena_new(0);
    j->job = j->arena ? model_copy(&job_schema, j->arena, job) : NULL;
    if (!j->job)
        return alloc_job_put(j);
    list_add_tail(&all->jobs, &j->node);
    return j;
}

struct alloc_job *alloc_job_put(struct alloc_job *j)
{
    if (!j || --j->refs > 0)
        return NULL;
    list_del(&j->node);
    arena_free(j->arena);
    free(j);
    return NULL;
}
