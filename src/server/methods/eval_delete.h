// SPDX-License-Identifier: Apache-2.0
/* Handles Eval.Delete, with which an operator removes a backlog of evaluations by ID or filter. The
 * evaluation broker must be paused, and evaluations that have allocations are kept. The handler
 * runs on the leader's event loop; eval_endpoint.c lists it in its method table. */
#pragma once
#include "rpc/rpc.h"

void server_delete_evals(void *impl, struct rpc_call *call);
