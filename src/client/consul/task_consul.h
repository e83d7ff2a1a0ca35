// SPDX-License-Identifier: Apache-2.0
/* The hooks that manage the Consul token of a task with a workload identity for Consul. hook_consul
 * logs in before the task starts and keeps the token valid (client/task/credential.h).
 * hook_alloc_consul deletes it once all tasks of the allocation have ended. Everything runs on the
 * event loop. */
#pragma once
#include "client/task/hooks.h"
#include "model/job.h"

struct allocation;
struct task_runner;

extern const struct hook hook_consul, hook_alloc_consul;

/* Returns the `consul` block that applies to the task, or NULL. */
const struct consul_access *task_consul_access(const struct allocation *al, const struct task *t);
/* Returns the workload identity that the task uses to log in to Consul, or NULL. */
const struct identity *task_consul_identity(const struct allocation *al, const struct task *t);
/* Returns the task's token, or NULL. It is valid until control returns to the event loop. */
const char *task_consul_token(const struct task_runner *tr);
/* Schedules a check whether the task's token has been deleted. Call it when Consul has refused a
 * request with that token. */
void task_consul_verify_soon(struct task_runner *tr);
