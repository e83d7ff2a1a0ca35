// SPDX-License-Identifier: Apache-2.0
/* Defines the messages of Job.Rebalance and Operator.Rebalance. Nomad has no such methods. */
#pragma once
#include "model/rebalance.h"
#include "rpc/messages.h"

struct rebalance_args {
    struct rpc_common c;
    const char *job_id; /* Only Job.Rebalance has it. */
    bool dry_run, local_data, cancel;
};

struct rebalance_reply {
    struct rpc_meta m;
    struct rebalance_plan plan;
    int64_t hidden; /* This many further moves are in jobs that the caller may not read. */
};

extern const struct enum_def rebalance_reason_texts;
extern const struct schema job_rebalance_args_schema, rebalance_args_schema, rebalance_reply_schema,
    rebalance_move_schema, rebalance_note_schema;
