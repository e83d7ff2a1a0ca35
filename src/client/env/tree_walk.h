// SPDX-License-Identifier: Apache-2.0
/* Walks a directory tree that a task has made. The tree may have any depth, and the walk needs only
 * a few descriptors. It follows no link and enters no mount, including bind mounts. */
#pragma once
#include <stdbool.h>

/* Receives an entry of the directory `dir`. Returns 0 or a negative errno. */
typedef int tree_visit_cb(void *ctx, int dir, const char *name, bool is_directory);

/* Visits everything below `root`, which is borrowed and may be an O_PATH descriptor. A directory is
 * visited after its contents. The walk continues after an error and returns the first one: -EBUSY
 * for a directory on which something is mounted. It stops with -ESTALE if a directory is moved. */
int tree_walk(int root, tree_visit_cb *visit, void *ctx);
