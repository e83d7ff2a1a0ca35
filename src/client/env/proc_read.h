// SPDX-License-Identifier: Apache-2.0
/* Reads files of the kernel and of the host's configuration, which may report no size. A file that
 * a task can write is read with alloc_file.h instead. */
#pragma once
#include "base/buf.h"

/* The second limit is for lists that grow with the number of processes, mounts or CPUs. */
enum { PROC_FILE_MAX = 1 << 20, PROC_LIST_MAX = 64 << 20 };

/* Appends about `max` bytes at most, and a NUL that does not count. It appends nothing if the file
 * cannot be read or is not a regular one. */
void proc_read(const char *path, size_t max, struct buf *to);
