// SPDX-License-Identifier: Apache-2.0
/* Walks a directory tree that a task has written, for example to measure or remove it. The tree may
 * have any depth, and the walk needs only a few descriptors. It follows no link and enters no
 * mount, including bind mounts. The functions block, so keep large trees off the event loop. */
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

/* Receives the name of a directory before its contents are visited. The result is treated like that
 * of tree_visit_cb. */
typedef int tree_enter_cb(void *ctx, const char *name);
/* Works like tree_walk(), and also calls `enter` for each subdirectory. */
int tree_walk_entering(int root, tree_enter_cb *enter, tree_visit_cb *visit, void *ctx);

struct tree_usage {
    int64_t entries;
    int64_t bytes; /* The allocated disk space. */
};

/* Adds up the directory `path` and everything below it, except for mounts. A missing directory
 * counts as empty. Returns -ECANCELED as soon as the tree exceeds either limit in `max`. */
int tree_measure(const char *path, const struct tree_usage *max, struct tree_usage *ret);

/* Returns whether the directory `fd` is empty, and closes it. A negative `fd` counts as empty. */
bool directory_is_empty(int fd);
