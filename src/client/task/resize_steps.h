// SPDX-License-Identifier: Apache-2.0
/* Makes one attempt to give a running task the limits that its allocation has now. It reclaims
 * memory if the limit shrinks, sets the properties of the unit, and reports the limits to the
 * driver's daemon. Every step may be repeated, so an interrupted attempt needs no record.
 * Everything runs on the event loop. */
#pragma once
#include "client/task/task_runner.h"

struct resize_steps;

/* The steps have been freed when this is called. -EBUSY means that the task needs its memory: it
 * has kept its memory limits, and has got only the CPU limits. */
typedef void (*resize_done_cb)(struct task_runner *tr, int r, const struct err *err);

/* Returns 0 and calls `cb` later, or returns a negative errno. */
int resize_steps_start(struct task_runner *tr, resize_done_cb cb, struct err *err,
                       struct resize_steps **ret);
/* No callback follows. Accepts NULL and returns NULL. */
struct resize_steps *resize_steps_cancel(struct resize_steps *s);
