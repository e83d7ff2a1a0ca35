// SPDX-License-Identifier: Apache-2.0
/* The deployment controller watches active deployments on the leader. The scheduler does the
 * placements.
 *   - When all allocations are healthy, the job is evaluated again, which completes the deployment.
 *   - A system job is also evaluated when it wants more allocations than its nodes can hold. A node
 *     that runs nothing of the job, or only becomes ineligible, creates no evaluation by leaving.
 *   - Canaries are promoted when all are healthy and their groups set auto_promote.
 *   - A deployment fails when an unhealthy allocation cannot be replaced, or when a group misses
 *     its progress deadline for another reason than capacity alone. With auto_revert, the job then
 *     reverts to its last stable version.
 *
 * Deadlines are stored in the state, so they survive a leader change. While a deployment is paused,
 * its deadlines stop and the controller ignores it. */
#pragma once
#include "base/budget.h"
#include "model/deployment.h"
#include "server/controllers/controller.h"

struct deployment_options {
    uint64_t versions_kept; /* The number of versions to keep when a job is reverted. */
    nsec_t leading_since;   /* The time of the election or of a later restore. Access is atomic. */
};
extern const struct controller_ops
    deployment_controller; /* Its ctx is a struct deployment_options. */

/* Creates a command that applies the event to the deployment and evaluates the job. The command
 * borrows from the job. Returns NULL if out of memory. */
struct command *deployment_command(struct arena *a, uint64_t seed[2],
                                   const struct deployment_options *o, const struct deployment *d,
                                   const struct job *j, enum deployment_event e);

/* Turns the command into a failure of the deployment. With `revert` the job goes back to its stable
 * version, unless its namespace forbids that version by now; the description then says so. */
void deployment_set_failure(struct arena *a, const struct snap *snap, const struct deployment *d,
                            struct command *c, const char *why, bool revert);
