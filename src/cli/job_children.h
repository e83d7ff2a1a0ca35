// SPDX-License-Identifier: Apache-2.0
/* Periodic and parameterized jobs as the verbs show them. */
#pragma once
#include "cli/internal.h"
#include "model/launch.h"

/* "2026-12-26T03:00:00Z (23h from now)", or why there is none. */
const char *next_launch_text(struct cli *c, const struct job *j);
/* These return 0; else the exit code, after saying why. Stubs, the newest first: */
int children_of(struct cli *c, const char *job_id, struct objs *ret);
int say_children(struct cli *c, const struct job *j);
/* Returns the time in the job's time zone, or in the local one if that cannot be loaded. */
const char *launch_time_text(struct cli *c, const struct job *j, nsec_t t);
