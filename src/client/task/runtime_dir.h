// SPDX-License-Identifier: Apache-2.0
/* The directory below <run_dir>/tasks that holds a task's sd_notify socket and its credentials. It
 * exists for one attempt. Only root can change or list it. A task with its own root sees it at
 * DRIVER_RUNTIME_MOUNT, and then no user of the host can enter it. */
#pragma once
#include "client/task/task_runner.h"

#define RUNTIME_CREDENTIALS "credentials"

/* Creates the directory. It must precede the hooks that fill it. */
extern const struct hook hook_runtime_dir;

bool runtime_dir_is_needed(const struct task_runner *tr);
/* Returns the path of an entry, or of the directory if `name` is NULL. With `own_root`, that is the
 * path within the task's root. Returns NULL if memory is short. */
const char *runtime_dir_path(const struct task_runner *tr, struct arena *a, bool own_root,
                             const char *name);
/* Opens the directory or, with a name, a subdirectory. Returns a descriptor or a negative errno. */
int runtime_dir_open(const struct task_runner *tr, const char *name);
