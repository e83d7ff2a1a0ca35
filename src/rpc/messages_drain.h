// SPDX-License-Identifier: Apache-2.0
/* The response of Node.PlanDrain, the dry run of a drain. Nomad has no such method. Its request is
 * a node_drain_args. */
#pragma once
#include "rpc/messages.h"

enum drain_action {
    DRAIN_ACTION_MOVE,     /* It goes to the node that the entry names. */
    DRAIN_ACTION_NO_PLACE, /* It is needed elsewhere, but no other node can take it. */
    DRAIN_ACTION_FINISH,   /* Batch work runs until it ends or the deadline passes. */
    DRAIN_ACTION_STOP,     /* It is stopped and not replaced. */
    DRAIN_ACTION_STAY,     /* It stays on the node. */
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
    const char *reason;           /* It explains the action, unless `metrics` does. */
    struct alloc_metric *metrics; /* This says why the scheduler found no node, or is NULL. */
};

struct drain_plan_reply {
    struct rpc_meta m;
    struct objs allocs, volumes; /* The drain_plan_entry objects that the caller may read. */
    int64_t hidden;              /* So many entries were left out. */
    int64_t unplaced;            /* So many have no place, whether they are shown or not. */
};

extern const struct enum_def drain_action_texts;
extern const struct schema drain_plan_entry_schema, drain_plan_reply_schema;
