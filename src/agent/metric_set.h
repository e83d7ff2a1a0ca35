// SPDX-License-Identifier: Apache-2.0
/* Metrics as they leave the agent: those that the configuration wants, with its labels. */
#pragma once
#include "agent/config.h"
#include "base/metric.h"
#include "base/vec.h"

struct metric_rules {
    const struct telemetry *t;
    const char *host;
    bool label_all; /* the host is named with all metrics, not only with those of a client */
};
/* By the longest beginning of the name that prefix_filter has. */
bool metric_is_wanted(const struct metric_rules *r, const char *name);
/* Its labels and the host's; `ret` has room for one more than the metric has. */
size_t metric_labels(const struct metric_rules *r, const struct metric *m,
                     struct metric_label *ret);

struct metric_set {
    const struct metric_rules *rules;
    struct arena *arena;
    VEC(struct metric) all;
    bool failed;
};
/* A metric_cb with the set as context: copies what is wanted. */
void metric_set_add(void *set, const struct metric *m);
void metric_set_sort(struct metric_set *s);
void metric_set_prometheus(const struct metric_set *s, struct buf *b);
/* Nomad's summary. */
void metric_set_json(const struct metric_set *s, nsec_t now, struct buf *b);
