// SPDX-License-Identifier: Apache-2.0
/* Secrets of tasks in the memory that a node has for them all: one tree for each allocation, laid
 * out as its directory is, which has links to there:
 *   <run_dir>/secrets/<allocation>/<task>/secrets
 * None but root writes above the last part, so what is there is what the agent made. */
#pragma once
#include <stddef.h>

#define SECRETS_TREES "secrets" /* in the agent's run_dir */

/* Length of "TASK/secrets", with which `rel` begins, a path below the allocation; 0: it does not.
 */
size_t secrets_part_of(const char *rel);
/* The tree, opened with O_PATH, if `rel` is to be looked for there and not below the allocation's
 * directory: then -ENOENT. `tree` may be NULL or "". */
int secrets_tree_open(const char *tree, const char *rel);
