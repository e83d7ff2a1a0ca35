// SPDX-License-Identifier: Apache-2.0
#include "model/diagnosis.h"

#include "model/table.h"

static const char *const health_texts[] = {
    [DIAGNOSIS_INACTIVE] = "inactive",       [DIAGNOSIS_HEALTHY] = "healthy",
    [DIAGNOSIS_PROGRESSING] = "progressing", [DIAGNOSIS_DEGRADED] = "degraded",
    [DIAGNOSIS_FAILING] = "failing",
};
const struct enum_def diagnosis_health_texts = {health_texts, ARRAY_LEN(health_texts)};

#define S struct cause
MESSAGE(cause_schema, "Cause", F(1, kind, "Kind", NULL, FT_STR, CHG_NONE),
        F(2, status, "Status", NULL, FT_STR, CHG_NONE),
        F(3, health, "Health", NULL, FT_ENUM, CHG_NONE, .texts = &diagnosis_health_texts),
        F(4, summary, "Summary", NULL, FT_STR, CHG_NONE),
        F(5, evidence, "Evidence", NULL, FT_STRS, CHG_NONE, .flags = FF_OMIT),
        F(6, advice, "Advice", NULL, FT_STR, CHG_NONE, .flags = FF_OMIT),
        F(7, command, "Command", NULL, FT_STR, CHG_NONE, .flags = FF_OMIT),
        F(8, job_id, "JobID", NULL, FT_STR, CHG_NONE, .flags = FF_OMIT),
        F(9, group, "Group", NULL, FT_STR, CHG_NONE, .flags = FF_OMIT),
        F(10, task, "Task", NULL, FT_STR, CHG_NONE, .flags = FF_OMIT),
        F(11, node_name, "NodeName", NULL, FT_STR, CHG_NONE, .flags = FF_OMIT),
        F(12, alloc_id, "AllocID", NULL, FT_UUID, CHG_NONE, .flags = FF_OMIT),
        F(13, node_id, "NodeID", NULL, FT_UUID, CHG_NONE, .flags = FF_OMIT),
        F(14, alloc_ids, "AllocIDs", NULL, FT_UUIDS, CHG_NONE, .flags = FF_OMIT),
        F(15, job_version, "JobVersion", NULL, FT_UINT, CHG_NONE),
        F(16, time, "Time", NULL, FT_TIME, CHG_NONE, .flags = FF_OMIT),
        F(17, has_logs, "HasLogs", NULL, FT_BOOL, CHG_NONE, .flags = FF_OMIT),
        F(18, is_past, "Past", NULL, FT_BOOL, CHG_NONE, .flags = FF_OMIT),
        F(19, is_failure, "IsFailure", NULL, FT_BOOL, CHG_NONE, .flags = FF_LOCAL),
        F(20, node_evidence, "NodeEvidence", NULL, FT_STR, CHG_NONE, .flags = FF_LOCAL),
        F(21, run_time, "RunTime", NULL, FT_DUR, CHG_NONE, .flags = FF_LOCAL),
        F(22, is_repeated, "IsRepeated", NULL, FT_BOOL, CHG_NONE, .flags = FF_LOCAL));
#undef S

#define S struct diagnosis
MESSAGE(diagnosis_schema, "Diagnosis", F(1, id, "ID", NULL, FT_STR, CHG_NONE),
        F(2, ns, "Namespace", NULL, FT_STR, CHG_NONE, .flags = FF_OMIT),
        F(3, name, "Name", NULL, FT_STR, CHG_NONE, .flags = FF_OMIT),
        F(4, type, "Type", NULL, FT_STR, CHG_NONE, .flags = FF_OMIT),
        F(5, submit_time, "SubmitTime", NULL, FT_INT, CHG_NONE, .flags = FF_OMIT),
        F(6, health, "Health", NULL, FT_ENUM, CHG_NONE, .texts = &diagnosis_health_texts),
        F(7, status, "Status", NULL, FT_STR, CHG_NONE),
        F(8, kind, "Kind", NULL, FT_STR, CHG_NONE, .flags = FF_OMIT),
        F(9, summary, "Summary", NULL, FT_STR, CHG_NONE),
        F(10, desired, "Desired", NULL, FT_INT, CHG_NONE),
        F(11, healthy, "Healthy", NULL, FT_INT, CHG_NONE),
        F(12, starting, "Starting", NULL, FT_INT, CHG_NONE),
        F(13, failing, "Failing", NULL, FT_INT, CHG_NONE),
        F(14, can_promote, "CanPromote", NULL, FT_BOOL, CHG_NONE, .flags = FF_OMIT),
        F(15, revert_version, "RevertVersion", NULL, FT_INT, CHG_NONE, .flags = FF_OPT),
        F(16, next_launch, "NextLaunch", NULL, FT_TIME, CHG_NONE, .flags = FF_OMIT),
        F(17, runs, "Runs", NULL, FT_OBJ, CHG_NONE, .flags = FF_OMIT, .sub = &run_record_schema),
        F(18, causes, "Causes", NULL, FT_OBJS, CHG_NONE, .flags = FF_OMIT, .sub = &cause_schema),
        F(19, allocations, "Allocations", NULL, FT_INT, CHG_NONE, .flags = FF_OMIT),
        F(20, reserved_cpu, "ReservedCPU", NULL, FT_INT, CHG_NONE, .flags = FF_OMIT),
        F(21, reserved_memory_mb, "ReservedMemoryMB", NULL, FT_INT, CHG_NONE, .flags = FF_OMIT),
        F(22, queue_position, "QueuePosition", NULL, FT_INT, CHG_NONE, .flags = FF_OMIT));
#undef S

#define S struct cause_record
MESSAGE(cause_record_schema, "CauseRecord", F(1, ns, "Namespace", NULL, FT_STR, CHG_NONE),
        F(2, job_id, "JobID", NULL, FT_STR, CHG_NONE),
        F(3, job_create_index, "JobCreateIndex", NULL, FT_UINT, CHG_NONE),
        F(4, causes, "Causes", NULL, FT_OBJS, CHG_NONE, .sub = &cause_schema),
        F(5, verdict, "Verdict", NULL, FT_OBJ, CHG_NONE, .sub = &cause_schema),
        F(6, time, "Time", NULL, FT_TIME, CHG_NONE),
        F(7, create_index, "CreateIndex", NULL, FT_UINT, CHG_NONE),
        F(8, modify_index, "ModifyIndex", NULL, FT_UINT, CHG_NONE));
#undef S
