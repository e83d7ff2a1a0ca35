// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_job.h"

#include "model/diff.h"
#include "rpc/messages_stub.h"
#include "rpc/messages_table.h"

#define S struct job_register_args
static const struct field job_register_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, job, "Job", NULL, FT_OBJ, CHG_NONE, .sub = &job_schema),
    F(2, enforce_index, "EnforceIndex", NULL, FT_BOOL, CHG_NONE),
    F(3, job_modify_index, "JobModifyIndex", NULL, FT_UINT, CHG_NONE),
    F(4, preserve_counts, "PreserveCounts", NULL, FT_BOOL, CHG_NONE),
    F(5, policy_override, "PolicyOverride", NULL, FT_BOOL, CHG_NONE),
    F(6, eval_priority, "EvalPriority", NULL, FT_INT, CHG_NONE),
    F(7, preserve_resources, "PreserveResources", NULL, FT_BOOL, CHG_NONE),
    F(8, submission, "Submission", NULL, FT_OBJ, CHG_NONE, .sub = &job_submission_schema),
    F(9, this_region, "ThisRegion", NULL, FT_BOOL, CHG_NONE, .flags = FF_RELAYED | FF_OMIT),
    F(10, joint, "Joint", NULL, FT_BOOL, CHG_NONE, .flags = FF_RELAYED | FF_OMIT),
};
SCHEMA(job_register_args_schema, "JobRegisterRequest", job_register_args_fields);
#undef S

#define S struct job_register_reply
static const struct field job_register_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, eval_id, "EvalID", NULL, FT_UUID, CHG_NONE),
    F(2, eval_create_index, "EvalCreateIndex", NULL, FT_UINT, CHG_NONE),
    F(3, job_modify_index, "JobModifyIndex", NULL, FT_UINT, CHG_NONE),
    F(4, warnings, "Warnings", NULL, FT_STR, CHG_NONE),
};
SCHEMA(job_register_reply_schema, "JobRegisterResponse", job_register_reply_fields);
#undef S

#define S struct job_deregister_args
static const struct field job_deregister_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, job_id, "JobID", NULL, FT_STR, CHG_NONE),
    F(2, purge, "Purge", NULL, FT_BOOL, CHG_NONE),
    F(3, global, "Global", NULL, FT_BOOL, CHG_NONE),
    F(4, no_shutdown_delay, "NoShutdownDelay", NULL, FT_BOOL, CHG_NONE),
    F(5, eval_priority, "EvalPriority", NULL, FT_INT, CHG_NONE),
};
SCHEMA(job_deregister_args_schema, "JobDeregisterRequest", job_deregister_args_fields);
#undef S

#define S struct job_args
static const struct field job_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, job_id, "JobID", NULL, FT_STR, CHG_NONE),
    F(2, all, "All", NULL, FT_BOOL, CHG_NONE),
    F(3, diffs, "Diffs", NULL, FT_BOOL, CHG_NONE),
    F(4, diff_tag, "DiffTagName", NULL, FT_STR, CHG_NONE),
    F(5, diff_version, "DiffVersion", NULL, FT_INT, CHG_NONE, .flags = FF_OPT),
};
SCHEMA(job_args_schema, "JobSpecificRequest", job_args_fields);
#undef S

#define S struct eval_options
static const struct field eval_options_fields[] = {
    F(1, force_reschedule, "ForceReschedule", NULL, FT_BOOL, CHG_NONE),
};
static SCHEMA(eval_options_schema, "EvalOptions", eval_options_fields);
#undef S

#define S struct job_evaluate_args
MESSAGE(job_evaluate_args_schema, "JobEvaluateRequest", RPC_COMMON_FIELDS,
        F(1, job_id, "JobID", NULL, FT_STR, CHG_NONE),
        F(2, options, "EvalOptions", NULL, FT_OBJ, CHG_NONE, .sub = &eval_options_schema));
#undef S

#define S struct job_validate_args
MESSAGE(job_validate_args_schema, "JobValidateRequest", RPC_COMMON_FIELDS,
        F(1, job, "Job", NULL, FT_OBJ, CHG_NONE, .sub = &job_schema));
#undef S

#define S struct job_validate_reply
static const struct field job_validate_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, driver_config_validated, "DriverConfigValidated", NULL, FT_BOOL, CHG_NONE),
    F(2, validation_errors, "ValidationErrors", NULL, FT_STRS, CHG_NONE),
    F(3, error, "Error", NULL, FT_STR, CHG_NONE),
    F(4, warnings, "Warnings", NULL, FT_STR, CHG_NONE),
};
SCHEMA(job_validate_reply_schema, "JobValidateResponse", job_validate_reply_fields);
#undef S

#define S struct job_reply
MESSAGE(job_reply_schema, "SingleJobResponse", RPC_META_FIELDS,
        F(1, job, "Job", NULL, FT_OBJ, CHG_NONE, .sub = &job_schema));
#undef S

#define S struct job_list_reply
MESSAGE(job_list_reply_schema, "JobListResponse", RPC_META_FIELDS,
        F(1, jobs, "Jobs", NULL, FT_OBJS, CHG_NONE, .sub = &job_stub_schema));
#undef S

#define S struct job_stub_fields
static const struct field job_stub_fields_fields[] = {
    F(1, meta, "Meta", NULL, FT_BOOL, CHG_NONE),
};
static SCHEMA(job_stub_fields_schema, "JobStubFields", job_stub_fields_fields);
#undef S

#define S struct job_list_args
#define FIELDS F(2, fields, "Fields", NULL, FT_OBJ, CHG_NONE, .sub = &job_stub_fields_schema)
MESSAGE(job_list_args_schema, "JobListRequest", RPC_COMMON_FIELDS, FIELDS);
MESSAGE(pool_jobs_args_schema, "NodePoolJobsRequest", RPC_COMMON_FIELDS,
        F(1, node_pool, "Name", NULL, FT_STR, CHG_NONE), FIELDS);
#undef FIELDS
#undef S

#define S struct job_versions_reply
MESSAGE(job_versions_reply_schema, "JobVersionsResponse", RPC_META_FIELDS,
        F(1, versions, "Versions", NULL, FT_OBJS, CHG_NONE, .sub = &job_schema),
        F(2, diffs, "Diffs", NULL, FT_OBJS, CHG_NONE, .sub = &job_diff_schema));
#undef S

#define S struct job_summary_reply
MESSAGE(job_summary_reply_schema, "JobSummaryResponse", RPC_META_FIELDS,
        F(1, summary, "JobSummary", NULL, FT_OBJ, CHG_NONE, .sub = &job_summary_schema));
#undef S

#define S struct job_revert_args
static const struct field job_revert_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, job_id, "JobID", NULL, FT_STR, CHG_NONE),
    F(2, job_version, "JobVersion", NULL, FT_UINT, CHG_NONE),
    F(3, enforce_prior_version, "EnforcePriorVersion", NULL, FT_INT, CHG_NONE, .flags = FF_OPT),
};
SCHEMA(job_revert_args_schema, "JobRevertRequest", job_revert_args_fields);
#undef S

#define S struct job_stable_args
static const struct field job_stable_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, job_id, "JobID", NULL, FT_STR, CHG_NONE),
    F(2, job_version, "JobVersion", NULL, FT_UINT, CHG_NONE),
    F(3, stable, "Stable", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(job_stable_args_schema, "JobStabilityRequest", job_stable_args_fields);
#undef S

#define S struct job_tag_args
static const struct field job_tag_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, job_id, "JobID", NULL, FT_STR, CHG_NONE),
    F(2, name, "Name", NULL, FT_STR, CHG_NONE),
    F(3, tag, "Tag", NULL, FT_OBJ, CHG_NONE, .sub = &version_tag_schema),
    F(4, version, "Version", NULL, FT_UINT, CHG_NONE),
    F(5, latest, "Latest", NULL, FT_BOOL, CHG_NONE),
    F(6, description, "Description", NULL, FT_STR, CHG_NONE),
};
SCHEMA(job_tag_args_schema, "JobApplyTagRequest", job_tag_args_fields);
#undef S

#define S struct job_tag_reply
static const struct field job_tag_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, name, "Name", NULL, FT_STR, CHG_NONE),
    F(2, description, "Description", NULL, FT_STR, CHG_NONE),
    F(3, time, "TaggedTime", NULL, FT_INT, CHG_NONE),
};
SCHEMA(job_tag_reply_schema, "JobTagResponse", job_tag_reply_fields);
#undef S

#define S struct job_scale_args
static const struct field job_scale_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, job_id, "JobID", NULL, FT_STR, CHG_NONE),
    F(2, target, "Target", NULL, FT_SMAP, CHG_NONE),
    F(3, count, "Count", NULL, FT_INT, CHG_NONE, .flags = FF_OPT),
    F(4, message, "Message", NULL, FT_STR, CHG_NONE),
    F(5, error, "Error", NULL, FT_BOOL, CHG_NONE),
    F(6, meta, "Meta", NULL, FT_VAL, CHG_NONE),
    F(7, policy_override, "PolicyOverride", NULL, FT_BOOL, CHG_NONE),
    F(8, job_modify_index, "JobModifyIndex", NULL, FT_UINT, CHG_NONE),
    F(9, enforce_index, "EnforceIndex", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(job_scale_args_schema, "JobScaleRequest", job_scale_args_fields);
#undef S

#define S struct group_scale_status
static const struct field group_scale_fields[] = {
    F(1, desired, "Desired", NULL, FT_INT, CHG_NONE),
    F(2, placed, "Placed", NULL, FT_INT, CHG_NONE),
    F(3, running, "Running", NULL, FT_INT, CHG_NONE),
    F(4, healthy, "Healthy", NULL, FT_INT, CHG_NONE),
    F(5, unhealthy, "Unhealthy", NULL, FT_INT, CHG_NONE),
    F(6, events, "Events", NULL, FT_OBJS, CHG_NONE, .sub = &scaling_event_schema),
};
SCHEMA(group_scale_status_schema, "TaskGroupScaleStatus", group_scale_fields);
#undef S

#define S struct job_scale_status
static const struct field job_scale_status_fields[] = {
    F(1, job_id, "JobID", NULL, FT_STR, CHG_NONE),
    F(2, ns, "Namespace", NULL, FT_STR, CHG_NONE),
    F(3, job_create_index, "JobCreateIndex", NULL, FT_UINT, CHG_NONE),
    F(4, job_modify_index, "JobModifyIndex", NULL, FT_UINT, CHG_NONE),
    F(5, job_stopped, "JobStopped", NULL, FT_BOOL, CHG_NONE),
    F(6, task_groups, "TaskGroups", NULL, FT_OMAP, CHG_NONE, .sub = &group_scale_status_schema),
};
SCHEMA(job_scale_status_schema, "JobScaleStatus", job_scale_status_fields);
#undef S

#define S struct job_scale_reply
MESSAGE(job_scale_reply_schema, "JobScaleStatusResponse", RPC_META_FIELDS,
        F(1, status, "JobScaleStatus", NULL, FT_OBJ, CHG_NONE, .sub = &job_scale_status_schema));
#undef S

#define S struct submission_args
MESSAGE(submission_args_schema, "JobSubmissionRequest", RPC_COMMON_FIELDS,
        F(1, job_id, "JobID", NULL, FT_STR, CHG_NONE),
        F(2, version, "Version", NULL, FT_UINT, CHG_NONE));
#undef S

#define S struct submission_reply
MESSAGE(submission_reply_schema, "JobSubmissionResponse", RPC_META_FIELDS,
        F(1, submission, "Submission", NULL, FT_OBJ, CHG_NONE, .sub = &job_submission_schema));
#undef S
