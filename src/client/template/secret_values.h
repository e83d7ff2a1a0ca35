// SPDX-License-Identifier: Apache-2.0
/* The task hook for `secret` blocks. It fetches the values of ${secret.NAME.KEY} from Nomad
 * variables, Vault or a plugin before the task first starts. A secret with a lease stays watched,
 * and its replacement restarts the task. Everything runs on the event loop. */
#pragma once
#include "client/task/hooks.h"

extern const struct hook hook_secret_values;

struct task_runner;
/* Returns whether one of the task's `secret` blocks has a lease, so that its value will be
 * replaced. */
bool secret_values_have_lease(const struct task_runner *tr);
