// SPDX-License-Identifier: Apache-2.0
/* Builds a task's environment variables, and interpolates ${...} references in its config, env and
 * artifacts. Variable names, precedence and name sanitizing follow Nomad. Call task_env_build()
 * first, then the other functions on its result. All are pure. */
#pragma once
#include "base/budget.h"
#include "model/alloc.h"

/* Limits on the amount of text that interpolation may insert. */
enum { TASK_ENV_INSERTED_MIB = 4, TASK_ENV_JOB_INSERTED_MIB = 64 };

struct task_env_spec {
    const struct node *node;
    const struct allocation *alloc; /* Must include its job. */
    const struct task *task; /* NULL selects only the values that all tasks of the group share. */
    const char *region;
    const char *alloc_dir, *local_dir, *secrets_dir; /* The paths as the task sees them. */
    const char *credentials_dir; /* The value of CREDENTIALS_DIRECTORY, or NULL. */
    const char *csi_endpoint;    /* The value of CSI_ENDPOINT, or NULL. */
    /* The variables that only the main process gets, such as NOTIFY_SOCKET, or NULL. */
    const struct smap *process_vars;
    /* The variables of the task's devices, or NULL. The job cannot override them. */
    const struct smap *device_vars;
    /* The host's environment (NULL-terminated), or NULL. It supplies variables that are not set
     * otherwise. */
    const char *const *host_env;
    const char *const *denylist; /* The host variables to leave out (NULL-terminated). */
    const char *user, *home; /* The user's name and home directory, or NULL if there is no user. */
    const struct alloc_network_status *network; /* NULL for the host's network. */
    const struct objs *tokens;                  /* The task's token_record objects, or NULL. */
    const struct smap *secrets;     /* The values of ${secret.NAME.KEY} by "NAME.KEY", or NULL. */
    const struct smap *node_values; /* Overrides for the node's attributes and metadata, or NULL. */
    /* The variables that templates set, or NULL. They override the task's own. */
    const struct smap *templates;
    /* The driver's port_map, which renumbers ports inside a container. */
    const struct val *port_map;
};

/* The strings are allocated in the arena passed to task_env_build(). */
struct task_env {
    struct smap env;
    struct smap node; /* Keyed by names such as "attr.x", "meta.x" and "node.datacenter". */
    const struct map *building; /* Replaces `env` while that is being built. */
    struct budget *inserted;    /* Limits the text that all replacements together insert. */
};

/* Returns 0, -ENOMEM, or -E2BIG if the references in `env` and `meta` insert too much text. */
int task_env_build(struct arena *a, const struct task_env_spec *s, struct task_env *ret);
/* Returns a variable name that a shell accepts. In names derived from labels and meta keys, such as
 * NOMAD_PORT_db-admin, invalid characters become '_'. Both spellings work in ${...}. */
const char *task_env_name(struct arena *a, const char *name);
/* Replaces ${NAME}, ${env.NAME}, ${attr.x}, ${meta.x}, ${node.x}, ${secret.x.y}, ${env["NAME"]},
 * ${attr["x"]} and ${meta["x"]}. An unknown reference stays as it is, and NULL stays NULL. Returns
 * NULL on failure; task_env_failure() gives the reason. */
const char *task_env_replace(const struct task_env *e, struct arena *a, const char *text);
/* Returns why a replacement has failed: -E2BIG or -ENOMEM. */
int task_env_failure(const struct task_env *e);
/* Returns `r`, and names the limit in `err` if that is -E2BIG. */
int task_env_explain(int r, struct err *err);
/* Interpolates every string in `v`, including map keys. Returns 0 or task_env_failure(). */
int task_env_replace_val(const struct task_env *e, struct arena *a, struct val v, struct val *ret);
/* Returns a deep copy of `obj` with every string interpolated, including map keys. Returns NULL on
 * failure. */
void *task_env_replace_obj(const struct task_env *e, struct arena *a, const struct schema *s,
                           const void *obj);
/* Returns the environment as a sorted, NULL-terminated array of "NAME=value". */
const char *const *task_env_list(const struct task_env *e, struct arena *a);
