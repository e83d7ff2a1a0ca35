// SPDX-License-Identifier: Apache-2.0
/* Tracks the blocked evaluations, which wait for capacity, and decides which of them the leader
 * retries. Each job has at most one. This module does no I/O.
 *
 * A retry that fails costs two log entries. Evaluations with the same placement needs (the same
 * "shape", see shape.h) therefore form a queue, oldest first. New capacity makes a queue "due",
 * which wakes only its head. Each woken evaluation that is not blocked again wakes two more, and
 * the first one that is blocked again puts the queue back to sleep. */
#pragma once
#include "base/vec.h"
#include "model/eval.h"
#include "server/controllers/shape.h"

struct blocked;
typedef VEC(struct uuid) eval_ids;

/* The last log indexes at which capacity appeared on any node, and in any quota. */
struct capacity_indexes {
    uint64_t nodes, quotas;
};

struct blocked *blocked_new(void);
void blocked_free(struct blocked *b);

/* Adds a blocked evaluation, or records that it is blocked again. Its queue becomes due if `latest`
 * is newer than the snapshot of the queue's last attempt. If a job has two evaluations, the one
 * that changed earlier is dropped and its ID is stored in *ret_duplicate for the caller to cancel;
 * otherwise *ret_duplicate is zero. Returns 0 or -ENOMEM. */
int blocked_add(struct blocked *b, const struct evaluation *e, const struct shape *shape,
                struct capacity_indexes latest, struct uuid *ret_duplicate);
/* Records that the evaluation is pending. It keeps its position until it is added again or
 * removed. */
void blocked_mark_pending(struct blocked *b, const struct uuid *eval_id);
void blocked_remove(struct blocked *b, const struct uuid *eval_id);

/* Reports that capacity has appeared at this log index on a node of the computed class. A queue
 * becomes due if the class is eligible or unknown to it, or if its constraints escape classes. A
 * queue that waits only for a quota names no class and is not affected. */
void blocked_unblock(struct blocked *b, const char *computed_class, uint64_t index);
/* Marks the queues that wait for `quota` as due. If `quota` is NULL, marks all queues of the
 * namespace that wait for a quota. */
void blocked_unblock_quota(struct blocked *b, const char *quota, const char *ns, uint64_t index);

/* Lists the evaluations that should become pending. Call this after every change, and add the
 * evaluations again if it returns -ENOMEM or making them pending fails. A queue waits until the
 * queues of higher priority have tried the same capacity. */
int blocked_wake(struct blocked *b, eval_ids *out);

/* Counts the evaluations that have not been woken. */
size_t blocked_count(const struct blocked *b);
