// SPDX-License-Identifier: Apache-2.0
/* A tool of the machine's, for a maker that runs in its own unit. */
#pragma once
#include "base/buf.h"
#include "base/err.h"

/* Waits for its end. -EIO: it failed, and err has its last line; -ENOENT: there is none. */
int tool_run(const char *const *argv, struct err *err);
/* The same, and adds what it writes to standard output. */
int tool_read(const char *const *argv, struct buf *ret, struct err *err);
