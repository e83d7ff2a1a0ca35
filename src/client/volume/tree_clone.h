// SPDX-License-Identifier: Apache-2.0
/* Copies a directory tree that a task has written, using reflinks, for volume snapshots. The
 * function blocks.
 *
 * `cp --archive` works by paths, so a process that replaces a directory with a link could make it
 * copy any of the node's files. This code works by descriptors, and does not wait for file
 * leases. */
#pragma once
#include "base/err.h"

/* Copies the contents of `from` into `to`, which must be an empty directory that only root can
 * enter. `to` itself gets the attributes of `from` last. Owners, modes, times, extended attributes
 * and hard links are kept. After an error, the caller removes the partial copy. */
int tree_clone(const char *from, const char *to, struct err *err);
