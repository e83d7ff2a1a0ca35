// SPDX-License-Identifier: Apache-2.0
/* Implements the `local_operators` setting, which decides who on the agent's own machine may make
 * changes while ACLs are disabled. Without it, every local user and task would control the cluster.
 * The agent's local peer check (rpc/peer_check.h) calls this on any thread. Remote callers are not
 * restricted. */
#pragma once
#include "base/err.h"
#include "net/owner.h"

struct local_policy {
    /* The group whose members may make changes, besides root. "*" allows everyone except tasks.
     * NULL or "" allows everyone. */
    const char *group;
    const char *task_cgroup; /* The cgroup that contains all tasks. */
    const char *bridge;      /* The interface of the tasks' bridge network. */
    uid_t agent_uid;         /* The agent's own user, which is treated like root. */
    /* Called only if the decision depends on it. If NULL, group membership grants nothing. */
    bool (*is_member)(const char *group, struct net_owner *o);
};

/* Returns 0 if the owner of a connection may make changes, or -EPERM with the reason and a remedy
 * in `err`. */
int local_policy_check(const struct local_policy *policy, struct net_owner *o, struct err *err);
