// SPDX-License-Identifier: Apache-2.0
/* Services by name on this machine. An agent whose address somebody else has goes on without. */
#include <net/if.h>

#include "base/log.h"
#include "client/names/names.h"
#include "client/node/client_internal.h"
#include "helper/address.h"
#include "systemd/resolved.h"

#define DNS_PORT 53

/* ---- systemd-resolved, which sends the domain here by the link of the bridge ---- */

struct routing {
    struct env_work work;
    int link, r;
    const char *server, *domain; /* the configuration's */
    struct err err;
};

static void run_routing(struct env_work *w)
{
    struct routing *x = container_of(w, struct routing, work);
    if (x->link)
        x->r = resolved_route(x->link, x->server, x->domain, &x->err);
    else
        x->r = resolved_is_there() ? 0 : err_set(&x->err, -ENOENT, "there is no systemd-resolved");
}

static void on_routed(struct env_work *w, struct client_env *env)
{
    struct routing *x = container_of(w, struct routing, work);
    struct client *c = env ? container_of(env, struct client, env) : NULL;
    if (c && !x->link && x->r == 0)
        client_make_bridge(c);
    if (c && x->link)
        c->names_routed = x->r == 0;
    if (c && x->r < 0)
        log_info("client", "names below \"%s\" are known at %s only: %s", x->domain, x->server,
                 x->err.text);
    free(x);
}

/* link 0: there is none yet, and systemd-resolved may want one. */
static void route(struct client *c, int link)
{
    struct routing *x = calloc(1, sizeof(*x));
    if (!x)
        return;
    *x = (struct routing){.work = {.run = run_routing, .done = on_routed, .own_thread = true},
                          .link = link,
                          .server = c->env.config.names_address,
                          .domain = c->env.config.names_domain};
    c->names_link = link;
    c->names_asked = true;
    env_work_queue(&c->env, &x->work);
}

/* ---- the responder ---- */

/* Tasks with a network of their own do not reach that on the loopback. */
static void listen_on_bridge(struct client *c)
{
    struct err err = {0};
    struct subnet subnet;
    struct address at;
    const struct helper_bridge *b = &c->env.config.bridge;
    if (c->env.name_server || subnet_parse(b->subnet, b->subnet6, &subnet, &err) < 0)
        return;
    subnet_gateway(&subnet, &at);
    if (names_listen(c->names, at.ip, DNS_PORT, true, &err) < 0)
        log_info("client", "tasks on bridge %s ask the machine's name servers: %s", b->name,
                 err.text);
    else
        c->env.name_server = arena_strdup(c->arena, at.ip);
}

static void on_bridge(struct client *c)
{
    int link = (int)if_nametoindex(nonull(c->env.config.bridge.name));
    listen_on_bridge(c);
    if (c->env.config.host.systemd && (link ? link != c->names_link : !c->names_asked))
        route(c, link);
}

void client_names_start(struct client *c)
{
    const struct client_config *cf = &c->env.config;
    const struct names_options o = {.env = &c->env,
                                    .watches = c->watches,
                                    .domain = cf->names_domain,
                                    .upstream = "/etc/resolv.conf"};
    struct err err = {0};
    if (isempty(cf->names_address) || isempty(cf->names_domain))
        return;
    c->names = names_new(&o);
    if (!c->names || names_listen(c->names, cf->names_address, DNS_PORT, false, &err) < 0) {
        log_warn("client", "services have no names on this machine: %s",
                 *err.text ? err.text : "out of memory");
        c->names = names_free(c->names);
    }
    if (!c->names)
        return;
    c->networks.bridge_cb = on_bridge;
    if (c->networks.possible)
        on_bridge(c);
}

void client_names_end(struct client *c)
{
    struct err err;
    if (c->names_routed && resolved_forget(c->names_link, &err) < 0)
        log_debug("client", "%s", err.text);
    c->names_routed = false;
    c->networks.bridge_cb = NULL;
    c->names = names_free(c->names);
}
