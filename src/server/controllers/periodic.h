// SPDX-License-Identifier: Apache-2.0
/* The leader launches periodic jobs. The state says up to when a job's times are dealt with, so
 * each is launched once, whoever leads.
 *  - A time that is at most a minute ago is launched. Of older ones only the last is, and only if
 *    no later one is due: a cluster that returns gets no flood. The others count as missed.
 *  - When the clock goes back, nothing is launched until it is where it was. If that is more than
 *    three hours away the clock was wrong, as cron(8) has it, and times count from the new one. */
#pragma once
#include "server/controllers/controller.h"

extern const struct duty_rules periodic_rules;

/* The evaluation that names the launch of that second. Borrows from the job. NULL: memory. */
struct evaluation *periodic_eval(struct arena *a, uint64_t seed[2], const struct job *j,
                                 int64_t second);
