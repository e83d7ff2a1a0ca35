// SPDX-License-Identifier: Apache-2.0
/* Finds volumes again after a snapshot was restored. They may have been moved, created or deleted
 * since it was saved, so the nodes' reports (struct volume_report) count and not the records.
 * These functions are pure. The rules are:
 *
 * 1. A restored record is unconfirmed. Nothing is placed on its volume, and no operation in it is
 *    resumed, until a node has confirmed it.
 * 2. The recorded node keeps a volume that it holds. Of a move, both nodes are recorded, and the
 *    one that received the volume last keeps it.
 * 3. Another node gets it only if the recorded nodes have reported that they lack it, and if it is
 *    the only one that holds it, in the same namespace and node pool.
 * 4. A record that no node holds is forgotten once all nodes of its pool have reported,
 *    unless a job has a claim on it.
 * 5. A volume without a record is adopted, unless a later one has replaced it.
 * 6. Only partial copies, and copies that a move has left behind, are deleted. In any other case
 *    volume.conflict asks the operator, who decides with `volume register`. */
#pragma once
#include "server/controllers/controller.h"

struct volume_recovery {
    struct objs commands; /* The commands to propose. */
    /* The volumes to adopt, with only ID, namespace, name and node. The node supplies the rest. */
    struct objs adoptions;
    nsec_t next; /* When to decide again even if nothing changes, or 0. */
};

/* Applies the rules to all volumes, for the volume controller. Does nothing if the state was never
 * restored. Returns 0 or -ENOMEM. */
int volume_recovery_decide(struct arena *a, const struct snap *snap, nsec_t now, uint64_t seed[2],
                           struct volume_recovery *ret);
/* Returns whether the change requires another volume_recovery_decide(). */
bool volume_recovery_is_relevant(const struct store_change *c);

/* Returns whether the node's copy, which `v` lists, may be deleted now. */
bool volume_copy_is_obsolete(const struct snap *snap, const struct volume *v, const struct node *n);

/* Handles `volume register` for a volume that the node in `wanted` holds, although the servers do
 * not record it there. Returns 1 and the record to store, which has no modify_index if it is to be
 * adopted; 0 if the request is an ordinary one; -EINVAL with a message; or -ENOMEM. */
int volume_recovery_choose(struct arena *a, const struct snap *snap, const struct volume *wanted,
                           nsec_t now, struct volume **ret, struct err *err);

/* Checks the node's description of a volume to adopt, and completes `v` with it. Returns 0, -EINVAL
 * with a text, or -ENOMEM. */
int volume_recovery_complete(struct arena *a, const struct snap *snap, struct volume *v,
                             const struct volume *described, nsec_t now, struct err *err);

/* Adds the evaluations that a command with VOLUME_OP_FOUND needs. Returns 0 or -ENOMEM. */
int volume_recovery_add_evals(struct arena *a, const struct snap *snap, uint64_t seed[2],
                              struct command *c);
