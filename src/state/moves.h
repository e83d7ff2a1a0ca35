// SPDX-License-Identifier: Apache-2.0
/* Reads and writes the tables of model/move.h. Any thread may read a pinned snapshot, and the
 * result is NULL if the object does not exist.
 *
 * Servers that cannot read MOVE_FORMAT skip both kinds of object in an entry. Until the first entry
 * of that format, the tables are therefore local to each server, and that entry empties them. The
 * controller then derives the moves again from the allocations and volumes. */
#pragma once
#include "model/move.h"
#include "state/state.h"

const struct move *state_get_move(const struct snap *v, const struct uuid *id);
void state_moves_by_source(struct state_iter *it, const struct snap *v, const struct uuid *node_id);
/* Appends the moves that leave the node, and the returns to it. Returns 0 or -ENOMEM. */
int state_list_moves_of_node(const struct snap *v, const struct uuid *node_id, struct arena *a,
                             struct objs *list);
/* These return the move that the allocation or the volume is in, unless that has ended. */
const struct move *state_move_of_alloc(const struct snap *v, const struct allocation *x);
const struct move *state_move_of_volume(const struct snap *v, const struct volume *volume);
/* Returns whether another member of the move fills the allocation's instance, as a canary does
 * after its promotion. The allocation may be NULL. */
bool state_member_is_displaced(const struct snap *v, const struct move *m,
                               const struct allocation *x);
/* Returns whether a restore may yet record volumes on the node, because the node has not reported
 * or what it holds is still being located. With `may_adopt`, volumes without a record count too. */
bool state_node_may_hold_other_volumes(const struct snap *v, const struct node *n, bool may_adopt);
/* Returns whether the allocation is going to leave its volumes, in a move of its own. */
bool state_alloc_goes_alone(const struct snap *v, const struct allocation *x);
/* Returns whether the scheduler has just stopped a service whose volumes were waiting to move. */
bool state_alloc_has_left_volumes(const struct snap *v, const struct allocation *x);
/* Returns whether the volumes that the job names have to move although nothing uses them. */
bool state_job_may_run_again(const struct snap *v, const struct job *j);
/* Returns whether the job waits for a placement, and the move of one of its instances for a limit.
 */
bool state_limit_holds_move(const struct snap *v, const struct job *j);
/* Returns whether the allocation is in a move that has not ended, or that still keeps its home. An
 * earlier allocation of that instance counts too if it shows that the tasks have worked there. The
 * argument may be NULL. */
bool state_move_needs_alloc(const struct snap *v, const struct allocation *x);

/* Returns whether the allocation's node `n` is losing a volume of it to a return, or has only a
 * copy of one that is recorded elsewhere. No successor can start there. */
bool state_alloc_loses_volume(const struct snap *v, const struct node *n,
                              const struct allocation *x);
/* Returns whether the move can begin the transfer of that volume, which may be NULL. */
bool state_move_may_transfer(const struct snap *v, const struct move *m,
                             const struct volume *volume);
/* Returns whether a move still needs the volume's old copy on that node. The source keeps it until
 * the move has succeeded, or has failed and cannot resume. A return gives it up first only if the
 * node runs an earlier release, which cannot replace it. */
bool state_move_keeps_copy(const struct snap *v, const struct volume *volume,
                           const struct uuid *node_id);

/* Returns whether a node that could be the move's target still has an old copy of one of its
 * volumes. */
bool state_move_awaits_deletion(const struct snap *v, const struct move *m);

/* Returns the reservation for the same instance as `like`. */
const struct reservation *state_get_reservation(const struct snap *v,
                                                const struct reservation *like);
/* These return the reservation for the instance of an allocation of the job. Only the first also
 * returns a way back. */
const struct reservation *state_any_reservation_of(const struct snap *v, const struct job *j,
                                                   const struct allocation *x);
const struct reservation *state_reservation_of(const struct snap *v, const struct job *j,
                                               const struct allocation *x);
/* Returns whether a move of volumes has reserved the room for the allocation's successor. */
bool state_awaits_volumes(const struct snap *v, const struct allocation *x);
/* Returns whether the old allocation may stop before its successor is placed. That ends when the
 * move turns back, so that its next pass knows all stops. `r` may be NULL. */
bool state_reservation_allows_stop(const struct snap *v, const struct reservation *r);
/* Returns whether a move keeps this instance of the job, which may be NULL for any, from using the
 * volume. On the source, the users that it has stopped come first. On the target, a new user could
 * prevent the return. A system job yields only to a return, because nothing would wake it. */
bool state_move_bars_user(const struct snap *v, const struct volume *volume, const struct job *j,
                          const char *instance);
/* Returns whether an allocation that has been stopped still holds room on the node. */
static inline bool state_node_is_being_vacated(const struct snap *v, const struct uuid *node_id)
{
    const struct node_usage u = state_node_usage(v, node_id);
    return u.allocs > u.live_allocs;
}
/* Returns the version of the job that the reservation was made for, or NULL if that is gone. */
const struct job *state_job_of_reservation(const struct snap *v, const struct reservation *r);
void state_reservations_by_node(struct state_iter *it, const struct snap *v,
                                const struct uuid *node_id);

/* Returns whether the node is reserved for a move that brings another volume of the same name. */
bool state_reserves_volume_name(const struct snap *v, const struct uuid *node_id,
                                const struct volume *volume);

/* These belong in a transaction (state/write.h). */
void state_upsert_move(struct state *st, const struct move *m);
void state_delete_move(struct state *st, const struct uuid *id);
void state_upsert_reservation(struct state *st, const struct reservation *r);
void state_delete_reservation(struct state *st, const struct reservation *like);
/* Gives the share of an allocation that has just ended to the reservation that replaces it. */
void state_reserve_share_of(struct state *st, const struct allocation *x);
void state_forget_moves(struct state *st);
