// SPDX-License-Identifier: Apache-2.0
/* Figures for whoever watches the program. Gauges are asked for; what is counted or timed is
 * recorded here as it happens, on any thread. */
#pragma once
#include "base/clock.h"

enum metric_kind { METRIC_GAUGE, METRIC_COUNTER, METRIC_SAMPLE };

struct metric_label {
    const char *key, *value;
};
struct metric_sum {
    uint64_t count;
    double sum, squares, min, max;
};
struct metric {
    const char *name; /* "nomad.nomad.job_status.running" */
    enum metric_kind kind;
    double value; /* of a gauge; what is added; milliseconds of a sample */
    const struct metric_label *labels;
    size_t n_labels;
    /* What metrics_recorded() tells: all of it, and that of the latest ten seconds that are over
     * (or, if there was nothing, of those that run); count 0: nothing. */
    struct metric_sum total, lately;
    double quantiles[3]; /* 0.5, 0.9 and 0.99 of a sample's latest values */
};
typedef void (*metric_cb)(void *ctx, const struct metric *m); /* borrowed for the call */

/* A counter's or sample's next value. */
void metric_record(const struct metric *m);
void metric_count(const char *name, double n);
void metric_time(const char *name, nsec_t since); /* monotonic */
/* Who hears of each value at once, on the thread that records; NULL: nobody. It must not record. */
void metric_tap(metric_cb cb, void *ctx);
/* All that was recorded. Those with labels are forgotten a minute after their last value, as what
 * they tell of may be gone. */
void metrics_recorded(metric_cb cb, void *ctx, nsec_t now);
