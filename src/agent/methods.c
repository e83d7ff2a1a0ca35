// SPDX-License-Identifier: Apache-2.0
/* Agent.*: what an agent says of itself. */
#include <errno.h>

#include "agent/listen.h"
#include "agent/parse.h"
#include "agent/monitor.h"
#include "agent/parts.h"
#include "base/log.h"
#include "model/json.h"
#include "rpc/messages_cluster.h"

/* A map that grows. If memory runs out, built() returns a value that also spoils each map that it
 * is put into, so a response is never sent with a part missing. */
struct obj_builder {
    struct arena *arena;
    struct val_entry *items;
    size_t n, cap;
    bool failed;
};
static const struct val incomplete = {.type = VAL_TYPE_MAX};

static void put(struct obj_builder *b, const char *key, struct val v)
{
    if (b->n == b->cap) {
        struct val_entry *items = arena_array(b->arena, struct val_entry, b->cap * 2 + 8);
        if (!items) {
            b->failed = true;
            return;
        }
        b->items = b->n ? memcpy(items, b->items, b->n * sizeof(*items)) : items;
        b->cap = b->cap * 2 + 8;
    }
    b->failed |= v.type == incomplete.type;
    b->items[b->n++] = (struct val_entry){str_of(key), v};
}

static void put_text(struct obj_builder *b, const char *key, const char *text)
{
    put(b, key, val_str(str_of(nonull(text))));
}

static struct obj_builder builder(struct arena *a)
{
    return (struct obj_builder){.arena = a};
}

static struct val built(struct obj_builder *b)
{
    return b->failed ? incomplete : val_map_of(b->items, b->n);
}

static void finish_with(struct rpc_call *call, struct obj_builder *b)
{
    struct stats_reply *reply = b->failed ? NULL : rpc_reply(call);
    if (!reply) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    reply->stats = built(b);
    rpc_finish(call);
}

/* The settings, and what Nomad shows beside them. */
static struct val config_of(struct agent *a, struct arena *m)
{
    struct obj_builder b = builder(m), version = builder(m);
    struct val v;
    if (agent_config_value(m, a->now, &v) < 0)
        return incomplete;
    for (size_t i = 0; i < v.map.n; i++)
        put(&b, v.map.entries[i].key.p, v.map.entries[i].value);
    put_text(&version, "Version", NOMAD_COMPATIBLE);
    put_text(&version, "VersionPrerelease", "");
    put_text(&version, "VersionMetadata", "");
    put_text(&version, "Revision", "");
    put_text(&version, "Release", NOMAD_RELEASE);
    put(&b, "Version", built(&version));
    put(&b, "DevMode", val_bool(a->now->dev));
    return built(&b);
}

static struct val member_of(struct agent *a, struct arena *m)
{
    struct obj_builder b = builder(m), tags = builder(m);
    put_text(&tags, "role", "nomad");
    put_text(&tags, "region", a->config->region);
    put_text(&tags, "dc", a->config->datacenter);
    put_text(&tags, "build", NOMAD_COMPATIBLE);
    put_text(&tags, "release", NOMAD_RELEASE);
    put_text(&b, "Name", arena_printf(m, "%s.%s", a->config->name, a->config->region));
    put_text(&b, "Addr", a->config->bind_addr);
    put(&b, "Port", val_int(a->config->ports.serf));
    put_text(&b, "Status", "alive");
    put(&b, "Tags", built(&tags));
    return built(&b);
}

/* This agent's own server, or those its client may ask. */
static int servers_of(struct agent *a, struct arena *m, struct strs *ret)
{
    return a->server ? server_addresses(a->server, m, ret) : client_servers(a->client, m, ret);
}

static const char *joined(struct arena *m, const struct strs *l)
{
    const char *all = "";
    for (size_t i = 0; all && i < l->n; i++)
        all = arena_printf(m, "%s%s%s", all, i ? "," : "", l->items[i]);
    return all;
}

static const char *duration_text(struct arena *m, nsec_t d)
{
    cleanup_buf struct buf b = {0};
    duration_format(&b, d);
    return arena_strdup(m, b.p);
}

static void put_client_stats(struct agent *a, struct arena *m, struct obj_builder *stats)
{
    struct obj_builder b = builder(m);
    struct strs servers = {0};
    nsec_t last;
    if (!a->client || servers_of(a, m, &servers) < 0)
        return;
    nsec_t ttl = client_heartbeat(a->client, &last);
    put_text(&b, "node_id", arena_strdup(m, UUID_Z(&client_node(a->client)->id)));
    put_text(&b, "num_allocations", arena_printf(m, "%zu", client_n_allocs(a->client)));
    put_text(&b, "known_servers", joined(m, &servers));
    put_text(&b, "heartbeat_ttl", duration_text(m, ttl));
    put_text(&b, "last_heartbeat", duration_text(m, now_mono() - last));
    put(stats, "client", built(&b));
}

static struct val stats_of(struct agent *a, struct arena *m)
{
    struct obj_builder stats = builder(m), runtime = builder(m);
    struct val server = {0};
    if (a->server && server_info(a->server, m, &server) == 0)
        for (size_t i = 0; i < server.map.n; i++)
            put(&stats, server.map.entries[i].key.p, server.map.entries[i].value);
    put_client_stats(a, m, &stats);
    put_text(&runtime, "pid", arena_printf(m, "%d", (int)getpid()));
    put_text(&runtime, "kernel.name", "linux");
    put_text(&runtime, "version", NOMAD_RELEASE);
    put_text(&runtime, "uptime_s",
             arena_printf(m, "%lld", (long long)((now_mono() - a->started) / NSEC_SEC)));
    put(&stats, "runtime", built(&runtime));
    return built(&stats);
}

static void handle_self(void *impl, struct rpc_call *call)
{
    struct agent *a = impl;
    struct obj_builder b = builder(call->arena);
    put(&b, "config", config_of(a, call->arena));
    put(&b, "member", member_of(a, call->arena));
    put(&b, "stats", stats_of(a, call->arena));
    finish_with(call, &b);
}

static struct val health_of(struct arena *m, bool ok, const char *message)
{
    struct obj_builder b = builder(m);
    put(&b, "ok", val_bool(ok));
    put_text(&b, "message", message);
    return built(&b);
}

/* 500 with the same JSON as text when a part that was asked for is not well. */
static void handle_health(void *impl, struct rpc_call *call)
{
    struct agent *a = impl;
    const struct agent_args *args = call->args;
    struct obj_builder b = builder(call->arena);
    bool client = !streq(args->type, "server"), server = !streq(args->type, "client");
    bool leader = a->server && server_knows_leader(a->server), named = !isempty(args->type),
         ok = true;
    if (client && (a->client || named)) {
        put(&b, "client",
            health_of(call->arena, a->client, a->client ? "ok" : "client not enabled"));
        ok = a->client;
    }
    if (server && (a->server || named)) {
        put(&b, "server",
            health_of(call->arena, leader,
                      leader      ? "ok"
                      : a->server ? "no leader"
                                  : "server not enabled"));
        ok = ok && leader;
    }
    if (ok || b.failed) {
        finish_with(call, &b);
        return;
    }
    cleanup_buf struct buf text = {0};
    val_to_json(built(&b), &text, 0);
    rpc_fail(call, 500, "%s", nonull(text.p));
}

static void handle_reload(void *impl, struct rpc_call *call)
{
    struct err err = {{0}};
    if (agent_reload(impl, &err) < 0)
        rpc_fail(call, 500, "%s", err.text);
    else if (!rpc_reply(call))
        rpc_fail(call, 503, "out of memory");
    else
        rpc_finish(call);
}

static void handle_servers(void *impl, struct rpc_call *call)
{
    struct agent *a = impl;
    struct texts_reply *reply = rpc_reply(call);
    if (!reply || servers_of(a, call->arena, &reply->texts) < 0)
        rpc_fail(call, 503, "out of memory");
    else
        rpc_finish(call);
}

static void handle_set_servers(void *impl, struct rpc_call *call)
{
    struct agent *a = impl;
    const struct join_args *args = call->args;
    for (size_t i = 0; i < args->addresses.n; i++)
        if (!address_is_place(args->addresses.items[i])) {
            rpc_fail(call, 400, "\"%s\" is no address of a server", args->addresses.items[i]);
            return;
        }
    /* One whose server is in the same process asks nobody else. */
    if (a->client && a->server)
        log_warn("agent", "the new list of servers has no effect: this client uses its own server");
    if (!a->client)
        rpc_fail(call, 501, "client not enabled");
    else if (!rpc_reply(call) ||
             (!a->server && client_set_servers(a->client, &args->addresses) < 0))
        rpc_fail(call, 503, "out of memory");
    else
        rpc_finish(call);
}

/* ---- schedulers: there is one, which makes all plans ---- */

static struct val list_of(struct val *items, size_t n)
{
    return items ? (struct val){.type = VAL_LIST, .list = {items, n}} : incomplete;
}

static struct val kinds_of_work(struct arena *m)
{
    static const char *const names[] = {"batch", "service", "sysbatch", "system", "_core"};
    struct val *v = arena_array(m, struct val, ARRAY_LEN(names));
    for (size_t i = 0; v && i < ARRAY_LEN(names); i++)
        v[i] = val_str(str_of(names[i]));
    return list_of(v, ARRAY_LEN(names));
}

static struct val scheduler_of(struct agent *a, struct arena *m)
{
    struct obj_builder b = builder(m);
    struct val *one = arena_array(m, struct val, 1);
    cleanup_buf struct buf started = {0};
    bool leads = server_is_leader(a->server);
    time_format_rfc3339(&started, now_wall() - (now_mono() - a->started));
    put_text(&b, "id", "placer");
    put(&b, "enabled_schedulers", kinds_of_work(m));
    put_text(&b, "started", arena_strdup(m, started.p));
    put_text(&b, "status", leads ? "Started" : "Paused");
    put_text(&b, "workload_status", leads ? "Running" : "Paused");
    if (one)
        *one = built(&b);
    return b.failed ? incomplete : list_of(one, 1);
}

static void answer_schedulers(struct agent *a, struct rpc_call *call, bool config)
{
    struct obj_builder b = builder(call->arena);
    if (!a->server) {
        rpc_fail(call, 400, "Server only endpoint");
        return;
    }
    put_text(&b, "server_id",
             arena_printf(call->arena, "%s.%s", a->config->name, a->config->region));
    if (config) {
        put(&b, "num_schedulers", val_int(1));
        put(&b, "enabled_schedulers", kinds_of_work(call->arena));
    } else {
        put(&b, "schedulers", scheduler_of(a, call->arena));
    }
    finish_with(call, &b);
}

static void handle_schedulers(void *impl, struct rpc_call *call)
{
    answer_schedulers(impl, call, false);
}

static void handle_schedulers_config(void *impl, struct rpc_call *call)
{
    answer_schedulers(impl, call, true);
}

static const struct rpc_method methods[] = {
    {"Agent.Self", &empty_args_schema, &stats_reply_schema, RPC_AGENT, CAP_AGENT_READ, handle_self,
     ON(CLUSTER)},
    {"Agent.Health", &agent_args_schema, &stats_reply_schema, RPC_AGENT, CAP_NONE, handle_health,
     ON(CLUSTER)},
    {"Agent.Reload", &empty_args_schema, &index_reply_schema, RPC_AGENT, CAP_AGENT_WRITE,
     handle_reload, ON(CLUSTER)},
    {"Agent.Host", &monitor_args_schema, &stats_reply_schema, RPC_AGENT, CAP_AGENT_READ,
     agent_handle_host, ON(CLUSTER)},
    {"Agent.Metrics", &agent_args_schema, &stats_reply_schema, RPC_ANY_THREAD | RPC_AGENT, CAP_NONE,
     agent_handle_metrics, ON(CLUSTER)},
    {"Agent.Servers", &empty_args_schema, &texts_reply_schema, RPC_AGENT, CAP_AGENT_READ,
     handle_servers, ON(CLUSTER)},
    {"Agent.SetServers", &join_args_schema, &index_reply_schema, RPC_AGENT, CAP_AGENT_WRITE,
     handle_set_servers, ON(CLUSTER)},
    {"Agent.Schedulers", &empty_args_schema, &stats_reply_schema, RPC_AGENT, CAP_AGENT_READ,
     handle_schedulers, ON(CLUSTER)},
    {"Agent.SchedulersConfig", &empty_args_schema, &stats_reply_schema, RPC_AGENT, CAP_AGENT_READ,
     handle_schedulers_config, ON(CLUSTER)},
    {.name = "Agent.Monitor",
     .args = &monitor_args_schema,
     .flags = RPC_STREAM | RPC_SELF | RPC_CLIENT,
     .capability = CAP_AGENT_READ,
     .open = agent_monitor,
     ON(NODE, "NodeID")},
    {.name = "Agent.MonitorExport",
     .args = &monitor_export_args_schema,
     .flags = RPC_STREAM | RPC_SELF | RPC_CLIENT,
     .capability = CAP_AGENT_READ,
     .open = agent_monitor_export,
     ON(NODE, "NodeID")},
};

void agent_register_methods(struct agent *a)
{
    rpc_register(a->rpc, methods, ARRAY_LEN(methods), a);
    rpc_register(a->rpc, &agent_parse_method, 1, a);
}
