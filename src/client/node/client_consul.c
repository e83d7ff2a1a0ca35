// SPDX-License-Identifier: Apache-2.0
/* The provider "consul": it keeps this node's services registered with the local Consul agent. */
#include <errno.h>

#include "base/log.h"
#include "client/node/client_consul.h"
#include "consul/service.h"
#include "consul/sync.h"

struct client_consul {
    struct service_provider provider;
    struct client *c;
    struct consul_sync *manager;
    void (*reprobe)(struct client *c);
    bool is_present;   /* False on a node that has never had Consul. */
    struct err outage; /* The state of the Consul agent as last reported to the allocations. */
};

static struct client_consul *consul_of(const struct service_provider *p)
{
    return container_of(p, struct client_consul, provider);
}

static void put_service(struct service_provider *p, struct alloc_runner *ar,
                        const struct service_entry *e)
{
    cleanup_buf struct buf body = {0};
    if (checks_consul_body(ar, e->is, &body) < 0 ||
        consul_register(consul_of(p)->manager, e->is->id, buf_str(&body)) < 0)
        log_error("client", "service %s is not updated: %s", e->is->id, strerror(ENOMEM));
}

static void drop_service(struct service_provider *p, struct alloc_runner *ar unused_arg,
                         const char *id)
{
    consul_deregister(consul_of(p)->manager, id);
}

static enum service_state registration_state(const struct service_provider *p, const char *id,
                                             const char **ret_error)
{
    const struct client_consul *k = consul_of(p);
    const char *error = consul_service_error(k->manager, id);
    if (!k->is_present || consul_has_service(k->manager, id))
        return SERVICE_REGISTERED;
    if (consul_poll_error(k->manager)) {
        *ret_error = k->outage.text;
        return SERVICE_UNREACHABLE;
    }
    *ret_error = error;
    return error ? SERVICE_REFUSED : SERVICE_PENDING;
}

static struct alloc_runner *owner_of(const struct client_consul *k, const char *id)
{
    struct uuid alloc;
    const char *text = id + strlen(CONSUL_TASK_PREFIX);
    return uuid_parse(str_n(text, strnlen(text, UUID_TEXT_LEN)), &alloc) == 0
               ? client_find(k->c, &alloc)
               : NULL;
}

static bool is_held(void *user, const char *id)
{
    const struct alloc_runner *ar = owner_of(user, id);
    return ar && services_are_unknown(ar);
}

static void responded_cb(void *user, const char *id)
{
    struct client_consul *k = user;
    struct alloc_runner *ar = owner_of(k, id);
    if (!ar)
        return;
    if (consul_has_service(k->manager, id))
        checks_consul_registered(ar, id);
    client_schedule(k->c, ar);
}

static void polled_cb(void *user)
{
    struct client_consul *k = user;
    const char *error = consul_poll_error(k->manager);
    struct err outage;
    err_set(&outage, 0, "%s%s", error ? "Consul is unavailable: " : "", nonull(error));
    if (!streq(outage.text, k->outage.text)) {
        k->outage = outage;
        k->reprobe(k->c);
        allocs_wake_services(&k->c->allocs);
    }
    checks_consul_polled(k->c->checks);
}

int client_consul_create(struct client *c, void (*reprobe)(struct client *c))
{
    if (isempty(c->env.config.consul.address))
        return 0;
    struct client_consul *k = c->consul = calloc(1, sizeof(*k));
    if (!k || !(c->env.consul = consul_new(c->env.loop, &c->env.config.consul)))
        return -ENOMEM;
    k->c = c;
    k->reprobe = reprobe;
    k->provider = (struct service_provider){"consul", put_service, drop_service, registration_state,
                                            .delays_health = true};
    k->manager =
        consul_sync_new(c->env.loop, &(struct consul_sync_options){.consul = c->env.consul,
                                                                   .prefix = CONSUL_TASK_PREFIX,
                                                                   .is_held = is_held,
                                                                   .polled = polled_cb,
                                                                   .responded = responded_cb,
                                                                   .user = k,
                                                                   .is_quiet = true});
    c->providers.all[1] = &k->provider;
    return k->manager ? 0 : -ENOMEM;
}

void client_consul_set_present(struct client *c, bool is_present)
{
    if (c->consul->is_present != is_present)
        allocs_wake_services(&c->allocs);
    c->consul->is_present = is_present;
    checks_use_consul(c->checks, c->consul->manager, is_present);
}

void client_consul_pass_done(struct client *c)
{
    if (c->consul && c->allocs.units_known)
        consul_sync_start(c->consul->manager);
}

void client_consul_free(struct client *c)
{
    c->env.consul = consul_free(c->env.consul); /* Its requests refer to the manager. */
    if (c->consul)
        consul_sync_free(c->consul->manager);
    free(take_ptr(c->consul));
}
