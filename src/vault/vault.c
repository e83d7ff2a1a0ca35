// SPDX-License-Identifier: Apache-2.0
#include "vault/vault.h"

#include <errno.h>

#include "base/err.h"
#include "net/outbox.h"

struct vault {
    struct vault_config cf;
    struct remote *remote;
    struct outbox *revocations;
};

struct vaults {
    struct arena *arena; /* Owns `items` and their strings. */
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
    to->has_client_certificate = !isempty(from->remote.cert_file);
    to->remote = (struct remote_config){0}; /* remote_new() keeps its own copy. */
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
        if (copy_config(all->arena, cf, &v->cf) < 0 ||
            !(v->remote = remote_new(loop, &cf->remote)) ||
            !(v->revocations = outbox_new(loop, v->remote)))
            return vaults_free(all);
    }
    return all;
}

struct vaults *vaults_free(struct vaults *all)
{
    if (!all)
        return NULL;
    for (size_t i = 0; i < all->n; i++) {
        outbox_free(all->items[i].revocations);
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

const struct vault_config *vault_config_of(const struct vault *v)
{
    return &v->cf;
}

static struct remote_request request_of(const struct vault *v, const struct vault_request *q,
                                        const char *token, const char *ns)
{
    return (struct remote_request){
        .method = q->method,
        .path = q->path,
        .body = q->body,
        .headers = {{"X-Vault-Token", token},
                    {"X-Vault-Namespace", isempty(ns) ? v->cf.ns : ns},
                    {"X-Vault-Wrap-TTL", q->wrap_ttl},
                    {"X-Vault-Request", "true"}}, /* A listener of Vault Agent may require it. */
    };
}

int vault_send(struct vault *v, const struct vault_request *q, const char *token, const char *ns,
               remote_response_cb cb, void *user, struct remote_call **ret)
{
    const struct remote_request r = request_of(v, q, token, ns);
    return remote_send(v->remote, &r, cb, user, ret);
}

int vault_revoke(struct vault *v, const char *token, const char *ns, nsec_t until)
{
    const struct remote_request r = request_of(v, &vault_request_revoke_token, token, ns);
    struct err what;
    err_set(&what, 0, "revoke a task's token in Vault \"%s\"", v->cf.name);
    return outbox_put(v->revocations, token, &r, what.text,
                      until ? until : now_wall() + 24 * NSEC_HOUR);
}
