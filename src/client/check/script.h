// SPDX-License-Identifier: Apache-2.0
/* Performs one run of a script check or change script. The command runs in the task's context, as
 * with `nomad alloc exec`. As in Consul, exit code 0 is passing, 1 is a warning and anything else
 * is critical. Everything runs on the event loop. */
#pragma once
#include "client/check/probe.h"
#include "client/task/task_runner.h"

struct check_script;

/* Starts the script, which borrows `c`. The task must be running, and the script ends with it.
 * `done` is called once, never before this returns, and the script is freed after it. The timeout
 * begins when the script has a slot (client/env/slot.h), for which it waits up to `max_wait`, or
 * indefinitely if that is 0. Returns 0 or -ENOMEM. */
int check_script_start(struct task_runner *tr, const struct service_check *c, nsec_t max_wait,
                       check_done_cb done, void *user, struct check_script **ret);
/* Returns whether the script still waits for its slot. */
bool check_script_is_waiting(const struct check_script *s);
/* Stops the command and frees the script. No callback follows. Accepts NULL and returns NULL. */
struct check_script *check_script_cancel(struct check_script *s);
