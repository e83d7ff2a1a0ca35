// SPDX-License-Identifier: Apache-2.0
/* Finds the allocations that mount a dynamic host volume (its "users"), and updates the stored
 * volumes when a node changes or an allocation is placed. The state machine (fsm.h) calls the fsm_*
 * functions while it applies a log entry. The others are pure. */
#pragma once
#include "server/apply/fsm_parts.h"

/* Lists the allocations that may be using the volume. An allocation that was lost with its node
 * counts until its client reports that it has ended. Returns 0 or -ENOMEM. */
int volume_users(struct arena *a, const struct snap *snap, const struct volume *v,
                 struct objs *ret);

/* Lists the allocations that have to be replaced if the volume turns out to be on another node than
 * v->node_id, including those that have failed there. Returns 0 or -ENOMEM. */
int volume_displaced_users(struct arena *a, const struct snap *snap, const struct volume *v,
                           struct objs *ret);

/* Returns the allocation's request for the host volume of this name, or NULL. */
const struct volume_request *volume_use_of(const struct allocation *x, const char *name);
/* Does the same for the requests of a group, and an instance of that name. */
const struct volume_request *volume_find_request(const struct omap *all, const char *alloc_name,
                                                 const char *name);
/* Returns whether the allocation is in that namespace and mounts a volume of that name. */
static inline bool alloc_mounts(const struct allocation *x, const char *ns, const char *name)
{
    return streq(x->ns, ns) && volume_use_of(x, name);
}

bool nodes_have_same_volumes(const struct node *a, const struct node *b);
/* Updates the node's volumes after it has reported them or its status has changed. */
void fsm_update_node_volumes(struct fsm_apply *f, const struct node *n);
/* Releases the claims on the volumes of a deleted node, so that their jobs can use others. The
 * volumes are removed if the node set client.gc_volumes_on_node_gc; otherwise they can return with
 * it. */
void fsm_forget_node_volumes(struct fsm_apply *f, const struct node *n);

/* Records that the tasks of an allocation may write to its volumes from now on. That begins with
 * its placement, or with the claim of its ephemeral disk if its node has to make one first. */
void fsm_note_volume_writer(struct fsm_apply *f, const struct allocation *x);
/* Claims the sticky volumes of an allocation that has been placed on the node. */
void fsm_claim_volumes(struct fsm_apply *f, const struct job *j, const struct node *n,
                       const struct allocation *a);
