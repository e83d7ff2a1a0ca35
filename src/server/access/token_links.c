// SPDX-License-Identifier: Apache-2.0
#include "server/access/token_links.h"

static const struct acl_role *role_of(const struct snap *snap, const struct acl_link *link)
{
    struct uuid id;
    return uuid_parse(str_of(nonull(link->id)), &id) == 0 ? state_get_role(snap, &id) : NULL;
}

struct acl_token *token_with_current_roles(struct arena *a, const struct snap *snap,
                                           const struct acl_token *t)
{
    struct acl_token *const stored = (struct acl_token *)(uintptr_t)t;
    struct acl_token *shown = t && t->roles.n ? arena_memdup(a, t, sizeof(*t)) : NULL;
    if (!shown)
        return stored;
    shown->roles = (struct objs){0};
    OBJS_FOR (const struct acl_link, link, t->roles) {
        const struct acl_role *role = role_of(snap, link);
        if (!role)
            continue;
        struct acl_link *current = arena_new_of(a, struct acl_link);
        if (!current || objs_add(a, &shown->roles, current) < 0)
            return stored;
        *current = (struct acl_link){link->id, role->name};
    }
    return shown;
}

static bool has_link(const struct acl_token *t, const char *role_id)
{
    OBJS_FOR (const struct acl_link, link, t->roles)
        if (streq(link->id, role_id))
            return true;
    return false;
}

void token_drop_deleted_roles(const struct snap *snap, struct acl_token *update,
                              const struct acl_token *stored)
{
    size_t kept = 0;
    OBJS_FOR (struct acl_link, link, update->roles)
        if (role_of(snap, link) || !has_link(stored, link->id))
            update->roles.items[kept++] = link;
    update->roles.n = kept;
}
