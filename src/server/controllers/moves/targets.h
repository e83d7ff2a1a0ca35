// SPDX-License-Identifier: Apache-2.0
/* Asks the placer where a move can go (sched/place/room.h), and turns its answer into reservations.
 * An answer that is not reserved stays claimed until the end of the pass, so the moves of a node
 * are planned around each other. */
#pragma once
#include "server/controllers/moves/pass.h"

/* Finds a node for the members that need room: `only`, or else the best one, which prefers the
 * planned target. Returns NULL and sets the move's `reason`, `unplaced` and `metrics` if there is
 * none, or sets `is_deferred` if the pass has no time left. */
const struct node *target_find(struct move_pass *p, struct active_move *am,
                               const struct node *only);
/* Releases the claims of the last answer. */
void target_forget(struct move_pass *p, struct active_move *am);
/* The placer may refuse the source while allocations are stopping there. This answers with the room
 * that the move has held for its way back, and returns whether there is any. */
bool target_find_way_back(struct move_pass *p, struct active_move *am);
/* Returns whether each member that needs room has a reservation, and whether its job and the node
 * are as they were when that was made. */
bool target_is_reserved(struct move_pass *p, const struct active_move *am,
                        const struct node *target);
/* Makes the last answer the members' reservations. */
void target_reserve(struct move_pass *p, struct active_move *am);

/* Returns whether the member's replacement starts before the member stops. */
bool member_starts_first(const struct move_pass *p, const struct active_move *am,
                         const struct member *x);
