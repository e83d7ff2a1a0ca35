// SPDX-License-Identifier: Apache-2.0
/* What a volume must be like to be made, and where: pure. Rules and texts are Nomad's. */
#pragma once
#include "base/budget.h"
#include "base/err.h"
#include "state/state.h"

/* A volume as somebody asks for it. `old`: the one that it changes; NULL: a new one. Fills in what
 * was not said: of a new one the defaults, of another what it was. -EINVAL with text, -ENOMEM. */
int volume_check(struct arena *a, const struct snap *snap, struct volume *v,
                 const struct volume *old, struct err *err);

/* This is what a drain asks of the new node of a volume. */
struct volume_needs {
    struct objs companions; /* These volumes are to get the same node. */
    struct feasible *user;  /* These are the rules of the group that waits for it, or NULL. */
    bool (*has_room)(const void *ctx, const struct node *n);
    const void *ctx;
};

/* Gives a new volume its node, unless it names one: that with most room among those that have its
 * plugin, meet its constraints and have none of its name. `needs` may be NULL. On the event loop,
 * `budget` is NULL, which stands for a small one. -EINVAL with text, -ENOMEM. */
int volume_place(struct arena *a, const struct snap *snap, struct volume *v,
                 const struct volume_needs *needs, struct budget *budget, struct err *err);
/* Checks that the node may get another volume of the namespace, after `pending` that are not stored
 * yet. Returns 0 or -EINVAL. */
int volume_check_count(const struct snap *snap, const struct uuid *node, const char *ns,
                       size_t pending, struct err *err);
