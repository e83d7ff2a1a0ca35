// SPDX-License-Identifier: Apache-2.0
#include "rpc/gate.h"

#include <errno.h>

#include "rpc/table.h"

struct visitor {
    struct rpc_table *table;
    struct rpc_call *call;
    rpc_again_fn again;
};

void rpc_table_guard(struct rpc_table *t, const struct rpc_gate *g)
{
    t->gate = g;
}

bool caller_may(const struct rpc_call *call, enum capability c, const char *ns, const char *name)
{
    return !call->acl || acl_may(call->acl, c, ns, name);
}

static int judge(const struct rpc_gate *g, struct rpc_call *call)
{
    return !g || call->own ? 0 : g->admit(g->ctx, call);
}

bool rpc_may(struct rpc_table *t, struct rpc_call *call)
{
    int r = judge(t->gate, call);
    if (r)
        call->code = r > 0 ? r : 403;
    return r == 0;
}

static void on_learned(void *arg)
{
    struct visitor v = *(struct visitor *)arg;
    free(arg);
    if (v.call->code)
        rpc_finish(v.call);
    else
        v.again(v.table, v.call);
}

static void learn(void *arg)
{
    struct visitor *v = arg;
    const struct rpc_gate *g = v->table->gate;
    if (g && g->learn && !v->table->closing) {
        g->learn(g->ctx, v->call, on_learned, v);
        return;
    }
    err_set(&v->call->err, 0, "agent is shutting down");
    v->call->code = 503;
    on_learned(v);
}

bool rpc_admit(struct rpc_table *t, struct rpc_call *call, rpc_again_fn again)
{
    int r = judge(t->gate, call);
    struct visitor *v = r == -EAGAIN ? malloc(sizeof(*v)) : NULL;
    if (v) {
        *v = (struct visitor){t, call, again};
        if (rpc_on_loop(t))
            learn(v);
        else if (rpc_post(t, learn, v) < 0)
            free(take_ptr(v));
    }
    if (r == -EAGAIN && !v) {
        rpc_fail(call, 503, "out of memory");
    } else if (r > 0) {
        call->code = r;
        rpc_finish(call);
    }
    return r == 0;
}
