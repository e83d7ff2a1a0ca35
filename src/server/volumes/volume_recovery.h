// SPDX-License-Identifier: Apache-2.0
/* Reconciles the servers' records of dynamic host volumes with the nodes after a snapshot restore.
 * Volumes may have been moved, created or deleted since the snapshot was saved, so the nodes'
 * reports (struct volume_report) take precedence over the records. These functions are pure. The
 * rules are:
 *
 * - A restored record is unconfirmed. No allocation is placed on its volume, and no unfinished
 *   operation is resumed, until a node has confirmed the record.
 * - If the recorded node has the volume, it stays there. The record of a move names two nodes, and
 *   the node that received the volume last keeps it.
 * - The record changes to another node only if the recorded nodes have reported that they lack the
 *   volume, and that node alone has it, in the same namespace and node pool.
 * - The record of a volume that no node has is deleted once all nodes of its pool have reported,
 *   unless a job has a claim on it.
 * - A volume without a record gets one ("is adopted"), unless a later volume has replaced it.
 * - Only partial copies, and copies that a move has left behind, are deleted. Any other case is
 *   described in volume.conflict, and the operator decides with `volume register`. */
#pragma once
#include "server/controllers/controller.h"

struct volume_recovery {
    struct objs commands; /* The commands to propose. */
    /* The volumes to adopt, with only ID, namespace, name and node. The node supplies the rest. */
    struct objs adoptions;
    nsec_t next; /* When to decide again even if nothing changes, or 0. */
};

/* Applies the rules to all volumes, for the volume controller. If the state was never restored,
 * only partial copies are listed for deletion. Returns 0 or -ENOMEM. */
int volume_recovery_decide(struct arena *a, const struct snap *snap, nsec_t now, uint64_t seed[2],
                           struct volume_recovery *ret);
/* Returns whether the change requires another volume_recovery_decide(). */
bool volume_recovery_is_relevant(const struct store_change *c);

/* Returns whether the copy on node `n`, which is listed in v->copies, may be deleted now. */
bool volume_copy_is_obsolete(const struct snap *snap, const struct volume *v, const struct node *n);

/* Returns whether the volume's node has yet to learn that a move has made its copy the current one.
 * After a restore, its report would otherwise lose against the old copy. */
bool volume_awaits_confirmation(const struct snap *snap, const struct volume *v);

/* Handles a `volume register` with which the operator chooses a node's existing copy of a volume
 * that the servers do not record there, or an old copy if the volume's node is away or has lost its
 * data. After a failed return, either copy can be chosen. `wanted` is the submitted volume. Returns
 * 1 and the record to store, which has no modify_index if the volume is to be adopted; 0 if this is
 * an ordinary registration; -EINVAL with a message; or -ENOMEM. */
int volume_recovery_choose(struct arena *a, const struct snap *snap, const struct volume *wanted,
                           nsec_t now, struct volume **ret, struct err *err);

/* Checks the node's description of a volume to adopt, and completes `v` with it. Returns 0, -EINVAL
 * with a text, or -ENOMEM. */
int volume_recovery_complete(struct arena *a, const struct snap *snap, struct volume *v,
                             const struct volume *described, nsec_t now, struct err *err);

/* Adds the evaluations that a command with VOLUME_OP_FOUND needs. Returns 0 or -ENOMEM. */
int volume_recovery_add_evals(struct arena *a, const struct snap *snap, uint64_t seed[2],
                              struct command *c);
