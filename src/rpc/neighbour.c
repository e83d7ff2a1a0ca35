// SPDX-License-Identifier: Apache-2.0
#include "rpc/neighbour.h"

#include <errno.h>
#include <stdio.h>

#include "base/str.h"

static bool is_task(const struct neighbour_rule *r, const struct net_owner *o)
{
    size_t n = strlen(r->tasks);
    return has_prefix(o->cgroup, r->tasks) && (o->cgroup[n] == '/' || !o->cgroup[n]);
}

static int refuse(struct err *err, const char *who, const char *remedy)
{
    return err_set(
        err, -EPERM,
        "Permission denied: %s may not change anything here while there is no access control: %s",
        who, remedy);
}

static int judge_here(const struct neighbour_rule *r, struct net_owner *o, struct err *err)
{
    char who[64], remedy[256];
    if (is_task(r, o))
        return refuse(err, "a task", "enable ACLs and give it a token");
    if (streq(r->group, "*") || o->uid == 0 || o->uid == r->agent ||
        (r->is_member && r->is_member(r->group, o)))
        return 0;
    snprintf(who, sizeof(who), "user %u", o->uid);
    snprintf(remedy, sizeof(remedy),
             r->is_member ? "run it as root or join the group \"%s\"" : "run it as root", r->group);
    return refuse(err, who, remedy);
}

int neighbour_judge(const struct neighbour_rule *r, struct net_owner *o, struct err *err)
{
    bool all = streq(r->group, "*");
    if (isempty(r->group))
        return 0;
    switch (o->location) {
    case OWNER_REMOTE:
        return 0;
    case OWNER_LOCAL:
        return judge_here(r, o, err);
    case OWNER_CONTAINER:
        if (all && !streq(o->link, r->bridge))
            return 0;
        return refuse(err, "a container of this machine",
                      "run it outside, as root or as a member of the group");
    case OWNER_GONE:
        return refuse(err, "a caller that has disconnected",
                      "keep the connection open until the response arrives");
    case OWNER_HIDDEN:
        break;
    }
    /* An unprivileged agent starts no tasks, so the caller cannot be one. */
    return all ? 0
               : refuse(err, "a caller that the kernel cannot identify",
                        "the agent's log says at its start what it lacks");
}
