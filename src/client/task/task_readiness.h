// SPDX-License-Identifier: Apache-2.0
/* Supervises a task that uses sd_notify(3). The hook creates the task's socket and gives it to the
 * relay, which serves it even while the agent is down. It then follows the relay's report
 * (relay/notify_state.h): it marks the task as started, shows its status, and restarts it after a
 * missed watchdog or ready_timeout. */
#pragma once
#include "client/task/task_runner.h"

extern const struct hook hook_readiness;
