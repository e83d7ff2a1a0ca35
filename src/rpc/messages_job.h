// SPDX-License-Identifier: Apache-2.0
/* The RPC messages of the Job.* methods. */
#pragma once
#include "rpc/messages.h"

struct job_stub_fields {
    bool meta;
};
struct job_register_args {
    struct rpc_common c;
    struct job *job;
    struct job_submission *submission; /* what it was made from; or NULL */
    bool enforce_index, preserve_counts, preserve_resources, policy_override;
    bool this_region, joint; /* from the server that registers it in all: only here; and as news */
    uint64_t job_modify_index;
    int64_t eval_priority;
};
struct job_register_reply {
    struct rpc_meta m;
    struct uuid eval_id;
    uint64_t eval_create_index, job_modify_index;
    const char *warnings;
};
struct job_deregister_args {
    struct rpc_common c;
    const char *job_id;
    bool purge, global, no_shutdown_delay;
    int64_t eval_priority;
};
struct job_args { /* GetJob, Allocations, Evaluations, Summary, GetJobVersions */
    struct rpc_common c;
    const char *job_id;
    bool all, diffs;
    const char *diff_tag; /* diffs are to this version, */
    int64_t diff_version; /* or this; INT_UNSET: each to the one before */
};
struct eval_options {
    bool force_reschedule;
};
struct job_evaluate_args {
    struct rpc_common c;
    const char *job_id;
    struct eval_options *options; /* NULL: none */
};
struct job_revert_args {
    struct rpc_common c;
    const char *job_id;
    uint64_t job_version;
    int64_t enforce_prior_version; /* INT_UNSET: whatever the current one is */
};
struct submission_args { /* GetJobSubmission */
    struct rpc_common c;
    const char *job_id;
    uint64_t version;
};
struct submission_reply {
    struct rpc_meta m;
    struct job_submission *submission;
};
struct job_tag_args {
    struct rpc_common c;
    const char *job_id, *name;
    const char *description; /* HTTP: of the tag that is not there yet */
    struct version_tag *tag; /* NULL: takes it away */
    uint64_t version;
    bool latest;
};
struct job_tag_reply {
    struct rpc_meta m;
    const char *name, *description;
    int64_t time;
};
struct job_stable_args {
    struct rpc_common c;
    const char *job_id;
    uint64_t job_version;
    bool stable;
};
struct job_scale_args {
    struct rpc_common c;
    const char *job_id;
    struct smap target; /* "Group" names the task group */
    int64_t count;      /* INT_UNSET: only an event is to be noted */
    const char *message;
    bool error, policy_override;
    uint64_t job_modify_index; /* not 0: the job has to be of this one */
    bool enforce_index;        /* the same for servers of Nomad */
    struct val meta;
};
struct group_scale_status {
    int64_t desired, placed, running, healthy, unhealthy;
    struct objs events; /* scaling_event, newest first */
};
struct job_scale_status {
    const char *job_id, *ns;
    uint64_t job_create_index, job_modify_index;
    bool job_stopped;
    struct omap task_groups; /* group_scale_status by name */
};
struct job_scale_reply {
    struct rpc_meta m;
    struct job_scale_status *status;
};
struct job_validate_args {
    struct rpc_common c;
    struct job *job;
};
struct job_validate_reply {
    struct rpc_meta m;
    bool driver_config_validated;
    struct strs validation_errors;
    const char *error, *warnings;
};
struct job_reply {
    struct rpc_meta m;
    struct job *job; /* NULL: not found */
};
struct job_list_reply {
    struct rpc_meta m;
    struct objs jobs; /* job_stub */
};
struct job_versions_reply {
    struct rpc_meta m;
    struct objs versions; /* job, newest first */
    struct objs diffs;    /* job_diff of each to the one before, when asked for */
};
struct job_summary_reply {
    struct rpc_meta m;
    struct job_summary *summary;
};
struct job_list_args { /* Job.List, and NodePool.ListJobs with a pool's name */
    struct rpc_common c;
    struct job_stub_fields *fields;
    const char *node_pool; /* only jobs for this pool */
};

extern const struct schema job_register_args_schema, job_register_reply_schema,
    job_deregister_args_schema, job_args_schema, job_evaluate_args_schema, job_validate_args_schema,
    job_validate_reply_schema, job_reply_schema, job_list_reply_schema, job_list_args_schema,
    pool_jobs_args_schema, job_versions_reply_schema, job_summary_reply_schema,
    job_revert_args_schema, job_stable_args_schema, job_tag_args_schema, job_tag_reply_schema,
    job_scale_args_schema, group_scale_status_schema, job_scale_status_schema,
    job_scale_reply_schema, submission_args_schema, submission_reply_schema;
