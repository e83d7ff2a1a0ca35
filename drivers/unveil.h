// SPDX-License-Identifier: Apache-2.0
/* Translates the exec2 driver's entries of the form "MODES:/path" into mounts of the sandbox. The
 * modes are letters: r to read, w to write, x to execute and c to create. A mount is either
 * read-only or writable, and the file permissions of the task's user apply in it. */
#pragma once
#include "drivers/exec.h"

/* The settings of the plugin block. */
struct unveil_rules {
    struct strs paths; /* Every task gets these entries. */
    bool by_task;      /* Tasks may add any others. */
};

/* Both return -EINVAL for a malformed entry. The first skips those that await interpolation. */
int unveil_check_syntax(const struct strs *entries, struct err *err);
int unveil_check_rules(const struct unveil_rules *rules, struct err *err);

/* Sets the mounts of `call` from the agent's entries and the task's, and examines their paths on
 * the host. `h->own.settings` has the rules. Returns -EPERM for a path that is not allowed. */
int unveil_make_binds(const struct driver_host *h, const struct driver_task *t,
                      const struct strs *of_task, struct arena *a, struct exec_call *call,
                      struct err *err);
