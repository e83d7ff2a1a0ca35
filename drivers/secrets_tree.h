// SPDX-License-Identifier: Apache-2.0
/* Locates tasks' secrets directories in the node's shared tmpfs. Each allocation has a tree there
 * with the layout of its allocation directory, which has symbolic links into the tree:
 *
 *   <run_dir>/secrets/<allocation>/<task>/secrets
 *
 * Only root can write above the last component, so those directories can be trusted. Code that
 * opens a path in an allocation calls secrets_tree_open() first, to choose the base directory. */
#pragma once
#include <stddef.h>

#define SECRETS_TREES "secrets" /* The directory's name in the agent's run_dir. */

/* Returns the length of the prefix "TASK/secrets" of `rel`, a path relative to the allocation
 * directory, or 0 if it has no such prefix. */
size_t secrets_prefix_length(const char *rel);
/* Returns an O_PATH descriptor of `tree` if `rel` must be resolved there. Returns -ENOENT if it
 * must be resolved in the allocation directory, as always if `tree` is NULL or "". */
int secrets_tree_open(const char *tree, const char *rel);
