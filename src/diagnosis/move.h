// SPDX-License-Identifier: Apache-2.0
/* Explains the moves of allocations and volumes from their records (model/move.h), for the
 * diagnoses of both jobs and nodes. */
#pragma once
#include "diagnosis/job_view.h"
#include "model/move.h"

/* Returns a clause with the step, the target and the reason of a move that has not ended, such as
 * `its data are being copied to node "db2"`. */
const char *phrase_move_state(struct diagnoser *d, const struct move *m, bool may_read_job);
/* Returns a volume of the move whose transfer fails, or else one that is not ready, or NULL. */
const struct volume *move_find_awaited_volume(struct diagnoser *d, const struct move *m);
/* Returns why the volumes of the move do not arrive, or NULL if nothing is known to be wrong. */
const char *move_transfer_error(struct diagnoser *d, const struct move *m);
/* Returns why the successor of `x` cannot fetch its ephemeral disk, or NULL. */
const char *move_disk_error(struct diagnoser *d, const struct move *m, const struct allocation *x);
/* Returns the obstacle that keeps a move without volumes from finding a node, or NULL. */
struct cause *move_obstacle_cause(struct job_view *v, const struct move *m);

/* Returns whether the group's moves account for its failed placement: the `missing` instances
 * follow their volumes, which blocks their evaluation, or none is missing and a move is stuck. */
bool moves_explain_placement(const struct job_view *v, const struct task_group *g, int64_t missing);
/* Adds the job's moves that have not ended to v->out. */
void diagnose_moves(struct job_view *v);
