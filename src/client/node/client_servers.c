// SPDX-License-Identifier: Apache-2.0
/* Registers the node and sends its heartbeats. Only one such call is in flight at a time, so that
 * the servers cannot apply them out of order. */
#include <stdio.h>

#include "base/log.h"
#include "base/retry.h"
#include "client/csi/manager.h"
#include "client/dns/manager.h"
#include "client/node/client_calls.h"
#include "client/node/client_identity.h"
#include "client/node/client_node.h"
#include "client/node/client_poll.h"
#include "client/node/client_route.h"
#include "client/node/client_servers.h"
#include "client/node/client_silence.h"
#include "client/node/client_update.h"

struct client_servers {
    struct client_timer *timer;
    bool in_flight;
    bool node_changed;           /* env.node has yet to be sent to the servers. */
    unsigned failures;           /* Consecutive failed calls to the servers. */
    unsigned heartbeat_failures; /* Counted separately, so that failed reads delay no heartbeat. */
    unsigned registrations;      /* Successful registrations since the agent started. */
    nsec_t last_heartbeat;       /* 0 before the first one. */
    nsec_t heartbeat_ttl; /* As last set by the servers. 0 until they have accepted this agent. */
    uint64_t interval_ms; /* The next heartbeat is due this long after the last one. */
    char last_error[256]; /* The error of the last heartbeat, or "". */
};

bool client_servers_new(struct client *c)
{
    struct client_servers *self = c->servers = arena_new_of(c->arena, struct client_servers);
    return self && (self->timer = client_timer_new(c, TIMER_UNTIL_STOP));
}

static const struct retry_policy retry_policy = {NSEC_SEC, 15 * NSEC_SEC};

static void send_heartbeat(struct client *c);

static void start_timer(struct client *c, struct client_timer *t, client_timer_cb cb, uint64_t ms)
{
    if (!c->env.stopping)
        env_timer_start(t, cb, ms);
}

uint64_t client_retry_ms(struct client *c)
{
    return retry_delay_ms(&retry_policy, &c->servers->failures);
}

static void retry_heartbeat(struct client *c)
{
    start_timer(c, c->servers->timer, client_on_heartbeat_timer,
                retry_delay_ms(&retry_policy, &c->servers->heartbeat_failures));
}

static void call_servers(struct client *c, struct rpc_call *call, client_call_cb cb)
{
    c->servers->in_flight = true;
    client_call_send(c, call, cb, NULL);
}

/* A leaving node must not register again, because that would count as a new start. */
static bool needs_registration(const struct client *c)
{
    return c->servers->node_changed && !c->facts.leaving;
}

static bool says_unknown_node(const struct rpc_call *call)
{
    return strstr(call->err.text, "node not found") || strstr(call->err.text, "Unknown node");
}

static void learn_identity(struct client *c, const struct node_update_reply *reply)
{
    if (!credentials_renew(c->credentials, reply->signed_identity))
        return;
    c->credentials->was_refused = false;
    client_save_identity(c);
}

static void on_unknown(struct client *c)
{
    c->facts.registered = c->facts.ready = false;
    registry_pause(c->registry);
    c->env.servers_in_doubt = true;
}

/* The servers do not know the node, or reject its credentials. The identity stays on disk until a
 * registration succeeds, because a corrected configuration may make it valid again. */
static void on_denied(struct client *c)
{
    credentials_denied(c->credentials);
    on_unknown(c);
}

static void apply_heartbeat_reply(struct client *c, const struct node_update_reply *reply)
{
    nsec_t ttl = reply->heartbeat_ttl > 0 ? reply->heartbeat_ttl : 10 * NSEC_SEC;
    c->servers->failures = c->servers->heartbeat_failures = 0;
    if (c->responder)
        dns_manager_servers_up(c->responder);
    client_learn_servers(c, reply);
    learn_identity(c, reply);
    c->servers->last_heartbeat = now_mono();
    c->servers->heartbeat_ttl = ttl;
    c->facts.last_contact = c->servers->last_heartbeat;
    c->servers->last_error[0] = '\0';
    const uint64_t longest_ms = client_watch_silence(c);
    /* Send the next one shortly before the TTL ends, without relying on the grace period. */
    uint64_t ms = MIN((uint64_t)(ttl / NSEC_MSEC * 9 / 10), longest_ms);
    c->servers->interval_ms = ms;
    /* A new region has no signing key for a moment. Old servers never sign, so this ends. */
    enum { EARLY_HEARTBEATS = 12, EARLY_STEP_MS = 50 };
    if (!c->credentials->identity &&
        c->credentials->heartbeats_without_identity < EARLY_HEARTBEATS) {
        c->credentials->heartbeats_without_identity++;
        ms = MIN(ms, (uint64_t)c->credentials->heartbeats_without_identity * EARLY_STEP_MS);
    }
    start_timer(c, c->servers->timer, client_on_heartbeat_timer, needs_registration(c) ? 0 : ms);
}

static void resend_services(struct client *c)
{
    list_for_each (it, &c->allocs.all) /* The node may have another address now. */
        client_schedule(c, list_item(it, struct alloc_runner, node));
    registry_resume(c->registry);
}

/* The servers have considered this node down. */
static void resend_state(struct client *c)
{
    client_update_all(c);
    resend_services(c);
}

static void on_status(struct client *c, struct rpc_call *call, void *user unused_arg)
{
    c->servers->in_flight = false;
    if (call->code) {
        log_warn("client", "heartbeat failed: %s", call->err.text);
        snprintf(c->servers->last_error, sizeof(c->servers->last_error), "%s", call->err.text);
        if (says_unknown_node(call))
            on_unknown(c);
        else if (call->code == 403)
            on_denied(c);
        retry_heartbeat(c);
        return;
    }
    c->facts.ready = true;
    if (((const struct node_status_args *)call->args)->renew_identity)
        c->credentials->renew_identity = false;
    /* The response that reported the node as down may have been lost. */
    bool was_silent = c->servers->last_error[0] &&
                      now_mono() - c->servers->last_heartbeat > c->servers->heartbeat_ttl;
    if (((const struct node_update_reply *)call->reply)->node_modify_index || was_silent)
        resend_state(c);
    apply_heartbeat_reply(c, call->reply);
}

static void send_status(struct client *c)
{
    struct rpc_call *call = client_call_new(c, "Node.UpdateStatus");
    if (!call) {
        retry_heartbeat(c);
        return;
    }
    struct node_status_args *args = call->args;
    args->node_id = c->env.node_id;
    args->status = enum_text(&node_status_texts, NODE_READY);
    args->updated_at = now_wall() / NSEC_SEC;
    /* Servers that have only just started may have had no key when this node registered. */
    args->renew_identity = c->credentials->renew_identity || !c->credentials->identity;
    call_servers(c, call, on_status);
}

static void on_registered(struct client *c, struct rpc_call *call, void *user unused_arg)
{
    c->servers->in_flight = false;
    if (call->code) {
        log_error("client", "error registering node: %s", call->err.text);
        snprintf(c->servers->last_error, sizeof(c->servers->last_error), "%s", call->err.text);
        c->servers->node_changed = true;
        if (call->code == 403)
            on_denied(c);
        retry_heartbeat(c);
        return;
    }
    c->facts.registered = true;
    c->servers->registrations++;
    credentials_accepted(c->credentials);
    learn_identity(c, call->reply);
    if (!c->credentials->identity) /* This removes one that was refused. */
        client_save_identity(c);
    log_info("client", "node registration complete: node_id=%s", UUID_Z(&c->env.node_id));
    c->servers->last_heartbeat = now_mono();
    resend_services(c);
    send_status(c);
    client_restart_poll(c);
}

static void send_register(struct client *c)
{
    struct rpc_call *call = client_call_new(c, "Node.Register");
    struct node_register_args *args = call ? call->args : NULL;
    if (args)
        args->node = model_copy(&node_schema, call->arena, c->env.node);
    if (!args || !args->node || client_node_legacy(call->arena, args->node) < 0 ||
        (c->env.csi && csi_manager_fill_node(c->env.csi, call->arena, args->node) < 0)) {
        rpc_call_free(call);
        retry_heartbeat(c);
        return;
    }
    args->c.auth_token = arena_strdup(call->arena, credentials_to_register(c->credentials));
    args->node->status = c->facts.ready ? NODE_READY : NODE_INIT;
    call_servers(c, call, on_registered);
    c->servers->node_changed = !c->servers->in_flight;
}

static void send_heartbeat(struct client *c)
{
    if (c->facts.registered && !needs_registration(c))
        send_status(c);
    else
        send_register(c);
}

void client_on_heartbeat_timer(void *user)
{
    send_heartbeat(user);
}

void client_servers_start(struct client *c)
{
    send_heartbeat(c);
}

void client_register_again(struct client *c)
{
    c->servers->node_changed = true;
    if (needs_registration(c) && c->servers->last_heartbeat > 0 && !c->servers->in_flight)
        start_timer(c, c->servers->timer, client_on_heartbeat_timer, 0);
}

void client_adapt_heartbeats(struct client *c)
{
    if (client_watch_silence(c) < c->servers->interval_ms && !c->servers->in_flight)
        start_timer(c, c->servers->timer, client_on_heartbeat_timer, 0);
}

nsec_t client_heartbeat(const struct client *c, nsec_t *ret_last)
{
    *ret_last = c->servers->last_heartbeat;
    return c->servers->heartbeat_ttl;
}

const char *client_trouble(const struct client *c, nsec_t *ret_heard)
{
    *ret_heard = c->facts.last_contact;
    return c->servers->last_error[0] ? c->servers->last_error : NULL;
}

bool client_has_servers(const struct client *c)
{
    return c->facts.registered && c->servers->heartbeat_failures == 0;
}

unsigned client_registration_count(const struct client *c)
{
    return c->servers->registrations;
}
