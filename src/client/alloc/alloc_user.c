// SPDX-License-Identifier: Apache-2.0
/* The hook that looks up the allocation's default users, and creates the user of its namespace if
 * that is missing. */
#include <errno.h>

#include "client/alloc/alloc_runner.h"
#include "client/env/user_create.h"

/* The hook has this state while it waits for one of the two. */
struct user_wait {
    struct user_lookup *lookup;
    struct user_creation *creation;
};

static void finish(struct alloc_runner *ar, int r, const struct step_failure *f)
{
    steps_drop_state(&ar->steps, &step_alloc_user);
    steps_went(&ar->steps, r, f);
}

/* A sticky disk that belongs to the namespace's user keeps it when the setting is turned off. */
static void inherit_user(struct alloc_runner *ar)
{
    struct uuid id;
    if (*ar->home.namespace_user || !alloc_runner_takes_data(ar) || alloc_runner_has_begun(ar))
        return;
    const struct alloc_runner *before = alloc_runner_source(ar, &id);
    if (before)
        memcpy(ar->home.namespace_user, before->home.namespace_user, USER_NAME_SIZE);
}

static void on_user_created(void *ctx, int r, const struct err *err)
{
    struct alloc_runner *ar = ctx;
    const struct step_failure f = {.note = NOTE_SETUP_FAILURE, .err = *err};
    finish(ar, r, &f);
}

static void namespace_user_found_cb(void *ctx, int r, const struct err *err)
{
    struct alloc_runner *ar = ctx;
    struct step_failure f = {.note = NOTE_SETUP_FAILURE, .err = *err};
    struct user_wait *w = steps_state(&ar->steps, &step_alloc_user);
    w->lookup = NULL;
    if (r < 0 && r != -ETIMEDOUT) {
        r = user_creation_start(ar->home.env, ar->home.namespace_user, on_user_created, ar,
                                &w->creation, &f.err);
        if (r == 0)
            return;
    }
    finish(ar, r, &f);
}

static void shared_user_found_cb(void *ctx, int r, const struct err *err)
{
    struct alloc_runner *ar = ctx;
    struct client_env *env = ar->home.env;
    const struct step_failure f = {.note = NOTE_SETUP_FAILURE, .err = *err};
    struct user_ids ids;
    struct user_wait *w = steps_state(&ar->steps, &step_alloc_user);
    w->lookup = NULL;
    if (r != -ETIMEDOUT) /* user_without_rights() has a fallback. */
        r = 0;
    if (r == 0 && user_get(env, "nobody", &ids, NULL) == -EAGAIN)
        r = user_lookup_start(env, "nobody", false, shared_user_found_cb, ar, &w->lookup);
    else if (r == 0 && *ar->home.namespace_user)
        r = user_lookup_start(env, ar->home.namespace_user, false, namespace_user_found_cb, ar,
                              &w->lookup);
    if (!w->lookup)
        finish(ar, r, &f);
}

static bool needs_shared_user(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->home.n_tasks; i++) {
        const struct task *t = ar->home.tasks[i].task;
        const struct driver *d = driver_find(t->driver);
        if (d && d->own_user && isempty(t->user))
            return true;
    }
    return *ar->home.namespace_user || alloc_runner_takes_data(ar);
}

static int begin_user(void *of, struct step_failure *f unused_arg)
{
    struct alloc_runner *ar = of;
    inherit_user(ar);
    if (!needs_shared_user(ar))
        return 0;
    struct user_wait *w = steps_make_state(&ar->steps, &step_alloc_user, sizeof(*w));
    if (!w)
        return -ENOMEM;
    const int r =
        user_lookup_start(ar->home.env, USER_OF_TASKS, false, shared_user_found_cb, ar, &w->lookup);
    if (r < 0)
        steps_drop_state(&ar->steps, &step_alloc_user);
    return r < 0 ? r : STEP_WAITS;
}

static void cancel_user(void *of)
{
    struct alloc_runner *ar = of;
    const struct user_wait *w = steps_state(&ar->steps, &step_alloc_user);
    user_lookup_cancel(w->lookup);
    user_creation_cancel(w->creation);
    steps_drop_state(&ar->steps, &step_alloc_user);
}

const struct step step_alloc_user = {.name = "user", .begin = begin_user, .cancel = cancel_user};
