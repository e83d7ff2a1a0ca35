// SPDX-License-Identifier: Apache-2.0
/* Decides where the DNS responder listens, and routes its domain in systemd-resolved. All of that
 * stays in place when the agent stops. */
#include <limits.h>
#include <net/if.h>
#include <stdio.h>

#include "base/log.h"
#include "client/names/names.h"
#include "client/node/client_internal.h"
#include "helper/address.h"
#include "systemd/resolved.h"

enum { ROUTING_POLL_MS = 3000 };

static bool has_names(const struct client_config *cf)
{
    return !isempty(cf->names_address) && !isempty(cf->names_domain) &&
           !streq(cf->names_domain, ".") && !isempty(cf->dns_responder);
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
        (void)resolved_forget(x->link, &x->err);
    else if (x->link)
        x->r = resolved_route(x->link, x->server, x->domain, x->is_repeated, &x->err);
    else
        x->r = resolved_is_there() ? 0 : err_set(&x->err, -ENOENT, "there is no systemd-resolved");
}

static void repeat_routing(void *client);

static void on_routed(struct env_work *w, struct client_env *env)
{
    struct routing *x = container_of(w, struct routing, work);
    struct client *c = env ? container_of(env, struct client, env) : NULL;
    if (c && !x->link && x->r == 0)
        client_make_bridge(c);
    if (c && x->r < 0 && x->r != c->names.routing_result)
        log_at(x->r == -ENOENT ? LOGL_INFO : LOGL_WARN, "client",
               "names below \"%s\" are known at %s only: %s", x->domain, x->server, x->err.text);
    if (c) {
        c->names.routing_result = x->r;
        c->names.is_removing_route &= x->server != NULL;
    }
    if (c && env->stopping)
        client_soon(c, NULL);
    else if (c && c->names.routing && x->link && x->server && (x->r != -ENOENT || x->is_repeated))
        env_timer_start(c->names.routing, repeat_routing, ROUTING_POLL_MS);
    free(x);
}

/* With `link` 0 there is no bridge yet, and this only checks whether systemd-resolved runs. */
static void route(struct client *c, int link, const char *server, bool is_repeated)
{
    struct routing *x = calloc(1, sizeof(*x));
    if (!x)
        return;
    *x = (struct routing){.work = {.run = run_routing, .done = on_routed, .own_thread = true},
                          .link = link,
                          .is_repeated = is_repeated,
                          .server = server,
                          .domain = c->env.config.names_domain};
    c->names.link = link;
    c->names.has_asked_resolved = true;
    c->names.is_removing_route |= !server;
    env_work_queue(&c->env, &x->work);
}

static void repeat_routing(void *client)
{
    struct client *c = client;
    if (!c->env.stopping)
        route(c, c->names.link, c->env.config.names_address, true);
}

static void on_bridge(struct client *c)
{
    int link = (int)if_nametoindex(nonull(c->env.config.bridge.name));
    if (c->env.config.host.systemd && (link ? link != c->names.link : !c->names.has_asked_resolved))
        route(c, link, c->env.config.names_address, false);
}

static void remove_route(struct client *c)
{
    const int link = (int)if_nametoindex(c->env.config.bridge.name);
    if (link)
        route(c, link, NULL, false);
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
    return is_redirected(&c->env.config, address) && !c->names.binds_port_53 ? DNS_REDIRECT_PORT
                                                                             : DNS_PORT;
}

/* Running tasks have the bridge's address in their resolv.conf, even if DNS is disabled by now. */
static bool serves_bridge(const struct client *c)
{
    return has_names(&c->env.config) || (c->names.was_there && c->networks.were_in_use);
}

static const char *host_address(const struct client_config *cf)
{
    return has_names(cf) && !streq(cf->names_address, bridge_address(cf).ip) ? cf->names_address
                                                                             : "";
}

/* An earlier redirection may still exist when port 53 is bound, so both ports are served then. */
static void configure(struct client *c)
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
    names_configure(c->names.responder, &(struct objs){items, n});
}

/* ---- the redirection of port 53 ---- */

static void set_redirected(struct client *c, bool is_in_place)
{
    const bool has_changed = c->names.binds_port_53 == is_in_place;
    c->names.binds_port_53 = !is_in_place;
    if (has_changed && c->names.responder)
        configure(c);
}

static void on_redirected(struct client_env *env, struct network_ask *ask)
{
    if (ask->error < 0 && ask->q.dns_addresses.n)
        log_warn("client", "the DNS responder takes port 53, which cannot be redirected: %s",
                 ask->err.text);
    set_redirected(container_of(env, struct client, env), ask->error == 0);
}

static void request_redirection(struct client *c, bool is_wanted)
{
    const struct client_config *cf = &c->env.config;
    const struct address bridge = bridge_address(cf);
    const char *const addresses[] = {bridge.ip, host_address(cf)};
    struct network_ask *ask = network_ask_new(&c->env, c, on_redirected);
    if (!ask)
        return;
    ask->q.verb = HELPER_DNS;
    ask->q.dns_port = DNS_REDIRECT_PORT;
    for (size_t i = 0; is_wanted && i < ARRAY_LEN(addresses); i++)
        if (*addresses[i] && is_redirected(cf, addresses[i]))
            (void)strs_add(ask->a, &ask->q.dns_addresses, arena_strdup(ask->a, addresses[i]));
    network_ask_send(&c->env, ask);
}

/* ---- start and stop ---- */

static void on_responder_stopped(void *client, int r unused_arg, const struct err *err unused_arg)
{
    struct client *c = client;
    c->names.is_stopping = false;
    client_soon(c, NULL);
}

static void remove_responder(void *client)
{
    struct client *c = client;
    client_names_end(c);
    request_redirection(c, false);
    remove_route(c);
    c->names.is_stopping =
        units_stop(c->env.units, NAMES_SOCKET_UNIT, on_responder_stopped, c) == 0;
}

/* An agent that the responder has refused must not change the machine's redirection or routes. */
static void claim_machine(struct client *c)
{
    const struct names *responder = c->names.responder;
    if (!responder || !c->names.has_helper || c->env.stopping ||
        (c->names.was_there && !names_is_connected(responder)))
        return;
    if (!serves_bridge(c)) {
        c->names.has_helper = false;
        env_timer_start(c->names.removal, remove_responder, 0);
        return;
    }
    request_redirection(c, true);
    if (!has_names(&c->env.config)) {
        remove_route(c);
        return;
    }
    c->networks.bridge_cb = on_bridge;
    if (c->networks.possible)
        on_bridge(c);
}

static void on_helper(struct client *c, bool is_there)
{
    c->names.has_helper = is_there;
    if (is_there)
        claim_machine(c);
    else
        set_redirected(c, false);
}

static void on_listening(struct client_env *env, const struct objs *endpoints)
{
    struct client *c = container_of(env, struct client, env);
    *env->name_server = '\0';
    if (endpoints)
        claim_machine(c);
    for (size_t i = 0; endpoints && i < endpoints->n; i++) {
        const struct dns_endpoint *e = endpoints->items[i];
        if (e->port != port_of(c, e->address))
            continue;
        if (!isempty(e->error))
            log_warn("client", "services have no DNS names %s: %s",
                     e->forwards ? "on the bridge" : "on this machine", e->error);
        else if (e->forwards && has_names(&env->config))
            memcpy(env->name_server, bridge_address(&env->config).ip, sizeof(env->name_server));
    }
}

/* If DNS is disabled, this connects only to remove the responder of an earlier configuration. */
void client_names_start(struct client *c)
{
    const struct client_config *cf = &c->env.config;
    const struct names_options o = {.env = &c->env,
                                    .watches = c->watches,
                                    .as_child = !runs_as_service(cf),
                                    .listening = on_listening};
    char socket[PATH_MAX];
    if (isempty(cf->dns_responder)) {
        if (!isempty(cf->names_address) && !isempty(cf->names_domain))
            log_warn("client", "services have no DNS names here: nomad-dns is not installed");
        return;
    }
    if (streq(nonull(cf->names_domain), "."))
        log_warn("client",
                 "services have no DNS names here: client.names_domain is the root domain");
    snprintf(socket, sizeof(socket), "%s/" DNS_CONTROL_SOCKET, cf->run_dir);
    c->names.was_there = !o.as_child && access(socket, F_OK) == 0;
    if ((!has_names(cf) && !c->names.was_there) ||
        !(c->names.removal = env_timer_new(&c->env, c)) ||
        !(c->names.routing = env_timer_new(&c->env, c)) || !(c->names.responder = names_new(&o)))
        return;
    c->networks.helper_cb = on_helper;
    configure(c);
    /* The first tasks may start before the responder has confirmed its addresses. */
    if (has_names(cf))
        memcpy(c->env.name_server, bridge_address(cf).ip, sizeof(c->env.name_server));
}

/* A development agent that was killed has left its responder. One from the package stays,
 * because the tasks of a stopped agent may query it. */
static bool is_abandoned(const struct client *c)
{
    return names_is_connected(c->names.responder) &&
           access("/run/systemd/transient/" NAMES_SOCKET_UNIT, F_OK) == 0;
}

bool client_names_stop(struct client *c, bool has_servers)
{
    /* Without the agent, nobody would notice that the fallback servers are needed. */
    if (c->names.routing_result == RESOLVED_HAS_FALLBACK && !c->names.is_removing_route)
        remove_route(c);
    if (!c->env.config.dev)
        return (c->names.responder && has_servers && names_hand_over(c->names.responder)) ||
               c->names.is_removing_route;
    if (c->names.responder && runs_as_service(&c->env.config) &&
        (!c->names.was_there || is_abandoned(c)))
        remove_responder(c);
    return c->names.is_stopping || !list_empty(&c->env.works);
}

void client_names_end(struct client *c)
{
    c->networks.bridge_cb = NULL;
    c->names.removal = env_timer_free(c->names.removal);
    c->names.routing = env_timer_free(c->names.routing);
    c->names.responder = names_free(c->names.responder);
}
