// SPDX-License-Identifier: Apache-2.0
/* Hands an allocation's ephemeral disk to its replacement. As in Nomad, the data consists of
 * alloc/data and the local/ directory of each task. The functions are synchronous. */
#pragma once
#include "client/task/task_runner.h"

/* Lists the data directories of a group with these tasks, such as "alloc/data" and "web/local".
 * Returns 0 or -ENOMEM. */
int alloc_data_roots(struct arena *a, const struct strs *tasks, struct strs *ret);
/* Returns whether `from` has any files that the allocation `to` would take over. */
bool alloc_data_exists(const struct alloc_dir *from, const struct alloc_context *to);
/* Moves the data directories from `from` into the allocation `to`. */
int alloc_data_move(const struct alloc_dir *from, const struct alloc_context *to, struct err *err);
