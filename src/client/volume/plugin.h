// SPDX-License-Identifier: Apache-2.0
/* Nomad's protocol for programs that make volumes: an operation as the only argument, its details
 * in the environment (DHV_...), the answer as JSON on standard output. Pure. */
#pragma once
#include "client/volume/maker.h"

/* Nomad gives no PATH; with one, programs find those in /usr/sbin. */
#define PLUGIN_PATH "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

struct plugin_place {
    const char *plugin_dir, *volumes_dir, *node_pool;
    const struct uuid *node_id;
};

/* A program's name as a job or a volume has it: no path, nothing hidden. */
bool plugin_name_is_valid(const char *name);

/* "create", "delete"; NULL: the protocol has no such operation. */
const char *plugin_operation(enum maker_verb verb);
/* "NAME=value" each, in `a`. -ENOMEM. */
int plugin_environment(const struct plugin_place *p, const struct maker_order *o, struct arena *a,
                       struct strs *ret);
/* What it answered to "create". The path must be absolute. -EINVAL. */
int plugin_created(struct arena *a, struct str out, struct maker_result *ret, struct err *err);
/* The error in an answer; NULL: it gives none. */
const char *plugin_error(struct arena *a, struct str out);
/* Its version as an attribute has it, from the answer to "fingerprint". -EINVAL. */
int plugin_version(struct arena *a, struct str out, const char **ret, struct err *err);
