// SPDX-License-Identifier: Apache-2.0
/* Programs that metrics are sent to: statsd, statsite, DogStatsD. A thread resolves names and
 * writes, so that nobody waits for them; what they do not take is lost. */
#pragma once
#include "agent/metric_set.h"

enum metric_form {
    METRIC_STATSD,  /* "name.label values:1.000000|g" */
    METRIC_DATADOG, /* "name:1|g|#label:value,tag" */
};
/* One line of it; tags: in addition, of METRIC_DATADOG. Pure. */
void metric_line(struct buf *b, enum metric_form form, const struct metric *m,
                 const struct strs *tags);

struct metric_sinks;

/* From then on what is recorded is sent. *ret NULL: there is nobody to send to. Rules are borrowed.
 */
int metric_sinks_new(const struct metric_rules *r, struct metric_sinks **ret);
struct metric_sinks *metric_sinks_free(struct metric_sinks *s);
/* A metric_cb with them as context. Any thread. */
void metric_sinks_send(void *sinks, const struct metric *m);
