// SPDX-License-Identifier: Apache-2.0
/* Interpolates ${...} references in the `hostname`, `dns` and `cni` fields of a group's `network`
 * block. The result is used to create the allocation's network and each task's hosts and
 * resolv.conf files. Call the functions on the event loop; results are allocated in `a`. */
#pragma once
#include "client/task/task_env.h"
#include "client/task/task_runner.h"

struct network_block {
    struct network_resource network; /* All zero if the group has no such block. */
    /* A `dns` entry that was dropped because of an unknown reference, or NULL. */
    const char *left_out;
};

/* Builds the values for interpolation that all tasks of the group share. Fails like
 * task_env_build(). */
int alloc_context_group_env(const struct alloc_context *ac, struct arena *a, struct task_env *ret);
/* Interpolates the block. `dns` uses the values in `task`, unless that is NULL. The other fields
 * use the group's values, because its tasks share them. Returns 0, -ENOMEM, or -E2BIG or -EINVAL
 * with a message in `err` if a resulting value is not allowed. */
int network_block_resolve(struct alloc_context *ac, const struct task_env *task, struct arena *a,
                          struct network_block *ret, struct err *err);
