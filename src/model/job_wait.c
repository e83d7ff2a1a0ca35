// SPDX-License-Identifier: Apache-2.0
#include "model/job_wait.h"

#include "model/table.h"

#define B CHG_NONE

static const char *const state_names[] = {[WAIT_DEPENDENCIES] = "dependencies",
                                          [WAIT_FAILED] = "dependency-failed",
                                          [WAIT_ABANDONED] = "stopped",
                                          [WAIT_QUEUED] = "queued",
                                          [WAIT_ADMITTED] = "admitted"};
static const struct enum_def state_texts = {state_names, ARRAY_LEN(state_names)};

#define S struct job_wait
MESSAGE(job_wait_schema, "JobWait", F(1, state, "State", NULL, FT_ENUM, B, .texts = &state_texts),
        F(2, remaining, "Remaining", NULL, FT_INT, B, .flags = FF_OMIT),
        F(3, failed_dependency, "FailedDependency", NULL, FT_STR, B, .flags = FF_OMIT),
        F(4, failure, "Failure", NULL, FT_STR, B, .flags = FF_OMIT),
        F(5, parent_id, "ParentID", NULL, FT_STR, B, .flags = FF_LOCAL),
        F(6, priority, "Priority", NULL, FT_INT, B, .flags = FF_LOCAL),
        F(7, age, "Age", NULL, FT_UINT, B, .flags = FF_LOCAL));
#undef S

#define S struct job_dependency
MESSAGE(job_dependency_schema, "JobDependency", F(1, awaited, "Awaited", NULL, FT_UINT, B),
        F(2, waiting, "Waiting", NULL, FT_UINT, B), F(3, ns, "Namespace", NULL, FT_STR, B),
        F(4, waiting_id, "WaitingID", NULL, FT_STR, B),
        F(5, create_index, "CreateIndex", NULL, FT_UINT, B),
        F(6, modify_index, "ModifyIndex", NULL, FT_UINT, B));
#undef S
