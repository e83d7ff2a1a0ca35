// SPDX-License-Identifier: Apache-2.0
/* Finds and formats the usage of a task, for `alloc status` and `job usage`. */
#pragma once
#include "cli/internal.h"
#include "model/alloc.h"
#include "model/usage.h"

#define USAGE_COLUMNS "Peak Memory|CPU Time|Throttled|Read|Written|CPU Stall|Memory Stall|I/O Stall"

/* Returns the usage in a node's statistics of an allocation, or else the one in the task's state,
 * or NULL. The second is marked as a sample while the task runs, because it lacks the current
 * attempt. */
struct task_usage *usage_of_task(struct cli *c, struct val stats, const char *task,
                                 const struct task_state *s);
/* Ends the table's current row with the cells of USAGE_COLUMNS. */
void usage_end_row(struct cli *c, struct table *t, const struct task_usage *u);
/* Returns a text such as "1.5 MiB", ">=1.5 MiB" or "unknown". */
const char *usage_bytes_text(struct cli *c, int64_t bytes, bool is_sampled);
