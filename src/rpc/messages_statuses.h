// SPDX-License-Identifier: Apache-2.0
/* Defines the request and response of Job.Statuses, which feeds the job list of the web UI. The
 * method returns one page of jobs, most recently changed first, each with a summary of its
 * allocations and latest deployment. */
#pragma once
#include "rpc/messages.h"

/* Identifies a job in the request. */
struct namespaced_id {
    const char *id, *ns;
};
struct job_statuses_args {
    struct rpc_common c;
    struct objs jobs; /* namespaced_id; empty for all jobs */
    bool include_children;
};
struct alloc_overview {
    struct uuid id, node_id, followup_eval_id;
    const char *group;
    int32_t client_status;
    const struct alloc_deployment_status *deployment_status;
    uint64_t job_version;
    bool has_paused_task, restarting;
};
struct deployment_overview {
    struct uuid id;
    uint64_t job_version;
    int32_t status;
    const char *status_description;
    bool active, auto_promotes, requires_promotion;
};
struct job_overview {
    const char *id, *ns, *parent_id, *name, *node_pool;
    struct strs datacenters, child_statuses;
    int32_t type, status;
    int64_t priority, submit_time, count;   /* `count` is the sum over all groups. */
    struct objs allocs;                     /* alloc_overview */
    struct deployment_overview *deployment; /* The latest deployment, or NULL. */
    const struct run_record *runs;          /* NULL unless the job launches child jobs. */
    bool stop, is_pack;
    uint64_t version, modify_index;
};
struct job_statuses_reply {
    struct rpc_meta m;
    struct objs jobs; /* job_overview */
};

extern const struct schema job_statuses_args_schema, job_statuses_reply_schema;
