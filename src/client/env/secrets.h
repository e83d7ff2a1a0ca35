// SPDX-License-Identifier: Apache-2.0
/* Keeps the secrets/ directories of tasks in memory. They are all on one tmpfs for the node
 * (drivers/secrets_tree.h), which nomad-helper mounts once, and each task directory links there. A
 * task may also get its own mount on top. That enforces a hard size limit, but each mount makes
 * work for systemd and for every new mount namespace. The hooks in client/task/task_secrets.c and
 * client/alloc/alloc_secrets.c drive these functions. */
#pragma once
#include <errno.h>

#include "client/env/alloc_dir.h"
#include "client/env/network.h"
#include "client/env/user.h"

/* ---- the node's tmpfs ---- */

/* Returns whether the node's tmpfs is mounted. */
bool secrets_tmpfs_mounted(const struct client_env *env);
/* Asks nomad-helper to mount or unmount the tmpfs, depending on `verb`. `done` runs on the event
 * loop. Returns a negative errno if the request could not be sent. */
int secrets_tmpfs_request(struct client_env *env, enum helper_verb verb, void *user,
                          void (*done)(struct client_env *env, struct helper_op *op));
/* Returns whether an allocation of any agent on this host has a directory on the tmpfs. */
bool secrets_tmpfs_in_use(const struct client_env *env);
void secrets_remove_mountpoint(const struct client_env *env);
/* Creates the task's directory on the tmpfs, and replaces the empty secrets/ on disk with a link to
 * it. A secrets/ that an earlier agent has mounted or filled stays as it is. Set `for_all` for a
 * container whose users the host does not know: any user may then use the directory through a
 * mount, but only root can reach it by its path. */
int secrets_link(const struct alloc_dir *d, const char *task, const struct user_ids *user,
                 bool for_all, struct err *err);
/* Returns the MB that the task's secrets may hold, or 0 for no limit. */
static inline int64_t secrets_limit_mb(const struct task *t)
{
    const struct resources *r = t->resources;
    return r ? MAX(MAX(r->memory_mb, r->memory_max_mb < 0 ? r->secrets_mb : r->memory_max_mb), 0)
             : 0;
}

/* Sets the error for secrets that exceed their limit, and returns -EDQUOT. */
static inline int secrets_limit_error(int64_t mb, struct err *err)
{
    return err_set(err, -EDQUOT, "secrets/ is in memory and holds more than the task's %lld MB",
                   (long long)mb);
}

/* Returns whether the task has a directory on the tmpfs. */
bool secrets_exist(const struct alloc_dir *d, const char *task);
/* Returns whether the task's secrets would exceed `mb` after `more_bytes` are written. The memory
 * limit does not cover this, because files left by earlier attempts are no longer charged to the
 * task. Call it on the thread pool. */
bool secrets_exceed(const struct alloc_dir *d, const char *task, int64_t mb, int64_t more_bytes);
/* Returns the base directory of `rel`: `d->secrets` if it is on the tmpfs, otherwise `d->path`. */
const char *secrets_base_dir(const struct alloc_dir *d, const char *rel);

/* ---- a task's own mount ---- */

/* Adds <top>/<task>/secrets to a request for nomad-helper, and returns the new entry. `top` is one
 * of the base directories of secrets_base_dir(). Returns NULL if `op` is NULL or memory is
 * short. */
struct helper_directory *secrets_add(struct helper_op *op, const char *top, const char *task);
/* Returns whether the task's directory on the tmpfs exists, is empty and has no mount yet. */
bool secrets_can_be_mounted(const struct alloc_dir *dir, const char *task);
bool secrets_are_mounted(const struct alloc_dir *dir, const char *task);
