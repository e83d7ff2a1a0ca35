// SPDX-License-Identifier: Apache-2.0
/* Simulates machines that compete for join tokens. check_secrets() checks the result. */
#include <stdio.h>

#include "server/methods/setup_endpoint.h"
#include "tests/sim/server/world.h"

static void on_done(struct rpc_call *call)
{
    struct world *w = call->ctx;
    if (!call->code && call->method->reply == &setup_token_reply_schema) {
        const struct setup_token_reply *reply = call->reply;
        snprintf(w->join_secret, sizeof(w->join_secret), "%s", reply->secret);
    }
    rpc_call_free(call);
}

static void send_call(struct world *w, struct rpc_call *call)
{
    call->ctx = w;
    call->done = on_done;
    world_send(w, call);
}

static void join_with(struct world *w, const struct join_token *token)
{
    struct rpc_call *call = world_call("Setup.Join");
    struct setup_join_args *args = call->args;
    cleanup_buf struct buf key = {0}, csr = {0};
    if (key_pair_generate(&key, NULL) < 0 || key_pair_make_csr(key.p, &csr, NULL) < 0)
        abort();
    args->secret = arena_strdup(call->arena, w->join_secret);
    args->csr = arena_strdup(call->arena, csr.p);
    args->name = "machine";
    args->server = token->server;
    send_call(w, call);
}

void people_enroll_machines(struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct uuid id = secret_digest_id(w->join_secret);
    const struct join_token *token = state_get_join_token(snap, &id);
    struct rpc_call *call;
    if (token && !token->used_by.n) {
        for (int64_t i = 0; i <= token->max_uses; i++)
            join_with(w, token);
        return;
    }
    if (!state_cluster_ca(snap)) {
        call = world_call("Setup.Configure");
        ((struct setup_configure_args *)call->args)->generate = true;
    } else if (token && !venv_roll(&w->v, 2)) {
        call = world_call("Setup.Revoke");
        ((struct setup_id_args *)call->args)->id = token->used_by.items[0];
    } else {
        call = world_call("Setup.CreateToken");
        struct setup_token_args *args = call->args;
        args->server = !venv_roll(&w->v, 3);
        args->max_uses = 1 + (int64_t)venv_roll(&w->v, 2);
        args->node_pool = "default";
    }
    send_call(w, call);
}
