// SPDX-License-Identifier: Apache-2.0
/* Waits for a job to become healthy when there is no deployment to monitor. Commands such as `job
 * run` need this if the job was unchanged, or if agents of an older release create no deployment
 * for it. */
#pragma once
#include "cli/internal.h"

/* Polls the API and prints progress until the current version of the evaluation's job is healthy.
 * Returns the exit code: 0 on success, or 1 if the job fails, misses its progress deadline, or is
 * stopped or changed during the wait. Returns 0 immediately for a batch job, for a job that is
 * already stopped, and if all groups have a count of 0. */
int job_wait(struct cli *c, const struct evaluation *e);
/* Waits until the nodes have applied the resizes of the evaluation's job, if there are any
 * (resize_wait.c). Returns 0, or the exit code after printing why one has failed. */
int resize_wait(struct cli *c, const struct evaluation *e);
