// SPDX-License-Identifier: Apache-2.0
/* Forks a worker process for each request that runs CNI plugins, so that a slow plugin, whose
 * duration a job can influence, does not block nomad-helper. The workers of one allocation run one
 * after another. The caller initializes the list `workers`, which tracks the running processes. */
#pragma once
#include "base/list.h"
#include "base/uuid.h"

/* Reaps the workers that have exited. Returns whether any is still running. */
bool workers_reap(struct list *workers);
bool workers_are_busy_with(const struct list *workers, const struct uuid *alloc);
/* Forks a worker. Returns 1 in the parent, 0 in the worker once it is its turn to run, or a
 * negative errno. */
int workers_fork(struct list *workers, const struct uuid *alloc);
