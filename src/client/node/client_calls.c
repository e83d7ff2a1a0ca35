// SPDX-License-Identifier: Apache-2.0
#include "client/node/client_calls.h"
#include "client/node/client_route.h"

struct client_calls {
    struct list pending;
};

bool client_calls_new(struct client *c)
{
    struct client_calls *self = c->calls = arena_new_of(c->arena, struct client_calls);
    if (self)
        list_init(&self->pending);
    return self;
}

struct pending {
    struct list node;
    struct client *c; /* NULL: the client is gone */
    struct rpc_table *rpc;
    struct rpc_call *call;
    client_call_cb cb;
    void *user;
};

static void deliver(void *arg)
{
    struct pending *p = arg;
    struct client *c = p->c;
    list_del(&p->node);
    if (c) {
        client_route_responded(c, p->call);
        p->cb(c, p->call, p->user);
    }
    rpc_call_free(p->call);
}

/* Perhaps on another thread, perhaps inside rpc_invoke(): always take the way over the loop. */
static void on_done(struct rpc_call *call)
{
    struct pending *p = call->ctx;
    if (rpc_post_for(p->rpc, call, deliver, p) < 0)
        deliver(p);
}

struct rpc_call *client_call_new(struct client *c, const char *method)
{
    struct rpc_call *call = rpc_call_new(c->rpc, method);
    if (!call || !(call->ctx = arena_new_of(call->arena, struct pending)))
        return rpc_call_free(call);
    struct rpc_common *common = rpc_common_of(call);
    common->region = arena_strdup(call->arena, c->env.config.region); /* outlives the client */
    common->auth_token = arena_strdup(call->arena, credentials_to_call(c->credentials));
    return call;
}

void client_call_send(struct client *c, struct rpc_call *call, client_call_cb cb, void *user)
{
    struct pending *p = call->ctx;
    *p = (struct pending){.c = c, .rpc = c->rpc, .call = call, .cb = cb, .user = user};
    list_add_tail(&c->calls->pending, &p->node);
    call->done = on_done;
    client_route_sent(c, call);
    /* Thousands of watches can be due at once, and the server may be in this process. */
    if (call->method->flags & RPC_BLOCKING)
        rpc_invoke_later(c->rpc, call);
    else
        rpc_invoke(c->rpc, call);
}

void client_call_drop(struct rpc_call *call)
{
    struct pending *p = call->ctx;
    p->c = NULL;
    list_del(&p->node);
    rpc_cancel(call);
}

void client_calls_drop(struct client *c)
{
    list_for_each_safe (it, &c->calls->pending)
        client_call_drop(list_item(it, struct pending, node)->call);
}
