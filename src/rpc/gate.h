// SPDX-License-Identifier: Apache-2.0
/* The gate identifies the caller and checks the method's capability for its subject. It runs where
 * a call is about to be answered or handed to a client agent, whichever way the call came, and
 * again when a blocking query or a stream wakes up. Handlers use caller_may() only to leave out of
 * an answer what the caller may not see. */
#pragma once
#include "acl/acl.h"
#include "rpc/rpc.h"

struct rpc_gate {
    void *ctx;
    /* Runs on any thread. Sets call->acl and call->who unless they are set. Returns 0 if the call
     * is allowed, an HTTP status with a text in call->err if it is not, or -EAGAIN if servers have
     * to be asked who the caller is. A call with `screening` has only its method, token and region,
     * and is allowed if the caller has the capability for any object at all. */
    int (*admit)(void *ctx, struct rpc_call *call);
    /* Runs on the loop after -EAGAIN. Asks the servers, sets call->acl or else call->code and
     * call->err, and then calls `learned`. NULL if `admit` never returns -EAGAIN. */
    void (*learn)(void *ctx, struct rpc_call *call, void (*learned)(void *arg), void *arg);
    /* Returns a number that changes whenever a decision may have become outdated. */
    uint64_t (*epoch)(void *ctx);
};

/* The gate is borrowed. Without one, every call is allowed. */
void rpc_table_guard(struct rpc_table *t, const struct rpc_gate *g);

/* Checks a caller before the arguments of its call are read. The call needs its token, its region
 * and `done`, which follows as for rpc_invoke(): with code 0 if the arguments are worth reading.
 * The call is good for nothing else afterwards. Any thread may call this. */
void rpc_screen(struct rpc_table *t, struct rpc_call *call);

/* Identifies the caller again and repeats the check, for a call that has waited. Returns false with
 * the error in the call. This is only for servers, which need not ask anybody. */
bool rpc_still_allowed(struct rpc_table *t, struct rpc_call *call);

/* See acl_may(). Returns true without access control. */
bool caller_may(const struct rpc_call *call, enum capability c, const char *ns, const char *name);

/* Like caller_may(), but a refusal is logged, and call->err names the missing capability. */
bool caller_require(struct rpc_call *call, enum capability c, const char *ns, const char *name);

/* For gates: checks the method's capability for one object, and then the method's further
 * conditions. `alloc` is the subject if that is an allocation which exists, or else NULL. */
bool caller_require_method(struct rpc_call *call, const char *ns, const char *name,
                           const struct allocation *alloc);

/* For gates: the check of a call with `screening`. */
bool caller_require_anywhere(struct rpc_call *call);
