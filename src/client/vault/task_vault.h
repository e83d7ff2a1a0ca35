// SPDX-License-Identifier: Apache-2.0
/* The hooks that manage the Vault token of a task with a `vault` block. hook_vault acquires the
 * token before the task starts and keeps it renewed (client/task/credential.h). hook_alloc_vault
 * revokes it once all tasks of the allocation have ended. Everything runs on the event loop. */
#pragma once
#include "client/task/hooks.h"

struct lease;
struct task_runner;
struct vault_response;

extern const struct hook hook_vault, hook_alloc_vault;
/* This hook ends the shutdown_delay of a restart if the token that the process has is revoked. */
extern const struct hook hook_replaced_token;

/* Schedules a check whether the task's token has been revoked. Call it when Vault has refused a
 * request with that token. */
void task_vault_verify_soon(struct task_runner *tr);
/* Completes a lease's renewal or verification with the result of vault_response_parse(). */
void vault_confirm_lease(struct lease *l, int r, const struct vault_response *response,
                         const struct err *err);
