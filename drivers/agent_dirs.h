// SPDX-License-Identifier: Apache-2.0
/* The name prefixes of the agent's temporary directories in an allocation directory. Code that
 * accepts a path from a job calls agent_dirs_check() to keep the job out of them, because the
 * artifact fetcher and the agent rely on their contents not changing. */
#pragma once
#include <errno.h>

#include "base/err.h"
#include "base/str.h"

#define ALLOC_DIR_FETCH_PREFIX ".fetch-"
#define ALLOC_DIR_MOVE_PREFIX ".nomad-moved-"

/* Returns -EPERM if `rel`, a normalised path below the allocation, is in one of them. */
static inline int agent_dirs_check(const char *rel, struct err *err)
{
    return has_prefix(rel, ALLOC_DIR_FETCH_PREFIX) || has_prefix(rel, ALLOC_DIR_MOVE_PREFIX)
               ? err_set(err, -EPERM, "\"%.500s\" is reserved for the agent's directories", rel)
               : 0;
}
