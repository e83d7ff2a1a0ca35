// SPDX-License-Identifier: Apache-2.0
/* Any bytes on the agents' port: selector, session, envelope and arguments of real methods, with a
 * connection that is none. */
#include "rpc/messages.h"
#include "rpc/messages_client.h"
#include "rpc/messages_job.h"
#include "rpc/messages_node.h"
#include "rpc/wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* ---- a connection into nowhere ---- */

struct nowhere {
    struct net_stream s;
    struct net_peer peer;
    bool closed;
};

static void no_write(struct net_stream *s, const void *p, size_t n)
{
}

static void no_took(struct net_stream *s, size_t n)
{
}

static void no_close(struct net_stream *s, bool now)
{
    container_of(s, struct nowhere, s)->closed = true;
}

static const struct net_layer layer = {no_write, no_took, no_close};

/* ---- methods ---- */

static void answer(void *impl, struct rpc_call *call)
{
    rpc_reply(call);
    if (rpc_common_of(call)->allow_stale)
        rpc_fail(call, 404, "not here");
    else
        rpc_finish(call);
}

static void ignore(struct rpc_stream *s)
{
}

static void open_log(void *impl, struct rpc_call *call, struct rpc_stream *s)
{
    s->resume = s->cancel = ignore;
    rpc_finish(call);
    s->write(s, "log", 3);
    s->end(s, NULL);
}

static const struct rpc_method methods[] = {
    {"Status.Ping", &empty_args_schema, &empty_reply_schema, 0, CAP_NONE, answer},
    {"Node.Register", &node_register_args_schema, &node_update_reply_schema, 0, CAP_NONE, answer},
    {"Node.UpdateAlloc", &alloc_update_args_schema, &index_reply_schema, 0, CAP_NONE, answer},
    {"Job.Register", &job_register_args_schema, &job_register_reply_schema, 0, CAP_NONE, answer},
    {"FileSystem.Logs", &fs_logs_args_schema, NULL, RPC_STREAM, CAP_NONE, .open = open_log},
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uv_loop_t loop;
    struct nowhere n = {.s = {.layer = &layer}, .peer = {.text = "fuzz", .connected = true}};
    size_t piece = size ? (size_t)data[0] + 1 : 1;
    uv_loop_init(&loop);
    struct net *net = net_new(&loop, 0);
    struct rpc_table *t = rpc_table_new(&loop);
    rpc_register(t, methods, ARRAY_LEN(methods), t);
    struct rpc_wire *w = rpc_wire_new(&(struct rpc_wire_options){.net = net, .table = t});
    struct net_dispatcher *d = net_dispatcher_new(&(struct net_dispatch_options){.net = net});
    rpc_wire_serve(w, d);
    n.s.peer = &n.peer;
    net_dispatch(d, &n.s);
    for (size_t at = 1; at < size && !n.closed; at += piece) {
        n.s.user->data(&n.s, data + at, MIN(piece, size - at));
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    rpc_wire_free(w);
    net_dispatcher_free(d);
    rpc_table_free(t);
    net_free(net);
    uv_run(&loop, UV_RUN_DEFAULT);
    if (!n.closed || uv_loop_close(&loop) < 0)
        abort();
    return 0;
}
