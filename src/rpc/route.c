// SPDX-License-Identifier: Apache-2.0
#include "rpc/route.h"

#include <errno.h>

#include "base/retry.h"
#include "rpc/envelope.h"
#include "rpc/table.h"

static const struct retry_policy retry_policy = {10 * NSEC_MSEC, 320 * NSEC_MSEC};

struct routed {
    struct list link;
    struct rpc_table *table;
    struct rpc_call *call;
    struct rpc_ask *ask; /* under way */
    uv_timer_t *timer;   /* until the next try */
    char *address;       /* of the server that was asked */
    nsec_t deadline;
    const char *auth_token; /* The caller's own, which a client agent does not get. */
    unsigned failures;
    bool forwarded;     /* the call as it came, while it is with another server */
    bool is_redirected; /* An error then says where the call went. */
    bool at_ours;       /* it is one of this region */
};

static void on_timer_closed(uv_handle_t *h)
{
    free(h);
}

/* Whoever looks at the call here wants to know how it came. */
static void back(struct routed *x)
{
    rpc_common_of(x->call)->forwarded = x->forwarded;
    rpc_common_of(x->call)->auth_token = x->auth_token;
    x->ask = NULL;
}

/* The call is nobody's but its owner's again. */
static struct rpc_call *release(struct routed *x)
{
    struct rpc_call *call = x->call;
    back(x);
    list_del(&x->link);
    if (call->code && x->is_redirected) {
        const struct err why = call->err;
        err_set(&call->err, 0, "%s (the request went to the authoritative region \"%s\")", why.text,
                rpc_common_of(call)->region);
    }
    call->cancel = NULL;
    call->waiter = NULL;
    if (x->timer)
        uv_close((uv_handle_t *)x->timer, on_timer_closed);
    free(x->address);
    free(x);
    return call;
}

static void cancel(struct rpc_call *call)
{
    struct routed *x = call->waiter;
    if (x->ask)
        rpc_ask_cancel(x->ask);
    rpc_fail(release(x), 503, "the caller has left");
}

static void look(struct routed *x);

static void on_timer(uv_timer_t *t)
{
    look(t->data);
}

/* Many callers wait for the same server: none of them comes back at the same moment. */
static void look_later(struct routed *x)
{
    if (now_mono() > x->deadline) {
        if (x->call->code) /* as the last one who was asked said */
            rpc_finish(release(x));
        else
            rpc_fail(release(x), 500, "No cluster leader");
        return;
    }
    uv_timer_start(x->timer, on_timer, retry_delay_ms(&retry_policy, &x->failures), 0);
}

static bool has_no_leader(const struct rpc_call *call)
{
    return call->code >= 500 && rpc_failed_with(call, "No cluster leader");
}

static bool may_repeat(const struct rpc_call *call, int r)
{
    const bool is_read = !(call->method->flags & RPC_WRITE);
    if (r == 0)
        return has_no_leader(call) || (is_read && rpc_failed_with(call, "agent is shutting down"));
    return r == -ENOTCONN || is_read;
}

/* A server of Nomad that knows the method by its other name has done nothing yet. */
static bool wants_other_name(const struct rpc_call *call)
{
    return call->method->server_name && !call->other_name &&
           rpc_failed_with(call, "rpc: can't find ");
}

static void on_answered(void *ctx, int r)
{
    struct routed *x = ctx;
    const struct rpc_router *router = x->table->router;
    back(x);
    if (r == 0 && x->address && wants_other_name(x->call)) {
        x->call->other_name = true;
        look(x);
        return;
    }
    /* One that knows no leader may be cut off from the others. */
    if ((r < 0 || has_no_leader(x->call)) && x->address && router && router->failed)
        router->failed(router->ctx, x->address);
    if (x->address && may_repeat(x->call, r)) {
        look_later(x);
        return;
    }
    if (r == 0 && !x->call->code && x->at_ours && router && router->answered)
        router->answered(router->ctx, x->call);
    rpc_finish(release(x));
}

static void ask(struct routed *x, enum rpc_where where, const struct rpc_target *to)
{
    const struct rpc_router *router = x->table->router;
    struct rpc_wire *w = router->wire;
    struct rpc_common *c = rpc_common_of(x->call);
    free(take_ptr(x->address));
    x->at_ours = where == RPC_SERVER && !to->abroad;
    if (x->at_ours && router->leaves)
        router->leaves(router->ctx, x->call);
    x->forwarded = c->forwarded;
    c->forwarded |= router->forwards && !to->abroad;
    if (where == RPC_PEER || x->call->method->client_name)
        x->call->other_name = where == RPC_PEER && x->call->method->client_name;
    struct rpc_peer *peer = to->peer;
    if (where == RPC_PEER) {
        c->auth_token = to->peer_token;
    } else {
        x->address = strdup(to->address);
        peer = rpc_wire_connect(w, to->address, to->region, x->call);
    }
    const char *kind = where == RPC_PEER ? "node" : "server";
    if (peer && !rpc_peer_has_room(peer, x->call))
        rpc_fail(release(x), 429, "too many requests to the %s are open: try again later", kind);
    else if (peer && rpc_peer_is_backed_up(peer, x->call))
        rpc_fail(release(x), 429,
                 "too much waits to be sent to the %s (the limit is %zu MiB): try again later",
                 kind, RPC_MESSAGE_MAX >> 20);
    else if (!(x->ask = rpc_peer_ask(peer, x->call, on_answered, x)))
        rpc_fail(release(x), 500, "No path to %s", kind);
}

static void look(struct routed *x)
{
    struct rpc_table *table = x->table;
    const struct rpc_router *router = table->router;
    struct rpc_target to = {0};
    if (!router) {
        rpc_fail(release(x), 503, "agent is shutting down");
        return;
    }
    x->call->code = 0;
    enum rpc_where where = router->find(router->ctx, x->call, &to);
    x->is_redirected |= to.is_redirected;
    if (where == RPC_HERE)
        rpc_run(table, release(x));
    else if (where == RPC_NOWHERE || (where == RPC_PEER && !rpc_may(table, x->call)))
        rpc_finish(release(x));
    else if (where == RPC_WAIT)
        look_later(x);
    else
        ask(x, where, &to);
}

void rpc_forward(struct rpc_table *t, struct rpc_call *call)
{
    const struct rpc_common *c = rpc_common_of(call);
    struct routed *x = calloc(1, sizeof(*x));
    if (x && (x->timer = calloc(1, sizeof(*x->timer)))) {
        uv_timer_init(t->loop, x->timer);
        x->timer->data = x;
    }
    if (!x || !x->timer) {
        free(x);
        rpc_fail(call, 503, "out of memory");
        return;
    }
    list_add_tail(&t->routed, &x->link);
    x->table = t;
    x->call = call;
    x->forwarded = c->forwarded;
    x->auth_token = c->auth_token;
    x->deadline = now_mono() + RPC_HOLD + (c->min_query_index ? c->max_query_time : 0);
    call->cancel = cancel;
    call->waiter = x;
    look(x);
}

/* A call that waited for its next attempt would otherwise outlive the table. */
void rpc_table_route(struct rpc_table *t, const struct rpc_router *r)
{
    t->router = r;
    while (!r && !list_empty(&t->routed)) {
        struct routed *x = list_item(t->routed.next, struct routed, link);
        if (x->ask)
            rpc_ask_cancel(x->ask);
        rpc_fail(release(x), 503, "agent is shutting down");
    }
}
