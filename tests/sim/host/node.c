// SPDX-License-Identifier: Apache-2.0
/* Replaces the parts of client/node that use the network, the hardware and the drivers. */
#include "client/node/client_calls.h"
#include "client/node/client_devices.h"
#include "client/node/client_drivers.h"
#include "client/node/client_identity.h"
#include "client/node/client_internal.h"
#include "client/node/client_node.h"
#include "client/node/client_restore.h"
#include "tests/sim/host/box.h"
#include "tests/sim/server/world.h"

/* ---- client_calls.c ---- */

struct client_calls {
    struct list pending;
};

bool client_calls_new(struct client *c)
{
    c->calls = arena_new_of(c->arena, struct client_calls);
    list_init(&c->calls->pending);
    return true;
}

struct pending {
    struct list node; /* client.calls */
    struct box *b;
    struct client *c; /* NULL if the call was dropped. */
    const struct rpc_call *call;
    client_call_cb cb;
    void *user;
};

struct rpc_call *client_call_new(struct client *c, const char *method)
{
    struct rpc_call *call = world_call(method);
    rpc_common_of(call)->auth_token = arena_strdup(call->arena, UUID_Z(&c->facts.secret_id));
    return call;
}

static void response_cb(struct rpc_call *call)
{
    struct pending *p = call->ctx;
    list_del(&p->node);
    if (p->b->ops->responded)
        p->b->ops->responded(p->b, call, p->c);
    if (p->c) {
        box_enter(p->b);
        p->cb(p->c, call, p->user);
    }
    rpc_call_free(call);
    free(p);
}

void client_call_send(struct client *c, struct rpc_call *call, client_call_cb cb, void *user)
{
    struct pending *p = malloc(sizeof(*p));
    *p = (struct pending){.b = box_current(), .c = c, .call = call, .cb = cb, .user = user};
    list_add_tail(&c->calls->pending, &p->node);
    call->ctx = p;
    call->done = response_cb;
    p->b->ops->send(p->b, call);
}

/* NULL stands for all calls. */
static void drop_calls(struct client *c, const struct rpc_call *call)
{
    list_for_each_safe (it, &c->calls->pending) {
        struct pending *p = list_item(it, struct pending, node);
        if (call && p->call != call)
            continue;
        p->c = NULL;
        list_del(&p->node);
    }
}

void client_call_drop(struct rpc_call *call)
{
    drop_calls(box_current()->client, call);
}

void client_calls_drop(struct client *c)
{
    drop_calls(c, NULL);
}

/* ---- identity, hardware and drivers ---- */

int client_load_identity(struct client *c, struct err *err)
{
    box_current()->client = c;
    c->env.node_id = box_current()->host->id;
    c->facts.secret_id = box_current()->host->secret;
    return 0;
}

void client_save_identity(struct client *c unused_arg)
{
}

int client_node_build(struct client *c, struct err *err)
{
    struct box *b = box_current();
    struct node *n = host_describe(c->arena, b->host);
    n->http_addr = "host:4646";
    if (b->ops->describe)
        b->ops->describe(b, c->arena, n);
    c->env.node = n;
    return client_devices_set(c, n->resources->devices);
}

void client_look(struct client *c)
{
}

bool node_is_news(const struct node *reported, const struct node *now)
{
    return false;
}

int client_node_legacy(struct arena *a, struct node *n)
{
    return 0;
}

void client_fingerprint_drivers(struct client *c)
{
    struct err err = {0};
    c->facts.drivers_known = true;
    if (client_restore(c, &err) < 0)
        world_fail(box_current()->host->w, "an agent cannot begin: %s", err.text);
}

bool client_node_new(struct client *c)
{
    return true;
}

void client_node_free(struct client *c)
{
}

bool client_drivers_new(struct client *c)
{
    return true;
}

void client_drivers_free(struct client *c)
{
}
