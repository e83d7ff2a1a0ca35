// SPDX-License-Identifier: Apache-2.0
/* A job that comes from a caller: which of its fields are believed, and which capabilities its
 * content needs beyond the one of the method. */
#pragma once
#include "model/job.h"
#include "rpc/gate.h"

struct server;

/* Returns a copy of the call's job in the call's arena, without the FF_ECHO fields that differ from
 * the stored job's. The handler changes only the copy, so the call can be run again or sent on.
 * Returns NULL after failing the call, as it does for a job beyond job_check_limits(). */
struct job *job_take_submitted(struct server *s, struct rpc_call *call);

/* Returns whether the caller may mount the job's volumes, or false with the reason in call->err. */
bool job_allows_mounts(struct rpc_call *call, const struct job *j);

/* Returns whether the caller may set PolicyOverride, if `override` says that it has. */
bool allows_policy_override(struct rpc_call *call, bool override);

/* The further conditions of Job.Register and Job.Plan (rpc_method.also). */
bool job_allows_submission(struct rpc_call *call, const struct allocation *alloc);
bool job_allows_plan(struct rpc_call *call, const struct allocation *alloc);
