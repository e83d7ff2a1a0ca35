// SPDX-License-Identifier: Apache-2.0
#include "server/access/node_auth.h"

#include "rpc/authorize.h"
#include "server/keys/signing.h"

const struct enum_def introduction_texts = {(const char *const[]){"none", "warn", "strict"}, 3};

static const char *token_of(const struct rpc_call *call)
{
    return nonull(((const struct rpc_common *)call->args)->auth_token);
}

bool node_sends_identity(const struct rpc_call *call)
{
    return strlen(token_of(call)) > UUID_TEXT_LEN;
}

/* Sets *ret_end to the identity's expiry time. */
static bool verify_identity(struct server *s, struct rpc_call *call, const struct snap *snap,
                            const struct node *n, nsec_t *ret_end)
{
    struct node_claims c;
    struct err err;
    if (server_find_node_claims(s, snap, call->arena, str_of(token_of(call)), &c, &err) < 0 ||
        !node_claims_identify(&c, n))
        return false;
    *ret_end = c.end;
    return c.end > s->env->now(s->env);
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

/* Nomad's clients ignore an identity before 1.11. */
bool node_needs_credential(struct server *s, struct rpc_call *call, const struct snap *snap,
                           const struct node *n)
{
    if (s->env->command_version < 5)
        return node_sends_identity(call);
    return node_sends_identity(call) ? !is_up_to_date(s, call, snap, n)
                                     : !node_runs_nomad_before(n, 1, 11);
}

/* Without keys, or while older servers remain, a node continues to use its secret. */
const char *server_node_identity(struct server *s, struct rpc_call *call, const struct snap *snap,
                                 const struct node *n)
{
    const char *jwt;
    struct err err;
    if (s->env->command_version >= 5 &&
        server_sign_node(s, snap, call->arena, n, identity_ttl(snap, n), &jwt, &err) == 0)
        return jwt;
    return node_sends_identity(call) ? arena_strdup(call->arena, UUID_Z(&n->secret_id)) : NULL;
}
