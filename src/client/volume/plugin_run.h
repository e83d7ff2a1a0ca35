// SPDX-License-Identifier: Apache-2.0
/* Runs an external host volume plugin (plugin.h) in a one-shot unit. The unit runs as root in the
 * host's namespaces, so its mounts are visible to everyone and the agent's restrictions do not
 * apply. All functions and callbacks run on the event loop. */
#pragma once
#include "client/env/env.h"

struct plugin_run;

struct plugin_command {
    const char *dir, *name;  /* The plugin's directory and file name. */
    const char *operation;   /* The plugin's only argument. */
    struct strs environment; /* "NAME=value" */
    nsec_t timeout;
    const char *ns; /* The volume's namespace, or NULL for a fingerprint. */
};
/* `error` is 0 or a negative errno. `text` describes it, including the last line of the plugin's
 * stderr. `out` is its stdout, valid during the call. The run frees itself, so do not cancel it any
 * more. */
typedef void (*plugin_done_cb)(void *user, int error, struct str out, const char *text);

/* Starts the plugin. `cb` is never called before this returns. Returns -ENOENT if there is no such
 * plugin, and -EACCES if it is not executable. */
int plugin_run_start(struct client_env *env, const struct plugin_command *c, plugin_done_cb cb,
                     void *user, struct plugin_run **ret, struct err *err);
/* Stops the plugin. No callback follows. Accepts NULL and returns NULL. */
struct plugin_run *plugin_run_cancel(struct plugin_run *r);
