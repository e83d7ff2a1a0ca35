// SPDX-License-Identifier: Apache-2.0
/* Checks a call against the role that its connection has proved. This must happen on the first
 * server, because after forwarding the next one sees a server as the caller. */
#include <stdio.h>

#include "rpc/messages_node.h"
#include "rpc/peer_check.h"
#include "rpc/table.h"
#include "rpc/wire_impl.h"

static bool has_role(const struct rpc_wire *w, const struct net_peer *peer, const char *role)
{
    char name[256];
    snprintf(name, sizeof(name), "%s.%s.nomad", role, nonull(w->o.region));
    return tls_peer_is(peer, name);
}

bool rpc_wire_is_server(const struct rpc_wire *w, const struct net_peer *peer, const char *region)
{
    return peer && (!w->o.verify_server_hostname || rpc_wire_proves_server(w, peer, region));
}

bool rpc_wire_proves_server(const struct rpc_wire *w, const struct net_peer *peer,
                            const char *region)
{
    char name[256];
    snprintf(name, sizeof(name), "server.%s.nomad", region);
    return peer && (!w->o.tls || tls_peer_is(peer, name));
}

static bool has_agent_certificate(const struct rpc_wire *w, const struct net_peer *peer)
{
    return has_role(w, peer, "client") || has_role(w, peer, "server");
}

void rpc_peer_note_success(struct rpc_peer *peer, const struct rpc_call *call)
{
    /* Any node ID may be polled for allocations, so only a node's writes are a proof. */
    const struct rpc_method *m = call->method;
    if (m->capability == CAP_SERVER || (m->capability == CAP_NODE_SELF && m->flags & RPC_WRITE))
        peer->is_agent = true;
}

/* A peer is an agent if its certificate or an earlier call proves it, or if this agent dialled
 * it. */
static bool is_agent(const struct rpc_wire *w, const struct rpc_peer *peer,
                     const struct net_stream *s)
{
    return (peer && (peer->is_agent || peer->address)) || has_agent_certificate(w, s->peer) ||
           tls_peer_is_server(s->peer);
}

bool rpc_peer_skips_audit(const struct rpc_peer *p)
{
    return p->w->o.table->audit_hook && !p->is_other_region;
}

size_t rpc_request_max(const struct rpc_wire *w, const struct rpc_peer *peer,
                       const struct net_stream *s)
{
    return is_agent(w, peer, s) ? RPC_MESSAGE_MAX : RPC_STRANGER_MAX;
}

/* Returns NULL if the connection may make the call, or else the certificate that it lacks. */
static const char *missing_role(const struct rpc_wire *w, const struct net_peer *peer,
                                const struct rpc_method *m, bool from_server)
{
    if (m->capability == CAP_SERVER && !from_server)
        return "server";
    if (m->capability == CAP_NODE_SELF && w->o.verify_server_hostname && peer->tls &&
        !has_agent_certificate(w, peer))
        return "client";
    return NULL;
}

static struct net_owner *find_owner(const struct rpc_origin *origin,
                                    const struct cgroup_tree *cgroups)
{
    const struct net_stream *s = origin->ctx;
    return net_peer_owner(s->peer, cgroups);
}

bool rpc_let_in(struct rpc_wire *w, const struct net_stream *s, struct rpc_call *call, bool audited)
{
    const struct rpc_origin origin = {.address = s->peer->text,
                                      .via_rpc_port = true,
                                      .owner = find_owner,
                                      .ctx = (void *)(uintptr_t)s};
    const bool from_server = rpc_wire_is_server(w, s->peer, nonull(w->o.region));
    const char *role = missing_role(w, s->peer, call->method, from_server);
    /* Servers of other regions relay requests, too. */
    rpc_normalize(call, from_server || tls_peer_is_server(s->peer));
    if (call->method->args == &node_register_args_schema && !from_server)
        ((struct node_register_args *)call->args)->certificate_key = tls_peer_key_id(s->peer);
    if (role) {
        rpc_fail(call, 403, "Permission denied: it needs a certificate for %s.%s.nomad", role,
                 nonull(w->o.region));
        return false;
    }
    if (((audited && is_agent(w, call->from, s)) || rpc_note(w->o.table, call, &origin)) &&
        rpc_check_peer(w->o.table, call, &origin))
        return true;
    rpc_finish(call);
    return false;
}
