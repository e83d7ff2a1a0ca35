// SPDX-License-Identifier: Apache-2.0
/* Runs commands in the context of a running task, for `nomad alloc exec`, script checks and change
 * scripts. Each such session is a transient unit whose input and output travel as frames on an RPC
 * stream. Everything runs on the event loop. */
#pragma once
#include "client/env/slot.h"
#include "client/alloc/alloc_runner.h"

/* A session's unit is named like its task's, with this prefix before the task name, so that a
 * restarted agent recognizes and stops it. */
#define EXEC_UNIT_PREFIX "exec:"

/* Handles the streaming RPC Allocations.Exec. */
void exec_session_open(const struct allocs *all, struct rpc_call *call, struct rpc_stream *stream);
/* Starts a session for the agent's own use. The task's unit must be running. Output frames go to
 * `to`, but not before this returns. On success the session owns `slot` until its unit is gone.
 * Returns 0 or -ENOMEM. */
int exec_session_run(struct task_runner *tr, const struct strs *cmd, struct slot *slot,
                     struct rpc_stream *to);
/* A task hook that ends the sessions when the task's process has exited. Their remaining output is
 * still delivered. */
extern const struct hook hook_sessions;
