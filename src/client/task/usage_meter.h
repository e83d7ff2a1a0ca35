// SPDX-License-Identifier: Apache-2.0
/* Computes a task's usage from cgroup readings. All functions are pure.
 *
 * systemd removes a task's cgroup when its last process exits, so the final values cannot be read.
 * The allocation's slice outlives the task and includes them. Each reading therefore also records a
 * baseline: what the slice has counted beside its running tasks. Once a task has ended, that
 * remainder has grown by exactly the task's total. */
#pragma once
#include "model/usage.h"
#include "systemd/cgstat.h"

/* A reading of a slice, less the tasks that run in it. */
struct slice_remainder {
    struct task_usage usage; /* Its memory_peak is that of the whole slice. */
    int64_t memory;
    int64_t task_peaks; /* The sum of the memory peaks of those tasks. */
    size_t n_tasks;
};
struct slice_remainder slice_remainder_of(const struct cgstat_sample *slice);
void slice_remainder_subtract(struct slice_remainder *r, const struct cgstat_sample *task);

/* All times are on the wall clock. */
void usage_meter_start(struct usage_meter *m, nsec_t now);
void usage_meter_read(struct usage_meter *m, const struct cgstat_sample *task, nsec_t now);
void usage_meter_set_baseline(struct usage_meter *m, const struct slice_remainder *r);

struct attempt_end {
    nsec_t at;                           /* It is 0 if the time is not known. */
    const struct cgstat_sample *task;    /* It is NULL if the task's cgroup is gone. */
    const struct slice_remainder *slice; /* It is NULL if the slice says nothing about this task. */
    int64_t oom_limit;                   /* The limit in bytes at which it was killed, or 0. */
};
/* Adds the current attempt to those that have ended, and returns its usage. */
struct task_usage usage_meter_finish(struct usage_meter *m, const struct attempt_end *end);
