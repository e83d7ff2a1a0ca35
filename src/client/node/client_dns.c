// SPDX-License-Identifier: Apache-2.0
/* Decides where the DNS responder listens, and routes its domain in systemd-resolved. All of that
 * stays in place when the agent stops. */
#include <limits.h>
#include <net/if.h>
#include <stdio.h>

#include "base/log.h"
#include "client/dns/manager.h"
#include "client/node/client_dns.h"
#include "client/node/client_networks.h"
#include "helper/address.h"
#include "systemd/resolved.h"

struct client_dns {
    int link; /* The interface that was last configured in systemd-resolved, or 0. */
    /* The agent has checked whether systemd-resolved runs, and so needs the bridge. */
    bool has_asked_resolved;
    bool binds_port_53; /* The queries could not be redirected. */
    int routing_result; /* The last result of resolved_route(). */
    struct client_timer *removal, *routing;
    bool was_there; /* Another agent has started the responder, and may still be using it. */
    bool has_helper, is_stopping, is_removing_route;
};

bool client_dns_new(struct client *c)
{
    return (c->dns = arena_new_of(c->arena, struct client_dns));
}

enum { ROUTING_POLL_MS = 3000 };

static bool dns_is_enabled(const struct client_config *cf)
{
    return !isempty(cf->settings->names_address) && !isempty(cf->settings->names_domain) &&
           !streq(cf->settings->names_domain, ".") && !isempty(cf->dns_responder);
}

/* ---- systemd-resolved, which routes the domain through the bridge's interface ---- */

struct routing {
    struct env_work work;
    int link, r;
    bool is_repeated;
    const char *server, *domain; /* From the configuration. A NULL server removes the route. */
    struct err err;
};

static void run_routing(struct env_work *w)
{
    struct routing *x = container_of(w, struct routing, work);
    if (!x->server)
        (void)resolved_revert_link(x->link, &x->err);
    else if (x->link)
        x->r = resolved_route(x->link, x->server, x->domain, x->is_repeated, &x->err);
    else
        x->r =
            resolved_is_running() ? 0 : err_set(&x->err, -ENOENT, "there is no systemd-resolved");
}

static void repeat_routing(void *client);

static void on_routed(struct env_work *w, struct client_env *env)
{
    struct routing *x = container_of(w, struct routing, work);
    struct client *c = env ? container_of(env, struct client, env) : NULL;
    if (c && !x->link && x->r == 0)
        client_make_bridge(c);
    if (c && x->r < 0 && x->r != c->dns->routing_result)
        log_at(x->r == -ENOENT ? LOGL_INFO : LOGL_WARN, "client",
               "names below \"%s\" are known at %s only: %s", x->domain, x->server, x->err.text);
    if (c) {
        c->dns->routing_result = x->r;
        c->dns->is_removing_route &= x->server != NULL;
    }
    if (c && env->stopping)
        client_schedule(c, NULL);
    else if (c && c->dns->routing && x->link && x->server && (x->r != -ENOENT || x->is_repeated))
        env_timer_start(c->dns->routing, repeat_routing, ROUTING_POLL_MS);
    free(x);
}

/* With `link` 0 there is no bridge yet, and this only checks whether systemd-resolved runs. */
static void queue_routing(struct client *c, int link, const char *server, bool is_repeated)
{
    struct routing *x = calloc(1, sizeof(*x));
    if (!x)
        return;
    *x = (struct routing){.work = {.run = run_routing, .done = on_routed, .own_thread = true},
                          .link = link,
                          .is_repeated = is_repeated,
                          .server = server,
                          .domain = c->env.config.settings->names_domain};
    c->dns->link = link;
    c->dns->has_asked_resolved = true;
    c->dns->is_removing_route |= !server;
    env_work_queue(&c->env, &x->work);
}

static void repeat_routing(void *client)
{
    struct client *c = client;
    if (!c->env.stopping)
        queue_routing(c, c->dns->link, c->env.config.settings->names_address, true);
}

static void on_bridge(struct client *c)
{
    int link = (int)if_nametoindex(nonull(c->env.config.bridge.name));
    if (c->env.config.host.systemd && (link ? link != c->dns->link : !c->dns->has_asked_resolved))
        queue_routing(c, link, c->env.config.settings->names_address, false);
}

static void remove_route(struct client *c)
{
    const int link = (int)if_nametoindex(c->env.config.bridge.name);
    if (link)
        queue_routing(c, link, NULL, false);
}

/* ---- the responder's addresses ---- */

static bool runs_as_service(const struct client_config *cf)
{
    return cf->host.systemd && cf->host.is_root && !isempty(cf->bridge.name);
}

/* Returns the address at which tasks on the bridge reach the responder, or an empty one. */
static struct address bridge_address(const struct client_config *cf)
{
    struct subnet subnet;
    struct address at = {0};
    if (runs_as_service(cf) && subnet_parse(cf->bridge.subnet, NULL, &subnet, NULL) == 0)
        subnet_gateway(&subnet, &at);
    return at;
}

/* A redirection would take the queries of another program at an address that is commonly used. */
static bool is_redirected(const struct client_config *cf, const char *address)
{
    return runs_as_service(cf) && (streq(address, bridge_address(cf).ip) ||
                                   (has_prefix(address, "127.") &&
                                    !list_has("127.0.0.1, 127.0.0.53, 127.0.0.54", address)));
}

static int64_t port_of(const struct client *c, const char *address)
{
    return is_redirected(&c->env.config, address) && !c->dns->binds_port_53 ? DNS_REDIRECT_PORT
                                                                            : DNS_PORT;
}

/* Running tasks have the bridge's address in their resolv.conf, even if DNS is disabled by now. */
static bool serves_bridge(const struct client *c)
{
    return dns_is_enabled(&c->env.config) || (c->dns->was_there && c->facts.bridge_was_in_use);
}

static const char *host_address(const struct client_config *cf)
{
    return dns_is_enabled(cf) && !streq(cf->settings->names_address, bridge_address(cf).ip)
               ? cf->settings->names_address
               : "";
}

/* An earlier redirection may still exist when port 53 is bound, so both ports are served then. */
static void configure_responder(struct client *c)
{
    const struct client_config *cf = &c->env.config;
    const struct address bridge = bridge_address(cf);
    const char *const addresses[] = {bridge.ip, host_address(cf)};
    struct dns_endpoint all[2 * ARRAY_LEN(addresses)];
    void *items[ARRAY_LEN(all)];
    size_t n = 0;
    for (size_t i = 0; serves_bridge(c) && i < ARRAY_LEN(addresses); i++) {
        if (*addresses[i] && is_redirected(cf, addresses[i]))
            all[n++] = (struct dns_endpoint){addresses[i], DNS_REDIRECT_PORT, .forwards = i == 0};
        if (*addresses[i] && port_of(c, addresses[i]) == DNS_PORT)
            all[n++] = (struct dns_endpoint){addresses[i], DNS_PORT, .forwards = i == 0};
    }
    for (size_t i = 0; i < n; i++)
        items[i] = &all[i];
    dns_manager_configure(c->responder, &(struct objs){items, n});
}

/* ---- the redirection of port 53 ---- */

static void set_redirected(struct client *c, bool is_in_place)
{
    const bool has_changed = c->dns->binds_port_53 == is_in_place;
    c->dns->binds_port_53 = !is_in_place;
    if (has_changed && c->responder)
        configure_responder(c);
}

static void on_redirected(struct client_env *env, struct helper_op *op)
{
    if (op->error < 0 && op->q.dns_addresses.n)
        log_warn("client", "the DNS responder takes port 53, which cannot be redirected: %s",
                 op->err.text);
    set_redirected(container_of(env, struct client, env), op->error == 0);
}

static void request_redirection(struct client *c, bool is_wanted)
{
    const struct client_config *cf = &c->env.config;
    const struct address bridge = bridge_address(cf);
    const char *const addresses[] = {bridge.ip, host_address(cf)};
    struct helper_op *op = helper_op_new(&c->env, c, on_redirected);
    if (!op)
        return;
    op->q.verb = HELPER_DNS;
    op->q.dns_port = DNS_REDIRECT_PORT;
    for (size_t i = 0; is_wanted && i < ARRAY_LEN(addresses); i++)
        if (*addresses[i] && is_redirected(cf, addresses[i]))
            (void)strs_add(op->a, &op->q.dns_addresses, arena_strdup(op->a, addresses[i]));
    helper_op_send(&c->env, op);
}

/* ---- start and stop ---- */

static void on_responder_stopped(void *client, int r unused_arg, const struct err *err unused_arg)
{
    struct client *c = client;
    c->dns->is_stopping = false;
    client_schedule(c, NULL);
}

static void remove_responder(void *client)
{
    struct client *c = client;
    client_dns_end(c);
    request_redirection(c, false);
    remove_route(c);
    c->dns->is_stopping = units_stop(c->env.units, DNS_SOCKET_UNIT, on_responder_stopped, c) == 0;
}

/* An agent that the responder has refused must not change the machine's redirection or routes. */
static void configure_host(struct client *c)
{
    const struct dns_manager *responder = c->responder;
    if (!responder || !c->dns->has_helper || c->env.stopping ||
        (c->dns->was_there && !dns_manager_is_connected(responder)))
        return;
    if (!serves_bridge(c)) {
        c->dns->has_helper = false;
        env_timer_start(c->dns->removal, remove_responder, 0);
        return;
    }
    request_redirection(c, true);
    if (!dns_is_enabled(&c->env.config)) {
        remove_route(c);
        return;
    }
    client_networks_on_bridge(c, on_bridge);
    if (c->facts.supports_bridge)
        on_bridge(c);
}

static void on_helper(struct client *c, bool is_there)
{
    c->dns->has_helper = is_there;
    if (is_there)
        configure_host(c);
    else
        set_redirected(c, false);
}

static void on_listening(struct client_env *env, const struct objs *endpoints)
{
    struct client *c = container_of(env, struct client, env);
    *env->name_server = '\0';
    if (endpoints)
        configure_host(c);
    for (size_t i = 0; endpoints && i < endpoints->n; i++) {
        const struct dns_endpoint *e = endpoints->items[i];
        if (e->port != port_of(c, e->address))
            continue;
        if (!isempty(e->error))
            log_warn("client", "services have no DNS names %s: %s",
                     e->forwards ? "on the bridge" : "on this machine", e->error);
        else if (e->forwards && dns_is_enabled(&env->config))
            memcpy(env->name_server, bridge_address(&env->config).ip, sizeof(env->name_server));
    }
}

/* If DNS is disabled, this connects only to remove the responder of an earlier configuration. */
void client_dns_start(struct client *c)
{
    const struct client_config *cf = &c->env.config;
    const struct dns_manager_options o = {.env = &c->env,
                                          .watches = c->watches,
                                          .as_child = !runs_as_service(cf),
                                          .listening = on_listening};
    char socket[PATH_MAX];
    if (isempty(cf->dns_responder)) {
        if (!isempty(cf->settings->names_address) && !isempty(cf->settings->names_domain))
            log_warn("client", "services have no DNS names here: nomad-dns is not installed");
        return;
    }
    if (streq(nonull(cf->settings->names_domain), "."))
        log_warn("client",
                 "services have no DNS names here: client.names_domain is the root domain");
    snprintf(socket, sizeof(socket), "%s/" DNS_CONTROL_SOCKET, cf->run_dir);
    c->dns->was_there = !o.as_child && access(socket, F_OK) == 0;
    if ((!dns_is_enabled(cf) && !c->dns->was_there) ||
        !(c->dns->removal = env_timer_new(&c->env, c)) ||
        !(c->dns->routing = env_timer_new(&c->env, c)) || !(c->responder = dns_manager_new(&o)))
        return;
    client_networks_on_helper(c, on_helper);
    configure_responder(c);
    /* The first tasks may start before the responder has confirmed its addresses. */
    if (dns_is_enabled(cf))
        memcpy(c->env.name_server, bridge_address(cf).ip, sizeof(c->env.name_server));
}

/* A development agent that was killed has left its responder. One from the package stays,
 * because the tasks of a stopped agent may query it. */
static bool is_abandoned(const struct client *c)
{
    return dns_manager_is_connected(c->responder) &&
           access("/run/systemd/transient/" DNS_SOCKET_UNIT, F_OK) == 0;
}

bool client_dns_stop(struct client *c, bool has_servers)
{
    /* Without the agent, nobody would notice that the fallback servers are needed. */
    if (c->dns->routing_result == RESOLVED_HAS_FALLBACK && !c->dns->is_removing_route)
        remove_route(c);
    if (!c->env.config.dev)
        return (c->responder && has_servers && dns_manager_hand_over(c->responder)) ||
               c->dns->is_removing_route;
    if (c->responder && runs_as_service(&c->env.config) && (!c->dns->was_there || is_abandoned(c)))
        remove_responder(c);
    return c->dns->is_stopping || !list_empty(&c->env.works);
}

void client_dns_end(struct client *c)
{
    client_networks_on_bridge(c, NULL);
    c->dns->removal = env_timer_free(c->dns->removal);
    c->dns->routing = env_timer_free(c->dns->routing);
    c->responder = dns_manager_free(c->responder);
}
