// SPDX-License-Identifier: Apache-2.0
#include "http/audit.h"

#include "http/caller.h"
#include "http/exchange.h"
#include "rpc/audit_hook.h"

static const char *copy_header(struct http_exchange *x, const char *name)
{
    return arena_strdup(x->req.arena, MHD_lookup_connection_value(x->conn, MHD_HEADER_KIND, name));
}

bool exchange_note_begin(struct http_exchange *x, const struct rpc_origin *from)
{
    const struct http_auditor *a = x->server->auditor;
    struct http_event *e = a ? arena_new_of(x->req.arena, struct http_event) : NULL;
    if (!e)
        return !a;
    uuid_random(&e->id);
    e->operation = nonull(x->operation);
    e->endpoint = nonull(x->req.uri.path);
    e->user_agent = copy_header(x, "User-Agent");
    e->ns = x->call ? rpc_common_of(x->call)->ns : uri_param(&x->req.uri, "namespace");
    e->method = x->call ? x->call->method->name : NULL;
    e->object = arena_strdup(x->req.arena,
                             !isempty(x->req.id) || !x->call ? x->req.id : rpc_object_of(x->call));
    e->ns = arena_strdup(x->req.arena, e->ns);
    e->token = x->req.token;
    e->arena = x->req.arena;
    e->from = from;
    x->event = e;
    bool written = a->record(a->ctx, e);
    e->from = NULL;
    return written;
}

void exchange_note_end(struct http_exchange *x, int status, const char *error)
{
    struct http_event *e = x->event;
    if (!e || e->complete)
        return;
    e->complete = true;
    e->status = status;
    e->error = error;
    e->who = x->call ? x->call->who : NULL;
    x->server->auditor->record(x->server->auditor->ctx, e);
}
