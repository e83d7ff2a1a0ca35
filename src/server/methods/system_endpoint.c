// SPDX-License-Identifier: Apache-2.0
/* System.* */
#include <errno.h>

#include "server/controllers/collector.h"
#include "server/server_internal.h"
#include "server/write.h"

static void collected(void *ctx, int r)
{
    struct rpc_call *call = ctx;
    if (r == 0)
        rpc_finish(call);
    else if (r == -ENOTCONN || r == -ECANCELED)
        rpc_fail(call, 500, "No cluster leader");
    else
        rpc_fail(call, 500, "garbage collection ended early: %s", strerror(-r));
}

/* Answers when all is gone that may go. */
static void handle_gc(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    if (rpc_reply(call))
        collector_run(s->collector, collected, call);
    else
        rpc_fail(call, 503, "out of memory");
}

static void handle_summaries(void *impl, struct rpc_call *call)
{
    struct command *c = server_command(impl, call, CMD_JOB_SUMMARIES);
    if (!c)
        return;
    server_write(impl, call, c, NULL);
}

static const struct rpc_method methods[] = {
    {"System.GarbageCollect", &empty_args_schema, &index_reply_schema, RPC_WRITE, CAP_MANAGEMENT,
     handle_gc, ON(CLUSTER)},
    {"System.ReconcileJobSummaries", &empty_args_schema, &index_reply_schema, RPC_WRITE,
     CAP_MANAGEMENT, handle_summaries, ON(CLUSTER)},
};
const struct rpc_endpoint system_endpoint = {methods, ARRAY_LEN(methods)};
