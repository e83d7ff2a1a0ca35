// SPDX-License-Identifier: Apache-2.0
/* Says whether a node runs orphans, which are allocations that the servers have lost with their
 * state (client/node/client_orphans.h). A drain does not stop them. The function is pure. */
#pragma once
#include "model/node.h"

/* A node has this attribute while it runs orphans. */
#define NODE_ORPHANS_ATTRIBUTE "unique.has_orphans"
/* This format takes the node's ID. */
#define NODE_ORPHANS_WARNING                                                                       \
    "This node runs allocations that the servers have lost, and a drain does not stop them. Run "  \
    "`nomad node stop-orphans %.8s` unless you will restore a snapshot."

static inline bool node_has_orphans(const struct node *n)
{
    return smap_get(&n->attributes, NODE_ORPHANS_ATTRIBUTE);
}
