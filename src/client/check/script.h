// SPDX-License-Identifier: Apache-2.0
/* One run of a script check: its command beside the task, as `nomad alloc exec` runs one. 0 is
 * passing, 1 a warning, all else critical, as in Consul. */
#pragma once
#include "client/check/probe.h"
#include "client/task/task_runner.h"

struct check_script;

/* As check_probe_start(). The task's unit runs; the run ends with it. The script's timeout begins
 * when it has a slot (client/env/slot.h), for which it waits up to `max_wait`, or for ever if that
 * is 0. -ENOMEM. */
int check_script_start(struct task_runner *tr, const struct service_check *c, nsec_t max_wait,
                       check_found_cb found, void *user, struct check_script **ret);
/* Returns whether the script still waits for its slot. */
bool check_script_is_waiting(const struct check_script *s);
/* Likewise; the command is ended. */
struct check_script *check_script_cancel(struct check_script *s);
