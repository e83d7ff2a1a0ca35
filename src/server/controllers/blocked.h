// SPDX-License-Identifier: Apache-2.0
/* Evaluations that wait for capacity, at most one for each job. This module is pure.
 *
 * Waking an evaluation in vain costs two log entries. So evaluations of the same shape form a queue
 * in the order of their age, and new capacity wakes only its head. Each one that does not come back
 * wakes two more, and the first one that is blocked again puts the queue back to sleep. */
#pragma once
#include "model/eval.h"
#include "server/controllers/shape.h"

struct blocked;

/* These are the last log indexes at which capacity appeared on any node, and in any quota. */
struct capacity_indexes {
    uint64_t nodes, quotas;
};

struct blocked *blocked_new(void);
struct blocked *blocked_free(struct blocked *b);

/* Adds a blocked evaluation, or notes that it is blocked again. Its queue is due if capacity has
 * appeared since the snapshot of the queue's last attempt. Of two evaluations of one job, the one
 * that changed earlier is forgotten and returned in *ret_duplicate, so that the caller cancels it.
 * That is zero if there is none. Returns 0 or -ENOMEM. */
int blocked_add(struct blocked *b, const struct evaluation *e, const struct shape *shape,
                struct capacity_indexes latest, struct uuid *ret_duplicate);
/* The evaluation is pending. It keeps its place until it is added again or removed. */
void blocked_note_pending(struct blocked *b, const struct uuid *eval_id);
void blocked_remove(struct blocked *b, const struct uuid *eval_id);

/* Capacity has appeared at this log index on a node of the computed class. A queue becomes due if
 * the class is eligible or unknown to it, or if its constraints escape classes. A queue that waits
 * only for a quota names no class. */
void blocked_unblock(struct blocked *b, const char *computed_class, uint64_t index);
/* Makes the queues due that wait for this quota, or with NULL for any quota of the namespace. */
void blocked_unblock_quota(struct blocked *b, const char *quota, const char *ns, uint64_t index);

/* Calls `cb` for the evaluations that are to become pending. The caller does this after every
 * change, and adds them again if that fails. A queue waits until those of a higher priority have
 * had their share of the same capacity. */
void blocked_wake(struct blocked *b, void (*cb)(void *ctx, const struct uuid *id), void *ctx);

/* Counts the evaluations that have not been woken. */
size_t blocked_count(const struct blocked *b);
