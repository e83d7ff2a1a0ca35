// SPDX-License-Identifier: Apache-2.0
/* Allocations.GarbageCollect and GarbageCollectAll, and ClientAllocations.StopOrphans. */
#include "client/node/client_gc.h"
#include "client/node/client_methods.h"
#include "client/node/client_orphans.h"
#include "client/node/client_poll.h"
#include "rpc/messages_alloc.h"

void client_alloc_gc(void *impl, struct rpc_call *call)
{
    const struct alloc_args *args = call->args;
    if (client_gc_one(impl, &args->alloc_id) < 0) {
        rpc_fail(call, 500, "No such allocation on client, or allocation not eligible for GC");
        return;
    }
    rpc_reply(call);
    rpc_finish(call);
}

void client_node_gc(void *impl, struct rpc_call *call)
{
    client_gc_all(impl);
    rpc_reply(call);
    rpc_finish(call);
}

void client_stop_orphans(void *impl, struct rpc_call *call)
{
    struct client *c = impl;
    struct orphans_reply *reply = rpc_reply(call);
    if (!reply) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    reply->stopped = (int64_t)client_release_orphans(c);
    if (client_orphans_are_released(c))
        client_restart_poll(c);
    rpc_finish(call);
}
