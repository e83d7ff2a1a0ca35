// SPDX-License-Identifier: Apache-2.0
#pragma once
#include "client/task/steps.h"

extern const struct step step_secret_values;

struct task_runner;
/* Returns whether one of the task's `secret` blocks is replaced from time to time. */
bool secret_values_have_lease(const struct task_runner *tr);
