// SPDX-License-Identifier: Apache-2.0
/* Who calls, and whether they may: asked in one place, where a call is about to be answered or
 * handed to a client agent, whichever way it came. Handlers ask caller_may() only about objects
 * that are known late: what a list leaves out, the path of a variable. */
#pragma once
#include "acl/acl.h"
#include "rpc/rpc.h"

struct rpc_gate {
    void *ctx;
    /* Any thread. Sets call->acl and call->who unless they are. 0: the caller may; else an HTTP
     * status, with its text in call->err; -EAGAIN: others have to be asked who it is. */
    int (*admit)(void *ctx, struct rpc_call *call);
    /* After -EAGAIN, on the loop: asks them, sets call->acl, or call->code and call->err, and calls
     * `learned` then. NULL where admit knows everybody. */
    void (*learn)(void *ctx, struct rpc_call *call, void (*learned)(void *arg), void *arg);
};

/* Borrowed; NULL: everybody may everything. */
void rpc_table_guard(struct rpc_table *t, const struct rpc_gate *g);

/* See acl_may(). True without access control. */
bool caller_may(const struct rpc_call *call, enum capability c, const char *ns, const char *name);
