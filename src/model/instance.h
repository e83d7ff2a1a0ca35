// SPDX-License-Identifier: Apache-2.0
/* An instance is one of the places that a group's count asks for, such as "web.app[2]". A system or
 * sysbatch job has its instances on each node. Allocations fill an instance one after another, and
 * its record keeps what must outlast them: how the work ended, and where the data are. The
 * scheduler, the dependencies, the diagnoses and the collector read that record, and of the
 * allocations that have ended only those that it names.
 *
 * A record exists only once there is something to keep, so an instance whose first allocation runs
 * without a sticky disk has none. state/instances.h stores the records. The functions are pure. */
#pragma once
#include "model/ending.h"
#include "model/eval.h"
#include "model/node.h"

enum { INSTANCE_FORMAT = 13 }; /* This log format introduced instances, ends and stop reasons. */

/* A copy that is no longer an instance's disk is kept for this long while its node is up. */
#define DISK_KEEP_TIME (24 * NSEC_HOUR)
/* A node has this attribute if it claims its ephemeral disks from the servers. */
#define DISKS_ATTRIBUTE "nomad.disk_claims"

#define DISK_NOT_MIGRATING                                                                         \
    "it is on another node, and the group does not set ephemeral_disk.migrate"

/* The numbers are part of the log. */
enum instance_result {
    RESULT_NONE,     /* An allocation is at work. */
    RESULT_FINISHED, /* This is final for its version of the job, as are the next two. */
    RESULT_TIMED_OUT,
    RESULT_ABANDONED,   /* A drain has ended batch work, or anybody has stopped sysbatch work. */
    RESULT_FAILED,      /* The reschedule policy decides whether it runs again. */
    RESULT_INTERRUPTED, /* It runs again, if the job still wants the instance. */
};

/* One copy of an instance's ephemeral disk. It is in the directory of the allocation `id`. */
struct disk {
    struct uuid id, node_id;
    const char *node_name;
    struct strs tasks;   /* Each of these has a `local` directory on the disk. */
    uint64_t generation; /* It is the log index of the claim, so a newer copy has a higher one. */
    uint64_t epoch;      /* Its node last confirmed it in this disk_epoch(). */
    /* The instance must not start without it, because its group says so or an operator has
     * restored it. */
    bool is_required;
    bool is_restored; /* No allocation has claimed it since an operator has restored it. */
    const char *loss; /* It says why the instance went on without a kept copy. */
    nsec_t lost_at;
    struct uuid source; /* It has the data of this copy, which is outdated since. It may be zero. */
    /* Its data go back to the allocation with this create index, which had to start without the
     * instance's disk. It is 0 if no such loss is known. */
    uint64_t origin;
    bool is_recovered; /* Only its node's report is known, so a newer copy may yet displace it. */
    nsec_t expires_at; /* Only responses have it; see disk_expiry(). */
};

/* A kept copy has one of these as its `loss` if the nodes have reported several after a restore. */
#define DISK_LOSS_DISPLACED "a node has reported a newer copy"
#define DISK_LOSS_UNTRACKED "the servers had lost track of it"

struct instance {
    /* These identify the instance. */
    uint64_t job_create_index;
    const char *ns, *job_id, *task_group, *name;
    struct uuid node_id; /* It is zero unless the job runs on every node. */
    bool is_canary;      /* A service's canary is an instance of its own until it is promoted. */

    /* This allocation fills the instance or was the last to do so. A failed one has the reschedule
     * state: its tracker and its follow-up evaluation. */
    struct uuid alloc_id;
    int32_t result;                         /* enum instance_result */
    int32_t stop_reason;                    /* enum stop_reason */
    uint64_t job_version, job_modify_index; /* The result is about this version of the job. */

    /* This is the last allocation that has started and has stopped since, or zero. */
    struct uuid started_id;
    uint64_t started_index, started_version;
    /* This one was healthy, and no later one has been. Its version is known to work. */
    struct uuid healthy_id;
    uint64_t unhealthy_version; /* It is the last version that was found unhealthy here, or 0. */

    struct disk *disk; /* The next allocation starts with it. It may be NULL. */
    /* Each is a disk that the instance has gone on without, the oldest first. No change of an
     * allocation or of the job removes one: it expires, or an operator or its node deletes it. */
    struct objs kept;
    /* Until an allocation has started without a disk, these say which one and why. `loss` may be
     * NULL. */
    struct uuid lost_id;
    const char *loss;
    uint64_t create_index, modify_index;
};

extern const struct enum_def instance_result_texts;
extern const struct schema disk_schema, instance_schema;

/* Returns an instance that has only its identity, and that borrows from the allocation. */
struct instance instance_of_alloc(const struct allocation *x);
bool instance_is_same(const struct instance *a, const struct instance *b);

/* Updates the result and the versions after a change of an allocation of the instance. `old` is
 * NULL if the allocation is new to the instance, and `newest` is the job's latest version. */
void instance_note_alloc(struct instance *i, const struct job *newest, const struct allocation *old,
                         const struct allocation *x);
/* Derives the records of a job from its allocations, which are reordered. The upgrade to
 * INSTANCE_FORMAT begins with these. They have no disks, live in `a` and borrow from the
 * allocations. Returns 0 or -ENOMEM. */
int instances_derive(struct arena *a, const struct job *newest, struct objs allocs,
                     struct objs *ret);

/* Returns whether its work was given up, as at a drain's deadline, and is not to run again. */
bool alloc_is_abandoned(const struct allocation *x);
/* Returns whether the allocation has timed out, other than during a stop that it knew of. */
static inline bool alloc_timeout_is_final(const struct allocation *x, enum work_end end)
{
    return end == END_TIMED_OUT &&
           (x->desired_status == ALLOC_RUN || alloc_stop_reason(x) == STOP_LOST);
}

/* Returns whether the result is about the work of this version (model/work.h). */
bool instance_has_result_of(const struct instance *i, const struct job *j);
/* Returns whether this version of a batch or sysbatch job has nothing left to do in the instance,
 * which may be NULL. */
bool instance_is_over(const struct instance *i, const struct job *j);
static inline bool instance_has_finished(const struct instance *i, const struct job *j)
{
    return instance_is_over(i, j) && i->result == RESULT_FINISHED;
}
/* Returns whether the last allocation has left, and the next one is to continue from it. */
bool instance_awaits_successor(const struct instance *i);
/* Returns how the result counts for a run of the job. */
enum run_outcome instance_outcome(const struct instance *i);

/* Returns the current or the kept copy in that allocation's directory, or NULL. */
const struct disk *instance_find_disk(const struct instance *i, const struct uuid *id);
/* Fills a list for disk.tasks from a group, which may be NULL. Returns 0 or -ENOMEM. */
int disk_list_tasks(struct arena *a, const struct task_group *g, struct strs *ret);
/* Returns the disk in the directory of `x`, or NULL if memory is short. */
struct disk *disk_of_alloc(struct arena *a, const struct allocation *x, uint64_t generation,
                           uint64_t epoch);
/* Makes `d`, which may be NULL or one of the kept copies, the current disk. With a `loss`, the
 * earlier one is kept. The record must be a copy in `a`. Returns 0 or -ENOMEM. */
int instance_replace_disk(struct arena *a, struct instance *i, struct disk *d, const char *loss,
                          nsec_t now);
int instance_keep_disk(struct arena *a, struct instance *i, struct disk *d, const char *loss,
                       nsec_t now);
static inline void instance_forget_loss(struct instance *i)
{
    i->lost_id = (struct uuid){{0}};
    i->loss = NULL;
}
/* Removes a current or kept copy from the record. */
void instance_drop_disk(struct instance *i, const struct uuid *id);
/* Returns when a kept copy on that node expires, or 0 while the node is away. */
nsec_t disk_expiry(const struct disk *kept, const struct node *n);
