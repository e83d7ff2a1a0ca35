// SPDX-License-Identifier: Apache-2.0
/* Keeps track of the copy of an ephemeral disk that an allocation's directory holds. The servers
 * decide what each copy is (model/disk_sync.h), and the allocation's record stores their last word.
 * A directory outlasts its allocation until they release the copy. Everything runs on the event
 * loop. */
#pragma once
#include "client/alloc/alloc_runner.h"
#include "rpc/rpc.h"

/* Returns whether the directory has a copy that the servers have not released. */
static inline bool alloc_disk_is_held(const struct alloc_runner *ar)
{
    return ar->disk.status >= DISK_CLAIMING && ar->disk.status <= DISK_UNKNOWN;
}

/* Returns whether the allocation has been removed, and only its copy keeps the runner alive. */
static inline bool alloc_disk_outlasts_runner(const struct alloc_runner *ar)
{
    return ar->removal == REMOVAL_WANTED && alloc_disk_is_held(ar);
}

/* Returns whether the allocation must get its instance's disk before a task may start. */
static inline bool alloc_disk_is_awaited(const struct alloc_runner *ar)
{
    return alloc_runner_takes_data(ar) &&
           (!alloc_disk_is_held(ar) || ar->disk.status == DISK_CLAIMING);
}

/* Returns whether nothing will change the copy any more. A claim may yet move data into it. */
static inline bool alloc_disk_is_ready_to_send(const struct alloc_runner *ar)
{
    return alloc_runner_is_done(ar) && ar->disk.status != DISK_CLAIMING;
}

/* Reads the copy's state from a record. An earlier release has stored none, so it is guessed. */
void alloc_disk_restore(struct alloc_runner *ar, const struct alloc_record *rec);
/* Holds the directory of an allocation without a disk if an update has made it one. */
void alloc_disk_note_adoption(struct alloc_runner *ar);
/* Stores the servers' word. An accepted claim first moves the data of a source on this node.
 * Returns 0, or a negative errno if that has failed and the copy is still DISK_CLAIMING. */
int alloc_disk_set_status(struct alloc_runner *ar, enum disk_status status, struct err *err);
/* Describes the allocation and its copy to the servers. Returns NULL if memory is short. */
struct instance_report *alloc_disk_report(struct arena *a, const struct alloc_runner *ar);

/* Returns the runner whose directory has the data that allocation `id` has left, or NULL. */
struct alloc_runner *alloc_disk_locate(const struct allocs *all, const struct uuid *id);
bool alloc_disk_is_of_same_instance(const struct alloc_runner *a, const struct alloc_runner *b);
/* Returns the newest other allocation of this node that holds a copy for the instance, or NULL. */
struct alloc_runner *alloc_disk_find_newest(const struct alloc_runner *ar);
/* Returns whether the allocation has yet to fetch its data from another node. This is reported from
 * the first update on, so that a drain waits for it. */
bool alloc_disk_is_migrating(const struct alloc_runner *ar);

/* Returns whether Node.SyncInstances has failed because the servers keep no records of disks. They
 * are Nomad's, or have not all been upgraded. */
bool disk_sync_is_unsupported(const struct rpc_call *call);
