// SPDX-License-Identifier: Apache-2.0
#include "rpc/authorize.h"

#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "rpc/table.h"

struct pending_call {
    struct rpc_table *table;
    struct rpc_call *call;
    rpc_again_fn again;
};

void rpc_set_authorizer(struct rpc_table *t, const struct rpc_authorizer *auth)
{
    t->gate = auth;
}

bool caller_may(const struct rpc_call *call, enum capability c, const char *ns, const char *name)
{
    return !call->acl || acl_may(call->acl, c, ns, name);
}

bool caller_require(struct rpc_call *call, enum capability c, const char *ns, const char *name)
{
    char need[512];
    if (caller_may(call, c, ns, name))
        return true;
    size_t n = (size_t)snprintf(need, sizeof(need), "%s%s", cap_prefix(c), cap_name(c));
    if (!isempty(name))
        n += (size_t)snprintf(need + n, sizeof(need) - n, " for \"%.200s\"", name);
    if (streq(ns, "*"))
        snprintf(need + n, sizeof(need) - n, " in some namespace");
    else if (!isempty(ns))
        snprintf(need + n, sizeof(need) - n, " in namespace \"%s\"", ns);
    if (!call->screening || call->learned) /* A preliminary refusal is not logged. */
        log_info("acl", "%s may not call %s: it needs %s", call->who ? call->who : "a caller",
                 call->method->name, need);
    /* Terraform takes any error that contains "404" to mean that the object was deleted. */
    if (strstr(need, "404"))
        snprintf(need, sizeof(need), "%s%s", cap_prefix(c), cap_name(c));
    err_set(&call->err, 0, "Permission denied: it needs %s", need);
    return false;
}

bool caller_require_method(struct rpc_call *call, const char *ns, const char *name,
                           const struct allocation *alloc)
{
    const struct rpc_method *m = call->method;
    return caller_require(call, m->capability, ns, name) && (!m->also || m->also(call, alloc));
}

bool caller_require_anywhere(struct rpc_call *call)
{
    const struct rpc_method *m = call->method;
    const enum capability c = m->capability;
    if (cap_scope(c) <= CAP_SCOPE_AREA)
        return caller_require(call, c, NULL, NULL);
    if (!call->acl || m->subject.kind == SUBJECT_ROWS || acl_may_anywhere(call->acl, c) ||
        (c == CAP_WRITE_VARIABLE && acl_may_anywhere(call->acl, CAP_DESTROY_VARIABLE)))
        return true;
    return caller_require(call, c,
                          cap_scope(c) > CAP_SCOPE_VARIABLE ? NULL : rpc_common_of(call)->ns, NULL);
}

static int authorize_call(struct rpc_table *t, struct rpc_call *call)
{
    const struct rpc_authorizer *auth = t->gate;
    if (!auth || call->own)
        return 0;
    if (!call->declared) {
        err_set(&call->err, 0, "Permission denied: %s does not declare its subject and capability",
                call->method->name);
        return 403;
    }
    int r = auth->authorize(auth->ctx, call);
    if (r == 0 && call->stream && call->acl && call->method->capability != CAP_NONE &&
        !rpc_guard_stream(t, call, rpc_check)) {
        err_set(&call->err, 0, "out of memory");
        return 503;
    }
    return r;
}

bool rpc_may(struct rpc_table *t, struct rpc_call *call)
{
    int r = authorize_call(t, call);
    if (r)
        call->code = r > 0 ? r : 403;
    return r == 0;
}

bool rpc_still_allowed(struct rpc_table *t, struct rpc_call *call)
{
    call->acl = acl_unref(call->acl);
    return rpc_may(t, call);
}

static void on_token_resolved(void *arg)
{
    struct pending_call v = *(struct pending_call *)arg;
    free(arg);
    v.call->learned = true;
    if (v.call->code)
        rpc_finish(v.call);
    else
        v.again(v.table, v.call);
}

static void resolve_token(void *arg)
{
    struct pending_call *v = arg;
    const struct rpc_authorizer *auth = v->table->gate;
    if (auth && auth->resolve_token && !v->table->closing) {
        auth->resolve_token(auth->ctx, v->call, on_token_resolved, v);
        return;
    }
    err_set(&v->call->err, 0, "agent is shutting down");
    v->call->code = 503;
    on_token_resolved(v);
}

bool rpc_admit(struct rpc_table *t, struct rpc_call *call, rpc_again_fn again)
{
    int r = authorize_call(t, call);
    struct pending_call *v = r == -EAGAIN ? malloc(sizeof(*v)) : NULL;
    if (v) {
        *v = (struct pending_call){t, call, again};
        if (rpc_on_loop(t))
            resolve_token(v);
        else if (rpc_post(t, resolve_token, v) < 0)
            free(take_ptr(v));
    }
    if (r == -EAGAIN && !v) {
        rpc_fail(call, 503, "out of memory");
    } else if (r > 0) {
        call->code = r;
        rpc_finish(call);
    }
    return r == 0;
}

void rpc_check(struct rpc_table *t, struct rpc_call *call)
{
    if (rpc_admit(t, call, rpc_check))
        rpc_finish(call);
}

void rpc_preauthorize(struct rpc_table *t, struct rpc_call *call)
{
    call->screening = true;
    rpc_normalize(call, false);
    rpc_check(t, call);
}

bool caller_may_cb(const void *call, enum capability c, const char *ns)
{
    return caller_may(call, c, ns, NULL);
}
