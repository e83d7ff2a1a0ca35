// SPDX-License-Identifier: Apache-2.0
/* Deployments as the verbs show them, and following one. */
#pragma once
#include "cli/internal.h"

/* Adds the promotion to a description that only tells of missing capacity. */
const char *deployment_description(const struct deployment *d);
const char *deployment_table(struct cli *c, const struct objs *deployments);
/* The groups: what is wanted, placed and healthy; unless it went well also its allocations that are
 * not, each with what it wrote last. */
const char *deployment_detail(struct cli *c, const struct deployment *d);
/* All of it, as `deployment status` has it. */
const char *deployment_text(struct cli *c, const struct deployment *d);

/* How a deployment of several regions stands in each, in the order of their turns. */
struct region_standing {
    const char *region;
    const struct deployment *d; /* NULL: not known, */
    const char *why;            /* and why */
};
size_t deployment_regions(struct cli *c, const struct deployment *d, struct region_standing **ret);

/* Until it is over: in place in a terminal, else a line for each change. If the job goes back to an
 * older version, that is followed too. 0 only if this one was successful, or only waits for other
 * regions. */
int deployment_follow(struct cli *c, const struct uuid *id);
/* The same, and through all its regions. 0 only if each was successful. */
int deployment_follow_all(struct cli *c, const struct uuid *id);
