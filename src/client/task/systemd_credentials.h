// SPDX-License-Identifier: Apache-2.0
/* Delivers a task's `credential` blocks as files in $CREDENTIALS_DIRECTORY. The agent writes them
 * itself, because systemd's own would not be visible in a container or in the launcher's sandbox,
 * and could not follow a secret that is rotated. */
#pragma once
#include "client/task/task_runner.h"

/* Writes the credentials before each attempt. It follows the hooks that provide their sources. */
extern const struct hook hook_systemd_credentials;

/* Writes the credentials of a running task again. Call it after their sources may have changed, and
 * before the task is notified. */
void systemd_credentials_refresh(struct task_runner *tr);
