// SPDX-License-Identifier: Apache-2.0
/* Chooses the user that a task runs as. The hook at the end looks it up before each attempt. */
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "client/task/task_runner.h"
#include "drivers/table.h"
#include "drivers/traits.h"

static bool has_own_user(const struct task *t)
{
    const struct driver *d = driver_find(t->driver);
    return d && d->own_user && isempty(t->user);
}

/* Returns whether the tasks were started as "nobody", by an agent or on a host without
 * USER_OF_TASKS. They keep that user, so that they still own their files. */
static bool is_owned_by_nobody(const struct alloc_context *ac)
{
    char path[4600];
    struct stat st;
    struct user_ids nobody;
    if (user_get(ac->env, "nobody", &nobody, NULL) < 0)
        return false;
    for (size_t i = 0; i < ac->n_tasks; i++) {
        snprintf(path, sizeof(path), "%s/%s/secrets", ac->dir.path, ac->tasks[i].task->name);
        if (has_own_user(ac->tasks[i].task) && lstat(path, &st) == 0 && st.st_uid == nobody.uid)
            return true;
    }
    return false;
}

bool alloc_wants_namespace_user(const struct alloc_context *ac)
{
    if (!ac->env->config.settings->users.per_namespace || !ac->group)
        return false;
    OBJS_FOR (const struct task, t, ac->group->tasks)
        if (driver_is_sandboxed(driver_find(t->driver)))
            return true;
    return false;
}

const char *alloc_context_shared_user(struct alloc_context *ac)
{
    struct user_ids ids;
    if (*ac->namespace_user)
        return user_unprivileged(ac->env);
    if (ac->user)
        return ac->user;
    const char *user = is_owned_by_nobody(ac) ? "nobody" : user_unprivileged(ac->env);
    if (user_get(ac->env, "nobody", &ids, NULL) != -EAGAIN &&
        user_get(ac->env, user, &ids, NULL) != -EAGAIN)
        ac->user = user;
    return user;
}

const char *alloc_context_user(struct alloc_context *ac)
{
    return *ac->namespace_user ? ac->namespace_user : alloc_context_shared_user(ac);
}

static const char *user_without_namespaces(const struct task_runner *tr)
{
    const struct driver *d = driver_find(tr->task->driver);
    if (has_own_user(tr->task))
        return alloc_context_shared_user(tr->ctx);
    return d && (!driver_has_host_users(d) || isempty(tr->task->user)) ? d->default_user
                                                                       : tr->task->user;
}

static bool has_namespace_user(const struct task_runner *tr)
{
    return *tr->ctx->namespace_user && isempty(tr->task->user) &&
           driver_is_sandboxed(driver_find(tr->task->driver));
}

const char *task_runner_replaced_user(const struct task_runner *tr)
{
    return has_namespace_user(tr) ? user_without_namespaces(tr) : NULL;
}

const char *task_runner_user(const struct task_runner *tr)
{
    return has_namespace_user(tr) ? tr->ctx->namespace_user : user_without_namespaces(tr);
}

int task_runner_user_ids(const struct task_runner *tr, struct user_ids *ret, struct err *err)
{
    if (!tr->user)
        return user_get(tr->ctx->env, task_runner_user(tr), ret, err);
    *ret = *tr->user;
    return 0;
}

/* ---- the record ---- */

int task_user_record(const struct task_runner *tr, struct arena *a, struct task_record *ret)
{
    if (!tr->user)
        return 0;
    const struct user_record user = {tr->user->name, tr->user->home, tr->user->uid, tr->user->gid};
    ret->user = arena_memdup(a, &user, sizeof(user));
    return ret->user ? 0 : -ENOMEM;
}

int task_user_restore(struct task_runner *tr, const struct task_record *rec)
{
    if (!rec->user)
        return 0;
    struct user_ids ids = {.uid = (uid_t)rec->user->uid, .gid = (gid_t)rec->user->gid};
    snprintf(ids.name, sizeof(ids.name), "%s", nonull(rec->user->name));
    snprintf(ids.home, sizeof(ids.home), "%s", nonull(rec->user->home));
    tr->user = user_cache_restore(tr->ctx->env, ids.name, &ids);
    return tr->user ? 0 : -ENOMEM;
}

/* ---- the hook, whose state is the lookup that it waits for ---- */

/* A later hook reports that the user does not exist, unless it refuses the name anyway. */
static void user_found_cb(void *ctx, int r, const struct err *err)
{
    struct task_runner *tr = ctx;
    const struct hook_failure f = {.note = NOTE_SETUP_FAILURE, .err = *err};
    const char *name = task_runner_user(tr);
    hooks_drop_state(&tr->hooks, &hook_user);
    tr->user = isempty(name) ? NULL : user_cache_find(tr->ctx->env, name);
    hooks_complete(&tr->hooks, r == -ENOENT ? 0 : r, &f);
}

static int begin_user(void *owner, struct hook_failure *f unused_arg)
{
    struct task_runner *tr = owner;
    const struct driver *d = driver_find(tr->task->driver);
    const struct user_limits *limits = d ? driver_user_limits(&tr->ctx->env->config.host, d) : NULL;
    const bool with_groups = limits && !isempty(limits->denied_gids);
    const char *name = task_runner_user(tr);
    if (isempty(name) && !with_groups)
        return 0;
    struct user_lookup **lookup = hooks_make_state(&tr->hooks, &hook_user, sizeof(*lookup));
    if (!lookup)
        return -ENOMEM;
    const int r = user_lookup_start(tr->ctx->env, isempty(name) ? "root" : name, with_groups,
                                    user_found_cb, tr, lookup);
    if (r < 0)
        hooks_drop_state(&tr->hooks, &hook_user);
    return r < 0 ? r : HOOK_WAITS;
}

static void cancel_user(void *owner)
{
    struct task_runner *tr = owner;
    struct user_lookup **lookup = hooks_state(&tr->hooks, &hook_user);
    if (lookup)
        user_lookup_cancel(*lookup);
    hooks_drop_state(&tr->hooks, &hook_user);
}

/* Earlier releases did not record the user, and the other hooks of a running task need it now. */
static void user_started(void *owner)
{
    struct task_runner *tr = owner;
    if (tr->user || isempty(task_runner_user(tr)))
        return;
    user_cache_load(tr->ctx->env, USER_OF_TASKS);
    user_cache_load(tr->ctx->env, "nobody");
    user_cache_load(tr->ctx->env, task_runner_user(tr));
    tr->user = user_cache_find(tr->ctx->env, task_runner_user(tr));
}

const struct hook hook_user = {.name = "user",
                               .per_attempt = true,
                               .begin = begin_user,
                               .cancel = cancel_user,
                               .started = user_started};
