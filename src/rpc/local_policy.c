// SPDX-License-Identifier: Apache-2.0
#include "rpc/local_policy.h"

#include <errno.h>
#include <stdio.h>

#include "base/str.h"

static bool is_task(const struct local_policy *r, const struct net_owner *o)
{
    size_t n = strlen(r->task_cgroup);
    return has_prefix(o->cgroup, r->task_cgroup) && (o->cgroup[n] == '/' || !o->cgroup[n]);
}

static int deny_caller(struct err *err, const char *who, const char *remedy)
{
    return err_set(
        err, -EPERM,
        "Permission denied: %s may not change anything here while there is no access control: %s",
        who, remedy);
}

static int check_local_user(const struct local_policy *r, struct net_owner *o, struct err *err)
{
    char who[64], remedy[256];
    if (is_task(r, o))
        return deny_caller(err, "a task", "enable ACLs and give it a token");
    if (streq(r->group, "*") || o->uid == 0 || o->uid == r->agent_uid ||
        (r->is_member && r->is_member(r->group, o)))
        return 0;
    snprintf(who, sizeof(who), "user %u", o->uid);
    snprintf(remedy, sizeof(remedy),
             r->is_member ? "run it as root or join the group \"%s\"" : "run it as root", r->group);
    return deny_caller(err, who, remedy);
}

int local_policy_check(const struct local_policy *r, struct net_owner *o, struct err *err)
{
    bool all = streq(r->group, "*");
    if (isempty(r->group))
        return 0;
    switch (o->location) {
    case OWNER_REMOTE:
        return 0;
    case OWNER_LOCAL:
        return check_local_user(r, o, err);
    case OWNER_CONTAINER:
        if (all && !streq(o->link, r->bridge))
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
