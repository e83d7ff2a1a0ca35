// SPDX-License-Identifier: Apache-2.0
/* The controller that launches periodic jobs on the leader. The state records up to which time each
 * job's schedule has been handled, so every launch happens once, even across leader changes.
 *   - A launch that is at most a minute late still happens. Of older ones only the last happens,
 *     and only if no later one is due, so an outage causes no flood. The others count as missed.
 *   - If the clock is set back, nothing is launched until it has caught up. As in cron(8), a jump
 *     of more than three hours is a correction, and the schedule continues from the new time. */
#pragma once
#include "server/controllers/controller.h"

extern const struct controller_ops periodic_controller;

/* Creates the evaluation for the launch at the Unix time `second`. Its job ID names the child job.
 * It borrows from `j`. Returns NULL if out of memory. */
struct evaluation *periodic_eval(struct arena *a, uint64_t seed[2], const struct job *j,
                                 int64_t second);
