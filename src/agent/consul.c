// SPDX-License-Identifier: Apache-2.0
/* Registers the agent's own services in Consul, and discovers servers there when it knows none. */
#include "consul/sync.h"

#include "agent/listen.h"
#include "agent/parts.h"
#include "base/address.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/percent.h"
#include "consul/service.h"
#include "model/json.h"
#include "rpc/messages_cluster.h"

#define JOIN_EVERY (5 * NSEC_SEC)

struct agent_consul {
    struct consul *consul;
    struct consul_sync *sync;
    struct agent_keys *keys; /* NULL unless consul.follow_keys is in effect. */
    nsec_t last_search;      /* The monotonic time of the last search for servers. */
    struct arena *search;    /* Exists while a search for servers is in progress. */
    struct val datacenters;  /* The datacenters left to query, once they are listed. */
};

/* ---- settings ---- */

static const char *setting_or_env(const struct agent_config *c, const char *path, const char *value,
                                  const char *variable)
{
    const char *env = agent_config_names(c, path) ? NULL : getenv(variable);
    return isempty(env) ? value : env;
}

static bool bool_or_env(const struct agent_config *c, const char *path, bool value,
                        const char *variable)
{
    const char *text = setting_or_env(c, path, NULL, variable);
    bool b;
    return text && parse_bool(str_of(text), &b) == 0 ? b : value;
}

struct consul_config agent_consul_config(const struct agent_config *c)
{
    return (struct consul_config){
        .address = setting_or_env(c, "consul.address", c->consul.address, "CONSUL_HTTP_ADDR"),
        .token = setting_or_env(c, "consul.token", c->consul.token, "CONSUL_HTTP_TOKEN"),
        .auth = setting_or_env(c, "consul.auth", c->consul.auth, "CONSUL_HTTP_AUTH"),
        .ns = setting_or_env(c, "consul.namespace", c->consul.namespace, "CONSUL_NAMESPACE"),
        .ca_file = setting_or_env(c, "consul.ca_file", c->consul.ca_file, "CONSUL_CACERT"),
        .cert_file =
            setting_or_env(c, "consul.cert_file", c->consul.cert_file, "CONSUL_CLIENT_CERT"),
        .key_file = setting_or_env(c, "consul.key_file", c->consul.key_file, "CONSUL_CLIENT_KEY"),
        .ssl = bool_or_env(c, "consul.ssl", c->consul.ssl, "CONSUL_HTTP_SSL"),
        .skip_verify =
            !bool_or_env(c, "consul.verify_ssl", c->consul.verify_ssl, "CONSUL_HTTP_SSL_VERIFY"),
        .timeout = c->consul.timeout,
        .is_configured =
            agent_config_names(c, "consul.address") || agent_config_names(c, "consul.token"),
    };
}

const struct identity *agent_consul_identity(struct arena *a, const struct agent_config *c)
{
    struct identity *i = c->consul.task_identity.aud.n ? model_new(&identity_schema, a) : NULL;
    if (!i)
        return NULL;
    i->name = IDENTITY_CONSUL CONSUL_CLUSTER;
    i->audience = c->consul.task_identity.aud;
    i->env = c->consul.task_identity.env;
    i->file = c->consul.task_identity.file;
    i->filepath = c->consul.task_identity.filepath;
    i->ttl = c->consul.task_identity.ttl;
    return i;
}

/* ---- self-registration ---- */

/* The Consul service for one of the agent's ports. */
struct port_service {
    const char *role, *tag, *name;
    const char *advertised,
        *local; /* The advertised address, and the one that the agent listens on. */
    const char *check;
    const char *path; /* The path of an HTTP check, or NULL for a TCP check. */
    int64_t failures_before_critical, failures_before_warning;
};

static void advertise_port(struct agent *a, const struct port_service *p)
{
    const struct agent_config *c = a->config;
    cleanup_arena struct arena *m = arena_new(0);
    cleanup_buf struct buf body = {0};
    struct consul_service s = {.name = p->name};
    const struct address advertised = address_split(p->advertised);
    if (!m || parse_i64(advertised.port, &s.port) < 0 ||
        !(s.address = arena_strndup(m, advertised.host.p, advertised.host.n)))
        return;
    uint64_t hash =
        hash_bytes(p->advertised, strlen(p->advertised), hash_bytes(p->tag, strlen(p->tag), 0));
    s.id = arena_printf(m, "_nomad-%s-%016llx", p->role, (unsigned long long)hash);
    const struct service_check k = {.name = p->check,
                                    .type = p->path ? "http" : "tcp",
                                    .path = p->path,
                                    .protocol = c->tls.http ? "https" : "http",
                                    .tls_skip_verify = c->tls.http,
                                    .interval = 10 * NSEC_SEC,
                                    .timeout = 2 * NSEC_SEC,
                                    .failures_before_critical = p->failures_before_critical,
                                    .failures_before_warning = p->failures_before_warning};
    const struct address checked =
        c->consul.checks_use_advertise ? advertised : address_split(p->local);
    struct consul_check check = {.id = arena_printf(m, "%s%s-%016llx", CONSUL_CHECK_PREFIX, p->role,
                                                    (unsigned long long)hash),
                                 .check = &k,
                                 .address = arena_str(m, checked.host)};
    if (!check.address || parse_i64(checked.port, &check.port) < 0)
        return;
    s.checks = &check;
    s.n_checks = 1;
    if (!s.id || !check.id || strs_add(m, &s.tags, p->tag) < 0)
        return;
    for (size_t i = 0; i < c->consul.tags.n; i++)
        (void)strs_add(m, &s.tags, c->consul.tags.items[i]);
    consul_service_write(&s, &body);
    if (body.failed || consul_register(a->consul->sync, s.id, buf_str(&body)) < 0)
        log_warn("consul", "this agent is not registered: out of memory");
}

static void advertise_all(struct agent *a)
{
    const struct agent_config *c = a->config;
    const char *rpc = isempty(c->addresses.rpc) ? c->bind_addr : c->addresses.rpc;
    const char *serf = isempty(c->addresses.serf) ? c->bind_addr : c->addresses.serf;
    const bool needs_cert = c->tls.http && c->tls.verify_https_client;
    const int64_t critical = c->consul.server_failures_before_critical,
                  warning = c->consul.server_failures_before_warning;
    const struct port_service of_server[] = {
        {"server", "http", c->consul.server_service_name, a->http_addr, a->http_local_addr,
         c->consul.server_http_check_name, needs_cert ? NULL : "/v1/agent/health?type=server",
         critical, warning},
        {"server", "rpc", c->consul.server_service_name, a->rpc_addr,
         listen_advertised(a->arena, NULL, rpc, c->ports.rpc), c->consul.server_rpc_check_name,
         NULL, critical, warning},
        {"server", "serf", c->consul.server_service_name,
         listen_advertised(a->arena, c->advertise.serf, serf, c->ports.serf),
         listen_advertised(a->arena, NULL, serf, c->ports.serf), c->consul.server_serf_check_name,
         NULL, critical, warning},
    };
    const struct port_service of_client = {"client",
                                           "http",
                                           c->consul.client_service_name,
                                           a->http_addr,
                                           a->http_local_addr,
                                           c->consul.client_http_check_name,
                                           needs_cert ? NULL : "/v1/agent/health?type=client",
                                           c->consul.client_failures_before_critical,
                                           c->consul.client_failures_before_warning};
    for (size_t i = 0; a->server && i < ARRAY_LEN(of_server); i++)
        if (i < 2 || c->ports.serf)
            advertise_port(a, &of_server[i]);
    if (a->client)
        advertise_port(a, &of_client);
}

/* ---- server discovery ---- */

/* Parses a response of /v1/catalog/service. A service without an address uses its node's. */
static int parse_addresses(struct arena *m, struct str body, struct strs *ret)
{
    struct val all;
    struct err err;
    int r = val_from_json_exact(m, body, &all, &err);
    for (size_t i = 0; r == 0 && all.type == VAL_LIST && i < all.list.n; i++) {
        struct val one = all.list.items[i];
        const char *host = val_text_at(one, "ServiceAddress");
        const struct val *port = val_get(one, str_of("ServicePort"));
        if (!*host)
            host = val_text_at(one, "Address");
        if (*host && port && val_is_number(*port))
            r = strs_add(m, ret,
                         arena_printf(m, strchr(host, ':') ? "[%s]:%lld" : "%s:%lld", host,
                                      (long long)val_as_double(*port)));
    }
    return r;
}

static void on_joined(struct rpc_call *call)
{
    rpc_call_free(call);
}

static void join_servers(struct agent *a, const struct strs *addresses)
{
    struct rpc_call *call = rpc_call_new(a->rpc, "Server.Join");
    struct join_args *args = call ? call->args : NULL;
    for (size_t i = 0; args && i < addresses->n; i++)
        (void)strs_add(call->arena, &args->addresses,
                       arena_strdup(call->arena, addresses->items[i]));
    if (!call)
        return;
    call->own = true;
    call->done = on_joined;
    rpc_invoke(a->rpc, call);
}

static void on_servers(void *user, int status, struct str body);

static void end_search(struct agent_consul *k)
{
    arena_free(take_ptr(k->search));
    k->datacenters = val_null();
}

/* An empty datacenter is that of the local Consul agent. */
static void query_servers(struct agent *a, struct str datacenter)
{
    cleanup_buf struct buf path = {0};
    buf_addz(&path, "/v1/catalog/service/");
    percent_encode(&path, str_of(a->config->consul.server_service_name));
    buf_printf(&path, "?tag=%s&near=_agent&stale=&dc=", a->server ? "serf" : "rpc");
    percent_encode(&path, datacenter);
    if (path.failed ||
        consul_send_simple(a->consul->consul, "GET", path.p, (struct str){0}, on_servers, a) < 0)
        end_search(a->consul);
}

static void query_next_datacenter(struct agent *a)
{
    struct val *left = &a->consul->datacenters;
    if (left->type != VAL_LIST || !left->list.n || left->list.items->type != VAL_STR) {
        end_search(a->consul);
        return;
    }
    left->list.n--;
    query_servers(a, left->list.items++->s);
}

/* Consul lists the nearest datacenters first. A single one has been queried already. */
static void on_datacenters(void *user, int status, struct str body)
{
    struct agent *a = user;
    struct agent_consul *k = a->consul;
    if (status == 200 && val_from_json(k->search, body, &k->datacenters, NULL) == 0 &&
        k->datacenters.type == VAL_LIST && k->datacenters.list.n > 1)
        query_next_datacenter(a);
    else
        end_search(k);
}

/* A client takes the servers of the first datacenter that has any. A server joins those of all. */
static void on_servers(void *user, int status, struct str body)
{
    struct agent *a = user;
    struct agent_consul *k = a->consul;
    struct strs addresses = {0};
    const bool found =
        status == 200 && parse_addresses(k->search, body, &addresses) == 0 && addresses.n;
    if (found)
        log_info("consul", "Consul knows %zu server%s", addresses.n, addresses.n > 1 ? "s" : "");
    if (found && a->server)
        join_servers(a, &addresses);
    if (found && !a->server) {
        if (client_set_servers(a->client, &addresses) < 0)
            log_warn("consul", "the discovered servers are not used: out of memory");
        end_search(k);
    } else if (k->datacenters.type == VAL_LIST) {
        query_next_datacenter(a);
    } else if (consul_send_simple(k->consul, "GET", "/v1/catalog/datacenters", (struct str){0},
                                  on_datacenters, a) < 0) {
        end_search(k);
    }
}

static bool needs_servers(const struct agent *a)
{
    const struct agent_config *c = a->config;
    cleanup_arena struct arena *m = arena_new(0);
    struct strs known = {0};
    nsec_t heard = 0;
    if (a->server)
        return c->consul.server_auto_join && c->server.bootstrap_expect != 1 &&
               agent_config_names(c, "server.bootstrap_expect") &&
               !server_has_met_others(a->server);
    return a->client && c->consul.client_auto_join && m &&
           (client_trouble(a->client, &heard) ||
            (client_servers(a->client, m, &known) == 0 && !known.n));
}

void agent_consul_look(struct agent *a, nsec_t now)
{
    struct agent_consul *k = a->consul;
    agent_keys_look(k ? k->keys : NULL, now);
    if (!k || k->search || (k->last_search && now - k->last_search < JOIN_EVERY) ||
        !needs_servers(a))
        return;
    k->last_search = now;
    k->search = arena_new(0);
    if (k->search)
        query_servers(a, str_of(""));
}

/* ---- start and stop ---- */

int agent_consul_start(struct agent *a)
{
    const struct consul_config cf = agent_consul_config(a->config);
    struct agent_consul *k;
    if (isempty(cf.address))
        return 0;
    if (!(k = a->consul = calloc(1, sizeof(*k))) || !(k->consul = consul_new(a->loop, &cf)))
        return -ENOMEM;
    if (a->server && !isempty(a->config->consul.follow_keys))
        k->keys = agent_keys_new(a, k->consul);
    if (!a->config->consul.auto_advertise)
        return 0;
    k->sync = consul_sync_new(
        a->loop, &(struct consul_sync_options){.consul = k->consul, .is_quiet = a->client});
    if (!k->sync)
        return -ENOMEM;
    advertise_all(a);
    consul_sync_start(k->sync);
    return 0;
}

void agent_consul_leave(struct agent *a, void (*left)(void *agent))
{
    if (a->consul && a->consul->sync)
        consul_deregister_all(a->consul->sync, left, a);
    else
        left(a);
}

void agent_consul_stop(struct agent *a)
{
    struct agent_consul *k = a->consul;
    if (!k)
        return;
    agent_keys_stop(k->keys);
    end_search(k);
    k->consul = consul_free(k->consul);
    k->sync = consul_sync_free(k->sync);
    free(k);
    a->consul = NULL;
}
