// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_drain.h"

#include "rpc/messages_table.h"

static const char *const drain_actions[] = {"move", "no-place", "finish", "stop", "stay"};
const struct enum_def drain_action_texts = {drain_actions, DRAIN_ACTION_MAX};

#define S struct drain_plan_entry
static const struct field drain_plan_entry_fields[] = {
    F(1, id, "ID", NULL, FT_UUID, CHG_NONE),
    F(2, ns, "Namespace", NULL, FT_STR, CHG_NONE),
    F(3, name, "Name", NULL, FT_STR, CHG_NONE),
    F(4, job_id, "JobID", NULL, FT_STR, CHG_NONE),
    F(5, task_group, "TaskGroup", NULL, FT_STR, CHG_NONE),
    F(6, action, "Action", NULL, FT_ENUM, CHG_NONE, .texts = &drain_action_texts),
    F(7, node_id, "NodeID", NULL, FT_UUID, CHG_NONE),
    F(8, node_name, "NodeName", NULL, FT_STR, CHG_NONE),
    F(9, reason, "Reason", NULL, FT_STR, CHG_NONE),
    F(10, metrics, "Metrics", NULL, FT_OBJ, CHG_NONE, .sub = &alloc_metric_schema),
};
SCHEMA(drain_plan_entry_schema, "DrainPlanEntry", drain_plan_entry_fields);
#undef S

#define S struct drain_plan_reply
static const struct field drain_plan_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, allocs, "Allocations", NULL, FT_OBJS, CHG_NONE, .sub = &drain_plan_entry_schema),
    F(2, volumes, "Volumes", NULL, FT_OBJS, CHG_NONE, .sub = &drain_plan_entry_schema),
    F(3, hidden, "Hidden", NULL, FT_INT, CHG_NONE),
    F(4, unplaced, "Unplaced", NULL, FT_INT, CHG_NONE),
};
SCHEMA(drain_plan_reply_schema, "NodePlanDrainResponse", drain_plan_reply_fields);
#undef S
