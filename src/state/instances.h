// SPDX-License-Identifier: Apache-2.0
/* Reads and writes the records of instances (model/instance.h). Every change of an allocation
 * updates its instance's record, and the deletion of a job removes its records. An instance that
 * only runs may have none.
 *
 * Until the first entry of INSTANCE_FORMAT, the table is only this server's guess. It is then not
 * part of snapshots, and the state machine must not read it. That entry derives it from the
 * allocations again, so that all servers have the same records. */
#pragma once
#include "model/instance.h"
#include "model/move.h"
#include "state/state.h"

/* Returns the record with the identity of `like`, or NULL. */
const struct instance *state_get_instance(const struct snap *v, const struct instance *like);
const struct instance *state_instance_of(const struct snap *v, const struct allocation *x);
void state_instances_by_job(struct state_iter *it, const struct snap *v, const struct job *j);
/* Iterates over the instances that belong to the node, or whose current disk is there. */
void state_instances_by_node(struct state_iter *it, const struct snap *v, const struct uuid *node);

/* Returns the last allocation in the chain of replacements that begins with `x`. That is `x` itself
 * if it has not been replaced. */
const struct allocation *state_last_successor(const struct snap *v, const struct allocation *x);
/* Returns the first replacement in that chain that has not ended, or NULL. */
const struct allocation *state_live_successor(const struct snap *v, const struct allocation *x);

/* Returns whether an allocation that has stopped still counts for the latest version `j`: its batch
 * work is over, or it has failed and has not been replaced. */
bool state_alloc_has_result(const struct snap *v, const struct job *j, const struct allocation *x);

/* Returns whether the work of the allocation's instance has been given up, but the allocation is
 * still stopping and may finish it. It need not be the instance's last one. */
bool state_alloc_may_yet_finish(const struct snap *v, const struct job *j,
                                const struct allocation *x);

/* Returns whether a result of the job can count although its allocation is unknown. A node reports
 * such results after a restore, and a sysbatch result outlives the allocations of its version. */
static inline bool job_may_lack_allocs(const struct snap *v, const struct job *j)
{
    return j->type == JOB_SYSBATCH ? j->version || snap_restored(v)
                                   : j->type == JOB_BATCH && snap_restored(v);
}

/* Returns whether the job's latest version requires the disk, and the disk does not say so. No
 * stored record is in that state. */
bool state_disk_lacks_mark(const struct snap *v, const struct instance *i);
/* Returns whether only a restored snapshot has the copy, and its node has not reported it. */
bool state_disk_is_missing(const struct snap *v, const struct disk *d);

/* Returns a number that changes with each restore of a snapshot. It is never 0. */
static inline uint64_t state_epoch(const struct snap *v)
{
    return snap_restored(v) + 1;
}
/* Returns whether a snapshot has just been restored, and some node has yet to report the disks and
 * the results that it may lack. */
bool state_awaits_instance_reports(const struct snap *v, nsec_t now);

enum disk_transfer {
    TRANSFER_NONE,
    TRANSFER_UNPLACED, /* No node that is up has an allocation that could fetch the disk. */
    TRANSFER_PENDING,  /* Such an allocation has yet to fetch it. */
};
/* Returns whether the instance's disk is no longer in use, and is to leave its node. */
enum disk_transfer state_disk_transfer(const struct snap *v, const struct instance *i);
/* Returns whether a replacement still has to read a disk of the node. With `is_urgent`, only a
 * transfer counts that can go on at once. */
bool state_node_owes_disk(const struct snap *v, const struct node *n, bool is_urgent);

/* Returns the job's live allocation of that name on the node, or NULL. */
const struct allocation *state_live_alloc_on(const struct snap *v, const struct uuid *node_id,
                                             const struct job *j, const char *name);

/* Returns how the latest version of a job has ended, if it has no live allocation. */
enum run_outcome state_outcome_of_version(const struct snap *v, const struct job *j);

/* These belong in a transaction (state/write.h). */
void state_upsert_instance(struct state *st, const struct instance *i);
void state_delete_instance(struct state *st, const struct instance *like);

/* Returns whether each server derives the table for itself, so that snapshots leave it out. */
static inline bool state_table_is_local_guess(const struct snap *v, enum state_table t)
{
    if (t == TABLE_MOVES || t == TABLE_RESERVATIONS)
        return snap_entry_version(v) < MOVE_FORMAT;
    return t == TABLE_INSTANCES && snap_entry_version(v) < INSTANCE_FORMAT;
}
