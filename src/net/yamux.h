// SPDX-License-Identifier: Apache-2.0
/* One side of a yamux session: many streams over one connection, as a state machine without I/O or
 * clock. Bytes from the peer go in, frames for it come out when they are asked for, so what is
 * queued stays with the streams, and short messages pass long ones.
 *
 * Frame: version 0, type, flags u16, stream u32, length u32, all big endian; then the payload of a
 * data frame. The peer may send what its window allows, which bounds memory. */
#pragma once
#include "base/clock.h"
#include "net/stream.h"

enum {
    YAMUX_HEADER = 12,
    YAMUX_WINDOW = 256 * 1024, /* bytes a side may have under way in a stream at first */
    YAMUX_BACKLOG = 256,       /* streams opened and not yet answered */
    YAMUX_MAX_STREAMS = 4096,  /* that the peer may hold open; further ones are reset */
    YAMUX_CHUNK = 32 * 1024,   /* of one stream before the next has its turn */
    YAMUX_MAX_ANSWERS = 65536, /* bytes of answers a peer may provoke and not read */
    YAMUX_KEEPALIVE_S = 30,    /* time between pings */
    YAMUX_ANSWER_S = 10,       /* ... and for the answer to one */
    YAMUX_OPEN_S = 75,         /* for the peer to answer a new stream */
    YAMUX_HALF_CLOSED_S = 300, /* for the peer to close a stream that was closed here */
};

struct yamux_user {
    /* The peer opened a stream: take it (net_hand_over) or close it before returning. */
    void (*opened)(void *ctx, struct net_stream *s);
    /* There is something to send again. */
    void (*output)(void *ctx);
};

struct yamux;

/* NULL: memory. `dialled`: this side opened the connection. */
struct yamux *yamux_new(bool dialled, const struct net_peer *peer, const struct yamux_user *user,
                        void *ctx, nsec_t now);
/* Every open stream hears `ended` with why; they stay their owners'. Not from a callback of this
 * session. Accepts NULL; returns NULL. */
struct yamux *yamux_free(struct yamux *y, const struct err *why);

/* -EPROTO or -ENOMEM: the session is over; send what yamux_pull() still gives and hang up. */
int yamux_input(struct yamux *y, const void *p, size_t n, struct err *err);
/* Appends frames up to about `max` bytes. False: nothing is left that may be sent now. */
bool yamux_pull(struct yamux *y, struct buf *out, size_t max);
/* Call about once a second. -ETIMEDOUT: the peer is gone. */
int yamux_tick(struct yamux *y, nsec_t now, struct err *err);

/* A new stream, usable at once. NULL: memory, or the peer takes no more. */
struct net_stream *yamux_open(struct yamux *y);
/* Tells the peer that no further streams are taken. */
void yamux_leave(struct yamux *y);
size_t yamux_unsent(const struct yamux *y);
size_t yamux_n_streams(const struct yamux *y);
/* Returns how many of them this side has opened. The peer counts those against its limit. */
size_t yamux_n_own_streams(const struct yamux *y);
