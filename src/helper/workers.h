// SPDX-License-Identifier: Apache-2.0
/* Child processes for the requests that run CNI plugins, whose duration a job can choose. The
 * workers of one allocation run one after another. */
#pragma once
#include "base/list.h"
#include "base/uuid.h"

/* `workers` is an initialized list in all of these. Returns whether any worker still runs. */
bool workers_reap(struct list *workers);
bool workers_are_busy_with(const struct list *workers, const struct uuid *alloc);
/* Returns 1 in the parent, 0 in the new worker when it may begin, or a negative errno. */
int workers_fork(struct list *workers, const struct uuid *alloc);
