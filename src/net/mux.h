// SPDX-License-Identifier: Apache-2.0
/* A yamux session on a stream: streams inside of a stream. */
#pragma once
#include "net/net.h"

struct net_mux;

struct net_mux_user {
    /* The peer opened a stream: take it (net_hand_over) or close it before returning. */
    void (*opened)(void *ctx, struct net_stream *s);
    /* The session broke or the peer hung up; every stream has heard `ended`. Last; then free it. */
    void (*ended)(void *ctx, const struct err *why);
};

/* Takes over `below`, on failure too. NULL: memory. */
struct net_mux *net_mux_new(struct net *n, struct net_stream *below, bool dialled,
                            const struct net_mux_user *user, void *ctx);
/* For bytes that came before there was a session. */
void net_mux_input(struct net_mux *m, const void *p, size_t n);
/* NULL: memory, or the peer takes no more. */
struct net_stream *net_mux_open(struct net_mux *m);
/* Returns how many more streams the peer will accept. */
size_t net_mux_room(const struct net_mux *m);
/* Returns the bytes that all streams have yet to send. */
size_t net_mux_unsent(const struct net_mux *m);
/* From callbacks too. Streams still open hear `ended`. Accepts NULL; returns NULL. */
struct net_mux *net_mux_free(struct net_mux *m);
