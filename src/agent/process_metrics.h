// SPDX-License-Identifier: Apache-2.0
/* Reports the process_* metrics that every Prometheus client library exports. It may run on any
 * thread. */
#pragma once
#include "base/metric.h"

/* `started` is the monotonic time at which the agent started. */
void process_metrics(nsec_t started, metric_cb cb, void *ctx);
