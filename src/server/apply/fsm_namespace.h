// SPDX-License-Identifier: Apache-2.0
/* Rules of a job's namespace that the leader checks before it proposes the job. Applying an entry
 * does not check them, because the log has jobs that were accepted without these rules. */
#pragma once
#include "state/state.h"

struct err;

/* Adds an error for each rule that the job breaks beyond those of fsm_check_namespace():
 *  - a forbidden network mode that it uses without a `network` block, which is the host's network
 *    for a group without such a block, or the `network_mode` of a container;
 *  - the pool "all", if that reaches pools which its namespace denies;
 *  - the driver exec2, if its namespace disables exec;
 *  - memory without a limit, if the namespace's quota limits memory_max.
 * Returns 0 or -ENOMEM. */
int fsm_check_leader_rules(const struct snap *snap, struct arena *a, const struct job *j,
                           struct strs *errors);

/* Checks a stored job version against all current rules of its namespace, before it runs again.
 * Returns 0, -EINVAL with the first reason, or -ENOMEM. */
int fsm_check_old_version(const struct snap *snap, struct arena *a, const struct job *j,
                          struct err *err);

/* Returns whether jobs of the namespace can name a pool that includes the node. */
bool fsm_may_use_node(const struct snap *snap, const char *ns, const struct node *n);
