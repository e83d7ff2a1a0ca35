// SPDX-License-Identifier: Apache-2.0
/* The messages about instances and their ephemeral disks. Nomad has none of them. */
#pragma once
#include "model/disk_sync.h"
#include "rpc/messages.h"

/* The request of Node.SyncInstances. It fails with 501 until all servers read INSTANCE_FORMAT. */
struct instance_sync_args {
    struct rpc_common c;
    struct instance_sync sync;
};

struct instance_sync_reply {
    struct rpc_meta m;
    uint64_t epoch;
    struct ints statuses;     /* It has an enum disk_status for each report. */
    struct disk_order *order; /* It is NULL if the request has no claim. */
};

/* The response of Job.Instances. */
struct instances_reply {
    struct rpc_meta m;
    struct objs instances; /* Each is an instance. */
};

/* The request of Job.ReleaseDisk and Job.RestoreDisk. */
struct disk_args {
    struct rpc_common c;
    const char *job_id;
    struct uuid disk_id;
    bool deletes; /* A release is about a kept copy. */
};

extern const struct schema instance_sync_args_schema, instance_sync_reply_schema,
    instances_reply_schema, disk_args_schema;
