// SPDX-License-Identifier: Apache-2.0
/* A log of changes that other agents bring. Who keeps one says so with every call to others, so
 * that a change is noted once on its way: by the first agent of each region that keeps a log.
 * Agents of Nomad never say so. */
#pragma once
#include "rpc/entrance.h"

struct rpc_witness {
    void *ctx;
    /* On the loop: a call that changes something, and that nobody has noted. Reads, and what a node
     * says of itself, are not shown. 0, with what `answered` gets, or NULL there if it does not
     * matter; -errno: it cannot be noted, and goes no further. */
    int (*came)(void *ctx, struct rpc_call *call, const struct rpc_visitor *v, void **ret_note);
    /* Any thread: reply or error is in the call. */
    void (*answered)(void *ctx, void *note, const struct rpc_call *call);
};

/* Borrowed, for as long as the table; NULL: no log is kept. */
void rpc_table_witness(struct rpc_table *t, const struct rpc_witness *w);

/* What a call is about, by its arguments: the name or ID of an object, in its arena; or NULL. */
const char *rpc_object_of(const struct rpc_call *call);
