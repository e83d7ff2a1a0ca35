// SPDX-License-Identifier: Apache-2.0
/* How this agent and others reach each other. */
#include <errno.h>

#include "agent/listen.h"
#include "agent/parts.h"
#include "base/log.h"
#include "rpc/route.h"

/* Of an address's connections so many are for calls that do not stream. */
enum { CALLS_ONLY = 20 };

int agent_reload_tls(struct agent *a, const struct agent_config *c, struct err *err)
{
    struct tls_options o = agent_tls_options(c);
    return a->tls ? tls_config_reload(a->tls, &o, err) : 0;
}

int agent_start_wire(struct agent *a, struct err *err)
{
    const struct agent_config *c = a->config;
    struct tls_options o = agent_tls_options(c);
    int r = c->tls.rpc || c->tls.http ? tls_config_new(&o, &a->tls, err) : 0;
    if (r < 0)
        return err_wrap(err, r, "tls");
    const struct rpc_wire_options w = {
        .net = a->net = net_new(a->loop, 0),
        .table = a->rpc,
        .tls = c->tls.rpc ? a->tls : NULL,
        .verify_server_hostname = c->tls.verify_server_hostname,
        .region = c->region,
    };
    if (!a->net || !(a->wire = rpc_wire_new(&w)))
        return err_set(err, -ENOMEM, "out of memory");
    return 0;
}

int agent_listen_rpc(struct agent *a, struct err *err)
{
    const struct agent_config *c = a->config;
    int64_t max = c->limits.rpc_max_conns_per_client;
    const char *client_name = arena_printf(a->arena, "client.%s.nomad", c->region);
    const struct net_dispatch_options d = {
        .net = a->net,
        .tls = c->tls.rpc ? a->tls : NULL,
        .plain_too = c->tls.rpc_upgrade_mode,
        .client_name = c->tls.verify_server_hostname ? client_name : NULL,
        .handshake_timeout = c->limits.rpc_handshake_timeout,
        .max_streaming = (unsigned)(max > CALLS_ONLY ? max - CALLS_ONLY : max),
    };
    if (!client_name || !(a->dispatcher = net_dispatcher_new(&d)))
        return err_set(err, -ENOMEM, "out of memory");
    rpc_wire_serve(a->wire, a->dispatcher);
    net_dispatcher_add(a->dispatcher, NET_RAFT, agent_take_raft, a);
    const struct net_listen_options l = {
        .address = isempty(c->addresses.rpc) ? c->bind_addr : c->addresses.rpc,
        .port = (uint16_t)c->ports.rpc,
        .max_per_address = (unsigned)max,
        .accepted = net_dispatch,
        .ctx = a->dispatcher,
    };
    if (!c->tls.rpc && !address_is_loopback(l.address))
        log_warn(
            "agent",
            "RPC on %s port %lld has no TLS (tls.rpc): whoever reaches it can read what agents "
            "say, run programs on every client and pass for a node",
            l.address, (long long)c->ports.rpc);
    return net_listen(a->net, &l, &a->rpc_listener, err);
}

void agent_stop_wire(struct agent *a)
{
    net_tick_remove(&a->tick);
    a->rpc_listener = net_listener_free(a->rpc_listener);
    a->dispatcher = net_dispatcher_free(a->dispatcher);
    if (a->rpc)
        rpc_table_route(a->rpc, NULL);
    a->wire = rpc_wire_free(a->wire);
    a->net = net_free(a->net);
    a->tls = tls_config_free(a->tls);
}
