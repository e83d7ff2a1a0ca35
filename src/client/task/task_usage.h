// SPDX-License-Identifier: Apache-2.0
/* The task hook that reads cgroups for a task's usage meter (usage_meter.h). It reads them before
 * the start, at growing intervals, before a stop and after the exit. A reading causes no write: the
 * meter is saved whenever the allocation's record is, and the servers get only the attempts that
 * have ended. Everything runs on the event loop. */
#pragma once
#include "client/task/task_runner.h"
#include "model/usage.h"

extern const struct hook hook_usage;

/* Returns the task's meter, which the runner owns, or NULL if the task has never started. */
struct usage_meter *task_usage_meter(const struct task_runner *tr);
/* Continues with the meter of a record, which may be NULL. Returns 0 or -ENOMEM. */
int task_usage_restore(struct task_runner *tr, const struct usage_meter *stored);
/* Takes a reading of a running task. */
void task_usage_sample(struct task_runner *tr);
/* Adds a sample to the history of a running task (usage_history.h). */
void task_usage_record_history(struct task_runner *tr);
/* Returns that history as the API shows it, or null if the task has never started. */
struct val task_usage_history(const struct task_runner *tr, struct arena *a);
/* Call this when the unit has ended, before it is forgotten. `at` and `oom_limit` are as in struct
 * attempt_end. Returns the usage of that attempt. */
struct task_usage task_usage_finish(struct task_runner *tr, nsec_t at, int64_t oom_limit);
/* Returns a copy of the usage of the attempts that have ended, or NULL if there are none. */
struct task_usage *task_usage_copy_ended(const struct task_runner *tr, struct arena *a);
/* Returns the usage of all attempts. `now` is a new reading of the task's cgroup, or NULL. */
struct task_usage task_usage_total(struct task_runner *tr, const struct cgstat_sample *now);
