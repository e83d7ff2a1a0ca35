// SPDX-License-Identifier: Apache-2.0
#include "server/keys/signing.h"

#include <errno.h>
#include <jansson.h>

#include "server/keys/keyring.h"
#include "server/keys/claims_cache.h"
#include "server/server_internal.h"

struct signer {
    _Atomic bool shares_key_id;
    size_t pending;
    struct claims_cache verified;
};

struct signer *signer_new(struct arena *a)
{
    struct signer *signer = arena_new_of(a, struct signer);
    if (signer)
        claims_cache_init(&signer->verified);
    return signer;
}

void signer_clear(struct signer *signer)
{
    claims_cache_clear(&signer->verified);
}

/* Maps the ID of a root key to that of its Ed25519 key, and back. */
static struct uuid twin_id(struct uuid id)
{
    for (size_t i = 0; i < 4; i++)
        id.b[i] ^= 0xed;
    return id;
}

struct uuid signing_key_id(const struct ring_key *ring, bool ed25519)
{
    return ed25519 && ring->rsa ? twin_id(ring->id) : ring->id;
}

/* Finds the ID of the root key that the token names. Returns -EINVAL if it names no key. */
static int signing_root_of(const struct snap *snap, struct arena *a, struct str token,
                           struct uuid *ret)
{
    const char *name = jwt_peek_key_id(a, token);
    struct uuid id;
    if (!name || uuid_parse(str_of(name), &id) < 0)
        return -EINVAL;
    const struct uuid twin = twin_id(id);
    *ret = state_get_root_key(snap, &twin) ? twin : id;
    return 0;
}

/* Tokens for this API (`own`) use Ed25519, which is cheapest. Tokens for third parties use the RSA
 * key if there is one, because some clouds support nothing else. Earlier releases gave both keys
 * the root key's ID (`shared_id`), and their servers accept no other. */
static int select_key(const struct ring_key *ring, bool own, bool shared_id, struct jwt_key **ret,
                      struct err *err)
{
    bool rsa = !own && ring->rsa;
    const struct uuid id = signing_key_id(ring, !rsa && !shared_id);
    return jwt_key_wrap(rsa ? ring->rsa : ring->ed25519, true, rsa ? "RS256" : "EdDSA", UUID_Z(&id),
                        ret, err);
}

static struct jwt_rules rules_of_api(struct server *s)
{
    static const char *const audience[] = {IDENTITY_AUDIENCE};
    return (struct jwt_rules){.now = s->env->now(s->env),
                              .leeway = NSEC_MIN, /* The signer's clock may differ. */
                              .allow_future = true,
                              .audiences = audience,
                              .n_audiences = 1};
}

/* The token must meet rules_of_api(). The result borrows from `json`. */
static struct token_claims remember_token(struct server *s, const struct ring_key *ring,
                                          struct str token, const json_t *json)
{
    struct token_claims c = {.root_key = ring->id,
                             .end = json_integer_value(json_object_get(json, "exp")) * NSEC_SEC,
                             .workload = workload_claims_read(json)};
    c.is_of_node = node_claims_read(json, &c.node, NULL) == 0;
    claims_cache_add(&s->signer->verified, token, &c, s->env->mono(s->env));
    return c;
}

/* Takes ownership of `claims`. `own` selects the key for this API. */
static int sign_claims(struct server *s, const struct snap *snap, struct arena *a, json_t *claims,
                       bool own, const char **ret, struct err *err)
{
    cleanup_ring_key struct ring_key *ring = NULL;
    cleanup_buf struct buf b = {0};
    struct jwt_key *key = NULL;
    int r = claims ? keyring_active(s->keys, snap, &ring, err) : -ENOMEM;
    if (r == 0)
        r = select_key(ring, own, s->signer->shares_key_id, &key, err);
    if (r == 0)
        r = jwt_sign(key, NULL, claims, &b);
    const char *jwt = r == 0 ? arena_str(a, buf_str(&b)) : NULL;
    const struct jwt_rules rules = rules_of_api(s);
    if (jwt && b.n <= JWT_MAX && jwt_check_claims(claims, &rules, NULL) == 0)
        remember_token(s, ring, buf_str(&b), claims);
    json_decref(claims);
    jwt_key_unref(key);
    if (jwt)
        *ret = jwt;
    return r == 0 && !jwt ? -ENOMEM : r;
}

static bool publishes_own_key(const struct snap *snap)
{
    const struct root_key *root = state_active_root_key(snap);
    return !root || !root->publishes_rsa_only;
}

static bool uses_own_key(const struct snap *snap, const struct allocation *al,
                         const struct identity_handle *of)
{
    return streq(of->identity, IDENTITY_DEFAULT) &&
           (publishes_own_key(snap) || !identity_is_exposed(al, of));
}

int server_sign(struct server *s, const struct snap *snap, struct arena *a,
                const struct allocation *al, const struct identity_handle *of,
                struct signed_token *ret, struct err *err)
{
    json_t *claims = NULL;
    nsec_t end = 0;
    const char *jwt;
    const struct identity_context at = {
        .issuer = s->settings->oidc_issuer,
        .ns = state_get_named(snap, TABLE_NAMESPACES, al->ns),
        .node = state_get_node(snap, &al->node_id),
    };
    int r = identity_claims(al, of, &at, s->env->now(s->env), &claims, &end, err);
    if (r == 0)
        r = sign_claims(s, snap, a, claims, uses_own_key(snap, al, of), &jwt, err);
    if (r == 0 && strlen(jwt) > JWT_MAX)
        r = -E2BIG;
    if (r == 0)
        *ret = (struct signed_token){jwt, end};
    return r;
}

int server_sign_node(struct server *s, const struct snap *snap, struct arena *a,
                     const struct node *n, nsec_t ttl, const char **ret, struct err *err)
{
    json_t *claims = node_identity_claims(n, s->o->region, s->env->now(s->env), ttl);
    return sign_claims(s, snap, a, claims, true, ret, err);
}

int server_sign_introduction(struct server *s, const struct snap *snap, struct arena *a,
                             const char *name, const char *pool, nsec_t ttl, const char **ret,
                             struct err *err)
{
    json_t *claims = node_introduction_claims(name, pool, s->o->region, s->env->now(s->env), ttl);
    return sign_claims(s, snap, a, claims, publishes_own_key(snap), ret, err);
}

/* Collects the RSA key, and the Ed25519 key under both of its IDs. */
static int verification_keys(const struct ring_key *ring, struct jwt_keys *ret, struct err *err)
{
    int r = 0;
    for (int i = 0; r == 0 && i < 3; i++) {
        struct jwt_key *k = NULL;
        r = select_key(ring, i > 0, i > 1, &k, err);
        if (r == 0 && vec_push(ret, k) < 0) {
            jwt_key_unref(k);
            r = -ENOMEM;
        }
    }
    return r;
}

static int copy_strings(struct arena *a, struct workload *w)
{
    w->ns = arena_strdup(a, nonull(w->ns));
    w->job = arena_strdup(a, w->job);
    w->group = arena_strdup(a, nonull(w->group));
    w->task = w->task ? arena_strdup(a, w->task) : "";
    return w->ns && w->job && w->group && w->task ? 0 : -ENOMEM;
}

static int verify_signature(struct server *s, const struct snap *snap, struct arena *a,
                            struct str token, struct token_claims *ret, struct err *err)
{
    const struct jwt_rules rules = rules_of_api(s);
    cleanup_ring_key struct ring_key *ring = NULL;
    cleanup_jwt_keys struct jwt_keys keys = {0};
    json_t *json = NULL;
    struct uuid id;
    if (signing_root_of(snap, a, token, &id) < 0)
        return err_set(err, -EACCES, "the token was not issued by this region");
    int r = keyring_find(s->keys, snap, &id, &ring, err);
    if (r == 0)
        r = verification_keys(ring, &keys, err);
    if (r == 0 && (r = jwt_verify(&keys, token, &rules, &json, err)) < 0 && r != -ENOMEM)
        r = -EACCES;
    if (r < 0)
        return r;
    *ret = remember_token(s, ring, token, json);
    r = token_claims_copy_strings(a, ret);
    json_decref(json);
    return r;
}

/* Returns -EACCES for an invalid token. Only the full check refuses one, or grants the leeway. */
static int verify_token(struct server *s, const struct snap *snap, struct arena *a,
                        struct str token, struct token_claims *ret, struct err *err)
{
    if (claims_cache_find(&s->signer->verified, a, token, s->env->mono(s->env), ret) &&
        (!ret->end || ret->end > s->env->now(s->env)) && state_get_root_key(snap, &ret->root_key))
        return 0;
    return verify_signature(s, snap, a, token, ret, err);
}

static int read_workload(const struct snap *snap, struct arena *a, const struct token_claims *c,
                         struct workload *ret, struct err *err)
{
    int r = workload_of_claims(snap, c->workload, ret, err);
    return r < 0 ? r : copy_strings(a, ret);
}

int server_find_workload(struct server *s, const struct snap *snap, struct arena *a,
                         struct str token, struct workload *ret, struct err *err)
{
    struct token_claims c = {0};
    const int r = verify_token(s, snap, a, token, &c, err);
    return r < 0 ? r : read_workload(snap, a, &c, ret, err);
}

int server_find_bearer(struct server *s, const struct snap *snap, struct arena *a, struct str token,
                       struct workload *ret, struct uuid *ret_node, struct err *err)
{
    struct token_claims c = {0};
    const int r = verify_token(s, snap, a, token, &c, err);
    const struct node *n = r == 0 && c.is_of_node ? state_get_node(snap, &c.node.node_id) : NULL;
    const bool is_node = n && node_claims_identify(&c.node, n);
    *ret_node = is_node ? n->id : (struct uuid){{0}};
    return r < 0 || is_node ? r : read_workload(snap, a, &c, ret, err);
}

int server_find_node_claims(struct server *s, const struct snap *snap, struct arena *a,
                            struct str token, struct node_claims *ret, struct err *err)
{
    struct token_claims c = {0};
    const int r = verify_token(s, snap, a, token, &c, err);
    if (r < 0)
        return r;
    if (!c.is_of_node)
        return err_set(err, -EACCES, "the token does not belong to a node");
    *ret = c.node;
    return 0;
}

void signer_share_key_id(struct signer *signer, bool shares)
{
    signer->shares_key_id = shares;
}

size_t signer_add_pending(struct signer *signer, int change)
{
    return signer->pending += change;
}
