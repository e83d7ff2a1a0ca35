// SPDX-License-Identifier: Apache-2.0
/* Job.Plan and Node.PlanDrain: the dry runs of a registration and of a drain. */
#pragma once
#include "rpc/messages_drain.h"

void handle_plan(void *impl, struct rpc_call *call);
void handle_plan_drain(void *impl, struct rpc_call *call);
