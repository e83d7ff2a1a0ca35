// SPDX-License-Identifier: Apache-2.0
#include "vault/vault.h"

#include <errno.h>

#include "vault/revoke.h"

struct vaults {
    struct arena *arena; /* all */
    struct vault *items;
    size_t n;
};

static int copy_config(struct arena *a, const struct vault_config *from, struct vault_config *to)
{
    const char **texts[] = {&to->name, &to->ns, &to->role, &to->method_path, &to->token};
    *to = *from;
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        if (!(*texts[i] = arena_strdup(a, nonull(*texts[i]))))
            return -ENOMEM;
    to->has_client_certificate = !isempty(from->there.cert_file);
    to->there = (struct remote_config){0}; /* the remote has its own */
    return 0;
}

struct vaults *vaults_new(uv_loop_t *loop, const struct objs *configs)
{
    struct vaults *all = calloc(1, sizeof(*all));
    if (!all || !(all->arena = arena_new(0)) ||
        !(all->items = arena_array(all->arena, struct vault, configs->n)))
        return vaults_free(all);
    OBJS_FOR (const struct vault_config, cf, *configs) {
        struct vault *v = &all->items[all->n++];
        v->revocations.loop = loop;
        list_init(&v->revocations.all);
        if (copy_config(all->arena, cf, &v->cf) < 0 || !(v->remote = remote_new(loop, &cf->there)))
            return vaults_free(all);
    }
    return all;
}

struct vaults *vaults_free(struct vaults *all)
{
    if (!all)
        return NULL;
    for (size_t i = 0; i < all->n; i++) {
        revocations_end(&all->items[i].revocations);
        remote_free(all->items[i].remote);
    }
    arena_free(all->arena);
    free(all);
    return NULL;
}

struct vault *vaults_next(const struct vaults *all, size_t *at)
{
    return all && *at < all->n ? &all->items[(*at)++] : NULL;
}

struct vault *vaults_find(const struct vaults *all, const char *cluster)
{
    struct vault *v;
    for (size_t i = 0; (v = vaults_next(all, &i));)
        if (streq(v->cf.name, cluster))
            return v;
    return NULL;
}

int vault_revoke(struct vault *v, const char *token, const char *ns, nsec_t until)
{
    return revocations_add(&v->revocations, v, token, ns, until);
}
