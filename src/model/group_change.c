// SPDX-License-Identifier: Apache-2.0
#include "model/group_change.h"

/* A job's meta reaches every task that does not override it in its group. */
static bool job_meta_differs(const struct smap *a, const struct smap *b, const struct smap *over)
{
    for (size_t i = 0; i < a->n; i++)
        if (!smap_get(over, a->items[i].key) &&
            !streq(a->items[i].value, smap_get(b, a->items[i].key)))
            return true;
    return false;
}

/* What the job says beside its groups and meta. */
static enum change job_change(const struct job *old, const struct job *fresh)
{
    struct job a = *old, b = *fresh;
    a.task_groups = b.task_groups = (struct objs){0};
    a.meta = b.meta = (struct smap){0};
    return model_change(&job_schema, &a, &b);
}

enum change group_change(const struct job *old, const struct job *fresh, const struct task_group *g)
{
    const struct task_group *was = job_find_group(old, g->name);
    if (!was)
        return CHG_DESTROY;
    enum change c = model_change(&task_group_schema, was, g);
    if (c == CHG_DESTROY || job_change(old, fresh) == CHG_DESTROY ||
        job_meta_differs(&old->meta, &fresh->meta, &g->meta) ||
        job_meta_differs(&fresh->meta, &old->meta, &g->meta))
        return CHG_DESTROY;
    return CHG_INPLACE; /* the job is a new one: the allocation points to it from now on */
}
