// SPDX-License-Identifier: Apache-2.0
/* Implements `node stop-orphans`. */
#include "cli/verbs.h"
#include "rpc/messages_node.h"
#include "rpc/messages_stub.h"

static int stop_orphans(struct cli *c, const struct uuid *id, const char *name)
{
    struct orphans_reply *reply;
    const char *path = arena_printf(c->arena, "/v1/client/orphans/stop?node_id=%s", UUID_Z(id));
    if (api_send(c, "POST", path, NULL, &orphans_reply_schema, (void **)&reply) || !reply)
        return fail(c, "Error stopping the orphans of node %s: %s", name, c->err.text);
    say("Node %s: stopping %lld orphaned allocation(s)", name, (long long)reply->stopped);
    return 0;
}

/* Nomad's agents keep no orphans, and do not know the request. */
static int stop_all_orphans(struct cli *c)
{
    struct objs nodes;
    int r = 0;
    if (api_get_list(c, &node_stub_schema, "/v1/nodes", &nodes))
        return fail_api(c, "querying nodes");
    if (!nodes.n)
        return fail(c, "No node has registered with the servers yet");
    OBJS_FOR (const struct node_stub, n, nodes)
        if (!isempty(n->release))
            r |= stop_orphans(c, &n->id, n->name);
    return r;
}

static int run_stop(struct cli *c)
{
    struct node *n;
    if (flag_on(c, "all") == (c->n_args > 0))
        return fail(c, "Either a node or -all must be given");
    if (!c->n_args)
        return stop_all_orphans(c);
    int r = find_node(c, c->args[0], &n);
    return r ? r : stop_orphans(c, &n->id, n->name);
}

static const struct flag_def stop_flags[] = {
    {"all", FLAG_BOOL, NULL, "Stop the orphans of every node"},
    {NULL},
};

const struct cli_command node_orphans_commands[] = {
    {"node stop-orphans", "[<node>]", 0, 1, stop_flags, run_stop,
     .synopsis = "Stop allocations that the servers have lost",
     .help = "Stops orphaned allocations and deletes their directories. When the servers lose "
             "their state, clients keep these allocations running in case a snapshot is restored; "
             "use this command if none will be. Volumes and allocations that the servers know are "
             "not affected.",
     .example = "nomad node stop-orphans worker7"},
    {NULL},
};
