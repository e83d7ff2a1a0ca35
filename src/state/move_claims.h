// SPDX-License-Identifier: Apache-2.0
/* Without `sticky`, an instance may use any host volume of the name that it asks for. A move makes
 * its own volume unavailable for a while, and would so drive it to another one. The move therefore
 * *claims* each volume for the instances that have last used it. These functions read that from a
 * snapshot. */
#pragma once
#include "state/homes.h"

/* Lets a volume that is leaving the move's source remember who has used it there, and forget those
 * whose instances have run again. Returns 0 or -ENOMEM. */
int state_note_former_users(const struct snap *v, const struct move *m, struct arena *a,
                            struct volume *leaving);
/* Returns whether a move or its claim rests on the allocation, which must then not be collected. */
bool state_moves_keep_alloc(const struct snap *v, const struct allocation *x);

/* Once a move has begun, the instances that have last used its volumes use no others of the same
 * names, as if they were sticky. That lasts until they have been placed, and if the move fails also
 * while its source is not eligible. */
bool state_move_claims_volumes(const struct snap *v, const struct move *m);
/* Returns whether only its services keep the claim, which any change of their jobs can then end. */
bool state_claim_awaits_placement(const struct snap *v, const struct move *m);
/* Returns a move from the volume's node that claims the volume, even if it has ended, or NULL. */
const struct move *state_claimer_of_volume(const struct snap *v, const struct volume *volume);
/* Returns whether that move, which may be NULL, claims its volumes for a service that has had no
 * allocation on their node, as after a purge. */
bool state_move_owes_volume(const struct snap *v, const struct move *m, const struct job *j,
                            const struct uuid *node_id);
/* Returns whether a move may claim a volume for the job, or bar the job from one. */
bool state_volumes_may_be_moving(const struct snap *v, const struct job *j);
/* Returns the volume of that name that a move claims for this instance of the job, or NULL. A move
 * that has not begun does so too, unless it may lose its users (move_may_lose_users()). So does one
 * that a restore has erased, until the instance has been placed. */
const struct uuid *state_volume_claimed_by_move(const struct snap *v, const struct job *j,
                                                const char *instance, const char *name);
