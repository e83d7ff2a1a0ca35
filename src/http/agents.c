// SPDX-License-Identifier: Apache-2.0
/* /v1/agent/..., /v1/status/..., /v1/regions, /v1/search, /v1/system/... */
#include "base/log.h"
#include "http/endpoints.h"
#include "rpc/messages.h"
#include "rpc/messages_cluster.h"
#include "rpc/messages_monitor.h"
#include "rpc/messages_operator.h"

/* The body is the configuration itself; ?cas= names the version it replaces. */
static int read_config(struct http_request *req, const struct schema *s, const char *what,
                       void **ret, uint64_t *ret_cas, bool *ret_has_cas, struct http_response *resp)
{
    struct err err = {{0}};
    const char *cas = uri_param(&req->uri, "cas");
    if (req->body.n == 0)
        return http_error(resp, 400, "Request body is empty");
    if (model_from_json_noting(s, req->arena, req->body, "", 0, &req->unknown, ret, &err) < 0)
        return http_error(resp, 400, "Error parsing %s config: %s", what, err.text);
    *ret_has_cas = cas != NULL;
    if (cas && parse_u64(str_of(cas), ret_cas) < 0)
        return http_error(resp, 400, "Error parsing cas value: \"%s\" is no number", cas);
    return 0;
}

static int prepare_scheduler(struct http_request *req, void *args, struct http_response *resp)
{
    struct scheduler_config_args *a = args;
    uint64_t cas = 0;
    int r = read_config(req, &scheduler_config_schema, "scheduler", (void **)&a->config, &cas,
                        &a->cas, resp);
    if (r == 0 && a->cas)
        a->config->modify_index = cas;
    /* The body's key has the name of this argument, which can tell false from absent. */
    struct scheduler_config_args *given;
    if (r == 0 && model_from_json(&scheduler_config_args_schema, req->arena, req->body, "", 0,
                                  (void **)&given, NULL) == 0)
        a->rebalance_on_node_return = given->rebalance_on_node_return;
    return r;
}

static int prepare_autopilot(struct http_request *req, void *args, struct http_response *resp)
{
    struct autopilot_config_args *a = args;
    uint64_t cas = 0;
    int r = read_config(req, &autopilot_config_schema, "autopilot", (void **)&a->config, &cas,
                        &a->cas, resp);
    if (r == 0 && a->cas)
        a->config->modify_index = cas;
    return r;
}

static int prepare_restore(struct http_request *req, void *args, struct http_response *resp)
{
    ((struct snapshot_restore_args *)args)->data = req->body;
    return req->body.n ? 0 : http_error(resp, 400, "Request body is empty");
}

static int prepare_peer(struct http_request *req, void *args, struct http_response *resp)
{
    const struct raft_peer_args *a = args;
    if (isempty(a->id) && isempty(a->address))
        return http_error(resp, 400,
                          "Must specify either ?id with the server's ID or ?address "
                          "with IP:port of the peer");
    if (!isempty(a->id) && !isempty(a->address))
        return http_error(resp, 400, "Must specify only one of ?id or ?address");
    return 0;
}

/* ?address=, repeated. */
static int read_addresses(struct http_request *req, struct join_args *a, const char *missing,
                          struct http_response *resp)
{
    for (size_t i = 0; i < req->uri.n_params; i++)
        if (streq(req->uri.params[i].key, "address") &&
            strs_add(req->arena, &a->addresses, req->uri.params[i].value) < 0)
            return http_error(resp, 503, "out of memory");
    return uri_has(&req->uri, "address") ? 0 : http_error(resp, 400, "%s", missing);
}

static int prepare_join(struct http_request *req, void *args, struct http_response *resp)
{
    return read_addresses(req, args, "missing address to join", resp);
}

static int prepare_servers(struct http_request *req, void *args, struct http_response *resp)
{
    return read_addresses(req, args, "missing server address", resp);
}

/* ?type=client&type=server demands both. */
static int prepare_health(struct http_request *req, void *args, struct http_response *resp)
{
    struct agent_args *a = args;
    for (size_t i = 0; i < req->uri.n_params; i++)
        if (streq(req->uri.params[i].key, "type") && !streq(req->uri.params[i].value, a->type))
            a->type = "all";
    return 0;
}

static int prepare_monitor(struct http_request *req, void *args, struct http_response *resp)
{
    const struct monitor_args *a = args;
    if (!isempty(a->log_level) && log_level_parse(a->log_level) < 0)
        return http_error(resp, 400, "Unknown log level: %s", a->log_level);
    if (!isempty(a->server_id) && !uuid_is_zero(&a->node_id))
        return http_error(resp, 400, "Cannot target node and server simultaneously");
    return 0;
}

static int prepare_monitor_export(struct http_request *req, void *args, struct http_response *resp)
{
    struct err err;
    nsec_t age;
    int status = monitor_export_check(args, &age, &err);
    return status ? http_error(resp, status, "%s", err.text) : 0;
}

const struct http_route http_agent_routes[] = {
    {HTTP_GET, "/v1/agent/self", "Agent.Self", .show = "HostStats"},
    {HTTP_GET, "/v1/agent/health", "Agent.Health", .params = "type=Type", .show = "HostStats",
     .prepare = prepare_health},
    {HTTP_GET, "/v1/agent/host", "Agent.Host", .params = "node_id=NodeID server_id=ServerID",
     .show = "HostStats"},
    {HTTP_GET, "/v1/agent/schedulers", "Agent.Schedulers", .show = "HostStats"},
    {HTTP_GET, "/v1/agent/schedulers/config", "Agent.SchedulersConfig", .show = "HostStats"},
    {HTTP_WRITE, "/v1/agent/reload", "Agent.Reload", .flags = ROUTE_NO_ANSWER},
    {HTTP_GET, "/v1/agent/monitor", "Agent.Monitor",
     .params = "log_level=LogLevel log_json=LogJSON node_id=NodeID server_id=ServerID "
               "plain=PlainText",
     .prepare = prepare_monitor},
    {HTTP_GET, "/v1/agent/monitor/export", "Agent.MonitorExport",
     .params = "service_name=ServiceName logs_since=LogsSince on_disk=OnDisk follow=Follow "
               "node_id=NodeID server_id=ServerID plain=PlainText",
     .prepare = prepare_monitor_export},
    {HTTP_GET, "/v1/metrics", "Agent.Metrics", .params = "format=Format", .show = "HostStats",
     .flags = ROUTE_TEXT},
    {HTTP_GET, "/v1/operator/scheduler/configuration", "Operator.SchedulerGetConfiguration"},
    {HTTP_WRITE, "/v1/operator/scheduler/configuration", "Operator.SchedulerSetConfiguration",
     .prepare = prepare_scheduler},
    {HTTP_WRITE, "/v1/operator/rebalance", "Operator.Rebalance", .flags = ROUTE_BODY},
    {HTTP_GET, "/v1/operator/raft/configuration", "Operator.RaftGetConfiguration"},
    {HTTP_DELETE, "/v1/operator/raft/peer", "Operator.RaftRemovePeerByID",
     .params = "id=ID address=Address", .flags = ROUTE_NO_ANSWER, .prepare = prepare_peer},
    {HTTP_WRITE, "/v1/operator/raft/transfer-leadership", "Operator.TransferLeadershipToPeer",
     .params = "id=ID address=Address", .flags = ROUTE_NO_ANSWER, .prepare = prepare_peer},
    {HTTP_GET, "/v1/operator/snapshot", "Operator.SnapshotSave", .flags = ROUTE_DIGEST},
    {HTTP_WRITE, "/v1/operator/snapshot", "Operator.SnapshotRestore",
     .params = "without_keys=WithoutKeys", .flags = ROUTE_UPLOAD | ROUTE_NO_ANSWER,
     .prepare = prepare_restore},
    {HTTP_GET, "/v1/operator/autopilot/configuration", "Operator.AutopilotGetConfiguration",
     .show = "Config"},
    {HTTP_WRITE, "/v1/operator/autopilot/configuration", "Operator.AutopilotSetConfiguration",
     .show = "Updated", .prepare = prepare_autopilot},
    {HTTP_GET, "/v1/operator/autopilot/health", "Operator.ServerHealth", .flags = ROUTE_HEALTH},
    {HTTP_GET, "/v1/agent/servers", "Agent.Servers", .show = "Texts"},
    {HTTP_WRITE, "/v1/agent/servers", "Agent.SetServers", .flags = ROUTE_NO_ANSWER,
     .prepare = prepare_servers},
    {HTTP_GET, "/v1/agent/members", "Status.Members"},
    {HTTP_WRITE, "/v1/agent/join", "Server.Join", .prepare = prepare_join},
    {HTTP_WRITE, "/v1/agent/force-leave", "Server.ForceLeave", .params = "node=Node prune=Prune",
     .flags = ROUTE_NO_ANSWER},
    {HTTP_GET | HTTP_WRITE | HTTP_DELETE, "/v1/agent/keyring/*", "Server.Keyring",
     .id = "Operation", .flags = ROUTE_BODY | ROUTE_OPTIONAL},
    {HTTP_GET, "/v1/client/stats", "ClientStats.Stats", .params = "node_id=NodeID history=History",
     .show = "HostStats"},
    {HTTP_GET, "/v1/client/transfers", "ClientStats.Transfers", .params = "node_id=NodeID",
     .show = "Transfers"},
    {HTTP_GET, "/v1/client/metadata", "NodeMeta.Read", .params = "node_id=NodeID"},
    {HTTP_WRITE, "/v1/client/metadata", "NodeMeta.Apply", .params = "node_id=NodeID",
     .flags = ROUTE_BODY},
    {HTTP_GET, "/v1/client/identity", "NodeIdentity.Get", .params = "node_id=NodeID"},
    {HTTP_WRITE, "/v1/client/identity/renew", "NodeIdentity.Renew", .params = "node_id=NodeID",
     .flags = ROUTE_BODY | ROUTE_OPTIONAL},
    {HTTP_GET | HTTP_WRITE, "/v1/client/gc", "Allocations.GarbageCollectAll",
     .params = "node_id=NodeID", .flags = ROUTE_NO_ANSWER},
    {HTTP_WRITE, "/v1/client/orphans/stop", "ClientAllocations.StopOrphans",
     .params = "node_id=NodeID"},
    {HTTP_GET, "/v1/status/leader", "Status.Leader", .show = "Text"},
    {HTTP_GET, "/v1/status/peers", "Status.Peers", .show = "Texts"},
    {HTTP_GET, "/v1/regions", "Region.List", .show = "Texts"},
    {HTTP_WRITE, "/v1/search", "Search.PrefixSearch", .flags = ROUTE_BODY},
    {HTTP_WRITE, "/v1/search/fuzzy", "Search.FuzzySearch", .flags = ROUTE_BODY},
    {HTTP_WRITE, "/v1/system/gc", "System.GarbageCollect", .flags = ROUTE_NO_ANSWER},
    {HTTP_WRITE, "/v1/system/reconcile/summaries", "System.ReconcileJobSummaries",
     .flags = ROUTE_NO_ANSWER},
    {0},
};

const struct http_route *const http_routes[] = {
    http_job_routes,    http_node_routes,  http_alloc_routes,      http_eval_routes,
    http_fs_routes,     http_agent_routes, http_deployment_routes, http_service_routes,
    http_volume_routes, http_csi_routes,   http_access_routes,     http_variable_routes,
    http_object_routes, http_kind_routes,  http_keyring_routes,    http_event_routes,
    http_setup_routes,  http_ui_routes,    http_absent_routes,     NULL,
};
