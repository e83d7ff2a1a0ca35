// SPDX-License-Identifier: Apache-2.0
/* An ordered stream of bytes both ways: a TCP connection, TLS inside of one, or one of many streams
 * that share a connection. A layer takes a stream and offers a stream, so whoever reads and writes
 * does not know what is below.
 *
 * Who owns a stream closes it, after `ended` too; after that nothing is called any more. All of it
 * happens on one loop's thread. */
#pragma once
#include <sys/socket.h>

#include "base/buf.h"
#include "base/err.h"

enum {
    NET_HIGH = 256 * 1024, /* waiting bytes at which a writer should pause until `drained` */
    NET_LOW = 64 * 1024,
};

struct net_stream;

/* What the owner hears. Any of these may write to the stream or close it. */
struct net_user {
    /* Bytes from the peer, borrowed. They count as waiting until net_took(); too many of them stop
     * the peer. */
    void (*data)(struct net_stream *s, const void *p, size_t n);
    /* NULL allowed: fewer than NET_LOW bytes wait again after NET_HIGH was passed. */
    void (*drained)(struct net_stream *s);
    /* Nothing more will come, once. why NULL: the peer said so, and may still read; otherwise the
     * stream is broken and writes lead nowhere. */
    void (*ended)(struct net_stream *s, const struct err *why);
};

/* Who is at the other end; belongs to the connection at the bottom. */
struct net_peer {
    struct sockaddr_storage addr;
    char text[64];            /* "10.0.0.1:4647" */
    void *certificate;        /* an X509 that was verified; NULL: no TLS, or none shown */
    const unsigned *siblings; /* connections its address holds; NULL: it was dialled */
    bool connected;           /* of a dialled one: it was reached */
    bool tls, secured;        /* TLS is wanted; its handshake is done */
    struct net_owner *owner;  /* net_peer_owner(); NULL: nobody has asked */
};
/* Whether anything that was written can have arrived. */
static inline bool net_peer_reached(const struct net_peer *p)
{
    return p->connected && (!p->tls || p->secured);
}

/* What a layer does for its streams. */
struct net_layer {
    void (*write)(struct net_stream *s, const void *p, size_t n);
    void (*took)(struct net_stream *s, size_t n);
    void (*close)(struct net_stream *s, bool now);
};

struct net_stream {
    const struct net_layer *layer;
    const struct net_peer *peer; /* valid until the stream is closed */
    const struct net_user *user; /* the owner sets both */
    void *ctx;
    size_t unsent; /* bytes written and not yet passed on */
};

/* Copies the bytes. Short memory ends the stream. Pause while s->unsent is above NET_HIGH. */
static inline void net_write(struct net_stream *s, const void *p, size_t n)
{
    s->layer->write(s, p, n);
}
/* n more of the bytes heard by `data` are dealt with. */
static inline void net_took(struct net_stream *s, size_t n)
{
    s->layer->took(s, n);
}
/* Sends what was written, then ends. NULL allowed; returns NULL. */
static inline struct net_stream *net_close(struct net_stream *s)
{
    if (s)
        s->layer->close(s, false);
    return NULL;
}
/* Ends at once; what waits is dropped. */
static inline struct net_stream *net_reset(struct net_stream *s)
{
    if (s)
        s->layer->close(s, true);
    return NULL;
}
/* Hands an open stream to its next owner, with bytes that came too early for the last one. */
static inline void net_hand_over(struct net_stream *s, const struct net_user *user, void *ctx)
{
    s->user = user;
    s->ctx = ctx;
}
