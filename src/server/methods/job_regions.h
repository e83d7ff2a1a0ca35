// SPDX-License-Identifier: Apache-2.0
/* Registers and stops multi-region jobs by calling each of the job's regions with the caller's
 * token. The handlers in job_endpoint.c pass their call to these functions, which finish it. They
 * run on the event loop. */
#pragma once
#include "server/regions/fanout.h"

/* Handles Job.Register. No region is changed unless all of them respond and accept the job's
 * plan. */
void register_in_regions(struct server *s, struct rpc_call *call);
/* Handles Job.Deregister. `m` need not outlive this function. */
void stop_in_regions(struct server *s, struct rpc_call *call, const struct multiregion *m);
