// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_launch.h"

#include "rpc/messages_table.h"

#define S struct dispatch_args
static const struct field dispatch_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, job_id, "JobID", NULL, FT_STR, CHG_NONE),
    F(2, with.payload, "Payload", NULL, FT_BYTES, CHG_NONE),
    F(3, with.meta, "Meta", NULL, FT_SMAP, CHG_NONE),
    F(4, id_prefix, "IdPrefixTemplate", NULL, FT_STR, CHG_NONE),
    F(5, with.priority, "Priority", NULL, FT_INT, CHG_NONE),
    F(6, with.token, "IdempotencyToken", NULL, FT_STR, CHG_NONE),
    F(7, with.count, "Count", NULL, FT_INT, CHG_NONE, .flags = FF_OMIT),
    F(8, with.depends_on, "DependsOn", NULL, FT_STRS, CHG_NONE, .flags = FF_OMIT),
};
SCHEMA(dispatch_args_schema, "JobDispatchRequest", dispatch_args_fields);
#undef S

#define S struct launch_reply
static const struct field dispatch_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, job_id, "DispatchedJobID", NULL, FT_STR, CHG_NONE),
    F(2, eval_id, "EvalID", NULL, FT_UUID, CHG_NONE),
    F(3, eval_create_index, "EvalCreateIndex", NULL, FT_UINT, CHG_NONE),
    F(4, job_create_index, "JobCreateIndex", NULL, FT_UINT, CHG_NONE),
};
SCHEMA(dispatch_reply_schema, "JobDispatchResponse", dispatch_reply_fields);
#undef S

#define S struct launch_reply
static const struct field force_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, eval_id, "EvalID", NULL, FT_UUID, CHG_NONE),
    F(2, eval_create_index, "EvalCreateIndex", NULL, FT_UINT, CHG_NONE),
};
SCHEMA(force_reply_schema, "PeriodicForceResponse", force_reply_fields);
#undef S

#define S struct job_action
static const struct field job_action_fields[] = {
    F(1, action.name, "Name", NULL, FT_STR, CHG_NONE),
    F(2, action.command, "Command", NULL, FT_STR, CHG_NONE),
    F(3, action.args, "Args", NULL, FT_STRS, CHG_NONE),
    F(4, task, "TaskName", NULL, FT_STR, CHG_NONE),
    F(5, group, "TaskGroupName", NULL, FT_STR, CHG_NONE),
};
SCHEMA(job_action_schema, "JobAction", job_action_fields);
#undef S

#define S struct actions_reply
static const struct field actions_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, actions, "Actions", NULL, FT_OBJS, CHG_NONE, .sub = &job_action_schema),
};
SCHEMA(actions_reply_schema, "JobActionListResponse", actions_reply_fields);
#undef S

#define S struct pause_args
static const struct field pause_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, alloc_id, "AllocID", NULL, FT_UUID, CHG_NONE),
    F(2, task, "Task", NULL, FT_STR, CHG_NONE),
    F(3, state, "ScheduleState", NULL, FT_STR, CHG_NONE),
};
SCHEMA(pause_args_schema, "AllocPauseRequest", pause_args_fields);
#undef S

#define S struct pause_reply
static const struct field pause_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, state, "ScheduleState", NULL, FT_ENUM, CHG_NONE, .texts = &task_pause_texts),
};
SCHEMA(pause_reply_schema, "AllocGetPauseStateResponse", pause_reply_fields);
#undef S
