// SPDX-License-Identifier: Apache-2.0
#include "server/query.h"
#include "tests/unit/server/served.h"

#include "tests/unit/cmocka_all.h"

struct srv *srv_open(void)
{
    struct srv *x = calloc(1, sizeof(*x));
    void *f;
    fx_setup(&f);
    x->f = f;
    uv_loop_init(&x->loop);
    x->rpc = rpc_table_new(&x->loop);
    venv_init(&x->v, 1, NOW, x->f->st, 0);
    x->s = (struct server){.env = &x->v.env, .state = x->f->st, .rpc = x->rpc, .leader = true};
    fx_server(x->f->a, &x->s);
    return x;
}

int srv_close(void **state)
{
    struct srv *x = *state;
    void *f = x->f;
    server_cancel_queries(&x->s);
    assert_int_equal(x->v.timers.heap.n, 0); /* no timer is left */
    venv_free(&x->v);
    rpc_table_free(x->rpc);
    uv_run(&x->loop, UV_RUN_DEFAULT);
    uv_loop_close(&x->loop);
    fx_teardown(&f);
    free(x);
    return 0;
}

void srv_run_loop(struct srv *x)
{
    uv_async_t alive; /* The RPC table's own handle does not keep the loop running. */
    uv_async_init(&x->loop, &alive, NULL);
    uv_run(&x->loop, UV_RUN_NOWAIT);
    uv_close((uv_handle_t *)&alive, NULL);
    uv_run(&x->loop, UV_RUN_NOWAIT);
}
