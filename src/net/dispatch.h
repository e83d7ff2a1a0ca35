// SPDX-License-Identifier: Apache-2.0
/* One port for everything agents say to each other: the first byte of a connection says what
 * follows, or that TLS does, with a second such byte inside. */
#pragma once
#include "net/tls.h"

/* Nomad's numbers but for the last. */
enum net_selector {
    NET_RPC = 0x01,          /* calls, one after the other */
    NET_RAFT_FOREIGN = 0x02, /* Raft of Nomad's own servers: refused */
    NET_MUX_RPC = 0x03,      /* yamux, each stream as NET_RPC */
    NET_TLS = 0x04,
    NET_STREAMING = 0x05, /* one call that streams */
    NET_MUX = 0x06,       /* yamux, each stream with a selector of its own */
    NET_RAFT = 0x4e,      /* our servers' log; "N" */
};

struct net_dispatcher;

struct net_dispatch_options {
    struct net *net;
    struct tls_config *tls; /* NULL: no TLS */
    bool plain_too;         /* with TLS: let connections without it in */
    /* With TLS, the one name that is let in beside those of servers: "client.global.nomad". NULL
     * lets in every certificate of the CA. The text is borrowed. */
    const char *client_name;
    nsec_t handshake_timeout; /* until the selector is there; 0: 5 s */
    /* Connections an address may hold before it gets no further NET_STREAMING ones, which would
     * leave none for calls; 0: no limit. */
    unsigned max_streaming;
};

struct net_dispatcher *net_dispatcher_new(const struct net_dispatch_options *o);
/* Connections not yet handed on are dropped. Accepts NULL; returns NULL. */
struct net_dispatcher *net_dispatcher_free(struct net_dispatcher *d);
/* Who takes connections that start with this byte. `take` hands the stream over or closes it; the n
 * bytes at p came with the selector and count as heard. */
typedef void (*net_take_cb)(void *ctx, struct net_stream *s, const void *p, size_t n);
void net_dispatcher_add(struct net_dispatcher *d, enum net_selector selector, net_take_cb take,
                        void *ctx);
/* A new connection; fits net_listen_options.accepted. */
void net_dispatch(void *dispatcher, struct net_stream *s);
