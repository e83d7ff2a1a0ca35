// SPDX-License-Identifier: Apache-2.0
/* The hook that looks up the allocation's default users, and creates the user of its namespace if
 * that is missing. */
#include <errno.h>

#include "client/alloc/alloc_disk.h"
#include "client/env/user_create.h"

/* The hook has this state while it waits for one of the two. */
struct user_wait {
    struct user_lookup *lookup;
    struct user_creation *creation;
};

static void complete_hook(struct alloc_runner *ar, int r, const struct hook_failure *f)
{
    hooks_drop_state(&ar->hooks, &hook_alloc_user);
    hooks_complete(&ar->hooks, r, f);
}

/* A sticky disk that belongs to the namespace's user keeps it when the setting is turned off. */
static void inherit_user(struct alloc_runner *ar)
{
    if (*ar->ctx.namespace_user || !alloc_runner_takes_data(ar) || alloc_runner_has_begun(ar))
        return;
    const struct alloc_runner *before =
        alloc_disk_find_newest(ar) ?: allocs_find(ar->allocs, &ar->ctx.alloc->previous_allocation);
    if (before)
        memcpy(ar->ctx.namespace_user, before->ctx.namespace_user, USER_NAME_SIZE);
}

static void on_user_created(void *ctx, int r, const struct err *err)
{
    struct alloc_runner *ar = ctx;
    const struct hook_failure f = {.note = NOTE_SETUP_FAILURE, .err = *err};
    complete_hook(ar, r, &f);
}

static void namespace_user_found_cb(void *ctx, int r, const struct err *err)
{
    struct alloc_runner *ar = ctx;
    struct hook_failure f = {.note = NOTE_SETUP_FAILURE, .err = *err};
    struct user_wait *w = hooks_state(&ar->hooks, &hook_alloc_user);
    w->lookup = NULL;
    if (r < 0 && r != -ETIMEDOUT) {
        r = user_creation_start(ar->ctx.env, ar->ctx.namespace_user, on_user_created, ar,
                                &w->creation, &f.err);
        if (r == 0)
            return;
    }
    complete_hook(ar, r, &f);
}

static void shared_user_found_cb(void *ctx, int r, const struct err *err)
{
    struct alloc_runner *ar = ctx;
    struct client_env *env = ar->ctx.env;
    const struct hook_failure f = {.note = NOTE_SETUP_FAILURE, .err = *err};
    struct user_ids ids;
    struct user_wait *w = hooks_state(&ar->hooks, &hook_alloc_user);
    w->lookup = NULL;
    if (r != -ETIMEDOUT) /* user_unprivileged() has a fallback. */
        r = 0;
    if (r == 0 && user_get(env, "nobody", &ids, NULL) == -EAGAIN)
        r = user_lookup_start(env, "nobody", false, shared_user_found_cb, ar, &w->lookup);
    else if (r == 0 && *ar->ctx.namespace_user)
        r = user_lookup_start(env, ar->ctx.namespace_user, false, namespace_user_found_cb, ar,
                              &w->lookup);
    if (!w->lookup)
        complete_hook(ar, r, &f);
}

static bool needs_shared_user(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        const struct task *t = ar->ctx.tasks[i].task;
        const struct driver *d = driver_find(t->driver);
        if (d && d->own_user && isempty(t->user))
            return true;
    }
    return *ar->ctx.namespace_user || alloc_runner_takes_data(ar);
}

static int begin_user(void *owner, struct hook_failure *f unused_arg)
{
    struct alloc_runner *ar = owner;
    inherit_user(ar);
    if (!needs_shared_user(ar))
        return 0;
    struct user_wait *w = hooks_make_state(&ar->hooks, &hook_alloc_user, sizeof(*w));
    if (!w)
        return -ENOMEM;
    const int r =
        user_lookup_start(ar->ctx.env, USER_OF_TASKS, false, shared_user_found_cb, ar, &w->lookup);
    if (r < 0)
        hooks_drop_state(&ar->hooks, &hook_alloc_user);
    return r < 0 ? r : HOOK_WAITS;
}

static void cancel_user(void *owner)
{
    struct alloc_runner *ar = owner;
    const struct user_wait *w = hooks_state(&ar->hooks, &hook_alloc_user);
    user_lookup_cancel(w->lookup);
    user_creation_cancel(w->creation);
    hooks_drop_state(&ar->hooks, &hook_alloc_user);
}

const struct hook hook_alloc_user = {.name = "user", .begin = begin_user, .cancel = cancel_user};
