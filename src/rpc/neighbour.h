// SPDX-License-Identifier: Apache-2.0
/* What callers on the agent's own machine may do while there is no access control: who is on the
 * machine does not control it for that. */
#pragma once
#include "base/err.h"
#include "net/owner.h"

struct neighbour_rule {
    /* The group whose members may change things, as root may; "*": everybody who is no task; NULL
     * or "": everybody. */
    const char *group;
    const char *tasks;  /* control group of all tasks */
    const char *bridge; /* interface of their network */
    uid_t agent;        /* whom the agent runs as: may what root may */
    /* Asked only where it decides. NULL: membership does not count. */
    bool (*is_member)(const char *group, struct net_owner *o);
};

/* May that caller change anything? -EPERM: `err` says why not, and what it would need. */
int neighbour_judge(const struct neighbour_rule *r, struct net_owner *o, struct err *err);
