// SPDX-License-Identifier: Apache-2.0
/* The directories of tasks for secrets, as they are in memory: in that of the node
 * (drivers/secrets_tree.h), which nomad-helper mounts once. A task may have its own mount there,
 * which has a hard limit but makes work for systemd and for each new mount namespace. */
#pragma once
#include <errno.h>

#include "client/env/alloc_dir.h"
#include "client/env/network.h"
#include "client/env/user.h"

/* ---- the node's ---- */

bool secrets_are_shared(const struct client_env *env);
/* Asks for it, or for its end. -errno: not sent. */
int secrets_ask(struct client_env *env, enum helper_verb verb, void *user,
                void (*done)(struct client_env *env, struct network_ask *ask));
bool secrets_are_in_use(const struct client_env *env);   /* by any allocation of any agent */
void secrets_remove_place(const struct client_env *env); /* where it was mounted */
/* A directory there for the task, and a link to it in place of an empty one on disk. What is
 * mounted or has files since an earlier agent stays. for_all: as alloc_dir_close_task(). */
int secrets_link(const struct alloc_dir *d, const char *task, const struct user_ids *user,
                 bool for_all, struct err *err);
/* Returns the MB that the task's secrets may hold, or 0 for no limit. */
static inline int64_t secrets_limit_mb(const struct task *t)
{
    const struct resources *r = t->resources;
    return r ? MAX(MAX(r->memory_mb, r->memory_max_mb < 0 ? r->secrets_mb : r->memory_max_mb), 0)
             : 0;
}

static inline int secrets_refuse(int64_t mb, struct err *err)
{
    return err_set(err, -EDQUOT, "secrets/ is in memory and holds more than the task's %lld MB",
                   (long long)mb);
}

bool secrets_exist(const struct alloc_dir *d, const char *task);
/* What earlier attempts have left there counts as no task's any more. `more_bytes` are about to
 * be written. Call it on the thread pool. */
bool secrets_exceed(const struct alloc_dir *d, const char *task, int64_t mb, int64_t more_bytes);
/* Below which path `rel` is, of the allocation's two. */
const char *secrets_top_of(const struct alloc_dir *d, const char *rel);

/* ---- a task's own mount ---- */

/* Adds the task's secrets below `top`, one of the allocation's two paths, to the request. Returns
 * NULL if memory is short or there is no request. */
struct helper_directory *secrets_add(struct network_ask *ask, const char *top, const char *task);
/* Returns whether the task's directory in the node's tree exists, is empty and has no mount yet. */
bool secrets_can_be_mounted(const struct alloc_dir *dir, const char *task);
bool secrets_are_mounted(const struct alloc_dir *dir, const char *task);
