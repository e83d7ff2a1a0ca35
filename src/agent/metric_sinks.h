// SPDX-License-Identifier: Apache-2.0
/* Pushes metrics to the statsd, statsite and DogStatsD addresses of the `telemetry` block. A
 * dedicated thread resolves names and sends, so recording a metric never waits for the network.
 * Metrics that cannot be delivered are dropped. */
#pragma once
#include "agent/metric_set.h"

enum metric_form {
    METRIC_STATSD,  /* "name.label values:1.000000|g" */
    METRIC_DATADOG, /* "name:1|g|#label:value,tag" */
};
/* Appends the metric as one line. `tags` are extra tags for METRIC_DATADOG. This function is
 * pure. */
void metric_line(struct buf *b, enum metric_form form, const struct metric *m,
                 const struct strs *tags);

struct metric_sinks;

/* Starts the thread and forwards all metrics recorded from now on. Sets *ret to NULL if no sink is
 * configured. The rules are borrowed. Returns 0 or -ENOMEM. */
int metric_sinks_new(const struct metric_rules *r, struct metric_sinks **ret);
struct metric_sinks *metric_sinks_free(struct metric_sinks *s);
/* Queues a metric for all sinks. This is a metric_cb, and any thread may call it. */
void metric_sinks_send(void *sinks, const struct metric *m);
