// SPDX-License-Identifier: Apache-2.0
/* A job of several regions. Each region has a copy of its own, and a deployment of the same job
 * version. No region leads: each looks how the others stand, and makes its own next move. Pure. */
#pragma once
#include "model/deployment.h"

struct multiregion_strategy {
    int64_t max_parallel;   /* regions under way at a time; 0: all */
    const char *on_failure; /* "fail_all", "fail_local"; empty: the regions after it fail, too */
};
struct job_region {
    const char *name, *node_pool;
    int64_t count; /* of groups that say 0 */
    struct strs datacenters;
    struct smap meta;
};
struct multiregion {
    struct multiregion_strategy *strategy; /* or NULL */
    struct objs regions;                   /* job_region, in the order of their turns */
};
extern const struct schema multiregion_schema, multiregion_strategy_schema, job_region_schema;

/* As its author wrote it. One that was read from a region is that region's copy. */
static inline bool job_spans_regions(const struct job *j)
{
    return j && j->multiregion && j->multiregion->regions.n && !j->create_index;
}
static inline const char *multiregion_name(const struct multiregion *m, size_t i)
{
    return ((const struct job_region *)m->regions.items[i])->name;
}
int multiregion_find(const struct multiregion *m, const char *region); /* its turn, or -1 */
/* Who answers for all: `region` if it is among them, else the first. */
const char *multiregion_home(const struct multiregion *m, const char *region);
/* Makes a job that spans regions the copy of its home; leaves others alone. -ENOMEM. */
int job_settle_region(struct arena *a, struct job *j, const char *region);

/* Among the deployments of a job in some region, the one that goes with `ours`; or NULL. */
const struct deployment *multiregion_peer(const struct objs *theirs, const struct deployment *ours);

enum { REGION_UNKNOWN = -1 }; /* it does not answer, or lacks that version */
/* What happens next to the deployment of region `own`: enum deployment_event, or -1. statuses: of
 * each region's, or REGION_UNKNOWN. They may be old: a region never returns to what holds up. */
int multiregion_next(const struct multiregion *m, const int32_t *statuses, size_t own);
