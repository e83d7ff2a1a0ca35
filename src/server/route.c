// SPDX-License-Identifier: Apache-2.0
/* Who answers a call that reached this server: itself, the leader, another region, or the client
 * agent that a call is about, over the connection that agent keeps open. */
#include <errno.h>

#include "base/hash.h"
#include "rpc/messages_access.h"
#include "rpc/messages_node.h"
#include "rpc/messages_object.h"
#include "rpc/move_token.h"
#include "rpc/route.h"
#include "server/access/login.h"
#include "server/cluster.h"
#include "server/keys/variable_forward.h"
#include "server/node_path.h"
#include "server/access/node_auth.h"
#include "server/access/proxy_token.h"
#include "server/regions/regions.h"
#include "server/regions/replicate.h"
#include "server/route.h"
#include "server/server_internal.h"

struct routing {
    struct rpc_router router;
    struct map node_conns;  /* A struct node_conn for each node ID. */
    size_t prune_at;        /* At this size, `node_conns` loses its closed connections. */
    struct uuid local_node; /* The client in this process, or zero. */
};

struct routing *routing_new(struct arena *a)
{
    return arena_new_of(a, struct routing);
}

/* ---- which connection leads to which client agent ---- */

struct node_conn {
    struct uuid id;
    struct uuid secret; /* Another node can get the ID after a purge. */
    struct rpc_peer *peer;
};

static void conn_free(struct server *s, struct node_conn *c)
{
    map_del(&s->routing->node_conns, uuid_key(&c->id));
    rpc_peer_unref(c->peer);
    free(c);
}

/* A lookup removes a closed connection, but nobody looks up a node that has left for good. */
static void prune_closed_conns(struct server *s)
{
    struct routing *r = s->routing;
    struct map_slot *slot;
    if (r->node_conns.n < r->prune_at)
        return;
    for (size_t i = 0; (slot = map_next(&r->node_conns, &i));)
        if (!rpc_peer_alive(((struct node_conn *)slot->value)->peer))
            conn_free(s, slot->value);
    r->prune_at = 2 * r->node_conns.n;
}

/* The newest connection wins. */
static void remember(struct server *s, const struct node *n, struct rpc_peer *peer)
{
    struct node_conn *c = map_get(&s->routing->node_conns, uuid_key(&n->id));
    if (!c) {
        prune_closed_conns(s);
        if (!(c = calloc(1, sizeof(*c))))
            return;
        c->id = n->id;
        if (map_put(&s->routing->node_conns, uuid_key(&c->id), c, NULL) < 0) {
            free(c);
            return;
        }
    }
    c->secret = n->secret_id;
    if (c->peer == peer)
        return;
    rpc_peer_unref(c->peer);
    c->peer = rpc_peer_ref(peer);
}

static struct rpc_peer *conn_of(struct server *s, const struct uuid *id)
{
    struct node_conn *c = map_get(&s->routing->node_conns, uuid_key(id));
    if (!c)
        return NULL;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct node *n = state_get_node(snap, id);
    if (rpc_peer_alive(c->peer))
        return !n || uuid_eq(&n->secret_id, &c->secret) ? c->peer : NULL;
    conn_free(s, c);
    return NULL;
}

bool server_has_node(struct server *s, const struct uuid *id)
{
    return uuid_eq(id, &s->routing->local_node) || conn_of(s, id);
}

size_t server_count_node_conns(const struct server *s)
{
    return s->routing->node_conns.n;
}

bool server_is_proxy_check(struct server *s, struct rpc_call *call)
{
    struct uuid node;
    return call->from && rpc_on_loop(s->rpc) && proxy_token_verify(s, call, &node) &&
           conn_of(s, &node) == call->from;
}

void server_forget_nodes(struct server *s)
{
    size_t i = 0;
    struct map_slot *slot;
    while ((slot = map_next(&s->routing->node_conns, &i))) {
        struct node_conn *c = slot->value;
        rpc_peer_unref(c->peer);
        free(c);
    }
    map_free(&s->routing->node_conns);
}

/* ---- what a call is about ---- */

/* The token of a migration names its node, which may have the disk of a forgotten allocation. */
static bool fetches_local_disk(const struct server *s, const struct snap *snap,
                               const struct rpc_call *call)
{
    const struct node *n = state_get_node(snap, &s->routing->local_node);
    return n && move_token_authorizes(call, &n->secret_id);
}

/* The node a call of a client agent's method is for. 0: none is named; else an HTTP status. */
static int node_meant(struct server *s, const struct rpc_call *call, struct uuid *ret,
                      struct err *err)
{
    const struct uuid *alloc_id = rpc_subject_id(call, SUBJECT_ALLOC),
                      *node_id = rpc_subject_id(call, SUBJECT_NODE);
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct allocation *a = alloc_id ? state_get_alloc(snap, alloc_id) : NULL;
    if (alloc_id && !a && !fetches_local_disk(s, snap, call)) {
        err_set(err, 0, "Unknown allocation \"%s\"", UUID_Z(alloc_id));
        return 404;
    }
    if (node_id && !state_get_node(snap, node_id)) {
        err_set(err, 0, "Unknown node \"%s\"", UUID_Z(node_id));
        return 404;
    }
    *ret = a ? a->node_id : node_id ? *node_id : s->routing->local_node;
    return 0;
}

/* "": none is named. */
static const char *server_meant(const struct rpc_call *call)
{
    const struct field *f = schema_field(call->method->args, str_of("ServerID"));
    return f ? nonull(*(const char *const *)field_ptr(f, call->args)) : "";
}

/* The call makes, changes or deletes tokens of all regions. */
static bool is_of_global_tokens(const struct server *s, const struct rpc_call *call)
{
    if (streq(call->method->name, acl_token_kind.methods[OBJECT_UPSERT].name)) {
        const struct objs *l = &((const struct object_upsert_args *)call->args)->objects;
        return l->n && ((const struct acl_token *)l->items[0])->global;
    }
    if (!streq(call->method->name, acl_token_kind.methods[OBJECT_DELETE].name))
        return false;
    const struct uuids *ids = &((const struct object_keys_args *)call->args)->keys.ids;
    cleanup_snap struct snap *snap = state_pin(s->state);
    for (size_t i = 0; i < ids->n; i++) {
        const struct acl_token *t = state_get_token(snap, &ids->items[i]);
        if (t && t->global)
            return true;
    }
    return false;
}

/* Where a call belongs: what all regions share is changed in one of them. */
static const char *region_of(const struct server *s, const struct rpc_call *call)
{
    const char *asked = ((const struct rpc_common *)call->args)->region;
    bool global = call->method->flags & RPC_GLOBAL || login_is_global(s, call);
    if (!isempty(s->o->authoritative_region) && (global || is_of_global_tokens(s, call)))
        return s->o->authoritative_region;
    return isempty(asked) ? s->o->region : asked;
}

static bool is_ours(const struct server *s, const struct rpc_call *call)
{
    return streq(region_of(s, call), s->o->region);
}

/* ---- the router ---- */

/* A server that is catching up with the leader, or a leader with the authoritative region, may
 * still have tokens that were deleted. So it neither answers a call that depends on a token nor
 * hands it to a node. */
static bool tokens_are_outdated(const struct server *s, const struct rpc_call *call)
{
    const struct rpc_method *m = call->method;
    const bool ignores_tokens =
        m->capability == CAP_SERVER ||
        (m->capability == CAP_NONE && m->flags & (RPC_AGENT | RPC_SELF | RPC_CLIENT));
    if (!s->o->acl || ignores_tokens)
        return false;
    if (__atomic_load_n(&s->leader, __ATOMIC_ACQUIRE))
        return m->capability != CAP_NODE_SELF && replication_is_outdated(s);
    return s->raft && raft_host_is_behind(s->raft);
}

static bool here(void *ctx, const struct rpc_call *call)
{
    struct server *s = ctx;
    const struct rpc_common *c = call->args;
    struct uuid node;
    struct err err;
    if (tokens_are_outdated(s, call))
        return false;
    if (call->method->flags & RPC_AGENT)
        return true;
    if (!is_ours(s, call))
        return false;
    bool names_one = call->method->flags & RPC_CLIENT && rpc_subject_id(call, SUBJECT_NODE);
    if (call->method->flags & RPC_SELF && !names_one && isempty(server_meant(call)))
        return true;
    if (!isempty(server_meant(call)))
        return false;
    if (call->method->flags & RPC_CLIENT)
        return !uuid_is_zero(&s->routing->local_node) && node_meant(s, call, &node, &err) == 0 &&
               uuid_eq(&node, &s->routing->local_node);
    bool any_server = !(call->method->flags & RPC_WRITE) && c->allow_stale;
    return any_server ||
           (__atomic_load_n(&s->leader, __ATOMIC_ACQUIRE) && !cluster_is_transferring(s->cluster));
}

static enum rpc_where nowhere(struct rpc_call *call, int code, const char *text)
{
    call->code = code;
    if (text)
        err_set(&call->err, 0, "%s", text);
    return RPC_NOWHERE;
}

/* Who sent it on to us took us for the leader: it finds out better itself. */
static enum rpc_where to_leader(struct server *s, struct rpc_call *call, struct rpc_target *ret)
{
    if (call->from && rpc_common_of(call)->forwarded)
        return nowhere(call, 500, "No cluster leader");
    ret->address = cluster_leader(s);
    if (!ret->address) /* a member may lead; one that does not says so at once */
        ret->address = cluster_member(s);
    return ret->address && !streq(ret->address, s->o->rpc_addr) ? RPC_SERVER : RPC_WAIT;
}

/* The agent keeps its connection to another server. */
static enum rpc_where to_server_of(struct server *s, struct rpc_call *call, const struct uuid *node,
                                   struct rpc_target *ret)
{
    static const char none[] = "No path to node";
    if (call->from && rpc_common_of(call)->forwarded)
        return nowhere(call, 404, none);
    int r = node_path(s, node, &ret->address);
    if (r == -EAGAIN) { /* the last word, should nobody ever answer */
        nowhere(call, 404, none);
        return RPC_WAIT;
    }
    return r == 0 ? RPC_SERVER : nowhere(call, 404, none);
}

static enum rpc_where to_region(struct server *s, struct rpc_call *call, const char *region,
                                struct rpc_target *ret)
{
    ret->is_redirected = !streq(rpc_common_of(call)->region, region);
    rpc_common_of(call)->region = region;
    /* Certificates ignore case, so gossip could lead such a call back here again and again. */
    ret->address = strcasecmp(region, s->o->region) ? regions_server(s->regions, region) : NULL;
    ret->region = region;
    ret->abroad = true;
    return ret->address ? RPC_SERVER : nowhere(call, 500, "No path to region");
}

static enum rpc_where find(void *ctx, struct rpc_call *call, struct rpc_target *ret)
{
    struct server *s = ctx;
    struct uuid node;
    const unsigned flags = call->method->flags;
    if (!(flags & RPC_AGENT) && !is_ours(s, call))
        return to_region(s, call, region_of(s, call), ret);
    const bool outdated = tokens_are_outdated(s, call); /* Time alone can end that. */
    if (!outdated && here(ctx, call)) {
        server_decrypt_call(s, call);
        return RPC_HERE;
    }
    if (outdated && (flags & (RPC_AGENT | RPC_SELF | RPC_CLIENT) || !isempty(server_meant(call)))) {
        nowhere(call, 503, "this server is still catching up: try again");
        return RPC_WAIT;
    }
    ret->region = s->o->region;
    if (!isempty(server_meant(call))) {
        ret->address = cluster_find(s, server_meant(call));
        if (!ret->address)
            return nowhere(call, 404, "unknown Nomad server");
        return streq(ret->address, s->o->rpc_addr) ? RPC_HERE : RPC_SERVER;
    }
    if (!(flags & RPC_CLIENT))
        return to_leader(s, call, ret);
    int code = node_meant(s, call, &node, &call->err);
    if (code)
        return nowhere(call, code, NULL);
    ret->peer = conn_of(s, &node);
    if (!ret->peer)
        return to_server_of(s, call, &node, ret);
    ret->peer_token = proxy_token_for(s, call, &node);
    return RPC_PEER;
}

/* That the call succeeded is not enough. The server that answered may have known another node with
 * this ID or none, and a poll for an unknown node needs no proof. */
static bool proves_node(struct server *s, struct rpc_call *call, const struct node *n)
{
    if (call->method->args == &node_status_args_schema)
        return server_is_node(s, call, n);
    return uuid_eq(&((const struct node_args *)call->args)->secret_id, &n->secret_id);
}

/* Who has proved to be a node can be reached where it called from. Only this region can judge
 * the proof. */
static void served(void *ctx, struct rpc_call *call)
{
    struct server *s = ctx;
    const struct node_register_args *args = call->args;
    const struct rpc_common *c = call->args;
    if (call->method->subject.kind != SUBJECT_NODE_SESSION || c->forwarded || !is_ours(s, call))
        return;
    const bool registers = call->method->args == &node_register_args_schema;
    const struct uuid *id = registers ? NULL : rpc_subject_id(call, SUBJECT_NODE_SESSION);
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct node *n = registers ? args->node : id ? state_get_node(snap, id) : NULL;
    if (n && (registers || proves_node(s, call, n)))
        remember(s, n, call->from);
}

void server_route(struct server *s, struct rpc_wire *wire)
{
    s->routing->router = (struct rpc_router){.wire = wire,
                                             .forwards = true,
                                             .ctx = s,
                                             .here = here,
                                             .find = find,
                                             .leaves = server_encrypt_call,
                                             .answered = server_decrypt_reply,
                                             .served = served};
    rpc_table_route(s->rpc, &s->routing->router);
}

void server_set_local_node(struct server *s, const struct uuid *id)
{
    s->routing->local_node = *id;
}
