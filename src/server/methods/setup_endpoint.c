// SPDX-License-Identifier: Apache-2.0
/* Implements the Setup.* methods with which operators manage the CA, join tokens and revocations.
 */
#include "server/methods/setup_endpoint.h"

#include <errno.h>
#include <openssl/rand.h>

#include "base/hex.h"
#include "base/name.h"
#include "server/access/access.h"
#include "server/query.h"

/* An expired token is kept for a while, so that its user learns why it is refused. */
#define EXPIRED_TOKENS_KEPT (NSEC_HOUR * 24 * 7)
#define EXPIRED_CERTIFICATES_KEPT (NSEC_HOUR * 24 * 30)
enum { EXPIRED_BATCH = 4096 };

struct uuid secret_digest_id(const char *secret)
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    struct uuid id = {{0}};
    if (secret && EVP_Digest(secret, strlen(secret), digest, NULL, EVP_sha256(), NULL) == 1)
        memcpy(id.b, digest, sizeof(id.b));
    return id;
}

struct command *enrollment_command(struct server *s, struct rpc_call *call, const struct snap *snap)
{
    if (state_cluster_ca(snap))
        return server_command(s, call, CMD_ENROLLMENT);
    rpc_fail(call, 404, AUTHORITY_MISSING);
    return NULL;
}

/* --- the CA --- */

/* Returns 0, or an HTTP status with a message. */
static int build_ca(struct server *s, const struct rpc_call *call, const struct snap *snap,
                    struct cluster_ca *ca, struct err *err)
{
    const struct setup_configure_args *args = call->args;
    const struct cluster_ca *old = state_cluster_ca(snap);
    const nsec_t ttl = args->certificate_ttl
                           ?: old ? old->certificate_ttl
                                  : CERTIFICATE_TTL_DEFAULT;
    if (!certificate_ttl_is_valid(ttl))
        return err_set(err, 400, "the lifetime of certificates must be " CERTIFICATE_TTL_RANGE);
    if (args->generate && s->o->uses_tls)
        return err_set(err, 409, "a new CA would lock out the agents, which already use TLS");
    if (!args->generate && !old)
        return err_set(err, 404, AUTHORITY_MISSING);
    if (!args->generate)
        *ca = *old;
    else if (authority_generate(s->keys, snap, call->arena, s->env->now(s->env), ca, err) < 0)
        return 503;
    ca->certificate_ttl = ttl;
    ca->modify_index = old ? old->modify_index : 0;
    return 0;
}

static void handle_configure(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct command *c = require_acls(s, call) ? server_command(s, call, CMD_ENROLLMENT) : NULL;
    if (!c)
        return;
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct err err = {"out of memory"};
    c->enrollment.ca = arena_new_of(call->arena, struct cluster_ca);
    const int status = c->enrollment.ca ? build_ca(s, call, snap, c->enrollment.ca, &err) : 503;
    if (status)
        rpc_fail(call, status, "%s", err.text);
    else
        server_write_derived(s, call, c, NULL);
}

/* --- join tokens --- */

/* Only new tokens make the tables grow, so their creation also collects the garbage. A revocation
 * is never deleted, because an earlier certificate of that key may outlive the recorded one. */
static int find_expired(struct arena *a, const struct snap *snap, nsec_t now, struct uuids *ids)
{
    struct state_iter it;
    int r = 0;
    state_iter_all(&it, snap, TABLE_JOIN_TOKENS);
    for (const struct join_token *t; r == 0 && (t = state_next(&it));)
        if (t->expires_at < now - EXPIRED_TOKENS_KEPT && ids->n < EXPIRED_BATCH)
            r = uuids_add(a, ids, &t->id);
    state_iter_all(&it, snap, TABLE_CLIENT_CERTIFICATES);
    for (const struct client_certificate *c; r == 0 && (c = state_next(&it));)
        if (!c->revoked && c->expires_at < now - EXPIRED_CERTIFICATES_KEPT &&
            ids->n < EXPIRED_BATCH)
            r = uuids_add(a, ids, &c->key_id);
    return r;
}

static const char *validate_token_args(const struct setup_token_args *args)
{
    if (args->ttl < 0 || args->ttl > JOIN_TOKEN_TTL_MAX)
        return "the lifetime of a join token must be positive and at most 168h";
    if (args->max_uses < 0 || args->max_uses > JOIN_TOKEN_USES_MAX)
        return "a join token admits 1 to 1000 machines";
    if (!isempty(args->node_pool) &&
        (!name_is_valid(str_of(args->node_pool), "-_") || streq(args->node_pool, "all")))
        return "a node pool's name has letters, digits, \"-\" and \"_\", and no node can join "
               "\"all\"";
    return NULL;
}

static int generate_token(struct rpc_call *call, nsec_t now)
{
    const struct setup_token_args *args = call->args;
    struct setup_token_reply *reply = call->reply;
    uint8_t bytes[JOIN_SECRET_DIGITS / 2];
    char *secret = arena_array(call->arena, char, JOIN_SECRET_DIGITS + 1);
    reply->token = arena_new_of(call->arena, struct join_token);
    if (!secret || !reply->token || RAND_bytes(bytes, sizeof(bytes)) != 1)
        return -ENOMEM;
    hex_format(bytes, sizeof(bytes), secret);
    reply->secret = secret;
    *reply->token = (struct join_token){
        .id = secret_digest_id(secret),
        .server = args->server,
        .node_pool = args->node_pool,
        .expires_at = now + (args->ttl ?: JOIN_TOKEN_TTL_DEFAULT),
        .max_uses = args->max_uses ?: 1,
    };
    return uuid_is_zero(&reply->token->id) ? -ENOMEM : 0;
}

static void handle_create_token(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct command *c = enrollment_command(s, call, snap);
    if (!c || !require_acls(s, call))
        return;
    const char *invalid = validate_token_args(call->args);
    const nsec_t now = s->env->now(s->env);
    if (invalid) {
        rpc_fail(call, 400, "%s", invalid);
    } else if (generate_token(call, now) < 0 ||
               find_expired(call->arena, snap, now, &c->enrollment.expired) < 0) {
        rpc_fail(call, 503, "out of memory");
    } else {
        c->enrollment.token = ((struct setup_token_reply *)call->reply)->token;
        server_write(s, call, c, NULL);
    }
}

/* --- listing and revoking --- */

static int list_table(struct arena *a, const struct snap *snap, enum state_table table,
                      struct objs *list)
{
    struct state_iter it;
    int r = 0;
    state_iter_all(&it, snap, table);
    for (const void *object; r == 0 && (object = state_next(&it));)
        r = objs_add(a, list, (void *)object);
    return r;
}

static int read_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    struct setup_list_reply *reply = call->reply;
    *ret_key = state_key_table(TABLE_CLIENT_CERTIFICATES);
    if (list_table(call->arena, snap, TABLE_JOIN_TOKENS, &reply->tokens) < 0 ||
        list_table(call->arena, snap, TABLE_CLIENT_CERTIFICATES, &reply->clients) < 0)
        return read_error(call, 503, "out of memory");
    return 0;
}

static void handle_list(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_list);
}

static void handle_revoke(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct setup_id_args *args = call->args;
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct command *c = enrollment_command(s, call, snap);
    if (!c)
        return;
    c->enrollment.revoked = args->id;
    if (state_get_join_token(snap, &args->id) || state_get_client_certificate(snap, &args->id))
        server_write(s, call, c, NULL);
    else
        rpc_fail(call, 404, "no join token or client certificate has the ID \"%s\"",
                 UUID_Z(&args->id));
}

static const struct rpc_method methods[] = {
    {"Setup.Configure", &setup_configure_args_schema, &index_reply_schema, RPC_WRITE,
     CAP_MANAGEMENT, handle_configure, ON(CLUSTER)},
    {"Setup.CreateToken", &setup_token_args_schema, &setup_token_reply_schema,
     RPC_WRITE | RPC_SECRETS, CAP_MANAGEMENT, handle_create_token, ON(CLUSTER)},
    {"Setup.List", &empty_args_schema, &setup_list_reply_schema, RPC_ANY_THREAD, CAP_MANAGEMENT,
     handle_list, ON(CLUSTER)},
    {"Setup.Revoke", &setup_id_args_schema, &index_reply_schema, RPC_WRITE, CAP_MANAGEMENT,
     handle_revoke, ON(CLUSTER)},
};
const struct rpc_endpoint setup_endpoint = {methods, ARRAY_LEN(methods)};
