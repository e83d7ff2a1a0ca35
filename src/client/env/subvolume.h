// SPDX-License-Identifier: Apache-2.0
/* Helpers for btrfs subvolumes. A container can create subvolumes in any directory that it may
 * write to, so code that removes or copies its files must handle them. The functions block, and
 * `dir` is a borrowed directory descriptor. */
#pragma once

/* Clears the read-only flag of the subvolume that contains a directory. Returns a negative errno,
 * which is -ENOTTY on another file system. */
int subvolume_make_writable(int dir);
/* Returns 1 if the subvolume of a directory contains others, 0 if not, or a negative errno. */
int subvolume_has_children(int dir);
