// SPDX-License-Identifier: Apache-2.0
#include "model/job_history.h"

#include "model/table.h"

#define B CHG_NONE

#define S struct job_submission
static const struct field submission_fields[] = {
    F(1, source, "Source", NULL, FT_STR, B),
    F(2, format, "Format", NULL, FT_STR, B),
    F(3, variable_flags, "VariableFlags", NULL, FT_SMAP, B),
    F(4, variables, "Variables", NULL, FT_STR, B),
    F(5, ns, "Namespace", NULL, FT_STR, B),
    F(6, job_id, "JobID", NULL, FT_STR, B),
    F(7, version, "Version", NULL, FT_UINT, B),
    F(8, job_modify_index, "JobModifyIndex", NULL, FT_UINT, B),
};
SCHEMA(job_submission_schema, "JobSubmission", submission_fields);
#undef S

#define S struct scaling_event
static const struct field event_fields[] = {
    F(1, time, "Time", NULL, FT_INT, B),
    F(2, count, "Count", NULL, FT_INT, B, .flags = FF_OPT),
    F(3, previous_count, "PreviousCount", NULL, FT_INT, B),
    F(4, message, "Message", NULL, FT_STR, B),
    F(5, error, "Error", NULL, FT_BOOL, B),
    F(6, meta, "Meta", NULL, FT_VAL, B),
    F(7, eval_id, "EvalID", NULL, FT_UUID, B),
    F(8, create_index, "CreateIndex", NULL, FT_UINT, B),
    F(9, task_group, "TaskGroup", NULL, FT_STR, B, .flags = FF_LOCAL),
};
SCHEMA(scaling_event_schema, "ScalingEvent", event_fields);
#undef S

#define S struct job_scaling
static const struct field scaling_fields[] = {
    F(1, ns, "Namespace", NULL, FT_STR, B),
    F(2, job_id, "JobID", NULL, FT_STR, B),
    F(3, events, "Events", NULL, FT_OBJS, B, .sub = &scaling_event_schema),
    F(4, create_index, "CreateIndex", NULL, FT_UINT, B),
    F(5, modify_index, "ModifyIndex", NULL, FT_UINT, B),
};
SCHEMA(job_scaling_schema, "JobScaling", scaling_fields);
#undef S
