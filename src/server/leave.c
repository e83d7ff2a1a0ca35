// SPDX-License-Identifier: Apache-2.0
/* A server that goes in good order: somebody else leads first, and one that goes for good is no
 * member any more. */
#include <errno.h>

#include "server/cluster.h"
#include "server/regions/regions.h"
#include "server/server_internal.h"
#include "server/write.h"

#define TRIES 25
#define PAUSE (NSEC_SEC / 5)

/* ---- the membership ---- */

struct leaving {
    struct server *s;
    bool for_good;
    int tries;
    void (*done_cb)(void *ctx);
    void *ctx;
};

static void finish(void *ctx)
{
    struct leaving l = *(struct leaving *)ctx;
    free(ctx);
    l.done_cb(l.ctx);
}

/* The other regions hear it last. */
static void done(struct leaving *l)
{
    if (!l->for_good || !regions_leave(l->s, finish, l))
        finish(l);
}

static void ask(void *ctx);

static void on_answered(struct rpc_call *call)
{
    struct leaving *l = call->ctx;
    struct server_env *env = l->s->env;
    if (call->code && ++l->tries < TRIES) {
        env->timer(env, PAUSE, ask, l);
    } else {
        if (call->code)
            log_warn("server", "the others could not be told that this server leaves: %s",
                     call->err.text);
        done(l);
    }
    rpc_call_free(call);
}

static void ask(void *ctx)
{
    struct leaving *l = ctx;
    struct rpc_call *call = rpc_call_new(l->s->rpc, "Server.Leave");
    struct server_hello_args *args = call ? call->args : NULL;
    if (!args || !(args->self = cluster_introduce(l->s, call->arena))) {
        rpc_call_free(call);
        done(l);
        return;
    }
    call->own = true;
    call->done = on_answered;
    call->ctx = l;
    rpc_invoke(l->s->rpc, call);
}

static void on_led(void *ctx, int r)
{
    struct leaving *l = ctx;
    if (r < 0)
        log_warn("server", "no other server takes the lead: %s", strerror(-r));
    if (l->for_good && r >= 0)
        ask(l);
    else
        done(l);
}

void server_leave(struct server *s, bool for_good, void (*done_cb)(void *ctx), void *ctx)
{
    static const struct uuid best;
    const struct raft_config *c = raft_host_configuration(s->raft);
    bool others = c->n > 1;
    struct leaving *l = others || for_good ? malloc(sizeof(*l)) : NULL;
    if (!l) {
        done_cb(ctx);
        return;
    }
    *l = (struct leaving){.s = s, .for_good = for_good, .done_cb = done_cb, .ctx = ctx};
    cluster_set_leaving(s->cluster, for_good);
    int r = others && s->leader ? server_transfer(s, &best, on_led, l) : 1;
    if (!others)
        done(l);
    else if (r != 0)
        on_led(l, r);
}

/* ---- on the leader ---- */

static void on_removed(void *ctx, int r, uint64_t index, void *result)
{
    struct rpc_call *call = ctx;
    if (r < 0)
        server_refuse(call, r);
    else
        rpc_finish(call);
}

void server_take_leave(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct server_intro *who = ((struct server_hello_args *)call->args)->self;
    if (call->from && !rpc_wire_is_server(s->o->wire, rpc_peer_net(call->from), s->o->region)) {
        rpc_fail(call, 403, "Permission denied");
        return;
    }
    if (!who || !rpc_reply(call)) {
        rpc_fail(call, 400, "a server must say who it is");
        return;
    }
    const struct raft_server gone = {.id = who->id};
    peers_note_leaving(s->peers, &who->id); /* it is not to be taken in again */
    int r = raft_host_change_server(s->raft, &gone, true, on_removed, call);
    if (r == -EALREADY)
        rpc_finish(call);
    else if (r < 0)
        rpc_fail(call, 503, "the servers cannot change now: %s", strerror(-r));
    else
        log_info("server", "%s leaves", nonull(who->name));
}
