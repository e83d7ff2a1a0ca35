// SPDX-License-Identifier: Apache-2.0
#include "rpc/local_policy.h"

#include <errno.h>
#include <stdio.h>

#include "base/str.h"

/* Rootless containers are in a slice of the same name, below their user's service manager. */
static bool is_task(const struct local_policy *policy, const struct net_owner *o)
{
    const char *manager =
        has_prefix(o->cgroup, "/user.slice/") ? strstr(o->cgroup, "/user@") : NULL;
    const char *path = manager ? strchrnul(manager + 1, '/') : o->cgroup;
    size_t n = strlen(policy->task_cgroup);
    return has_prefix(path, policy->task_cgroup) && (path[n] == '/' || !path[n]);
}

static int deny_caller(struct err *err, const char *who, const char *remedy)
{
    return err_set(
        err, -EPERM,
        "Permission denied: %s may not change anything here while there is no access control: %s",
        who, remedy);
}

static int check_local_user(const struct local_policy *policy, struct net_owner *o, struct err *err)
{
    char who[64], remedy[256];
    if (is_task(policy, o))
        return deny_caller(err, "a task", "enable ACLs and give it a token");
    if (streq(policy->group, "*") || o->uid == 0 || o->uid == policy->agent_uid ||
        (policy->is_member && policy->is_member(policy->group, o)))
        return 0;
    snprintf(who, sizeof(who), "user %u", o->uid);
    snprintf(remedy, sizeof(remedy),
             policy->is_member ? "run it as root or join the group \"%s\"" : "run it as root",
             policy->group);
    return deny_caller(err, who, remedy);
}

int local_policy_check(const struct local_policy *policy, struct net_owner *o, struct err *err)
{
    bool all = streq(policy->group, "*");
    if (isempty(policy->group))
        return 0;
    switch (o->location) {
    case OWNER_REMOTE:
        return 0;
    case OWNER_LOCAL:
        return check_local_user(policy, o, err);
    case OWNER_CONTAINER:
        if (all && !streq(o->link, policy->bridge))
            return 0;
        return deny_caller(err, "a container of this machine",
                           "run it outside, as root or as a member of the group");
    case OWNER_GONE:
        return deny_caller(err, "a caller that has disconnected",
                           "keep the connection open until the response arrives");
    case OWNER_HIDDEN:
        break;
    }
    /* An unprivileged agent starts no tasks, so the caller cannot be one. */
    return all ? 0
               : deny_caller(err, "a caller that the kernel cannot identify",
                             "the agent's log says at its start what it lacks");
}
