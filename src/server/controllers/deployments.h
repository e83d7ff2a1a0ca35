// SPDX-License-Identifier: Apache-2.0
/* What the leader does for deployments under way; the scheduler does their steps.
 *  - When all allocations are healthy, the job is looked at once more: that ends it.
 *  - So it is when a system job wants more than its nodes can give: a node that has nothing of the
 *    job, or only stops being eligible, makes no evaluation of it when it goes.
 *  - Canaries that are all healthy are promoted, where their groups ask for that.
 *  - A deployment fails when an allocation is unhealthy and nothing may take its place, or when a
 *    group has made no progress until its deadline, though not for lack of room alone. Where the
 *    group says so, its job goes back to the last version that was deployed well.
 * Deadlines are in the state: another leader knows them, and while a deployment is paused they
 * stand still, as does everything here. */
#pragma once
#include "model/deployment.h"
#include "server/controllers/controller.h"

struct deployment_options {
    uint64_t versions_kept; /* of a job that goes back */
    nsec_t leading_since;   /* A restore counts as a new beginning. Access to it is atomic. */
};
extern const struct duty_rules deployment_rules; /* ctx: struct deployment_options */

/* A move of the leader's, with an evaluation of the job. Borrows from it. NULL: memory. */
struct command *deployment_command(struct arena *a, uint64_t seed[2],
                                   const struct deployment_options *o, const struct deployment *d,
                                   const struct job *j, enum deployment_event e);

/* Turns the command into a failure of the deployment. With `revert` the job goes back to its stable
 * version, unless its namespace forbids that version by now; the description then says so. */
void deployment_set_failure(struct arena *a, const struct snap *snap, const struct deployment *d,
                            struct command *c, const char *why, bool revert);
