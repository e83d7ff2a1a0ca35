// SPDX-License-Identifier: Apache-2.0
/* The environment of a task and the interpolation of ${...} in its config, env and artifacts.
 * Names, precedence and clean-up are Nomad's. Pure: everything comes in with the spec. */
#pragma once
#include "base/budget.h"
#include "model/alloc.h"

enum { TASK_ENV_INSERTED_MIB = 4, TASK_ENV_JOB_INSERTED_MIB = 64 };

struct task_env_spec {
    const struct node *node;
    const struct allocation *alloc; /* with its job */
    const struct task *task;        /* NULL: what all tasks of the group see alike */
    const char *region;
    const char *alloc_dir, *local_dir, *secrets_dir; /* as the task sees them */
    const char *const *host_env; /* NULL-terminated; fills names not set otherwise. NULL: none */
    const char *const *denylist; /* NULL-terminated names of host variables to leave out */
    const char *user, *home;     /* NULL without `user` */
    const struct alloc_network_status *network; /* NULL: the host's */
    const struct objs *tokens;                  /* token_record: of the task; NULL: none */
    const struct smap *secrets;     /* "NAME.KEY": what ${secret.NAME.KEY} is; NULL: none */
    const struct smap *node_values; /* They replace the node's present ones. It may be NULL. */
    const struct smap *templates;   /* variables that they set: before the task's own. NULL: none */
    const struct val *port_map; /* of the driver's config, where ports have other numbers inside */
};

/* Texts live in the arena given to task_env_build(). */
struct task_env {
    struct smap env;
    struct smap node;           /* "attr.x", "meta.x", "node.datacenter", ... */
    const struct map *building; /* in place of `env` while that is built */
    struct budget *inserted;    /* Limits the text that all replacements together insert. */
};

/* -E2BIG: the references in `env` and `meta` insert too much text. -ENOMEM. */
int task_env_build(struct arena *a, const struct task_env_spec *s, struct task_env *ret);
/* The name as a shell can read it: in variables named after labels and meta keys, such as
 * NOMAD_PORT_db-admin, other characters become '_'. Both spellings are found in ${...}. */
const char *task_env_name(struct arena *a, const char *name);
/* Replaces ${NAME}, ${env.NAME}, ${attr.x}, ${meta.x}, ${node.x}, ${secret.x.y}, ${env["NAME"]},
 * ${attr["x"]} and ${meta["x"]}. An unknown reference stays as it is, and NULL stays NULL. Returns
 * NULL on failure: task_env_failure(). */
const char *task_env_replace(const struct task_env *e, struct arena *a, const char *text);
/* Returns why a replacement has failed: -E2BIG or -ENOMEM. */
int task_env_failure(const struct task_env *e);
/* Returns `r`, and names the limit in `err` if that is -E2BIG. */
int task_env_explain(int r, struct err *err);
/* Every string in v, keys too. Returns 0 or task_env_failure(). */
int task_env_replace_val(const struct task_env *e, struct arena *a, struct val v, struct val *ret);
/* A copy of the object in which every text is replaced, those of its parts and keys of maps too.
 * Returns NULL on failure. */
void *task_env_replace_obj(const struct task_env *e, struct arena *a, const struct schema *s,
                           const void *obj);
/* NULL-terminated "NAME=value", sorted. */
const char *const *task_env_list(const struct task_env *e, struct arena *a);
