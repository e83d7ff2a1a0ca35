// SPDX-License-Identifier: Apache-2.0
/* The handlers of Job.Plan and Node.PlanDrain, which predict the effect of a job registration and
 * of a drain without changing anything. They are called on the leader's event loop, and finish the
 * call once a worker thread has computed the plan. */
#pragma once
#include "rpc/messages_drain.h"

void handle_plan(void *impl, struct rpc_call *call);
void handle_plan_drain(void *impl, struct rpc_call *call);
