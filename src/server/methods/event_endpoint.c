// SPDX-License-Identifier: Apache-2.0
/* Implements Event.Stream. Every server serves the events of the entries that it applies. */
#include <errno.h>

#include "rpc/messages_monitor.h"
#include "server/access/access.h"
#include "server/endpoints.h"
#include "server/events/event_feed.h"
#include "server/server_internal.h"

#define METHOD "Event.Stream"

static struct acl *resolve_acl(void *ctx, const char *token)
{
    struct server *s = ctx;
    struct rpc_call *call = rpc_call_new(s->rpc, METHOD);
    if (!call)
        return NULL;
    rpc_common_of(call)->auth_token = token;
    struct acl *acl = server_admit(s, call) == 0 ? take_ptr(call->acl) : NULL;
    rpc_call_free(call);
    return acl;
}

int server_new_events(struct server *s)
{
    if (s->settings->enable_event_broker &&
        !(s->events = event_feed_new(s->env, s->state, (size_t)s->settings->event_buffer_size,
                                     resolve_acl, s)))
        return -ENOMEM;
    return 0;
}

/* Each event is compared with each key. */
static bool has_too_many_keys(struct val topics)
{
    size_t n = 0;
    for (size_t i = 0; topics.type == VAL_MAP && i < topics.map.n; i++) {
        const struct val keys = topics.map.entries[i].value;
        n += keys.type == VAL_LIST ? MAX(keys.list.n, (size_t)1) : 1;
    }
    return n > 2000;
}

static void open_stream(void *impl, struct rpc_call *call, struct rpc_stream *stream)
{
    struct server *s = impl;
    cleanup_arena struct arena *a = arena_new(512);
    const struct event_stream_args *args = a ? model_copy(call->method->args, a, call->args) : NULL;
    if (!args) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    const struct event_filter f = {args->topics, isempty(args->c.ns) ? "default" : args->c.ns,
                                   call->acl};
    enum capability lacks = event_filter_lacks(&f);
    if (!s->events) {
        rpc_fail(call, 500, "EventBroker not configured: server.enable_event_broker is false");
    } else if (has_too_many_keys(args->topics)) {
        rpc_fail(call, 400, "too many topics and keys (the limit is 2000)");
    } else if (lacks != CAP_NONE) {
        rpc_fail(call, 403, "Permission denied: it needs %s%s", cap_prefix(lacks), cap_name(lacks));
    } else if (event_feed_subscribe(s->events, a, &f, args->c.auth_token, args->index, stream) <
               0) {
        rpc_fail(call, 503, "out of memory");
    } else {
        a = NULL;
        call->acl = NULL;
        rpc_finish(call);
    }
}

static const struct rpc_method methods[] = {
    {METHOD, &event_stream_args_schema, NULL, RPC_STREAM | RPC_SELF | RPC_EVENTS, CAP_FILTERED,
     NULL, open_stream, ON(CLUSTER)},
};
const struct rpc_endpoint event_endpoint = {methods, ARRAY_LEN(methods)};
