// SPDX-License-Identifier: Apache-2.0
/* Defines the response of Node.PlanDrain, a dry run that reports what a drain would do with each
 * allocation and volume. The request is a node_drain_args (rpc/messages_node.h). Nomad has no such
 * method. */
#pragma once
#include "rpc/messages.h"

enum drain_action {
    DRAIN_ACTION_MOVE,     /* Moves to the node that the entry names. */
    DRAIN_ACTION_NO_PLACE, /* Must move, but no other node can take it. */
    DRAIN_ACTION_FINISH,   /* Batch work runs until it ends or the deadline passes. */
    DRAIN_ACTION_STOP,     /* Stops and is not replaced. */
    DRAIN_ACTION_STAY,     /* Stays on the node. */
    DRAIN_ACTION_MAX,
};

/* Describes what would happen to one allocation or volume. */
struct drain_plan_entry {
    struct uuid id;
    const char *ns, *name;
    const char *job_id, *task_group; /* These are empty for a volume. */
    int32_t action;                  /* enum drain_action */
    struct uuid node_id;
    const char *node_name;
    const char *reason;           /* Explains the action, unless `metrics` does. */
    struct alloc_metric *metrics; /* This says why the scheduler found no node, or is NULL. */
};

struct drain_plan_reply {
    struct rpc_meta m;
    struct objs allocs, volumes; /* The drain_plan_entry objects that the caller may read. */
    int64_t hidden;              /* The number of entries that the caller may not read. */
    int64_t unplaced; /* The number of entries without a target, including hidden ones. */
};

extern const struct enum_def drain_action_texts;
extern const struct schema drain_plan_entry_schema, drain_plan_reply_schema;
