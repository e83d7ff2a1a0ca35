// SPDX-License-Identifier: Apache-2.0
/* Formats deployments and monitors their progress, for the `deployment` and `job` commands. The
 * functions may make blocking API requests. Results are allocated from the command's arena. */
#pragma once
#include "cli/internal.h"

/* Returns the status description. If that mentions only missing capacity while canaries also await
 * promotion, the result mentions both. */
const char *deployment_description(const struct deployment *d);
/* Returns a table with one row for each struct deployment in the list. */
const char *deployment_table(struct cli *c, const struct objs *deployments);
/* Returns the desired, placed and healthy counts of each task group. For an active or failed
 * deployment, the text also lists unhealthy allocations with their last log lines. */
const char *deployment_detail(struct cli *c, const struct deployment *d);
/* Returns the complete output of `deployment status`. */
const char *deployment_text(struct cli *c, const struct deployment *d);

/* The state of a multiregion deployment in one region. */
struct region_status {
    const char *region;
    const struct deployment *d; /* The region's deployment, or NULL if it is unknown. */
    const char *error;          /* The reason why `d` is NULL. */
};
/* Queries each region of a multiregion deployment, in rollout order. Returns the length of the
 * array `*ret`, or 0 if the deployment is not multiregion or its job cannot be read. */
size_t deployment_regions(struct cli *c, const struct deployment *d, struct region_status **ret);

/* Prints a deployment's progress until it ends, and then that of any automatic revert. A terminal
 * is redrawn in place; other output gets one line per change. Returns the exit code, which is 0
 * only if the original deployment succeeded or is just waiting for other regions. */
int deployment_follow(struct cli *c, const struct uuid *id);
/* Calls deployment_follow() for each region of the deployment. Returns 0 only if all succeeded. */
int deployment_follow_all(struct cli *c, const struct uuid *id);
