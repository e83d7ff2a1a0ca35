// SPDX-License-Identifier: Apache-2.0
/* Calls that somebody else answers: the leader, a server of another region, the client agent that
 * runs an allocation. Who that is comes from the owner of the table; finding it again while
 * leadership changes, holding calls meanwhile and bringing the answer back is done here. */
#pragma once
#include "rpc/wire.h"

#define RPC_HOLD (5 * NSEC_SEC) /* how long a call waits for somebody who can answer it */

enum rpc_where {
    RPC_HERE,
    RPC_SERVER,  /* at target.address */
    RPC_PEER,    /* at the other end of target.peer */
    RPC_WAIT,    /* nobody at present; an error in the call is what it ends with if that stays */
    RPC_NOWHERE, /* never: call->code and call->err say why */
};
struct rpc_target {
    const char *address, *region; /* valid until the loop goes on */
    struct rpc_peer *peer;
    const char *peer_token; /* The peer gets this instead of the caller's token. It may be NULL. */
    bool abroad;        /* a server of another region, which may have to send the call on there */
    bool is_redirected; /* The region is the authoritative one, which the caller did not name. */
};

struct rpc_router {
    struct rpc_wire *wire;
    bool forwards; /* a server's: who is asked learns that the call was sent on */
    void *ctx;
    /* Any thread: this process answers the call. */
    bool (*here)(void *ctx, const struct rpc_call *call);
    /* Loop only: who answers one that is not answered here, as far as is known now. */
    enum rpc_where (*find)(void *ctx, struct rpc_call *call, struct rpc_target *ret);
    /* Loop only: the server did not answer, or knows no leader; NULL allowed. */
    void (*failed)(void *ctx, const char *address);
    /* Loop only: the call goes to another server of the region; that one has answered. The same
     * call may go to several, and end here. NULL allowed in both. */
    void (*leaves)(void *ctx, struct rpc_call *call);
    void (*answered)(void *ctx, struct rpc_call *call);
    /* Loop only: a call that came over a connection succeeded, wherever; NULL allowed. */
    void (*served)(void *ctx, struct rpc_call *call);
};

/* Borrowed; NULL: everything is answered here. Calls under way are not affected. */
void rpc_table_route(struct rpc_table *t, const struct rpc_router *r);
