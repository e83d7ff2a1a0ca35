// SPDX-License-Identifier: Apache-2.0
/* The result of a change that has started no deployment: the job was as it is before, or servers or
 * clients of an older release have no deployments for it. */
#pragma once
#include "cli/internal.h"

/* Waits until the evaluation's job runs in its current version, and returns the exit code. */
int job_wait(struct cli *c, const struct evaluation *e);
