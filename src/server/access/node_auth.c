// SPDX-License-Identifier: Apache-2.0
#include "server/access/node_auth.h"

#include <openssl/evp.h>

#include "base/hash.h"
#include "rpc/authorize.h"
#include "server/keys/signing.h"

struct node_auth_cache {
    pthread_mutex_t lock;
    struct map proofs; /* A struct proof for each node ID. */
};

struct node_auth_cache *node_auth_cache_new(struct arena *a)
{
    struct node_auth_cache *self = arena_new_of(a, struct node_auth_cache);
    if (self)
        pthread_mutex_init(&self->lock, NULL);
    return self;
}

const struct enum_def introduction_texts = {(const char *const[]){"none", "warn", "strict"}, 3};

void node_auth_cache_clear(struct node_auth_cache *c)
{
    map_free_with_values(&c->proofs);
}

/* The identity that a node presented last, cached so that its signature is verified only once. */
struct proof {
    struct uuid node_secret;
    struct uuid node_id, key_id; /* The proof is valid only while the root key key_id exists. */
    uint8_t digest[32];          /* The SHA-256 of the token. */
    nsec_t end;
};

static const char *token_of(const struct rpc_call *call)
{
    return nonull(((const struct rpc_common *)call->args)->auth_token);
}

bool node_sends_identity(const struct rpc_call *call)
{
    return strlen(token_of(call)) > UUID_TEXT_LEN;
}

/* Completes *p from the cache. Returns false if this node and token are not cached. */
static bool find_cached_proof(struct node_auth_cache *c, struct proof *p)
{
    pthread_mutex_lock(&c->lock);
    const struct proof *k = map_get(&c->proofs, uuid_key(&p->node_id));
    bool same = k && uuid_eq(&k->node_secret, &p->node_secret) &&
                memcmp(k->digest, p->digest, sizeof(p->digest)) == 0;
    if (same)
        *p = *k;
    pthread_mutex_unlock(&c->lock);
    return same;
}

static void cache_proof(struct node_auth_cache *c, const struct proof *p)
{
    pthread_mutex_lock(&c->lock);
    struct proof *k = map_get(&c->proofs, uuid_key(&p->node_id));
    if (k) {
        *k = *p;
    } else if ((k = malloc(sizeof(*k)))) {
        *k = *p;
        if (map_put(&c->proofs, uuid_key(&k->node_id), k, NULL) < 0)
            free(k);
    }
    pthread_mutex_unlock(&c->lock);
}

/* Sets *ret_end to the identity's expiry time. */
static bool verify_identity(struct server *s, struct rpc_call *call, const struct snap *snap,
                            const struct node *n, nsec_t *ret_end)
{
    struct str token = str_of(token_of(call));
    struct proof p = {.node_id = n->id, .node_secret = n->secret_id};
    struct node_claims c;
    struct err err;
    if (EVP_Digest(token.p, token.n, p.digest, NULL, EVP_sha256(), NULL) != 1)
        return false;
    if (!find_cached_proof(s->node_auth, &p)) {
        if (server_find_node_claims(s, snap, call->arena, token, &c, &err) < 0 ||
            !node_claims_identify(&c, n) ||
            signing_root_of(snap, call->arena, token, &p.key_id) < 0)
            return false;
        p.end = c.end;
        cache_proof(s->node_auth, &p);
    }
    *ret_end = p.end;
    return p.end > s->env->now(s->env) && state_get_root_key(snap, &p.key_id);
}

bool server_is_node(struct server *s, struct rpc_call *call, const struct node *n)
{
    const char *token = token_of(call), *secret = UUID_Z(&n->secret_id);
    unsigned differs = 0;
    nsec_t end;
    if (isempty(token))
        return s->settings->legacy_clients;
    if (node_sends_identity(call)) {
        cleanup_snap struct snap *snap = state_pin(s->state);
        return verify_identity(s, call, snap, n, &end);
    }
    if (strlen(token) != UUID_TEXT_LEN)
        return false;
    for (size_t i = 0; i < UUID_TEXT_LEN; i++) /* Compare in constant time. */
        differs |= (unsigned)(token[i] ^ secret[i]);
    return differs == 0;
}

/* An introduction is for a pool and perhaps a name, so a node that changes either needs another. */
static bool is_introduced(struct server *s, struct rpc_call *call, const struct snap *snap,
                          const struct node *n, bool known, struct err *why)
{
    struct node_claims claims;
    if (node_sends_identity(call)) {
        if (server_find_node_claims(s, snap, call->arena, str_of(token_of(call)), &claims, why) < 0)
            return false;
        if (!known || claims.introduces)
            return node_claims_admit(&claims, n, why);
    }
    err_set(why, 0, "it has no introduction token");
    return false;
}

bool server_accepts_node(struct server *s, struct rpc_call *call, const struct snap *snap,
                         const struct node *n)
{
    const struct node *old = state_get_node(snap, &n->id);
    int32_t rule = s->o->introduction;
    struct err why = {{0}};
    if (rule == INTRODUCTION_NONE ||
        (old && streq(old->name, n->name) && streq(node_pool_of(old), node_pool_of(n))) ||
        is_introduced(s, call, snap, n, old, &why))
        return true;
    bool refused = rule == INTRODUCTION_STRICT;
    if (!refused && !call->from)
        return true; /* A server need not warn of its own client. */
    log_warn("server", "node \"%s\" (%s) of pool \"%s\" %s and %s: %s", n->name, UUID_Z(&n->id),
             nonull(n->node_pool), old ? "has changed its name or pool" : "is new",
             refused ? "was refused" : "was admitted anyway", why.text);
    if (refused)
        rpc_fail(call, 403,
                 "Permission denied: this node %s, and %s. Make a token with "
                 "`nomad node intro create` and start the agent with -client-intro-token",
                 old ? "has changed its name or pool" : "is new to the servers", why.text);
    return !refused;
}

static nsec_t identity_ttl(const struct snap *snap, const struct node *n)
{
    const struct node_pool *pool = state_get_node_pool(snap, node_pool_of(n));
    return pool && pool->identity_ttl > 0 ? pool->identity_ttl : NODE_IDENTITY_TTL;
}

/* An identity has to outlast the next heartbeat, and follows a TTL that was shortened. */
static bool needs_renewal(nsec_t left, nsec_t ttl)
{
    return left <= MAX(ttl / 3, NSEC_MIN) || left > ttl + NSEC_MIN;
}

/* Returns whether the node's identity still describes it and is not due for renewal. */
static bool is_up_to_date(struct server *s, struct rpc_call *call, const struct snap *snap,
                          const struct node *n)
{
    const struct node *old = state_get_node(snap, &n->id);
    nsec_t end;
    return verify_identity(s, call, snap, n, &end) && old && streq(old->name, n->name) &&
           streq(old->node_pool, n->node_pool) && streq(old->node_class, n->node_class) &&
           streq(old->datacenter, n->datacenter) &&
           !needs_renewal(end - s->env->now(s->env), identity_ttl(snap, n));
}

/* Without keys, or while older servers remain, a node continues to use its secret. */
const char *server_node_identity(struct server *s, struct rpc_call *call, const struct snap *snap,
                                 const struct node *n, bool force)
{
    const char *jwt;
    struct err err;
    if (s->env->command_version >= 5) {
        if (!force && node_sends_identity(call) && is_up_to_date(s, call, snap, n))
            return NULL;
        if (server_sign_node(s, snap, call->arena, n, identity_ttl(snap, n), &jwt, &err) == 0)
            return jwt;
    }
    return node_sends_identity(call) ? arena_strdup(call->arena, UUID_Z(&n->secret_id)) : NULL;
}
