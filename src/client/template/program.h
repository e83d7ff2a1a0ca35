// SPDX-License-Identifier: Apache-2.0
/* Runs a secret provider plugin (plugin.h) and collects its stdout. It runs as root in a one-shot
 * unit, so the agent's restrictions do not apply. Its stderr is discarded, because that may contain
 * the secret. Use it only on the event loop. */
#pragma once
#include "client/env/env.h"

struct program_run;
/* Called once, never from inside program_start(). `out` is valid during the call, and the run is
 * freed after it. If `r` is negative, `err` has the reason and `out` is empty. */
typedef void (*program_cb)(void *user, int r, struct str out, const struct err *err);

struct program {
    const char *name, *file; /* The plugin's name and absolute path. */
    /* Both are NULL-terminated. `args` begins with the program's name. */
    const char *const *args, *const *env;
    nsec_t timeout;
};
int program_start(struct client_env *env, const struct program *p, program_cb done, void *user,
                  struct program_run **ret, struct err *err);
/* Stops the program. No callback follows. Accepts NULL and returns NULL. */
struct program_run *program_cancel(struct program_run *p);
