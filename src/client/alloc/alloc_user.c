// SPDX-License-Identifier: Apache-2.0
/* A step: the user of the allocation's namespace exists on this node. */
#include "client/alloc/alloc_runner.h"
#include "client/env/user_create.h"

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
    ar->user_creation = NULL;
    steps_went(&ar->steps, r, &f);
}

static int begin_user(void *of, struct step_failure *f)
{
    struct alloc_runner *ar = of;
    const char *name = ar->home.namespace_user;
    struct user_ids ids;
    inherit_user(ar);
    if (!*name || user_find(name, &ids, NULL) == 0)
        return 0;
    int r =
        user_creation_start(ar->home.env, name, on_user_created, ar, &ar->user_creation, &f->err);
    return r < 0 ? r : STEP_WAITS;
}

static void cancel_user(void *of)
{
    struct alloc_runner *ar = of;
    ar->user_creation = user_creation_cancel(ar->user_creation);
}

const struct step step_alloc_user = {.name = "user", .begin = begin_user, .cancel = cancel_user};
