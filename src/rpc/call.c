// SPDX-License-Identifier: Apache-2.0
/* Creates, copies, finishes and frees calls. */
#include <stdio.h>

#include "acl/acl.h"
#include "base/zalloc.h"
#include "rpc/table.h"

struct rpc_call *rpc_call_of(const struct rpc_entry *e)
{
    struct rpc_call *call = e ? zalloc(sizeof(*call)) : NULL;
    if (!call)
        return NULL;
    call->method = e->method;
    call->impl = e->impl;
    call->subject = e->subject;
    call->declared = e->declared;
    call->arena = arena_new(0);
    call->args = call->arena ? model_new(e->method->args, call->arena) : NULL;
    return call->args ? call : rpc_call_free(call);
}

struct rpc_call *rpc_call_copy(const struct rpc_call *call)
{
    struct rpc_call *copy =
        rpc_call_of(&(struct rpc_entry){call->method, call->impl, call->subject, call->declared});
    if (!copy || model_copy_into(call->method->args, copy->arena, copy->args, call->args) < 0)
        return rpc_call_free(copy);
    copy->normalized = call->normalized;
    return copy;
}

struct rpc_call *rpc_call_free(struct rpc_call *call)
{
    if (!call)
        return NULL;
    if (call->release)
        call->release(call->pin);
    acl_unref(call->acl);
    arena_free(call->arena);
    free(call);
    return NULL;
}

void rpc_cancel(struct rpc_call *call)
{
    void (*cancel)(struct rpc_call *) = take_ptr(call->cancel);
    __atomic_store_n(&call->cancelled, true, __ATOMIC_RELAXED);
    if (cancel)
        cancel(call);
}

bool rpc_is_abandoned(void *rpc_call)
{
    struct rpc_call *call = rpc_call;
    return __atomic_load_n(&call->cancelled, __ATOMIC_RELAXED) ||
           (call->caller_left && call->caller_left(call));
}

void *rpc_reply(struct rpc_call *call)
{
    call->reply = model_new(call->method->reply, call->arena);
    return call->reply;
}

void rpc_finish(struct rpc_call *call)
{
    if (call->began)
        rpc_measure(call);
    call->done(call);
}

void rpc_fail(struct rpc_call *call, int code, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    err_vset(&call->err, code, fmt, ap);
    va_end(ap);
    call->code = code;
    rpc_finish(call);
}

bool rpc_failed_with(const struct rpc_call *call, const char *text)
{
    static const char hop[] = "rpc error: "; /* Each server of Nomad that forwards adds this. */
    const char *error = call->err.text;
    while (has_prefix(error, hop))
        error += strlen(hop);
    return call->code && has_prefix(error, text);
}
