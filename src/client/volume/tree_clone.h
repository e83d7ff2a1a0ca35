// SPDX-License-Identifier: Apache-2.0
/* Copies a tree that a task has made, with files that share their blocks with the originals.
 *
 * `cp --archive` works by paths, so a process that replaces a directory with a link could make it
 * copy any of the node's files. This works by descriptors, and waits for no lease. */
#pragma once
#include "base/err.h"

/* `to` must be an empty directory that only root can enter. It gets the attributes of `from` last.
 * Owners, modes, times, extended attributes and hard links are kept. After an error, the caller
 * removes the partial copy. */
int tree_clone(const char *from, const char *to, struct err *err);
