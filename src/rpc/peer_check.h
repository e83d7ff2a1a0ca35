// SPDX-License-Identifier: Apache-2.0
/* Declares the hook for the local peer check, which can refuse a call because of the user or
 * process that owns the connection. The agent installs it at startup. The HTTP and RPC listeners
 * call rpc_check_peer() for every call or stream from outside the process, before it is routed. ACL
 * tokens are checked later (rpc/authorize.h). */
#pragma once
#include "net/owner.h"
#include "rpc/rpc.h"

/* Describes the connection on which a call arrived. */
struct rpc_origin {
    const char *address; /* "10.0.0.1:53124"; "" for a Unix socket */
    bool via_rpc_port;   /* The call arrived on the RPC port, which only agents use. */
    /* Returns the owner of the peer's socket, which the connection caches, or NULL if out of
     * memory. See net_owner_of_tcp() for `cgroups`. */
    struct net_owner *(*owner)(const struct rpc_origin *origin, const struct cgroup_tree *cgroups);
    void *ctx;
};

struct rpc_peer_check {
    void *ctx;
    /* Returns 0 to allow the call, or -EPERM with a message in call->err. Runs on the event loop
     * for the RPC port, and on any thread otherwise. */
    int (*check)(void *ctx, struct rpc_call *call, const struct rpc_origin *origin);
};

/* Installs the check, which is borrowed. With NULL, every peer is allowed. */
void rpc_set_peer_check(struct rpc_table *t, const struct rpc_peer_check *pc);
/* Returns whether the call may proceed. If not, sets its error and the status 403. */
bool rpc_check_peer(struct rpc_table *t, struct rpc_call *call, const struct rpc_origin *origin);

/* Returns whether the method changes state, makes a machine act, or reveals secrets. */
bool rpc_is_privileged(const struct rpc_method *m);
