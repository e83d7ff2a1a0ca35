// SPDX-License-Identifier: Apache-2.0
/* Volumes that nodes make: who uses them, and what follows for them from other entries. */
#pragma once
#include "server/apply/fsm_parts.h"

/* The allocations that use it, or may: one that was lost with its node goes on there until its
 * client says that it ended. -ENOMEM. */
int volume_users(struct arena *a, const struct snap *snap, const struct volume *v,
                 struct objs *ret);

/* Lists the allocations that have to be replaced if the volume turns out to be on another node than
 * v->node_id, including those that have failed there. Returns 0 or -ENOMEM. */
int volume_displaced_users(struct arena *a, const struct snap *snap, const struct volume *v,
                           struct objs *ret);

/* What the allocation asks of the volume that its node knows by this name; NULL: nothing. */
const struct volume_request *volume_use_of(const struct allocation *x, const char *name);
/* Returns whether the allocation is in that namespace and mounts a volume of that name. */
static inline bool alloc_mounts(const struct allocation *x, const char *ns, const char *name)
{
    return streq(x->ns, ns) && volume_use_of(x, name);
}

bool nodes_have_same_volumes(const struct node *a, const struct node *b);
/* The node says what it has, or its status is another. */
void fsm_volumes_of_node(struct fsm_apply *f, const struct node *n);
/* The node is gone for good: whoever has a claim there may have another volume. Its own are
 * forgotten if it wants that (client.gc_volumes_on_node_gc), else they may come back with it. */
void fsm_forget_node_volumes(struct fsm_apply *f, const struct node *n);

/* May `a`, which is not stored yet, use what its group asks for there? */
bool fsm_volumes_fit(struct fsm_apply *f, const struct job *j, const struct node *n,
                     const struct allocation *a);
/* It is placed: its sticky volumes are those that it found there. */
void fsm_claim_volumes(struct fsm_apply *f, const struct job *j, const struct node *n,
                       const struct allocation *a);
