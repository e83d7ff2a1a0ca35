// SPDX-License-Identifier: Apache-2.0
/* Authorizes RPC calls. The agent installs an authorizer, which identifies the caller and checks
 * that it has the method's capability for the object that the call acts on (its subject, see
 * rpc/subject.h). The check runs just before any call is handled or forwarded to a client agent,
 * and again when a blocking query or a stream wakes up. Handlers use caller_may() only to filter
 * their responses. */
#pragma once
#include "acl/acl.h"
#include "rpc/rpc.h"

struct rpc_authorizer {
    void *ctx;
    /* Runs on any thread. Sets call->acl and call->who unless they are set. Returns 0 if the call
     * is allowed, an HTTP status with a message in call->err if not, or -EAGAIN if the servers must
     * resolve the token first. A call from rpc_preauthorize() has `screening` set and carries only
     * its method, token and region; it is allowed if the caller has the capability for any
     * object. */
    int (*authorize)(void *ctx, struct rpc_call *call);
    /* Runs on the event loop after -EAGAIN. Queries the servers, sets call->acl or else call->code
     * and call->err, and then calls the callback. May be NULL if `authorize` never returns
     * -EAGAIN. */
    void (*resolve_token)(void *ctx, struct rpc_call *call, void (*learned)(void *arg), void *arg);
    /* Returns a number that changes whenever a decision may have become outdated. */
    uint64_t (*epoch)(void *ctx);
};

/* Installs the authorizer, which is borrowed. Without one, every call is allowed. */
void rpc_set_authorizer(struct rpc_table *t, const struct rpc_authorizer *auth);

/* Checks a caller before the arguments of its call are read. The call needs its token, its region
 * and `done`, which is called as for rpc_invoke(), with code 0 if the arguments should be read. The
 * call cannot be reused afterwards. Any thread may call this. */
void rpc_preauthorize(struct rpc_table *t, struct rpc_call *call);

/* Identifies the caller again and repeats the check, for a call that has waited. Returns false with
 * the error in the call. Only servers may use this, because they resolve tokens locally. */
bool rpc_still_allowed(struct rpc_table *t, struct rpc_call *call);

/* Returns whether the caller has the capability (see acl_may()). Always true if ACLs are
 * disabled. */
bool caller_may(const struct rpc_call *call, enum capability c, const char *ns, const char *name);
/* This is caller_may() without a name, as a callback whose context is the call. */
bool caller_may_cb(const void *call, enum capability c, const char *ns);

/* Like caller_may(), but a refusal is logged, and call->err names the missing capability. */
bool caller_require(struct rpc_call *call, enum capability c, const char *ns, const char *name);

/* Authorizers call this to check the method's capability for one object, and then the method's
 * further conditions. `alloc` is the subject if that is an existing allocation, or else NULL. */
bool caller_require_method(struct rpc_call *call, const char *ns, const char *name,
                           const struct allocation *alloc);

/* Authorizers call this to check a call from rpc_preauthorize(). */
bool caller_require_anywhere(struct rpc_call *call);
