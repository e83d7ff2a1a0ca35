// SPDX-License-Identifier: Apache-2.0
/* Lets the allocations of one group and job version share a single reference-counted copy of the
 * job, to save memory. */
#include "base/str.h"
#include "client/alloc/alloc_runner.h"
#include "model/job_services.h"

static const char *first_group(const struct job *j)
{
    return j->task_groups.n ? ((const struct task_group *)j->task_groups.items[0])->name : "";
}

/* Compares the content too, because servers that have lost their state reuse indexes. */
static bool is_same_job(const struct job *a, const struct job *b)
{
    return a->job_modify_index == b->job_modify_index && streq(nonull(a->id), nonull(b->id)) &&
           streq(first_group(a), first_group(b)) && model_equal(&job_schema, a, b, true);
}

/* The services of such a task were registered with these values, and must keep their names. */
static bool sets_name_variables(const struct task *t)
{
    return smap_get(&t->env, "JOB") || smap_get(&t->env, "TASKGROUP") ||
           smap_get(&t->env, "TASK") || smap_get(&t->env, "BASE");
}

/* Servers do this when a job is submitted, but those of version 0.2.0 did not. */
static bool expand_service_names(struct arena *a, struct job *j)
{
    bool ok = true;
    OBJS_FOR (struct task_group, g, j->task_groups) {
        OBJS_FOR (struct service, s, g->services)
            ok &= service_expand_name(a, j, g, NULL, s) == 0;
        OBJS_FOR (struct task, t, g->tasks)
            OBJS_FOR (struct service, s, t->services)
                ok &= sets_name_variables(t) || service_expand_name(a, j, g, t, s) == 0;
    }
    return ok;
}

static struct alloc_job *ref_equal_job(struct allocs *all, const struct job *job)
{
    list_for_each (it, &all->jobs) {
        struct alloc_job *j = list_item(it, struct alloc_job, node);
        if (is_same_job(j->job, job)) {
            j->refs++;
            return j;
        }
    }
    return NULL;
}

struct alloc_job *alloc_job_get(struct allocs *all, const struct job *job)
{
    struct alloc_job *same = ref_equal_job(all, job), *j = same ? NULL : calloc(1, sizeof(*j));
    if (!j)
        return same;
    list_init(&j->node);
    j->refs = 1;
    j->arena = arena_new(0);
    j->job = j->arena ? model_copy(&job_schema, j->arena, job) : NULL;
    if (!j->job || !expand_service_names(j->arena, j->job))
        return alloc_job_put(j);
    if ((same = ref_equal_job(all, j->job))) { /* The expansion has made them equal. */
        alloc_job_put(j);
        return same;
    }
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
