// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <stdio.h>

#include "client/env/alloc_file.h"
#include "client/env/user.h"
#include "client/task/task_runner.h"
#include "client/task/tokens.h"

int token_write(const struct task_home *h, const char *task, const struct identity *i,
                const char *jwt, const struct user_ids *user, bool for_all, struct err *err)
{
    char rel[4096];
    if (!isempty(i->filepath))
        snprintf(rel, sizeof(rel), "%s/%s", task, i->filepath);
    else if (streq(i->name, IDENTITY_DEFAULT))
        snprintf(rel, sizeof(rel), "%s/secrets/nomad_token", task);
    else
        snprintf(rel, sizeof(rel), "%s/secrets/nomad_%s.jwt", task, i->name);
    if (has_suffix(rel, "/"))
        return err_set(err, -EINVAL, "identity \"%s\": filepath \"%s\" names no file", i->name,
                       i->filepath);
    const struct alloc_file_owner own = {user->uid, user->gid, for_all ? 0644 : 0600};
    int r = alloc_file_write(&h->dir, NULL, rel, str_of(jwt), &own, err);
    return r < 0 ? err_wrap(err, r, "cannot write the token of identity \"%s\"", i->name) : 0;
}

int token_write_secret(struct task_runner *tr, const char *whose, const char *path,
                       const char *token, struct err *err)
{
    const struct identity where = {.name = whose, .file = true, .filepath = path};
    struct user_ids user = {0};
    int r = user_find(task_runner_user(tr), &user, err);
    return r < 0 ? r
                 : token_write(tr->home, tr->task->name, &where, token, &user,
                               driver_find(tr->task->driver)->own_image, err);
}
