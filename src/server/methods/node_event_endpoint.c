// SPDX-License-Identifier: Apache-2.0
/* Implements Node.EmitEvents for Nomad's clients, which would otherwise fail tasks or keep
 * retrying. The events are logged but not stored. */
#include "rpc/messages_node.h"
#include "server/server_internal.h"

static void acknowledge_call(struct rpc_call *call)
{
    if (rpc_reply(call))
        rpc_finish(call);
    else
        rpc_fail(call, 503, "out of memory");
}

/* These limit the log messages that one call writes from the event loop. */
enum { LOGGED_EVENTS_MAX = 100, LOGGED_BYTES_MAX = 512 };

static void handle_events(void *impl, struct rpc_call *call)
{
    const struct node_events_args *args = call->args;
    size_t count = 0;
    for (size_t i = 0; i < args->events.n; i++)
        OBJS_FOR (const struct node_event, e, *(const struct objs *)args->events.items[i].value)
            if (count++ < LOGGED_EVENTS_MAX)
                log_info("server", "node %s, %.*s: %.*s", args->events.items[i].key,
                         LOGGED_BYTES_MAX, nonull(e->subsystem), LOGGED_BYTES_MAX,
                         nonull(e->message));
    if (count > LOGGED_EVENTS_MAX)
        log_info("server", "%zu further events of that node are not logged",
                 count - LOGGED_EVENTS_MAX);
    acknowledge_call(call);
}

static const struct rpc_method methods[] = {
    {"Node.EmitEvents", &node_events_args_schema, &index_reply_schema, RPC_SELF, CAP_NODE_SELF,
     handle_events, ON(OWN_NODE, "NodeEvents")},
};
const struct rpc_endpoint node_event_endpoint = {methods, ARRAY_LEN(methods)};
