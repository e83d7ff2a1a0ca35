// SPDX-License-Identifier: Apache-2.0
/* Defines what a node and the servers tell each other about ephemeral disks, in the call
 * Node.SyncInstances. The node lists its copies and learns which of them it may delete. Before an
 * allocation starts, its node asks where the instance's disk is, gets the data, and claims the
 * disk. Tasks therefore write only to a copy that the instance's record names. */
#pragma once
#include "model/instance.h"

/* What a copy is to the servers. The numbers are part of clients' records. */
enum disk_status {
    DISK_NONE,     /* The allocation has not claimed a disk. */
    DISK_CLAIMING, /* The node does not know yet whether the servers have accepted the claim. */
    DISK_CURRENT,
    DISK_REQUIRED, /* It is current, and must not be deleted even if space runs out. */
    DISK_KEPT,     /* The instance has gone on without it. */
    DISK_UNKNOWN,  /* The servers have lost their state, and know no job that it could be for. */
    DISK_RELEASED,
    DISK_PASSED_ON, /* Another allocation of the node has moved the data into its own directory. */
    DISK_STATUS_MAX
};

/* What a node has of one allocation. The servers may have lost that allocation in a restore. */
struct instance_report {
    struct uuid alloc_id;
    const char *ns, *job_id, *task_group, *name;
    uint64_t ns_index; /* See allocation.ns_index. */
    bool is_canary;
    /* This is the job_work_index() of its work if the allocation has finished, or else 0. */
    uint64_t finished_job_index;
    int64_t disk_status; /* enum disk_status */
    struct strs tasks;
    uint64_t generation, epoch; /* See struct disk. The epoch is 0 if it is not known. */
    bool is_in_use;
    bool was_passed_over; /* It was a kept copy when the servers last knew it. */
    const char *deletion; /* It says why the node has deleted the copy, and may be NULL. */
};

struct disk_claim {
    struct uuid alloc_id;
    bool is_query;       /* The node only asks where the disk is. */
    struct uuid source;  /* It was told that this is the disk. It is zero if there was none. */
    const char *loss;    /* It says why the allocation lacks that disk's data, and may be NULL. */
    bool is_source_gone; /* There is no copy left that could be kept. */
    bool is_takeover; /* It follows DISK_TAKE, so it is void once the source has been released. */
};

enum disk_action {
    DISK_WAIT,    /* The node asks again later. */
    DISK_START,   /* The instance has no disk yet. */
    DISK_TAKE,    /* The node moves or fetches the source. */
    DISK_GIVE_UP, /* The allocation starts without the source. */
    DISK_OWN,     /* The servers have accepted the claim. */
};

/* The servers' response to a query or a claim. */
struct disk_order {
    int64_t action; /* enum disk_action */
    struct disk *source;
    bool is_required;
    /* It explains DISK_WAIT and DISK_GIVE_UP. With DISK_OWN, it is why a node that lacks the data
     * must wait. */
    const char *reason;
    /* An earlier allocation has done without this disk, but never started. `loss` may be NULL. */
    struct uuid lost_id;
    const char *loss;
    /* These three lead to a source on another node. */
    const char *address, *token;
    bool has_tls;
    nsec_t drain_deadline; /* It is node_drain_deadline() of that node. */
};

struct instance_sync {
    struct uuid node_id;
    struct objs reports;      /* Each is an instance_report. */
    bool is_complete;         /* The node has no further reports. */
    struct disk_claim *claim; /* It may be NULL. */
};

extern const struct schema instance_report_schema, disk_claim_schema, disk_order_schema;
