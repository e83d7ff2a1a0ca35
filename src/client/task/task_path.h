// SPDX-License-Identifier: Apache-2.0
/* Paths that a job file names, as they lie below the allocation's directory. Pure. */
#pragma once
#include "base/arena.h"

struct task_root {
    const char *alloc; /* the allocation's directory, absolute */
    const char *task;
    bool own_root; /* the task sees the shared directory at /alloc */
};

/* "local/x", "../alloc/x", "${NOMAD_ALLOC_DIR}/data" (already replaced): "web/local/x", …, without
 * a slash at its end. -EXDEV: it leads out of the allocation. -ENOMEM. */
int task_path(const struct task_root *root, struct arena *a, const char *path, const char **ret);
