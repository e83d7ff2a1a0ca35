// SPDX-License-Identifier: Apache-2.0
/* Applies the parts of log entries that concern moves and reservations (model/move.h). Before
 * MOVE_FORMAT, those tables are local to each server, so no other change depends on them. */
#pragma once
#include "server/apply/fsm_parts.h"

/* Applies the lists of a CMD_ALLOC_TRANSITION. */
void fsm_store_moves(struct fsm_apply *f);

/* Returns whether the instance of the allocation has a reservation on that node, to which its
 * volumes follow. */
bool fsm_is_reserved_for_volumes(const struct fsm_apply *f, const struct job *j,
                                 const struct allocation *x, const struct uuid *node_id);
struct capacity fsm_reserved_capacity(const struct fsm_apply *f, const struct uuid *node_id);

/* Deletes the reservation of an allocation that a plan has placed, or turns it into a way back.
 * `moved` is the allocation that the plan stops for a move, or NULL. Its place becomes the way back
 * even without a reservation. */
void fsm_use_reservation(struct fsm_apply *f, const struct job *j, const struct allocation *placed,
                         const struct allocation *moved);
