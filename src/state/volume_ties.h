// SPDX-License-Identifier: Apache-2.0
/* Without `sticky`, an instance of a service may use any host volume of the name that it asks for.
 * It is nevertheless *tied* to its *own volume*, the dynamic one that it has last mounted. The
 * placer tries that first, and accepts no other while the tie is *binding*, which has two reasons:
 *
 * - The volume is *withheld*: a drain is to move it, or a restore has put its place in doubt.
 * - The instance is *displaced*: the volume has left it behind, or a restore has stopped it.
 *
 * These functions read that from a snapshot. */
#pragma once
#include "state/homes.h"

struct volume_tie {
    const struct volume *volume; /* It is NULL if the instance has no own volume of that name. */
    bool is_binding;
    /* It binds only until a drain has planned the volume's move, and so not that planning. */
    bool is_provisional;
};
struct volume_tie state_volume_tie(const struct snap *v, const struct job *j, const char *instance,
                                   const char *name);
/* Returns whether the request, which may be NULL, would keep a displaced instance from its own
 * volume. `instance` is NULL for one without a tie. */
bool state_volume_is_kept_from(const struct snap *v, const struct volume *volume,
                               const struct job *j, const char *instance,
                               const struct volume_request *q);
/* Returns why that or a move bars the request from the volume, which may be NULL, or else NULL. */
const char *state_why_volume_bars(const struct snap *v, const struct volume *volume,
                                  const struct job *j, const char *instance,
                                  const struct volume_request *q);
/* Returns whether the change may end a binding tie or a bar, and so help a placement that waits. */
bool state_change_may_free_volumes(const struct store_change *c);
bool state_job_is_tied_to(const struct snap *v, const struct job *j, const struct volume *volume);
/* Returns whether each instance of the group would use the same host volumes of that node, because
 * neither its index nor a claim selects others. */
bool state_group_shares_volumes(const struct snap *v, const struct job *j,
                                const struct task_group *g, const struct uuid *node_id);
/* Returns whether the job's instances can differ in the volumes that they prefer or may use. */
bool state_job_may_have_ties(const struct snap *v, const struct job *j);

/* Returns in `ret` the former users that a volume has once it leaves its present node. The result
 * is 0 or -ENOMEM. */
int state_list_former_users(const struct snap *v, const struct volume *leaving, struct arena *a,
                            struct uuids *ret);
/* Returns whether a move or a binding tie rests on the allocation, which must then not be
 * collected. */
bool state_moves_keep_alloc(const struct snap *v, const struct allocation *x);
/* Returns whether the successor of the allocation must get its name, by which a move or a tie finds
 * it. The scheduler might otherwise fill a lower index of the group, which may be NULL. */
bool state_move_keeps_name(const struct snap *v, const struct allocation *x,
                           const struct task_group *g);

/* A move *claims* its volumes once it has begun, or once a displaced instance waits for one. If it
 * fails, that lasts while its source is not eligible. Returns the next value of claims_volumes. */
bool state_move_claims_volumes(const struct snap *v, const struct move *m);
/* Returns a move from the volume's node that claims the volume, even if it has ended, or NULL. */
const struct move *state_claimer_of_volume(const struct snap *v, const struct volume *volume);
/* Returns whether that move, which may be NULL, claims its volumes for a service that has had no
 * allocation on their node, as after a purge. */
bool state_move_owes_volume(const struct snap *v, const struct move *m, const struct job *j,
                            const struct uuid *node_id);
