// SPDX-License-Identifier: Apache-2.0
/* Calls that go to all regions of a job, with the caller's token. Each finishes its call. */
#pragma once
#include "server/regions/region_round.h"

/* Job.Register. No region is changed unless all of them answer and take the job. */
void register_in_regions(struct server *s, struct rpc_call *call);
/* Job.Deregister. `m` is not kept. */
void stop_in_regions(struct server *s, struct rpc_call *call, const struct multiregion *m);
