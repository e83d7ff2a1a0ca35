// SPDX-License-Identifier: Apache-2.0
/* Server.ForceLeave and Server.Keyring: what operators do to gossip. */
#include <errno.h>

#include "base/base64.h"
#include "server/await.h"
#include "server/regions/regions.h"
#include "server/server_internal.h"

enum { SEEN_MAX = 64 };
#define SILENT (10 * NSEC_SEC)

/* ---- force-leave ---- */

static void finish_empty(struct rpc_call *call)
{
    if (rpc_reply(call))
        rpc_finish(call);
    else
        rpc_fail(call, 503, "out of memory");
}

static void on_left(struct rpc_call *leave)
{
    struct rpc_call *call = leave->ctx;
    if (leave->code)
        rpc_fail(call, leave->code, "%s", leave->err.text);
    else
        finish_empty(call);
    rpc_call_free(leave);
}

/* The log's servers are the leader's business. */
static void remove_from_log(struct server *s, struct rpc_call *call, const struct uuid *id)
{
    struct rpc_call *leave = rpc_call_new(s->rpc, "Server.Leave");
    struct server_hello_args *args = leave ? leave->args : NULL;
    struct server_intro *who = args ? model_new(&server_intro_schema, leave->arena) : NULL;
    if (!who) {
        rpc_call_free(leave);
        rpc_fail(call, 503, "out of memory");
        return;
    }
    who->id = *id;
    who->name = arena_strdup(leave->arena, ((struct force_leave_args *)call->args)->node);
    args->self = who;
    leave->own = true;
    leave->done = on_left;
    leave->ctx = call;
    rpc_invoke(s->rpc, leave);
}

/* By its name in `server members`. */
static bool is_called(const struct server_intro *i, const char *node)
{
    size_t n = strlen(nonull(i->name));
    return strncmp(nonull(i->name), node, n) == 0 && node[n] == '.' &&
           streq(nonull(i->region), node + n + 1);
}

static bool find_peer(const struct server *s, const struct rpc_call *call, struct peer *ret)
{
    struct peer seen[SEEN_MAX];
    size_t n = s->peers ? peers_all(s->peers, seen, SEEN_MAX) : 0;
    for (size_t i = 0; i < n; i++)
        if (is_called(seen[i].said, ((const struct force_leave_args *)call->args)->node)) {
            *ret = seen[i];
            return true;
        }
    return false;
}

/* As in Nomad, a name that nobody has is no error. */
static void force_leave(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct force_leave_args *args = call->args;
    struct gossip *g = regions_gossip(s);
    struct peer peer;
    if (g)
        (void)gossip_force_leave(g, args->node, args->prune);
    if (!find_peer(s, call, &peer) || s->env->mono(s->env) - peer.heard < SILENT) {
        finish_empty(call);
        return;
    }
    if (args->prune)
        peers_note_pruned(s->peers, &peer.said->id);
    remove_from_log(s, call, &peer.said->id);
}

static uint64_t always(const struct rpc_call *call unused_arg, const struct snap *snap unused_arg)
{
    return 1;
}

/* A server that was stopped a moment ago cannot be told from a live one yet. */
static void handle_force_leave(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct peer peer;
    const nsec_t left = find_peer(s, call, &peer) ? peer.heard + SILENT - s->env->mono(s->env) : 0;
    if (isempty(((const struct force_leave_args *)call->args)->node))
        rpc_fail(call, 400, "missing node to force leave");
    else if (left > 0)
        server_await(s, call, TABLE_AUTOPILOT_CONFIG, always, left + 100 * NSEC_MSEC, force_leave);
    else
        force_leave(s, call);
}

/* ---- keys ---- */

static const char *const queries[][2] = {
    {"list", "list-keys"},
    {"install", "install-key"},
    {"use", "use-key"},
    {"remove", "remove-key"},
};

static const char *query_for(const char *operation)
{
    for (size_t i = 0; i < ARRAY_LEN(queries); i++)
        if (streq(queries[i][0], operation))
            return queries[i][1];
    return NULL;
}

/* The first of the messages, with how many members it is about. */
static void fail_with(struct rpc_call *call, const struct gossip_keys *k)
{
    if (k->answers < k->members)
        rpc_fail(call, 500, "%zu/%zu nodes reported success", k->answers - k->errors, k->members);
    else
        rpc_fail(call, 500, "%zu/%zu nodes reported failure: %s", k->errors, k->members,
                 k->messages.n ? k->messages.items[0].value : "");
}

static void on_keys(void *ctx, const struct gossip_keys *k)
{
    struct rpc_call *call = ctx;
    struct arena *a = call->arena;
    struct keyring_reply *reply = call->reply;
    int r = 0;
    if (k->errors || k->answers < k->members) {
        fail_with(call, k);
        return;
    }
    for (size_t i = 0; r == 0 && i < k->messages.n; i++)
        r = smap_set(a, &reply->messages, arena_strdup(a, k->messages.items[i].key),
                     arena_strdup(a, k->messages.items[i].value));
    for (size_t i = 0; r == 0 && i < k->keys.n; i++)
        r = imap_set(a, &reply->keys, arena_strdup(a, k->keys.items[i].key),
                     k->keys.items[i].value);
    reply->num_nodes = (int64_t)k->members;
    if (r < 0)
        rpc_fail(call, 503, "out of memory");
    else
        rpc_finish(call);
}

static void handle_keyring(void *impl, struct rpc_call *call)
{
    const struct keyring_args *args = call->args;
    const char *query = query_for(args->operation);
    struct gossip *g = regions_gossip(impl);
    struct str key = {0};
    if (!g) {
        rpc_fail(call, 501, "this server keeps gossip out (`ports.serf` is 0, or -dev)");
        return;
    }
    if (!query) {
        rpc_fail(call, 404, "resource not found");
        return;
    }
    if (!streq(args->operation, "list") &&
        (isempty(args->key) || base64_decode(call->arena, str_of(args->key), &key) < 0)) {
        rpc_fail(call, 400, "the key is not valid base64");
        return;
    }
    int r = rpc_reply(call) ? gossip_ask_keys(g, query, key, on_keys, call) : -ENOMEM;
    if (r == -EBUSY)
        rpc_fail(call, 503, "another change of the keyring is under way");
    else if (r < 0)
        rpc_fail(call, 503, "out of memory");
}

static const struct rpc_method methods[] = {
    {"Server.ForceLeave", &force_leave_args_schema, &index_reply_schema, RPC_AGENT, CAP_AGENT_WRITE,
     handle_force_leave, ON(CLUSTER)},
    {"Server.Keyring", &keyring_args_schema, &keyring_reply_schema, RPC_AGENT | RPC_SECRETS,
     CAP_AGENT_WRITE, handle_keyring, ON(CLUSTER)},
};
const struct rpc_endpoint gossip_endpoint = {methods, ARRAY_LEN(methods)};
