// SPDX-License-Identifier: Apache-2.0
/* Writes a task's tokens to files in its directory. See tokens.h. */
#include <errno.h>
#include <stdio.h>

#include "client/env/alloc_file.h"
#include "client/env/user.h"
#include "client/task/task_runner.h"
#include "client/task/tokens.h"
#include "drivers/traits.h"

static const char *token_path(struct arena *a, const struct identity *i)
{
    if (!isempty(i->filepath))
        return i->filepath;
    return streq(i->name, IDENTITY_DEFAULT) ? "secrets/nomad_token"
                                            : arena_printf(a, "secrets/nomad_%s.jwt", i->name);
}

int token_write(const struct alloc_context *ac, const char *task, const struct identity *i,
                const char *jwt, const struct user_ids *user, bool for_all, struct err *err)
{
    const struct task_root root = {.alloc = ac->dir.path, .task = task};
    cleanup_arena struct arena *a = arena_new(0);
    const char *rel, *path = a ? token_path(a, i) : NULL;
    if (!path)
        return -ENOMEM;
    if (has_suffix(path, "/"))
        return err_set(err, -EINVAL, "identity \"%s\": filepath \"%s\" names no file", i->name,
                       path);
    int r = task_path(&root, a, path, &rel);
    if (r < 0)
        return err_set(err, r, "identity \"%s\": filepath \"%s\" leads out of the task's directory",
                       i->name, path);
    const struct alloc_file_owner own = {user->uid, user->gid, for_all ? 0644 : 0600};
    r = alloc_file_write(&ac->dir, task, rel, str_of(jwt), &own, err);
    return r < 0 ? err_wrap(err, r, "cannot write the token of identity \"%s\"", i->name) : 0;
}

int token_write_identity(struct task_runner *tr, const struct identity *i, const char *jwt,
                         struct err *err)
{
    struct user_ids user = {0};
    int r = task_runner_user_ids(tr, &user, err);
    const bool for_all =
        !driver_find_owner(&tr->ctx->env->config.host, tr->task, &user.uid, &user.gid);
    return r < 0 ? r : token_write(tr->ctx, tr->task->name, i, jwt, &user, for_all, err);
}

int token_write_secret(struct task_runner *tr, const char *issuer, const char *path,
                       const char *token, struct err *err)
{
    const struct identity where = {.name = issuer, .file = true, .filepath = path};
    return token_write_identity(tr, &where, token, err);
}
