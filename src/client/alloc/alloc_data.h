// SPDX-License-Identifier: Apache-2.0
/* What an allocation leaves to the one that replaces it, as Nomad has it: alloc/data, and `local`
 * of each task. */
#pragma once
#include "client/task/task_runner.h"

/* Paths below its directory. -ENOMEM. */
int alloc_data_roots(struct arena *a, const struct task_group *g, struct strs *ret);
/* Is there anything of what `to` would take? */
bool alloc_data_is_there(const struct alloc_dir *from, const struct task_home *to);
int alloc_data_take(const struct alloc_dir *from, const struct task_home *to, struct err *err);
