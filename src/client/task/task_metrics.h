// SPDX-License-Identifier: Apache-2.0
/* Publishes the per-task metrics, nomad.client.allocs.*, with Nomad's names and labels. Call the
 * functions on the event loop. */
#pragma once
#include "base/metric.h"
#include "client/task/task_runner.h"

/* Samples the task's cgroup and passes each CPU and memory gauge to `cb`. Does nothing unless the
 * task is running. */
void task_metrics_collect(struct task_runner *tr, metric_cb cb, void *ctx);
/* Increments the counters for the starts, restarts, OOM kills and exits in `fx`. The task runner
 * calls it after each state transition. */
void task_metrics_count(const struct task_runner *tr, const struct task_fsm_effects *fx);
