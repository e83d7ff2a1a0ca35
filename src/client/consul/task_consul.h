// SPDX-License-Identifier: Apache-2.0
/* A task with an identity for Consul has a Consul token (client/task/credential.h). The token is
 * deleted once all tasks of the allocation have ended. */
#pragma once
#include "client/task/steps.h"
#include "model/job.h"

struct allocation;
struct task_runner;

extern const struct step step_consul, step_alloc_consul;

/* Returns the `consul` block that applies to the task, or NULL. */
const struct consul_access *task_consul_access(const struct allocation *al, const struct task *t);
/* Returns the workload identity that the task uses to log in to Consul, or NULL. */
const struct identity *task_consul_identity(const struct allocation *al, const struct task *t);
/* Returns the task's token, or NULL. It is valid until control returns to the event loop. */
const char *task_consul_token(const struct task_runner *tr);
/* Consul has refused a request with the task's token, which may have been deleted. */
void task_consul_doubt(struct task_runner *tr);
