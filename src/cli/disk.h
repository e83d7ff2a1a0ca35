// SPDX-License-Identifier: Apache-2.0
/* Declares what the `disk` commands (disk_verbs.c) share with the code that follows a restore
 * (disk_follow.c). The functions make blocking API requests, and their results live in the
 * command's arena. */
#pragma once
#include "cli/internal.h"
#include "model/instance.h"

/* Gets a job's instances. Unless `index` is 0, the request waits up to a second for a later change.
 * Returns the same as api_get_list(). */
int disk_get_instances(struct cli *c, const char *job_id, uint64_t index, struct objs *ret);
/* Waits until an allocation of `before` runs with the data of the disk `restored`, and prints the
 * progress. `before` is the record from before the restore. Returns the exit code. */
int disk_follow_restore(struct cli *c, const struct instance *before, const struct uuid *restored);
