// SPDX-License-Identifier: Apache-2.0
/* The task hook that applies a resize (model/resize.h). In each deferred pass, it compares the
 * resize_index of the task's resources with the one in the task's state. It retries until they
 * match, and reports the result in the state and as a task event. */
#pragma once
#include "client/task/task_runner.h"
#include "model/resize.h"

extern const struct hook hook_resize;

/* Returns the highest state of the allocation's tasks. */
enum resize_state alloc_context_resize_state(const struct alloc_context *ac);
