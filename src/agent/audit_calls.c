// SPDX-License-Identifier: Apache-2.0
/* Audits the changes that a server receives by RPC from agents without an audit log, such as
 * Nomad's. */
#include <errno.h>

#include "agent/audit.h"
#include "agent/parts.h"
#include "rpc/audit_hook.h"
#include "server/access/access.h"

static int audit_call_received(void *ctx, struct rpc_call *call, const struct rpc_origin *origin,
                               void **ret_event)
{
    struct agent *a = ctx;
    const struct http_auditor *to = agent_auditor(a);
    struct token_name token;
    if (!a->server)
        return 0; /* A client's servers have audited the calls that they send to it. */
    server_describe_token(a->server, call, &token);
    if (token.node)
        return 0;
    struct http_event *e = arena_new_of(call->arena, struct http_event);
    struct audit_caller *who = audit_caller_new(call->arena, origin);
    if (!e || !who)
        return -ENOMEM;
    who->accessor = token.accessor;
    who->name = token.name;
    *e = (struct http_event){.operation = "RPC",
                             .endpoint = call->method->name,
                             .method = call->method->name,
                             .object = rpc_object_of(call),
                             .ns = rpc_common_of(call)->ns,
                             .arena = call->arena,
                             .auditor_data = who};
    uuid_random(&e->id);
    *ret_event = e;
    return to->record(to->ctx, e) ? 0 : -EIO;
}

static void audit_call_completed(void *ctx, void *event, const struct rpc_call *call)
{
    const struct http_auditor *to = agent_auditor(ctx);
    struct http_event *e = event;
    e->complete = true;
    e->status = call->code ? call->code : 200;
    e->error = call->code ? call->err.text : NULL;
    e->who = call->who;
    to->record(to->ctx, e);
}

int agent_audit_calls(struct agent *a)
{
    if (!a->audit)
        return 0;
    struct rpc_audit_hook *w = arena_new_of(a->arena, struct rpc_audit_hook);
    if (!w)
        return -ENOMEM;
    *w = (struct rpc_audit_hook){a, audit_call_received, audit_call_completed};
    rpc_set_audit_hook(a->rpc, w);
    return 0;
}
