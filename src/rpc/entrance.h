// SPDX-License-Identifier: Apache-2.0
/* Calls from outside of this process where they arrive, on HTTP, RPC and streams alike: before
 * anybody knows who will answer them. What a caller may do by its token is judged later, at the
 * gate. */
#pragma once
#include "net/owner.h"
#include "rpc/rpc.h"

struct rpc_visitor {
    const char *address; /* "10.0.0.1:53124"; "" for a Unix socket */
    bool agents;         /* it came by the port on which only agents speak */
    /* Who it is, kept with the connection. `cgroups` as for net_owner_of_tcp(). NULL: memory. */
    struct net_owner *(*owner)(const struct rpc_visitor *v, const struct cgroup_tree *cgroups);
    void *ctx;
};

struct rpc_entrance {
    void *ctx;
    /* Any thread; the loop's for `agents`. 0, or -EPERM with a text in call->err. */
    int (*enter)(void *ctx, struct rpc_call *call, const struct rpc_visitor *v);
};

/* Borrowed; NULL: everybody enters. */
void rpc_table_open(struct rpc_table *t, const struct rpc_entrance *e);
/* False: the call may go nowhere and has its error, a 403. */
bool rpc_enter(struct rpc_table *t, struct rpc_call *call, const struct rpc_visitor *v);

/* Does it change anything, make a machine do something, or show what is secret? */
bool rpc_changes(const struct rpc_method *m);
