// SPDX-License-Identifier: Apache-2.0
/* Finds the allocations that mount a dynamic host volume (its "users"), and updates the stored
 * volumes when a node changes or an allocation is placed. The state machine (fsm.h) calls the fsm_*
 * functions while it applies a log entry. The others are pure. */
#pragma once
#include "model/move.h"
#include "server/apply/fsm_parts.h"

/* Lists the allocations that may be using the volume. An allocation that was lost with its node
 * counts until its client reports that it has ended. Returns 0 or -ENOMEM. */
int volume_users(struct arena *a, const struct snap *snap, const struct volume *v,
                 struct objs *ret);

/* Lists the allocations that have to be replaced if the volume turns out to be on another node than
 * v->node_id, including those that have failed there. Returns 0 or -ENOMEM. */
int volume_displaced_users(struct arena *a, const struct snap *snap, const struct volume *v,
                           struct objs *ret);

bool nodes_have_same_volumes(const struct node *a, const struct node *b);
/* Updates the node's volumes after it has reported them or its status has changed. */
void fsm_update_node_volumes(struct fsm_apply *f, const struct node *n);
/* Releases the claims on the volumes of a deleted node, so that their jobs can use others. The
 * volumes are removed if the node set client.gc_volumes_on_node_gc; otherwise they can return with
 * it. */
void fsm_forget_node_volumes(struct fsm_apply *f, const struct node *n);

/* Keeps or releases the old copies of a move that is about to be stored with its verdict. */
void fsm_judge_old_copies(struct fsm_apply *f, const struct move *m);

/* Records that the tasks of an allocation may write to its volumes from now on. That begins with
 * its placement, or with the claim of its ephemeral disk if its node has to make one first. */
void fsm_note_volume_writer(struct fsm_apply *f, const struct allocation *x);
/* Claims the sticky volumes of an allocation that has been placed on the node. */
void fsm_claim_volumes(struct fsm_apply *f, const struct job *j, const struct node *n,
                       const struct allocation *a);
