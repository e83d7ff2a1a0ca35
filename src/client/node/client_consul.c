// SPDX-License-Identifier: Apache-2.0
/* The Consul agent of this machine: what the node says of it. */
#include "base/log.h"
#include "client/node/client_internal.h"
#include "consul/keep.h"
#include "consul/service.h"
#include "model/json.h"

#define LOOK_MS 15000

/* ---- attributes ---- */

static void on_look(void *user);

/* Their texts stay until the next ones: the node has copies. */
static void set_attributes(struct client *c, struct arena *a, const struct smap *m)
{
    bool same = m->n == c->consul_attributes.n;
    for (size_t i = 0; same && i < m->n; i++)
        same = streq(m->items[i].value, smap_get(&c->consul_attributes, m->items[i].key));
    if (same) {
        arena_free(a);
        return;
    }
    arena_free(c->consul_arena);
    c->consul_arena = a;
    c->consul_attributes = *m;
    client_look(c);
}

static void on_self(void *user, int status, struct str body)
{
    struct client *c = user;
    struct arena *a = arena_new(0);
    struct smap found = {0};
    struct val self;
    struct err err;
    env_timer_start(c->consul_timer, on_look, LOOK_MS);
    if (a && status == 200 && val_from_json(a, body, &self, &err) == 0 &&
        consul_attributes(a, self, &found) < 0)
        found = (struct smap){0};
    set_attributes(c, a, &found);
}

static void on_look(void *user)
{
    struct client *c = user;
    if (consul_ask(c->consul, "GET", "/v1/agent/self", (struct str){0}, on_self, c) < 0)
        env_timer_start(c->consul_timer, on_look, LOOK_MS);
}

static void on_looked(void *user)
{
    struct client *c = user;
    if (consul_is_there(c->keeper) != (c->consul_attributes.n > 0))
        env_timer_start(c->consul_timer, on_look, 0);
    checks_consul_looked(c->checks, &c->allocs);
}

/* ---- life ---- */

void client_consul_start(struct client *c)
{
    const struct client_config *cf = &c->env.config;
    if (isempty(cf->consul.address))
        return;
    c->consul = consul_new(c->env.loop, &cf->consul);
    c->consul_timer = env_timer_new(&c->env, c);
    c->keeper =
        !c->consul ? NULL
                   : consul_keeper_new(c->env.loop,
                                       &(struct consul_keeper_options){.consul = c->consul,
                                                                       .prefix = CONSUL_TASK_PREFIX,
                                                                       .looked = on_looked,
                                                                       .user = c});
    if (!c->consul || !c->consul_timer || !c->keeper) {
        log_warn("client", "services are not registered with Consul: out of memory");
        client_consul_end(c);
        return;
    }
    c->env.consul = c->consul;
    checks_use_consul(c->checks, c->keeper);
    env_timer_start(c->consul_timer, on_look, 0);
}

void client_consul_end(struct client *c)
{
    c->env.consul = NULL;
    c->consul = consul_free(c->consul); /* first: its calls are the keeper's */
    c->keeper = consul_keeper_free(c->keeper);
    c->consul_timer = env_timer_free(c->consul_timer);
    arena_free(c->consul_arena);
    c->consul_arena = NULL;
    c->consul_attributes = (struct smap){0};
}
