// SPDX-License-Identifier: Apache-2.0
/* Tasks with an identity for Consul have a token of Consul's: from before their first attempt until
 * all tasks of the allocation have ended. The record keeps it, so neither a new agent nor a new
 * attempt needs another one. */
#pragma once
#include "client/task/steps.h"
#include "model/job.h"

struct allocation;
struct task_runner;

extern const struct step step_consul, step_alloc_consul;

/* What the job says of Consul for this task; NULL: nothing. */
const struct consul_access *task_consul_access(const struct allocation *al, const struct task *t);
/* That it shows to Consul; NULL: it has none. */
const struct identity *task_consul_identity(const struct allocation *al, const struct task *t);
/* NULL: it has none. Until the loop goes on. */
const char *task_consul_token(const struct task_runner *tr);
