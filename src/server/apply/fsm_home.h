// SPDX-License-Identifier: Apache-2.0
/* Rules of a job's namespace that the leader checks before it proposes the job. Applying an entry
 * does not check them, because the log has jobs that were accepted without these rules. */
#pragma once
#include "state/state.h"

/* Adds an error for each network mode that the namespace forbids and that the job uses without
 * naming it in a `network` block: the host's network for a group without such a block, and the
 * `network_mode` of a container. fsm_check_home() checks the blocks. Returns 0 or -ENOMEM. */
int fsm_check_implied_networks(const struct snap *snap, struct arena *a, const struct job *j,
                               struct strs *errors);

/* Adds an error if the job uses the pool "all" to reach pools that its namespace denies. Returns 0
 * or -ENOMEM. */
int fsm_check_all_pools(const struct snap *snap, struct arena *a, const struct job *j,
                        struct strs *errors);

/* Adds an error if a task has memory_max = -1 although the namespace's quota limits memory_max.
 * Returns 0 or -ENOMEM. */
int fsm_check_unlimited_memory(const struct snap *snap, struct arena *a, const struct job *j,
                               struct strs *errors);

/* Returns whether jobs of the namespace can name a pool that includes the node. */
bool fsm_may_use_node(const struct snap *snap, const char *ns, const struct node *n);
