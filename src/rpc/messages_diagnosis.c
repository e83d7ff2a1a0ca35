// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_diagnosis.h"

#include "rpc/messages_table.h"

#define S struct job_diagnosis_args
MESSAGE(job_diagnosis_args_schema, "JobDiagnosisRequest", RPC_COMMON_FIELDS,
        F(1, job_id, "JobID", NULL, FT_STR, CHG_NONE),
        F(2, include_children, "IncludeChildren", NULL, FT_BOOL, CHG_NONE));
#undef S

#define S struct node_diagnosis_args
MESSAGE(node_diagnosis_args_schema, "NodeDiagnosisRequest", RPC_COMMON_FIELDS,
        F(1, node_id, "NodeID", NULL, FT_UUID, CHG_NONE));
#undef S

#define S struct diagnosis_reply
MESSAGE(diagnosis_reply_schema, "DiagnosisResponse", RPC_META_FIELDS,
        F(1, diagnoses, "Diagnoses", NULL, FT_OBJS, CHG_NONE, .sub = &diagnosis_schema));
#undef S
