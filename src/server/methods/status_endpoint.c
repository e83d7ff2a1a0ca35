// SPDX-License-Identifier: Apache-2.0
/* Status.*, and the sections of agent-info a server knows. */
#include <errno.h>

#include "rpc/messages_node.h"
#include "server/cluster.h"
#include "server/controllers/scheduling.h"
#include "server/regions/regions.h"
#include "server/route.h"
#include "server/server_internal.h"

static void handle_ping(void *impl, struct rpc_call *call)
{
    if (rpc_reply(call))
        rpc_finish(call);
    else
        rpc_fail(call, 503, "out of memory");
}

/* Any thread can tell that this server leads; who else does, only the loop. */
static void handle_leader(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    bool leads = __atomic_load_n(&s->leader, __ATOMIC_ACQUIRE);
    if (!leads && !rpc_on_loop(s->rpc)) {
        rpc_invoke_later(s->rpc, call);
        return;
    }
    struct text_reply *reply = rpc_reply(call);
    const char *leader = leads ? s->o->rpc_addr : cluster_leader(s);
    if (!reply || !(reply->text = arena_strdup(call->arena, nonull(leader))))
        rpc_fail(call, 503, "out of memory");
    else
        rpc_finish(call);
}

static void handle_peers(void *impl, struct rpc_call *call)
{
    struct texts_reply *reply = rpc_reply(call);
    if (!reply || server_addresses(impl, call->arena, &reply->texts) < 0)
        rpc_fail(call, 503, "out of memory");
    else
        rpc_finish(call);
}

static void handle_has_node(void *impl, struct rpc_call *call)
{
    struct node_conn_reply *reply = rpc_reply(call);
    if (!reply) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    reply->connected = server_has_node(impl, &((struct node_args *)call->args)->node_id);
    rpc_finish(call);
}

static void handle_regions(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct texts_reply *reply = rpc_reply(call);
    if (!reply || regions_all(s, call->arena, &reply->texts) < 0)
        rpc_fail(call, 503, "out of memory");
    else
        rpc_finish(call);
}

static const struct rpc_method methods[] = {
    {"Status.Ping", &empty_args_schema, &empty_reply_schema, RPC_SELF, CAP_NONE, handle_ping,
     ON(CLUSTER)},
    {"Status.Leader", &empty_args_schema, &text_reply_schema, RPC_BARE | RPC_SELF | RPC_ANY_THREAD,
     CAP_NONE, handle_leader, ON(CLUSTER)},
    {"Status.Peers", &empty_args_schema, &texts_reply_schema, RPC_BARE | RPC_SELF, CAP_NONE,
     handle_peers, ON(CLUSTER)},
    {"Status.HasNodeConn", &node_args_schema, &node_conn_reply_schema, RPC_SELF, CAP_NONE,
     handle_has_node, ON(CLUSTER)},
    {"Region.List", &empty_args_schema, &texts_reply_schema, RPC_BARE | RPC_SELF, CAP_NONE,
     handle_regions, ON(CLUSTER)},
};
const struct rpc_endpoint status_endpoint = {methods, ARRAY_LEN(methods)};

/* --- agent-info --- */

struct pairs {
    struct arena *arena;
    struct val_entry *items;
    size_t n;
};

static void pair(struct pairs *p, const char *key, const char *fmt, ...) printf_like(3, 4);
static void pair(struct pairs *p, const char *key, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    const char *text = arena_vprintf(p->arena, fmt, ap);
    va_end(ap);
    p->items[p->n].key = str_of(key);
    p->items[p->n++].value = val_str(str_of(nonull(text)));
}

#define U(x) (unsigned long long)(x)

int server_info(struct server *s, struct arena *a, struct val *ret)
{
    struct raft_host_stats rs;
    struct scheduling_stats ss;
    struct val_entry *sections = arena_array(a, struct val_entry, 3);
    struct pairs nomad = {a, arena_array(a, struct val_entry, 16), 0};
    struct pairs raft = {a, arena_array(a, struct val_entry, 24), 0};
    struct strs regions = {0};
    if (!sections || !nomad.items || !raft.items || regions_all(s, a, &regions) < 0)
        return -ENOMEM;
    raft_host_stats(s->raft, &rs);
    scheduling_stats(s->scheduling, &ss);
    pair(&nomad, "server", "true");
    pair(&nomad, "leader", "%s", s->leader ? "true" : "false");
    pair(&nomad, "leader_addr", "%s", nonull(cluster_leader(s)));
    pair(&nomad, "bootstrap", s->o->bootstrap_expect == 1 ? "true" : "false");
    pair(&nomad, "known_regions", "%zu", regions.n);
    pair(&nomad, "evaluations_ready", "%zu", ss.broker.ready);
    pair(&nomad, "evaluations_waiting", "%zu", ss.broker.waiting);
    pair(&nomad, "evaluations_blocked", "%zu", ss.blocked);
    pair(&nomad, "evaluations_done", "%llu", U(ss.evals_done));
    pair(&nomad, "placements", "%llu", U(ss.placements));
    pair(&nomad, "placements_refused", "%llu", U(ss.dropped));
    pair(&raft, "state", "%s", rs.state);
    pair(&raft, "term", "%llu", U(rs.term));
    pair(&raft, "last_log_index", "%llu", U(rs.last_log_index));
    pair(&raft, "last_log_term", "%llu", U(rs.last_log_term));
    pair(&raft, "commit_index", "%llu", U(rs.commit_index));
    pair(&raft, "applied_index", "%llu", U(rs.applied_index));
    pair(&raft, "fsm_pending", "%llu", U(rs.fsm_pending));
    pair(&raft, "num_peers", "%llu", U(rs.num_peers));
    pair(&raft, "last_snapshot_index", "%llu", U(rs.last_snapshot_index));
    pair(&raft, "last_snapshot_term", "%llu", U(rs.last_snapshot_term));
    pair(&raft, "protocol_version", "%u", rs.protocol_version);
    sections[0].key = str_of("nomad");
    sections[0].value = val_map_of(nomad.items, nomad.n);
    sections[1].key = str_of("raft");
    sections[1].value = val_map_of(raft.items, raft.n);
    *ret = val_map_of(sections, 2);
    return 0;
}
