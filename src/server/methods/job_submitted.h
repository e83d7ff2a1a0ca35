// SPDX-License-Identifier: Apache-2.0
/* Sanitizes and authorizes a job that a caller has submitted. Handlers use job_copy_submitted() so
 * that callers cannot forge the fields that only servers set (FF_ECHO). The other functions check
 * the capabilities that the job's content needs beyond that of the RPC method. */
#pragma once
#include "model/job.h"
#include "rpc/authorize.h"

struct server;

/* Returns a copy of the call's job in the call's arena. An FF_ECHO field is kept only if it equals
 * that of the stored job. The handler changes only the copy, so the call can be retried or
 * forwarded. On error, such as a job that exceeds job_check_limits(), it fails the call and returns
 * NULL. */
struct job *job_copy_submitted(struct server *s, struct rpc_call *call);

/* Returns whether the caller may mount the job's volumes, or false with the reason in call->err. */
bool job_allows_mounts(struct rpc_call *call, const struct job *j);

/* Returns true if `override` is false or the caller may set PolicyOverride. */
bool allows_policy_override(struct rpc_call *call, bool override);

/* The additional authorization checks of Job.Register and Job.Plan (rpc_method.also). */
bool job_allows_submission(struct rpc_call *call, const struct allocation *alloc);
bool job_allows_plan(struct rpc_call *call, const struct allocation *alloc);
