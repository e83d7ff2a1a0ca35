// SPDX-License-Identifier: Apache-2.0
/* Computes the gauges nomad.nomad.blocked_evals.*, which tell how much CPU and memory the waiting
 * jobs need. It only reads a snapshot, so it may run on any thread. */
#pragma once
#include "base/metric.h"
#include "state/state.h"

void blocked_metrics(const struct snap *snap, metric_cb cb, void *ctx);
