// SPDX-License-Identifier: Apache-2.0
/* A short run of a program that gives secrets: as root, in a unit of its own, so that none of the
 * agent's limits is its. What it writes to standard error is thrown away: it may have the secret.
 * Loop thread only. */
#pragma once
#include "client/env/env.h"

struct program_run;
/* Not from inside the start. `out` until it returns; r < 0: why, and nothing in `out`. */
typedef void (*program_cb)(void *user, int r, struct str out, const struct err *err);

struct program {
    const char *name, *file;              /* file: absolute path */
    const char *const *args, *const *env; /* up to NULL; args with its name first */
    nsec_t limit;
};
int program_start(struct client_env *env, const struct program *p, program_cb done, void *user,
                  struct program_run **ret, struct err *err);
/* Ends it; no callback follows. Accepts NULL, returns NULL. */
struct program_run *program_cancel(struct program_run *p);
