// SPDX-License-Identifier: Apache-2.0
/* `alloc exec`: commands beside running tasks. */
#pragma once
#include "client/env/slot.h"
#include "client/alloc/alloc_runner.h"

/* Their units are named like a task's, with this before the task: the next agent ends them. */
#define EXEC_UNIT_PREFIX "exec:"

/* Allocations.Exec. */
void exec_session_open(const struct allocs *all, struct rpc_call *call, struct rpc_stream *stream);
/* The same for the agent itself, with a task whose unit runs: frames to `to`, which is not called
 * before this returns. On success the session holds the slot until its unit is gone. -ENOMEM. */
int exec_session_run(struct task_runner *tr, const struct strs *cmd, struct slot *slot,
                     struct rpc_stream *to);
/* When a task's process has ended its sessions do, with what they still have to say. */
extern const struct step step_sessions;
