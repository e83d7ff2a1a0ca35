// SPDX-License-Identifier: Apache-2.0
/* Status.Members and Server.*: the servers as they know each other. */
#include <errno.h>

#include "rpc/messages_keyring.h"
#include "server/cluster.h"
#include "server/keys/kek_sharing.h"
#include "server/regions/regions.h"
#include "server/server_internal.h"

enum { SEEN_MAX = 64 };
#define ALIVE (10 * NSEC_SEC)

static const char *status_of(const struct peer *p, nsec_t now)
{
    return p->said->leaving ? "left" : now - p->heard < ALIVE ? "alive" : "failed";
}

static int add_member(struct rpc_call *call, const char *name, const char *addr, int64_t port,
                      const char *status, struct smap tags)
{
    struct members_reply *reply = call->reply;
    struct member *m = model_new(&member_schema, call->arena);
    if (!m || !name || !addr || objs_add(call->arena, &reply->members, m) < 0)
        return -ENOMEM;
    *m = (struct member){.name = name, .addr = addr, .port = port, .status = status, .tags = tags};
    return 0;
}

static int set_versions(struct member *m, const uint8_t v[GOSSIP_VERSIONS])
{
    m->protocol_min = v[0];
    m->protocol_max = v[1];
    m->protocol_cur = v[2];
    m->delegate_min = v[3];
    m->delegate_max = v[4];
    m->delegate_cur = v[5];
    return 0;
}

/* One that was asked over RPC. */
static int add_asked(struct rpc_call *call, const struct server_intro *i, const char *status)
{
    struct arena *a = call->arena;
    struct smap tags = {0};
    if (regions_tags(a, i, &tags) < 0)
        return -ENOMEM;
    return add_member(call, arena_printf(a, "%s.%s", nonull(i->name), nonull(i->region)),
                      smap_get(&tags, "rpc_addr"), 0, status, tags);
}

/* One that gossip knows. */
static int add_heard(struct rpc_call *call, const struct gossip_member *m)
{
    struct arena *a = call->arena;
    struct members_reply *reply = call->reply;
    char ip[GOSSIP_ADDR_TEXT];
    struct smap tags = {0};
    if (m->is_pruned && (m->status == MEMBER_LEAVING || m->status == MEMBER_LEFT))
        return 0;
    gossip_ip_text(&m->addr, ip);
    for (size_t i = 0; i < m->tags.n; i++)
        if (smap_set(a, &tags, arena_strdup(a, m->tags.items[i].key),
                     arena_strdup(a, m->tags.items[i].value)) < 0)
            return -ENOMEM;
    int r = add_member(call, arena_strdup(a, m->name), arena_strdup(a, ip), m->addr.port,
                       member_status_text(m->status), tags);
    return r < 0 ? r : set_versions(reply->members.items[reply->members.n - 1], m->versions);
}

static bool is_listed(const struct members_reply *reply, const struct uuid *id)
{
    OBJS_FOR (const struct member, m, reply->members)
        if (streq(smap_get(&m->tags, "id"), UUID_Z(id)))
            return true;
    return false;
}

static int list_members(struct server *s, struct rpc_call *call)
{
    const struct members_reply *reply = call->reply;
    const struct server_intro *self = cluster_introduce(s, call->arena);
    const struct pool *heard = regions_pool(s);
    struct peer asked[SEEN_MAX];
    size_t n = s->peers ? peers_all(s->peers, asked, SEEN_MAX) : 0;
    int r = self ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && heard && i < pool_size(heard); i++)
        r = add_heard(call, pool_member(heard, i));
    if (r == 0 && !heard)
        r = add_asked(call, self, "alive");
    for (size_t i = 0; r == 0 && i < n; i++)
        if (!asked[i].is_pruned && !is_listed(reply, &asked[i].said->id))
            r = add_asked(call, asked[i].said, status_of(&asked[i], s->env->mono(s->env)));
    return r;
}

static void handle_members(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct members_reply *reply = rpc_reply(call);
    if (!reply || list_members(s, call) < 0) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    reply->server_name = s->o->name;
    reply->server_region = s->o->region;
    reply->server_dc = s->o->datacenter;
    rpc_finish(call);
}

static void handle_hello(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    if (s->peers)
        peers_take_hello(s->peers, call);
    else
        rpc_fail(call, 500, "this server keeps its state in memory and takes no others in");
}

/* ---- join ---- */

struct joining {
    struct rpc_call *call;
    size_t open;
};

static void on_joined(void *ctx, const char *address, const char *why)
{
    struct joining *j = ctx;
    struct arena *a = j->call->arena;
    struct join_reply *reply = j->call->reply;
    if (why)
        reply->error = arena_printf(a, "%s%s%s: %s", nonull(reply->error),
                                    isempty(reply->error) ? "" : "; ", address, why);
    else
        reply->num_joined++;
    if (--j->open)
        return;
    rpc_finish(j->call);
    free(j);
}

static void handle_join(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct join_args *args = call->args;
    struct joining *j = malloc(sizeof(*j));
    if (!s->peers || !args->addresses.n || !j || !rpc_reply(call)) {
        free(j);
        rpc_fail(call, s->peers ? 400 : 500,
                 s->peers ? "missing address to join"
                          : "this server keeps its state in memory and joins no others");
        return;
    }
    *j = (struct joining){.call = call, .open = args->addresses.n};
    for (size_t i = 0; i < args->addresses.n; i++)
        if (regions_join(s, args->addresses.items[i], on_joined, j) < 0)
            on_joined(j, args->addresses.items[i], "cannot be asked now");
}

static const struct rpc_method methods[] = {
    {"Status.Members", &empty_args_schema, &members_reply_schema, RPC_SELF, CAP_NODE_READ,
     handle_members, ON(CLUSTER)},
    {"Server.Hello", &server_hello_args_schema, &server_hello_reply_schema, RPC_SELF, CAP_SERVER,
     handle_hello, ON(CLUSTER)},
    {"Server.TakeKey", &kek_args_schema, &empty_reply_schema, RPC_SELF, CAP_SERVER,
     server_receive_kek, ON(CLUSTER)},
    {"Server.Leave", &server_hello_args_schema, &empty_reply_schema, RPC_WRITE, CAP_SERVER,
     server_take_leave, ON(CLUSTER)},
    {"Server.Join", &join_args_schema, &join_reply_schema, RPC_AGENT, CAP_AGENT_WRITE, handle_join,
     ON(CLUSTER)},
};
const struct rpc_endpoint members_endpoint = {methods, ARRAY_LEN(methods)};
