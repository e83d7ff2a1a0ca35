// SPDX-License-Identifier: Apache-2.0
/* The process-wide registry of telemetry metrics. Code records counters and timing samples here as
 * they occur, and exporters read them with metrics_foreach() or receive each value through a sink.
 * Gauges use the same struct but are not stored: their owners compute them on request. All
 * functions are thread-safe. */
#pragma once
#include "base/clock.h"

enum metric_kind { METRIC_GAUGE, METRIC_COUNTER, METRIC_SAMPLE };

struct metric_label {
    const char *key, *value;
};
/* Aggregate statistics of a series of values. */
struct metric_sum {
    uint64_t count;
    double sum, squares, min, max;
};
struct metric {
    const char *name; /* "nomad.nomad.job_status.running" */
    enum metric_kind kind;
    double value; /* A gauge's value, a counter's increment, or a sample in milliseconds. */
    const struct metric_label *labels;
    size_t n_labels;
    /* Set by metrics_foreach(). `total` covers all values. `recent` covers the last complete
     * interval of ten seconds or, if that had no values, the current one. A count of 0 means no
     * values. */
    struct metric_sum total, recent;
    double quantiles[3]; /* The 0.5, 0.9 and 0.99 quantiles of a sample's latest values. */
};
/* `m` is valid only during the call. */
typedef void (*metric_cb)(void *ctx, const struct metric *m);

/* Records one value of a counter or a sample. */
void metric_record(const struct metric *m);
/* Adds `n` to a counter that has no labels. */
void metric_count(const char *name, double n);
/* Records the time elapsed since the monotonic time `since` as a sample. */
void metric_time(const char *name, nsec_t since);
/* Sets the callback that receives each value immediately, on the recording thread. NULL removes it.
 * The callback must not record metrics. */
void metric_set_sink(metric_cb cb, void *ctx);
/* Calls `cb` for every recorded metric. Metrics with labels expire a minute after their last value,
 * because the object that they describe may no longer exist. */
void metrics_foreach(metric_cb cb, void *ctx, nsec_t now);
