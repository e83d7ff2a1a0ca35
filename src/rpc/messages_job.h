// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses of the Job.* methods that register, read, scale and stop jobs.
 * Job.Plan is in rpc/messages_plan.h, and Job.Dispatch in rpc/messages_launch.h. */
#pragma once
#include "rpc/messages.h"

/* Selects the optional fields of the stubs in a job list. */
struct job_stub_fields {
    bool meta;
};
/* The request of Job.Register. */
struct job_register_args {
    struct rpc_common c;
    struct job *job;
    struct job_submission *submission; /* The job's source, or NULL. */
    bool enforce_index, preserve_counts, preserve_resources, policy_override;
    /* The server that distributes a multi-region job sets these. `this_region` registers the job
     * only in the receiving region, and `joint` also starts a new multi-region deployment. */
    bool this_region, joint;
    uint64_t job_modify_index;
    int64_t eval_priority;
};
/* The response of Job.Register, Deregister, Revert, Scale and Evaluate. */
struct job_register_reply {
    struct rpc_meta m;
    struct uuid eval_id;
    uint64_t eval_create_index, job_modify_index;
    const char *warnings;
};
/* The request of Job.Deregister. */
struct job_deregister_args {
    struct rpc_common c;
    const char *job_id;
    bool purge, global, no_shutdown_delay;
    int64_t eval_priority;
};
/* The request of methods that take one job ID, such as Job.GetJob, Allocations, Evaluations,
 * Deployments, Summary and GetJobVersions. Only the last uses the diff members. */
struct job_args {
    struct rpc_common c;
    const char *job_id;
    bool all, diffs;
    const char *diff_tag; /* Compares each version with the version that has this tag. */
    /* The version to compare each version with, or INT_UNSET for its predecessor. */
    int64_t diff_version;
};
struct eval_options {
    bool force_reschedule;
};
/* The request of Job.Evaluate. */
struct job_evaluate_args {
    struct rpc_common c;
    const char *job_id;
    struct eval_options *options; /* May be NULL. */
};
/* The request of Job.Revert. */
struct job_revert_args {
    struct rpc_common c;
    const char *job_id;
    uint64_t job_version;
    int64_t enforce_prior_version; /* The required current version, or INT_UNSET for any. */
};
/* The request of Job.GetJobSubmission. */
struct submission_args {
    struct rpc_common c;
    const char *job_id;
    uint64_t version;
};
/* The response of Job.GetJobSubmission. */
struct submission_reply {
    struct rpc_meta m;
    struct job_submission *submission;
};
/* The request of Job.TagVersion. */
struct job_tag_args {
    struct rpc_common c;
    const char *job_id, *name;
    const char *description; /* The description in an HTTP body, from which `tag` is built. */
    struct version_tag *tag; /* NULL removes the tag. */
    uint64_t version;
    bool latest;
};
/* The response of Job.TagVersion. */
struct job_tag_reply {
    struct rpc_meta m;
    const char *name, *description;
    int64_t time;
};
/* The request of Job.Stable. */
struct job_stable_args {
    struct rpc_common c;
    const char *job_id;
    uint64_t job_version;
    bool stable;
};
/* The request of Job.Scale. */
struct job_scale_args {
    struct rpc_common c;
    const char *job_id;
    struct smap target; /* "Group" names the task group */
    int64_t count;      /* INT_UNSET only records an event. */
    const char *message;
    bool error, policy_override;
    uint64_t job_modify_index; /* Unless 0, the job must have this modify index. */
    bool enforce_index;        /* Makes Nomad's servers check job_modify_index. */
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
/* The response of Job.ScaleStatus. */
struct job_scale_reply {
    struct rpc_meta m;
    struct job_scale_status *status;
};
/* The request of Job.Validate. */
struct job_validate_args {
    struct rpc_common c;
    struct job *job;
};
/* The response of Job.Validate. */
struct job_validate_reply {
    struct rpc_meta m;
    bool driver_config_validated;
    struct strs validation_errors;
    const char *error, *warnings;
};
/* The response of Job.GetJob. */
struct job_reply {
    struct rpc_meta m;
    struct job *job; /* NULL if not found. */
};
/* The response of Job.List and NodePool.ListJobs. */
struct job_list_reply {
    struct rpc_meta m;
    struct objs jobs; /* job_stub */
};
/* The response of Job.GetJobVersions. */
struct job_versions_reply {
    struct rpc_meta m;
    struct objs versions; /* job, newest first */
    struct objs diffs;    /* job_diff, if requested in job_args */
};
/* The response of Job.Summary. */
struct job_summary_reply {
    struct rpc_meta m;
    struct job_summary *summary;
};
/* The request of Job.List and NodePool.ListJobs. */
struct job_list_args {
    struct rpc_common c;
    struct job_stub_fields *fields;
    const char *node_pool; /* The pool for NodePool.ListJobs. */
};

extern const struct schema job_register_args_schema, job_register_reply_schema,
    job_deregister_args_schema, job_args_schema, job_evaluate_args_schema, job_validate_args_schema,
    job_validate_reply_schema, job_reply_schema, job_list_reply_schema, job_list_args_schema,
    pool_jobs_args_schema, job_versions_reply_schema, job_summary_reply_schema,
    job_revert_args_schema, job_stable_args_schema, job_tag_args_schema, job_tag_reply_schema,
    job_scale_args_schema, group_scale_status_schema, job_scale_status_schema,
    job_scale_reply_schema, submission_args_schema, submission_reply_schema;
