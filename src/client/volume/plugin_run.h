// SPDX-License-Identifier: Apache-2.0
/* Running a program that makes volumes: as root, in the host's own namespaces, in a unit of its
 * own, so that what it mounts is there for everybody, and none of the agent's limits is its. */
#pragma once
#include "client/env/env.h"

struct plugin_run;

struct plugin_command {
    const char *dir, *name;  /* of the program */
    const char *operation;   /* its only argument */
    struct strs environment; /* "NAME=value" */
    nsec_t timeout;
    const char *ns; /* The volume's namespace, or NULL for a fingerprint. */
};
/* `error`: 0 or a negative errno, which `text` tells with the last line that the program wrote to
 * standard error. The run is freed already; `out` is borrowed. */
typedef void (*plugin_done_cb)(void *user, int error, struct str out, const char *text);

/* Not from inside: the callback comes later. -ENOENT, -EACCES: there is no such program. */
int plugin_run_start(struct client_env *env, const struct plugin_command *c, plugin_done_cb cb,
                     void *user, struct plugin_run **ret, struct err *err);
/* Ends it; no callback follows. Accepts NULL, returns NULL. */
struct plugin_run *plugin_run_cancel(struct plugin_run *r);
