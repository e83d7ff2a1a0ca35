// SPDX-License-Identifier: Apache-2.0
/* Fingerprints the node's "peers", its Consul agent and Vault clusters, and reports when one fails.
 * Once a peer has responded, its attributes are stored on disk. An unreachable peer therefore moves
 * no task, and a node knows after a restart that it has Consul. */
#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "base/percent.h"
#include "client/env/alloc_file.h"
#include "client/node/client_consul.h"
#include "client/node/client_identity.h"
#include "client/node/client_peers.h"
#include "client/vault/node_token.h"
#include "model/job_services.h"
#include "model/json.h"
#include "model/table.h"
#include "vault/vault.h"

#define PROBE_MS 15000

struct peer_attributes {
    struct smap attributes;
};
#define S struct peer_attributes
static const struct field attribute_fields[] = {
    F(1, attributes, "Attributes", NULL, FT_SMAP, CHG_NONE)};
static SCHEMA(attributes_schema, "PeerAttributes", attribute_fields);
#undef S

struct peer {
    struct client *c;
    struct vault *vault; /* NULL for Consul. */
    struct node_token *token;
    const char *name, *path;
    struct client_timer *timer;
    struct consul_call *consul_call;
    bool is_probing, was_probed;
    struct arena *arena; /* Owns `known`. */
    struct peer_attributes known;
    char *error; /* Why the last probe has failed, or NULL. */
};

struct client_peers {
    void (*changed)(struct client *c); /* The attributes of a peer have changed. */
    size_t n;
    struct peer items[]; /* Consul is the first, if the node may have one. */
};

static void apply_consul(const struct peer *p)
{
    const char *sku = smap_get(&p->known.attributes, "consul.sku");
    consul_set_edition(p->c->env.consul, !sku                ? CONSUL_EDITION_UNKNOWN
                                         : streq(sku, "ent") ? CONSUL_ENTERPRISE
                                                             : CONSUL_COMMUNITY);
    client_consul_set_present(p->c, !p->was_probed || p->known.attributes.n);
}

/* Takes over the arena if the attributes are new. */
static void store_attributes(struct peer *p, struct arena **a, const struct peer_attributes *found)
{
    cleanup_buf struct buf json = {0};
    struct err err;
    if (!found->attributes.n || model_equal(&attributes_schema, found, &p->known, true))
        return;
    arena_free(p->arena);
    p->arena = take_ptr(*a);
    p->known = *found;
    struct json_writer w = json_writer(&json, 0);
    jw_obj(&w, &attributes_schema, found);
    if (!json.failed && client_write_text(p->c->env.config.state_dir, p->path, json.p, &err) < 0)
        log_warn("client", "%s", err.text);
    p->c->peers->changed(p->c);
}

static void probe_peer(void *user);

/* Most nodes without a Consul have its default address in their configuration. */
static void end_probe(struct peer *p, const char *error)
{
    const bool is_expected =
        p->vault || p->known.attributes.n || p->c->env.config.consul.is_configured;
    if (error && !streq(error, p->error))
        log_at(is_expected ? LOGL_WARN : LOGL_DEBUG, p->vault ? "vault" : "consul",
               "%s is unavailable: %s", p->name, error);
    if (!error && (p->error || !p->was_probed))
        log_info(p->vault ? "vault" : "consul", "%s is available", p->name);
    free(p->error);
    p->error = error ? strdup(error) : NULL;
    p->is_probing = false;
    p->was_probed = true;
    env_timer_start(p->timer, probe_peer, PROBE_MS);
}

/* A server that refuses the request, fails the TLS handshake or hangs is assumed to be Consul. */
static void catalog_response_cb(void *user, int status, struct str body)
{
    struct peer *p = user;
    cleanup_arena struct arena *a = arena_new(0);
    struct peer_attributes found = {0};
    struct val self;
    struct err err;
    if (a && status == 200 && val_from_json(a, body, &self, NULL) == 0 &&
        consul_attributes(a, self, &found.attributes) < 0)
        found.attributes.n = 0;
    const bool has_answered = found.attributes.n;
    const bool is_other = status == 200 || status == 404 || status / 100 == 3;
    (void)consul_failure(status, is_other ? str_of("the answer is not Consul's") : body, &err);
    if (a && !is_other && !consul_is_unreachable(p->consul_call) && !p->known.attributes.n)
        (void)smap_set(a, &found.attributes, CONSUL_DETECTED, "true");
    store_attributes(p, &a, &found);
    end_probe(p, has_answered ? NULL : err.text);
    apply_consul(p);
}

static void vault_response_cb(void *user, int status, struct str body)
{
    struct peer *p = user;
    cleanup_arena struct arena *a = arena_new(0);
    struct peer_attributes found = {0};
    struct vault_response response;
    struct err err = {"out of memory"};
    int r = a ? vault_response_parse(a, status, body, &response, &err) : -ENOMEM;
    if (r == 0)
        r = vault_attributes(a, vault_config_of(p->vault)->name, response.all, &found.attributes);
    if (r == 0 && val_eq(val_at(response.all, "sealed"), val_bool(true)))
        r = err_set(&err, -EAGAIN, "it is sealed");
    if (r == 0 && !found.attributes.n)
        r = err_set(&err, -EAGAIN, "the answer is not Vault's");
    if (r == 0 || !p->known.attributes.n) /* A sealed Vault does not name its cluster. */
        store_attributes(p, &a, &found);
    end_probe(p, r < 0 ? err.text : NULL);
}

static void probe_peer(void *user)
{
    static const struct vault_request seal_status = {.method = "GET",
                                                     .path = "/v1/sys/seal-status"};
    static const struct consul_request self = {.method = "GET", .path = "/v1/agent/self"};
    struct peer *p = user;
    p->is_probing = true;
    if ((p->vault
             ? vault_send(p->vault, &seal_status, NULL, NULL, vault_response_cb, p, NULL)
             : consul_send(p->c->env.consul, &self, catalog_response_cb, p, &p->consul_call)) < 0)
        end_probe(p, strerror(ENOMEM));
}

static int add_peer(struct client *c, struct vault *vault)
{
    struct peer *p = &c->peers->items[c->peers->n++];
    cleanup_buf struct buf file = {0}, json = {0};
    void *stored = NULL;
    *p = (struct peer){
        .c = c, .vault = vault, .arena = arena_new(0), .timer = env_timer_new(&c->env, p)};
    buf_printf(&file, "%s/%s", c->env.config.state_dir, vault ? "vault-" : "consul");
    percent_encode(&file, str_of(vault ? vault_config_of(vault)->name : ""));
    p->name =
        vault ? arena_printf(c->arena, "Vault \"%s\"", vault_config_of(vault)->name) : "Consul";
    p->path = file.failed ? NULL : arena_printf(c->arena, "%s.json", file.p);
    if (!p->arena || !p->timer || !p->name || !p->path)
        return -ENOMEM;
    if (plain_file_read(p->path, 1 << 20, &json, NULL) == 0 &&
        model_from_json(&attributes_schema, p->arena, buf_str(&json), "", 0, &stored, NULL) == 0 &&
        stored)
        p->known = *(struct peer_attributes *)stored;
    if (!vault)
        apply_consul(p);
    return vault ? node_token_start(&c->env, vault, &p->token) : 0;
}

static void probe_consul(struct client *c)
{
    if (!c->peers->items[0].is_probing && c->facts.started)
        env_timer_start(c->peers->items[0].timer, probe_peer, 0);
}

int client_peers_create(struct client *c, const struct objs *vaults,
                        void (*changed)(struct client *c))
{
    struct vault *vault;
    c->peers = calloc(1, sizeof(*c->peers) + (vaults->n + 1) * sizeof(struct peer));
    if (!c->peers || (vaults->n && !(c->env.vaults = vaults_new(c->env.loop, vaults))))
        return -ENOMEM;
    c->peers->changed = changed;
    int r = client_consul_create(c, probe_consul);
    if (r == 0 && c->env.consul)
        r = add_peer(c, NULL);
    for (size_t i = 0; r == 0 && (vault = vaults_next(c->env.vaults, &i));)
        r = add_peer(c, vault);
    return r;
}

void client_peers_start(struct client *c)
{
    for (size_t i = 0; i < c->peers->n; i++)
        env_timer_start(c->peers->items[i].timer, probe_peer, 0);
}

void client_peers_free(struct client *c)
{
    struct client_peers *all = take_ptr(c->peers);
    client_consul_free(c);
    for (size_t i = 0; all && i < all->n; i++) {
        node_token_free(all->items[i].token);
        env_timer_free(all->items[i].timer);
        arena_free(all->items[i].arena);
        free(all->items[i].error);
    }
    c->env.vaults = vaults_free(c->env.vaults);
    free(all);
}

int client_peers_add(const struct client *c, struct arena *a, struct smap *attributes)
{
    int r = 0;
    for (size_t i = 0; c->peers && i < c->peers->n; i++) {
        const struct peer_attributes *copy =
            model_copy(&attributes_schema, a, &c->peers->items[i].known);
        for (size_t k = 0; copy && r == 0 && k < copy->attributes.n; k++)
            r = smap_set(a, attributes, copy->attributes.items[k].key,
                         copy->attributes.items[k].value);
        r = copy ? r : -ENOMEM;
    }
    return r;
}

void client_peers_metrics(const struct client *c, metric_cb cb, void *ctx)
{
    for (size_t i = 0; c->peers && i < c->peers->n; i++) {
        const struct peer *p = &c->peers->items[i];
        const struct metric_label cluster = {"cluster", p->vault ? vault_config_of(p->vault)->name
                                                                 : "default"};
        if (p->was_probed &&
            (p->vault || p->known.attributes.n || c->env.config.consul.is_configured))
            cb(ctx, &(struct metric){.name = p->vault ? "nomad.client.vault.up"
                                                      : "nomad.client.consul.up",
                                     .value = !p->error,
                                     .labels = &cluster,
                                     .n_labels = 1});
    }
}
