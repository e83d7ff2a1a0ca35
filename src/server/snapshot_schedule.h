// SPDX-License-Identifier: Apache-2.0
/* Saves snapshots on a schedule while this server leads (server_options.snapshot). The directory is
 * the only record of when the last one was saved, so the schedule survives restarts. A failure is
 * logged, counted and retried. */
#pragma once
#include "base/metric.h"

struct server;
struct snapshot_schedule;

/* Sets s->snapshots if the options name a directory. Returns 0 or -ENOMEM. */
int snapshot_schedule_start(struct server *s);
/* Stops scheduling snapshots. This function and the following ones accept NULL. */
void snapshot_schedule_stop(struct snapshot_schedule *x);
/* Returns whether a thread is still writing. The schedule must not be freed until it has ended. */
bool snapshot_schedule_is_busy(const struct snapshot_schedule *x);
struct snapshot_schedule *snapshot_schedule_free(struct snapshot_schedule *x);
/* Reports the failure count and, on the leader, the last snapshot's age. Any thread may call it. */
void snapshot_schedule_metrics(const struct snapshot_schedule *x, metric_cb cb, void *ctx);
