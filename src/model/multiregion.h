// SPDX-License-Identifier: Apache-2.0
/* Defines a job's `multiregion` block and the rules of its rollout. Each region stores its own copy
 * of the job and its own deployment of the same job version. There is no coordinator: each region
 * polls the others and calls multiregion_next() to decide its next step. All functions are pure. */
#pragma once
#include "model/deployment.h"

struct multiregion_strategy {
    int64_t max_parallel;   /* The number of regions that deploy at once, or 0 for all. */
    const char *on_failure; /* "fail_all", "fail_local", or empty to also fail all later regions. */
};
struct job_region {
    const char *name, *node_pool;
    int64_t count; /* The count for groups whose own count is 0. */
    struct strs datacenters;
    struct smap meta;
};
struct multiregion {
    struct multiregion_strategy *strategy; /* May be NULL. */
    struct objs regions;                   /* job_region, in rollout order */
};
extern const struct schema multiregion_schema, multiregion_strategy_schema, job_region_schema;

/* Returns whether this is a newly submitted multi-region job, and not one region's stored copy. */
static inline bool job_spans_regions(const struct job *j)
{
    return j && j->multiregion && j->multiregion->regions.n && !j->create_index;
}
static inline const char *multiregion_name(const struct multiregion *m, size_t i)
{
    return ((const struct job_region *)m->regions.items[i])->name;
}
/* Returns the region's position in the rollout order, or -1. */
int multiregion_find(const struct multiregion *m, const char *region);
/* Returns the region that handles a request for the whole job: `region` if listed, else the
 * first. */
const char *multiregion_primary(const struct multiregion *m, const char *region);
/* Turns a newly submitted multi-region job into the copy for multiregion_primary(), by applying
 * that region's overrides. Leaves other jobs unchanged. Returns 0 or -ENOMEM. */
int job_apply_region(struct arena *a, struct job *j, const char *region);

/* Returns the counterpart of `ours` among the job's deployments in another region, or NULL. */
const struct deployment *multiregion_peer(const struct objs *theirs, const struct deployment *ours);

enum { REGION_UNKNOWN = -1 }; /* The region is unreachable or lacks that job version. */
/* Returns the next enum deployment_event for the region at position `own`, or -1 for none.
 * `statuses` holds each region's deployment status or REGION_UNKNOWN. Stale statuses are safe,
 * because a region never returns to a status that makes others wait. */
int multiregion_next(const struct multiregion *m, const int32_t *statuses, size_t own);
