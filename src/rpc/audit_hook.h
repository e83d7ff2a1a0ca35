// SPDX-License-Identifier: Apache-2.0
/* Declares the hook through which the audit log records changes that arrive by RPC from other
 * agents. An agent with an audit log marks the calls that it forwards, so each change is logged
 * once per region, by the first agent that has a log. Nomad's agents never set that mark. */
#pragma once
#include "rpc/peer_check.h"

struct rpc_audit_hook {
    void *ctx;
    /* Runs on the event loop for a call that makes a change and has not been audited. Reads and a
     * node's reports about itself are skipped. Returns 0 and stores a pointer for `completed` in
     * the last argument, or NULL to skip that callback. A negative errno fails the call. */
    int (*received)(void *ctx, struct rpc_call *call, const struct rpc_origin *origin,
                    void **ret_event);
    /* Runs on any thread once the call has its response or error. */
    void (*completed)(void *ctx, void *event, const struct rpc_call *call);
};

/* Installs the hook, which must outlive the table. NULL disables auditing. */
void rpc_set_audit_hook(struct rpc_table *t, const struct rpc_audit_hook *w);

/* Returns the name or ID of the object in the call's arguments, or NULL. The call's arena owns
 * it. */
const char *rpc_object_of(const struct rpc_call *call);
