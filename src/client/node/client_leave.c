// SPDX-License-Identifier: Apache-2.0
/* The node is drained before the agent or the host goes (drain_on_shutdown). The servers do it; the
 * client asks and waits, but no longer than the drain may take. */
#include "base/log.h"
#include "client/node/client_calls.h"
#include "client/node/client_leave.h"
#include "rpc/messages_node.h"
#include "systemd/notify.h"

struct client_leave {
    struct client_timer *timer;
    nsec_t until;
    uint64_t index;
    void (*done_cb)(void *user);
    void *user;
};

bool client_leave_new(struct client *c)
{
    struct client_leave *self = c->leave = arena_new_of(c->arena, struct client_leave);
    return self && (self->timer = client_timer_new(c, TIMER_UNTIL_FREE));
}

#define ROUND (5 * NSEC_SEC)
#define MARGIN (30 * NSEC_SEC) /* for tasks to end after the deadline */

static void ask_drain(struct client *c);
static void ask_node(struct client *c);

static void finish(struct client *c)
{
    void (*cb)(void *) = c->leave->done_cb;
    c->leave->done_cb = NULL;
    if (cb)
        cb(c->leave->user);
}

static void on_retry(void *user)
{
    ask_drain(user);
}

/* systemd must not lose patience, and we must. */
static bool goes_on(struct client *c)
{
    notify_wait_for(ROUND * 3);
    if (!c->leave->done_cb || now_mono() < c->leave->until)
        return c->leave->done_cb;
    log_warn("client", "leaving, though the node is not drained: its time is up");
    finish(c);
    return false;
}

static void on_node(struct client *c, struct rpc_call *call, void *user unused_arg)
{
    const struct node_reply *reply = call->reply;
    if (!goes_on(c))
        return;
    if (call->code) {
        env_timer_start(c->leave->timer, on_retry, 1000);
    } else if (reply->node && reply->node->drain) {
        c->leave->index = reply->m.index;
        ask_node(c);
    } else {
        log_info("client", "the node is drained");
        finish(c);
    }
}

static void ask_node(struct client *c)
{
    struct rpc_call *call = client_call_new(c, "Node.GetNode");
    if (!call) {
        env_timer_start(c->leave->timer, on_retry, 1000);
        return;
    }
    struct node_args *args = call->args;
    args->node_id = c->env.node_id;
    args->c.min_query_index = c->leave->index;
    args->c.max_query_time = ROUND;
    client_call_send(c, call, on_node, NULL);
}

static void on_drain(struct client *c, struct rpc_call *call, void *user unused_arg)
{
    if (!goes_on(c))
        return;
    if (call->code) {
        log_warn("client", "cannot ask for a drain of this node: %s", call->err.text);
        env_timer_start(c->leave->timer, on_retry, 1000);
        return;
    }
    ask_node(c);
}

static void ask_drain(struct client *c)
{
    struct rpc_call *call = client_call_new(c, "Node.UpdateDrain");
    struct node_drain_args *args = call ? call->args : NULL;
    struct drain_strategy *d = call ? model_new(&drain_strategy_schema, call->arena) : NULL;
    if (!d) {
        rpc_call_free(call);
        env_timer_start(c->leave->timer, on_retry, 1000);
        return;
    }
    *d = c->env.config.drain;
    d->until_start = true;
    args->node_id = c->env.node_id;
    args->strategy = d;
    smap_set(call->arena, &args->meta, "message", "the agent or its host is going down");
    client_call_send(c, call, on_drain, NULL);
}

void client_leave(struct client *c, void (*left_cb)(void *user), void *user)
{
    bool asked = c->leave->done_cb;
    c->leave->done_cb = left_cb;
    c->leave->user = user;
    if (asked)
        return;
    c->facts.leaving = true;
    c->leave->until = now_mono() + MAX(c->env.config.drain.deadline, (nsec_t)0) + MARGIN;
    log_info("client", "draining the node before leaving");
    ask_drain(c);
}
