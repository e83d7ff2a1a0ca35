// SPDX-License-Identifier: Apache-2.0
#include "model/multiregion.h"

#include <errno.h>

int multiregion_find(const struct multiregion *m, const char *region)
{
    for (size_t i = 0; i < m->regions.n; i++)
        if (streq(multiregion_name(m, i), region))
            return (int)i;
    return -1;
}

const char *multiregion_primary(const struct multiregion *m, const char *region)
{
    return multiregion_find(m, region) >= 0 ? region : multiregion_name(m, 0);
}

int job_apply_region(struct arena *a, struct job *j, const char *region)
{
    if (!job_spans_regions(j))
        return 0;
    int position = multiregion_find(j->multiregion, region);
    const struct job_region *r = j->multiregion->regions.items[MAX(position, 0)];
    j->region = r->name;
    if (r->datacenters.n)
        j->datacenters = r->datacenters;
    if (!isempty(r->node_pool))
        j->node_pool = r->node_pool;
    OBJS_FOR (struct task_group, g, j->task_groups)
        if (g->count == 0)
            g->count = r->count;
    for (size_t i = 0; i < r->meta.n; i++)
        if (smap_push(a, &j->meta, r->meta.items[i].key, r->meta.items[i].value) < 0)
            return -ENOMEM;
    return map_sort(a, &j->meta);
}

const struct deployment *multiregion_peer(const struct objs *theirs, const struct deployment *ours)
{
    OBJS_FOR (const struct deployment, d, *theirs)
        if (d->multiregion && d->job_version == ours->job_version)
            return d;
    return NULL;
}

/* A cancelled region keeps its slot, so that stopping a bad version there does not start the
 * next. */
int multiregion_next(const struct multiregion *m, const int32_t *statuses, size_t own)
{
    const struct multiregion_strategy how =
        m->strategy ? *m->strategy : (struct multiregion_strategy){0};
    bool all_known = true, all_done = true;
    int64_t ahead = 0;
    if (deployment_transition(statuses[own], DEPLOYMENT_FAIL) < 0)
        return -1;
    for (size_t i = 0; i < m->regions.n; i++) {
        bool failed = statuses[i] == DEPLOYMENT_FAILED,
             done = statuses[i] == DEPLOYMENT_BLOCKED || statuses[i] == DEPLOYMENT_SUCCESSFUL;
        if (failed && (isempty(how.on_failure) ? i < own : streq(how.on_failure, "fail_all")))
            return DEPLOYMENT_FAIL;
        all_known &= statuses[i] != REGION_UNKNOWN;
        all_done &= done;
        ahead += i < own && !done && !failed;
    }
    if (statuses[own] == DEPLOYMENT_PENDING)
        return all_known && (!how.max_parallel || ahead < how.max_parallel) ? DEPLOYMENT_START : -1;
    return all_done ? DEPLOYMENT_UNBLOCK : -1;
}
