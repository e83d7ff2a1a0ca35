// SPDX-License-Identifier: Apache-2.0
/* The Vaults of this machine's configuration, and what the node says of them. Each is asked until
 * it has answered once: a Vault that is away for a moment is no reason to move tasks. */
#include <errno.h>

#include "client/node/client_internal.h"
#include "model/json.h"
#include "vault/vault.h"

#define LOOK_MS 15000

struct vault_look {
    struct client_vaults *all;
    struct vault *vault;
    bool known, asking;
};

struct client_vaults {
    struct client *c;
    void (*news)(struct client *c);
    struct client_timer *timer;
    struct arena *arena; /* attributes, looks */
    struct smap attributes;
    struct vault_look *looks;
    size_t n;
};

static void on_look(void *user);

static void on_status(void *user, int status, struct str body)
{
    struct vault_look *l = user;
    struct client_vaults *v = l->all;
    const size_t before = v->attributes.n;
    cleanup_arena struct arena *a = arena_new(0);
    struct val answer;
    l->asking = false;
    /* A sealed one answers this, too. */
    if (a && status == 200 && val_from_json(a, body, &answer, NULL) == 0)
        (void)vault_attributes(v->arena, vault_config_of(l->vault)->name, answer, &v->attributes);
    l->known = v->attributes.n > before;
    if (l->known)
        v->news(v->c);
}

static void on_look(void *user)
{
    static const struct vault_ask seal_status = {.method = "GET", .path = "/v1/sys/seal-status"};
    struct client_vaults *v = user;
    bool all = true;
    for (size_t i = 0; i < v->n; i++) {
        struct vault_look *l = &v->looks[i];
        all &= l->known;
        if (!l->known && !l->asking)
            l->asking = vault_send(l->vault, &seal_status, NULL, NULL, on_status, l, NULL) == 0;
    }
    if (!all)
        env_timer_start(v->timer, on_look, LOOK_MS);
}

int client_vault_add(const struct client *c, struct arena *a, struct smap *attributes)
{
    int r = 0;
    for (size_t i = 0; c->vaults && r == 0 && i < c->vaults->attributes.n; i++)
        r = smap_set(a, attributes, c->vaults->attributes.items[i].key,
                     c->vaults->attributes.items[i].value);
    return r;
}

int client_vault_create(struct client *c, const struct objs *configs,
                        void (*news)(struct client *c))
{
    struct client_vaults *v;
    if (!configs->n)
        return 0;
    if (!(v = c->vaults = calloc(1, sizeof(*v))) || !(v->arena = arena_new(0)) ||
        !(v->looks = arena_array(v->arena, struct vault_look, configs->n)) ||
        !(v->timer = env_timer_new(&c->env, v)) ||
        !(c->env.vaults = vaults_new(c->env.loop, configs)))
        return -ENOMEM;
    v->c = c;
    v->news = news;
    struct vault *one;
    for (size_t i = 0; (one = vaults_next(c->env.vaults, &i));)
        v->looks[v->n++] = (struct vault_look){.all = v, .vault = one};
    return 0;
}

void client_vault_start(struct client *c)
{
    if (c->vaults)
        env_timer_start(c->vaults->timer, on_look, 0);
}

void client_vault_end(struct client *c)
{
    struct client_vaults *v = take_ptr(c->vaults);
    c->env.vaults = vaults_free(c->env.vaults);
    if (!v)
        return;
    env_timer_free(v->timer);
    arena_free(v->arena);
    free(v);
}
