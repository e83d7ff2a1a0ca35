// SPDX-License-Identifier: Apache-2.0
/* The features that cause moves. Each `want` function derives its moves from the snapshot in every
 * pass, so a move that an earlier release has begun is continued too. The other functions run after
 * the moves have advanced. */
#pragma once
#include "server/controllers/moves/pass.h"

/* drain.c. It also stops a draining node's batch and system jobs. */
struct drained_node {
    const struct node *node;
    struct objs volumes; /* Each is a volume_outlook. */
    struct objs to_stop; /* These allocations have no move, and stop once the node is no home. */
    bool is_empty;       /* No allocation and no ephemeral disk keeps the drain from ending. */
};
void drain_want_moves(struct move_pass *p, struct drained_node *n);
/* Returns NULL if the allocation has a move of its own already. */
struct active_move *drain_want_alloc_move(struct move_pass *p, const struct allocation *x);
void drain_finish(struct move_pass *p, const struct drained_node *n);

/* sets.c. A volume, the instances that mount it, their other volumes and so on form one move.
 * `leaving` has the volumes that are in transit from the node. Returns the outlooks. */
struct objs volumes_want_moves(struct move_pass *p, const struct node *n, struct objs leaving);

/* rebalancing.c */
void rebalancing_want_moves(struct move_pass *p);
void rebalancing_advance(struct move_pass *p, struct active_move *am);
void rebalancing_finish(struct move_pass *p);

/* plugins.c */
void plugins_want_moves(struct move_pass *p);
void plugins_lead_users(struct move_pass *p);
