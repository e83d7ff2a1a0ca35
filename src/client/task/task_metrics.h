// SPDX-License-Identifier: Apache-2.0
/* A task among the agent's metrics. */
#pragma once
#include "base/metric.h"
#include "client/task/task_runner.h"

/* What it uses, if it runs. */
void task_metrics(struct task_runner *tr, metric_cb cb, void *ctx);
/* Counts what has happened to it: starts, restarts, ends. */
void task_count(const struct task_runner *tr, const struct task_fsm_effects *fx);
