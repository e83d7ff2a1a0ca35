// SPDX-License-Identifier: Apache-2.0
#include "server/methods/job_view.h"

#include "base/hash.h"

struct uuid job_scaling_id(const struct job *j, const struct task_group *g)
{
    struct uuid id;
    for (size_t i = 0; i < 2; i++) {
        uint64_t h = i + 1;
        const char *const parts[] = {j->ns, j->id, g->name, g->scaling->type};
        for (size_t k = 0; k < ARRAY_LEN(parts); k++)
            h = hash_bytes(nonull(parts[k]), strlen(nonull(parts[k])) + 1, h);
        memcpy(id.b + i * sizeof(h), &h, sizeof(h));
    }
    return id;
}

struct scaling_policy *job_scaling_view(struct arena *a, const struct job *j,
                                        const struct task_group *g)
{
    struct scaling_policy *p = arena_memdup(a, g->scaling, sizeof(*p));
    if (!p)
        return NULL;
    p->id = job_scaling_id(j, g);
    p->create_index = j->create_index;
    p->modify_index = j->job_modify_index;
    p->target = (struct smap){0};
    if (smap_push(a, &p->target, "Group", g->name) < 0 ||
        smap_push(a, &p->target, "Job", j->id) < 0 ||
        smap_push(a, &p->target, "Namespace", j->ns) < 0)
        return NULL;
    return p;
}

/* Earlier releases kept a job's update block only in its groups. */
struct update_strategy *job_update_summary(struct arena *a, const struct job *j)
{
    const struct update_strategy *u = j->update;
    struct update_strategy *summary = arena_new_of(a, struct update_strategy);
    if (!u && j->type == JOB_SERVICE && j->task_groups.n)
        u = ((const struct task_group *)j->task_groups.items[0])->update;
    if (summary && u) {
        summary->stagger = u->stagger;
        summary->max_parallel = u->max_parallel;
    }
    return summary;
}

static struct task_group *group_view(struct arena *a, const struct job *j, struct task_group *g)
{
    if (!g->scaling)
        return g;
    struct task_group *view = arena_memdup(a, g, sizeof(*g));
    if (view)
        view->scaling = job_scaling_view(a, j, g);
    return view && view->scaling ? view : NULL;
}

struct job *job_view(struct arena *a, const struct job *j)
{
    struct job *view = arena_memdup(a, j, sizeof(*j));
    if (!view)
        return NULL;
    view->update = job_update_summary(a, j);
    view->task_groups = (struct objs){0};
    OBJS_FOR (struct task_group, g, j->task_groups) {
        struct task_group *shown = group_view(a, j, g);
        if (!shown || objs_add(a, &view->task_groups, shown) < 0)
            return NULL;
    }
    return view->update ? view : NULL;
}
