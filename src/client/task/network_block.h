// SPDX-License-Identifier: Apache-2.0
/* The `network` block of a group as a node uses it, with references replaced in `hostname`, `dns`
 * and `cni`. */
#pragma once
#include "client/task/task_env.h"
#include "client/task/task_runner.h"

struct network_block {
    struct network_resource network; /* All zero if the group has no such block. */
    const char *left_out;            /* An entry of `dns` with an unknown reference, or NULL. */
};

/* Builds the values that all tasks of the group share. Fails as task_env_build() does. */
int task_home_group_env(const struct task_home *h, struct arena *a, struct task_env *ret);
/* `dns` gets the values of `task`, unless that is NULL. The other fields get those of the group,
 * because its tasks share them. Returns 0, -ENOMEM, or -E2BIG or -EINVAL with a text if a value
 * is not allowed there. */
int task_home_network(struct task_home *h, const struct task_env *task, struct arena *a,
                      struct network_block *ret, struct err *err);
