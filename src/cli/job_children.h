// SPDX-License-Identifier: Apache-2.0
/* Displays periodic and parameterized jobs, and the child jobs that they have launched. Results are
 * allocated from the command's arena. Functions that return an int query the API; they return 0, or
 * print an error and return the exit code. */
#pragma once
#include "cli/internal.h"
#include "model/launch.h"

/* Returns the next launch time of a periodic job, such as "2026-12-26T03:00:00Z (23h from now)", or
 * "none" with the reason. */
const char *next_launch_text(struct cli *c, const struct job *j);
/* Fetches the children of a job as a list of struct job_stub, newest first. */
int fetch_children(struct cli *c, const char *job_id, struct objs *ret);
/* Prints the sections of `job status` that summarize and list the job's children. */
int print_children(struct cli *c, const struct job *j);
/* Formats a time in a periodic job's time zone, or in the local one if that cannot be loaded. */
const char *launch_time_text(struct cli *c, const struct job *j, nsec_t t);
