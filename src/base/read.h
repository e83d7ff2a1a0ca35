// SPDX-License-Identifier: Apache-2.0
/* Reads whole files. The function blocks and may be called from any thread. */
#pragma once
#include "base/buf.h"

/* Appends the rest of the file to `to`, which is NUL-terminated on success. Returns -EFBIG if `to`
 * would exceed `max` bytes, and another negative errno if reading fails. */
int read_all(int fd, size_t max, struct buf *to);
