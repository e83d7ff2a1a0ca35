// SPDX-License-Identifier: Apache-2.0
/* Reads files. The functions block and may be called from any thread. */
#pragma once
#include "base/buf.h"

/* Appends the rest of the file to `to`, which is NUL-terminated on success. Returns -EFBIG if `to`
 * would exceed `max` bytes, and another negative errno if reading fails. */
int read_all(int fd, size_t max, struct buf *to);
/* Reads the beginning of a file in /proc or /sys with one system call, and terminates it with NUL.
 * Returns its length, which is 0 after an error. */
size_t read_start(int dir, const char *path, char *ret, size_t size);
