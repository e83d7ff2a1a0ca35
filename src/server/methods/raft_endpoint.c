// SPDX-License-Identifier: Apache-2.0
/* Operator.*: who shares the log, how healthy they are, and what people change about it. */
#include <errno.h>

#include "rpc/messages_operator.h"
#include "server/cluster.h"
#include "server/membership/peers.h"
#include "server/server_internal.h"
#include "server/write.h"

enum { SEEN_MAX = 64 };

/* What is known of a server beside the log's configuration; `said` NULL: nothing. */
static struct peer seen_of(struct server *s, const struct uuid *id)
{
    struct peer seen[SEEN_MAX];
    size_t n = s->peers ? peers_all(s->peers, seen, SEEN_MAX) : 0;
    for (size_t i = 0; i < n; i++)
        if (uuid_eq(&seen[i].said->id, id))
            return seen[i];
    return (struct peer){0};
}

static bool is_self(const struct server *s, const struct uuid *id)
{
    struct uuid self = raft_host_id(s->raft);
    return uuid_eq(id, &self);
}

/* "name.region" */
static const char *node_name(struct server *s, struct arena *a, const struct uuid *id)
{
    const struct server_intro *said = seen_of(s, id).said;
    const char *name = is_self(s, id) ? s->o->name : said ? nonull(said->name) : NULL;
    return name ? arena_printf(a, "%s.%s", name, s->o->region) : "(unknown)";
}

static bool leads(const struct server *s, const struct uuid *id)
{
    const struct raft_server *leader = raft_host_leader(s->raft);
    return leader && uuid_eq(&leader->id, id);
}

/* ---- the configuration ---- */

static int add_member(struct server *s, struct rpc_call *call, const struct raft_server *r)
{
    struct raft_members_reply *reply = call->reply;
    struct raft_member *m = model_new(&raft_member_schema, call->arena);
    if (!m || objs_add(call->arena, &reply->servers, m) < 0)
        return -ENOMEM;
    m->id = arena_strdup(call->arena, UUID_Z(&r->id));
    m->node = node_name(s, call->arena, &r->id);
    m->address = arena_strdup(call->arena, cluster_address(s, r));
    m->protocol = "3";
    m->leader = leads(s, &r->id);
    m->voter = r->voter;
    return m->id && m->node && m->address ? 0 : -ENOMEM;
}

static void handle_configuration(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct raft_config *c = raft_host_configuration(s->raft);
    int r = rpc_reply(call) ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < c->n; i++)
        r = add_member(s, call, &c->servers[i]);
    if (r < 0)
        rpc_fail(call, 503, "out of memory");
    else
        rpc_finish(call);
}

/* ---- changes by hand ---- */

static const struct raft_server *server_meant(struct server *s, struct rpc_call *call)
{
    const struct raft_peer_args *args = call->args;
    const struct raft_config *c = raft_host_configuration(s->raft);
    for (size_t i = 0; i < c->n; i++)
        if (!isempty(args->id) ? streq(UUID_Z(&c->servers[i].id), args->id)
                               : streq(cluster_address(s, &c->servers[i]), args->address))
            return &c->servers[i];
    rpc_fail(call, 400, "%s \"%s\" was not found in the Raft configuration",
             isempty(args->id) ? "address" : "id", isempty(args->id) ? args->address : args->id);
    return NULL;
}

static const char *refusal(int r)
{
    return r == -EBUSY       ? "another change of the servers is under way; try again"
           : r == -EINVAL    ? "the last server with a vote cannot go"
           : r == -ETIMEDOUT ? "it did not take the lead in time"
                             : strerror(-r);
}

static void on_changed(void *ctx, int r, uint64_t index, void *result)
{
    struct rpc_call *call = ctx;
    if (r < 0)
        server_refuse(call, r);
    else
        rpc_finish(call);
}

static void handle_remove(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct raft_server *m = server_meant(s, call);
    if (!m)
        return;
    if (!rpc_reply(call)) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    log_warn("server", "removing server %s at %s: somebody asked for it", UUID_Z(&m->id),
             cluster_address(s, m));
    int r = raft_host_change_server(s->raft, m, true, on_changed, call);
    if (r < 0)
        rpc_fail(call, r == -EBUSY ? 503 : 400, "%s", refusal(r));
}

static void on_transferred(void *ctx, int r)
{
    struct rpc_call *call = ctx;
    if (r < 0)
        rpc_fail(call, 500, "%s", refusal(r));
    else
        rpc_finish(call);
}

static void handle_transfer(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct raft_server *m = server_meant(s, call);
    if (!m)
        return;
    if (!rpc_reply(call)) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    int r = is_self(s, &m->id) ? 1 : server_transfer(s, &m->id, on_transferred, call);
    if (r == 1) /* it leads already */
        rpc_finish(call);
    else if (r < 0)
        rpc_fail(call, 400, "%s", r == -EINVAL ? "it has no vote" : refusal(r));
}

/* ---- health ---- */

static void fill_progress(struct server *s, const struct uuid *id, struct server_health *h)
{
    struct raft_peer_info peers[RAFT_SERVERS_MAX];
    struct raft_host_stats stats;
    raft_host_stats(s->raft, &stats);
    h->last_term = stats.last_log_term;
    h->last_index = stats.last_log_index;
    for (size_t i = 0, n = raft_host_peers(s->raft, peers); i < n; i++)
        if (uuid_eq(&peers[i].id, id)) {
            h->last_index = peers[i].match;
            h->last_contact = s->env->mono(s->env) - peers[i].last_contact;
        }
}

static int add_health(struct server *s, struct rpc_call *call, const struct raft_server *r,
                      nsec_t now)
{
    struct servers_health_reply *reply = call->reply;
    struct arena *a = call->arena;
    struct server_health *h = model_new(&server_health_schema, a);
    const struct server_intro *said = seen_of(s, &r->id).said;
    nsec_t since = is_self(s, &r->id) ? cluster_leading_since(s->cluster)
                                      : cluster_healthy_since(s->cluster, &r->id);
    if (!h || objs_add(a, &reply->servers, h) < 0)
        return -ENOMEM;
    h->id = arena_strdup(a, UUID_Z(&r->id));
    h->name = node_name(s, a, &r->id);
    h->address = arena_strdup(a, cluster_address(s, r));
    h->version = is_self(s, &r->id) ? s->o->version : said ? arena_strdup(a, said->build) : "";
    h->release = is_self(s, &r->id) ? s->o->release
                 : said             ? arena_strdup(a, nonull(said->release))
                                    : "";
    h->leader = is_self(s, &r->id);
    h->voter = r->voter;
    h->healthy = since;
    h->serf_status = since ? SERF_ALIVE : SERF_FAILED;
    h->stable_since = since ? now_wall() - (now - since) : 0;
    fill_progress(s, &r->id, h);
    if (h->leader)
        reply->leader = h->id;
    return h->voter ? strs_add(a, &reply->voters, h->id) : 0;
}

static void handle_health(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct raft_config *c = raft_host_configuration(s->raft);
    struct servers_health_reply *reply = rpc_reply(call);
    int r = reply ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < c->n; i++)
        r = add_health(s, call, &c->servers[i], s->env->mono(s->env));
    if (r < 0) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    const struct cluster_health health = cluster_health(s);
    reply->healthy = health.is_healthy;
    reply->failure_tolerance = health.failure_tolerance;
    rpc_finish(call);
}

static const struct rpc_method methods[] = {
    {"Operator.RaftGetConfiguration", &empty_args_schema, &raft_members_reply_schema, 0,
     CAP_MANAGEMENT, handle_configuration, ON(CLUSTER)},
    {"Operator.RaftRemovePeerByID", &raft_peer_args_schema, &empty_reply_schema, RPC_WRITE,
     CAP_MANAGEMENT, handle_remove, ON(CLUSTER)},
    {"Operator.RaftRemovePeerByAddress", &raft_peer_args_schema, &empty_reply_schema, RPC_WRITE,
     CAP_MANAGEMENT, handle_remove, ON(CLUSTER)},
    {"Operator.TransferLeadershipToPeer", &raft_peer_args_schema, &empty_reply_schema, RPC_WRITE,
     CAP_MANAGEMENT, handle_transfer, ON(CLUSTER)},
    /* The leader alone knows, also for those whom an old answer would do. */
    {"Operator.ServerHealth", &empty_args_schema, &servers_health_reply_schema, RPC_WRITE,
     CAP_OPERATOR_READ, handle_health, ON(CLUSTER)},
};
const struct rpc_endpoint raft_endpoint = {methods, ARRAY_LEN(methods)};
