// SPDX-License-Identifier: Apache-2.0
/* Filters and labels metrics according to the `telemetry` block, and formats them for /v1/metrics.
 * Collect metrics with metric_set_add(), call metric_set_sort(), and then write the set in one of
 * the two formats. There is no shared state. */
#pragma once
#include "agent/config.h"
#include "base/metric.h"
#include "base/vec.h"

struct metric_rules {
    const struct telemetry *t;
    const char *host;
    bool label_all; /* Adds the host label to all metrics, not only to a client's. */
};
/* Returns whether the metric passes prefix_filter. The longest matching prefix decides. */
bool metric_is_wanted(const struct metric_rules *r, const char *name);
/* Copies the metric's labels to `ret`, adds the host label if it applies, and returns their number.
 * `ret` needs space for m->n_labels + 1. */
size_t metric_labels(const struct metric_rules *r, const struct metric *m,
                     struct metric_label *ret);

/* The caller sets `rules` and `arena`, and frees the arena and `all`. `failed` means out of
 * memory. */
struct metric_set {
    const struct metric_rules *rules;
    struct arena *arena;
    VEC(struct metric) all;
    bool failed;
};
/* Copies the metric into the set if it passes the filter. This is a metric_cb. */
void metric_set_add(void *set, const struct metric *m);
void metric_set_sort(struct metric_set *s);
void metric_set_prometheus(const struct metric_set *s, struct buf *b);
/* Appends the set in Nomad's JSON format. */
void metric_set_json(const struct metric_set *s, nsec_t now, struct buf *b);
