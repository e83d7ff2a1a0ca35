// SPDX-License-Identifier: Apache-2.0
/* Resolves paths from a job file, such as artifact and template destinations, relative to the
 * allocation directory. The code is pure and does not look at symbolic links. */
#pragma once
#include "base/arena.h"

struct task_root {
    const char *alloc; /* The absolute path of the allocation directory. */
    const char *task;
    bool own_root; /* The task has its own root and sees the shared directory at /alloc. */
};

/* Resolves an interpolated `path`. For task "web", "local/x" becomes "web/local/x", and both
 * "../alloc/x" and the value of "${NOMAD_ALLOC_DIR}/x" become "alloc/x". The result is allocated in
 * `a` and has no trailing slash. Returns -EXDEV if the path leads out of the allocation, or
 * -ENOMEM. */
int task_path(const struct task_root *root, struct arena *a, const char *path, const char **ret);
