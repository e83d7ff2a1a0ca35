// SPDX-License-Identifier: Apache-2.0
/* ClientStats.Stats. */
#include "client/node/client_internal.h"
#include "client/node/client_methods.h"
#include "client/node/host_meter.h"
#include "rpc/messages_client.h"

void client_host_stats(void *impl, struct rpc_call *call)
{
    struct client *c = impl;
    const struct host_stats_args *args = call->args;
    const struct node_cpu *cpu = c->env.node->resources->cpu;
    if (!uuid_is_zero(&args->node_id) && !uuid_eq(&args->node_id, &c->env.node_id)) {
        rpc_fail(call, 404, "Unknown node %s", UUID_Z(&args->node_id));
        return;
    }
    const char *dir = access(c->env.config.alloc_dir, F_OK) == 0 ? c->env.config.alloc_dir
                                                                 : c->env.config.data_dir;
    struct host_stats *s =
        host_meter_read(c->meter, call->arena, dir, cpu ? (double)cpu->shares : 0);
    if (!s) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    /* As the node's attributes call it. */
    s->alloc_dir->device = smap_get(&c->env.node->attributes, "unique.storage.volume");
    s->devices = host_devices_list_stats(call->arena, c->env.devices);
    if (args->history)
        s->history = host_meter_history(c->meter, call->arena);
    struct host_stats_reply *reply = rpc_reply(call);
    reply->stats = s;
    rpc_finish(call);
}
