// SPDX-License-Identifier: Apache-2.0
/* Implements Nomad's protocol for external host volume plugins. A plugin gets the operation as its
 * only argument and the details in DHV_* environment variables, and prints a JSON response. These
 * functions are pure; plugin_run.h runs the plugin. `out` is always the plugin's stdout. */
#pragma once
#include "client/volume/backend.h"

/* Nomad sets no PATH. We do, so that plugins find the tools in /usr/sbin. */
#define PLUGIN_PATH "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* The node's settings that a plugin receives. */
struct plugin_node_info {
    const char *plugin_dir, *volumes_dir, *node_pool;
    const struct uuid *node_id;
};

/* Returns whether `name` is a plain file name, with no slash and no leading dot. */
bool plugin_name_is_valid(const char *name);

/* Returns "create" or "delete", or NULL if the protocol has no such operation. */
const char *plugin_operation(enum backend_verb verb);
/* Builds the plugin's environment as "NAME=value" strings in `a`. Returns 0 or -ENOMEM. */
int plugin_environment(const struct plugin_node_info *p, const struct backend_request *req,
                       struct arena *a, struct strs *ret);
/* Parses the response to "create". Returns -EINVAL if it is malformed or its path is not
 * absolute. */
int plugin_parse_created(struct arena *a, struct str out, struct backend_result *ret,
                         struct err *err);
/* Returns the error message in a response, or NULL if it has none. */
const char *plugin_parse_error(struct arena *a, struct str out);
/* Parses the response to "fingerprint" into a normalized version for the node's attributes. Returns
 * -EINVAL if it has none. */
int plugin_parse_version(struct arena *a, struct str out, const char **ret, struct err *err);
