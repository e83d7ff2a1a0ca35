// SPDX-License-Identifier: Apache-2.0
/* Walks a directory tree that a task has made. The tree may have any depth, and the walk needs only
 * a few descriptors. It follows no link and enters no mount, including bind mounts. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* Receives an entry of the directory `dir`. Returns 0 or a negative errno. -ECANCELED ends the
 * walk, which then returns it. */
typedef int tree_visit_cb(void *ctx, int dir, const char *name, bool is_directory);

/* Visits everything below `root`, which is borrowed and may be an O_PATH descriptor. A directory is
 * visited after its contents. The walk continues after an error and returns the first one: -EBUSY
 * for a directory on which something is mounted. It may stop with -ESTALE if a directory is moved.
 */
int tree_walk(int root, tree_visit_cb *visit, void *ctx);

/* Receives the name of a directory before its contents are visited, and returns as a visit does. */
typedef int tree_enter_cb(void *ctx, const char *name);
int tree_walk_entering(int root, tree_enter_cb *enter, tree_visit_cb *visit, void *ctx);

struct tree_usage {
    int64_t entries;
    int64_t bytes; /* The blocks that the entries occupy. */
};

/* Adds up the directory `path` and everything below it, except for mounts. A missing directory is
 * empty. Returns -ECANCELED as soon as the tree exceeds `max` in either figure. */
int tree_measure(const char *path, const struct tree_usage *max, struct tree_usage *ret);

/* Closes `fd`. A negative one counts as an empty directory. */
bool directory_is_empty(int fd);
