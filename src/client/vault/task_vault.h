// SPDX-License-Identifier: Apache-2.0
/* A task with a `vault` block has a Vault token (client/task/credential.h). The token is revoked
 * once all tasks of the allocation have ended. */
#pragma once
#include "client/task/steps.h"

struct lease;
struct task_runner;
struct vault_answer;

extern const struct step step_vault, step_alloc_vault;

/* Vault has refused a request with the task's token, which may have been revoked. */
void task_vault_doubt(struct task_runner *tr);
/* Ends a lease's renewal or verification with the result of vault_read(). */
void vault_confirm_lease(struct lease *l, int r, const struct vault_answer *answer,
                         const struct err *err);
