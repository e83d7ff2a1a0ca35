// SPDX-License-Identifier: Apache-2.0
/* Gives a task its devices once they are healthy and no other allocation uses them, and reports
 * later changes of their health to the task. Everything runs on the event loop. */
#pragma once
#include "client/alloc/alloc_runner.h"

/* This task hook must be the last one. A task then takes all of its devices at once, when nothing
 * else can delay its start, so tasks cannot wait for each other in a circle. */
extern const struct hook hook_devices;

/* Call this after a change of client_env.devices or of a task that has devices. */
void allocs_recheck_devices(struct allocs *all);
bool allocs_have_common_device(const struct alloc_runner *a, const struct alloc_runner *b);
