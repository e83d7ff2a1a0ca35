// SPDX-License-Identifier: Apache-2.0
/* Runs a host program, such as lvcreate or mount, with a fixed PATH and the C locale. Both
 * functions block until it exits, and are meant for volume backends that run in their own unit
 * (backend_unit.h). */
#pragma once
#include "base/buf.h"
#include "base/err.h"

/* Runs the NULL-terminated `argv`. Returns -ENOENT if the program is missing, or -EIO if it fails,
 * with its last line of output in `err`. */
int tool_run(const char *const *argv, struct err *err);
/* Works like tool_run(), and appends the program's stdout to `ret`. */
int tool_read(const char *const *argv, struct buf *ret, struct err *err);
