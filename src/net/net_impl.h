// SPDX-License-Identifier: Apache-2.0
/* Private to the files that know libuv. */
#pragma once
#include "base/hash.h"
#include "net/blocking.h"
#include "net/net.h"

struct net {
    uv_loop_t *loop;
    uv_prepare_t prepare;
    uv_timer_t timer, turn;
    unsigned tick_ms;
    int lingering; /* closed connections that still send */
    bool freed;
    int closed; /* of its three handles */
    struct list soon, ticks;
    struct list small, large; /* These are the queues of net_later(). */
    struct list queries;      /* These are the name lookups that are running. */
    char room[64 * 1024];     /* what a socket gave, until its owner has seen it */
};

void net_linger(struct net *n, int change);

/* A name lookup on its thread. net_free() abandons it, so that the loop can end. */
struct net_query {
    struct list node; /* net.queries */
    struct blocking_call *call;
};

/* Connections of one address; goes with the last of them. */
struct net_source {
    struct net_listener *listener; /* NULL: it is gone */
    struct list link;              /* net_listener.sources */
    unsigned n;
    char address[48];
};
void net_source_put(struct net_source *s); /* NULL allowed */

struct net_tcp;

/* The handle and what the kernel may still be using; outlives its connection by a turn. */
struct net_socket {
    uv_tcp_t uv;
    uv_connect_t connect;
    uv_write_t write;
    struct buf flying; /* of the write */
    struct net_tcp *owner;
};

struct net_tcp {
    struct net_stream s;
    struct net *net;
    struct net_socket *socket; /* NULL: not yet connecting, or broken */
    struct net_peer peer;
    struct net_source *source; /* of an accepted one */
    struct net_dialling *dialling;
    struct net_soon flush;
    struct net_tick tick;
    nsec_t deadline; /* to connect; later to send what was left at the close. 0: none */
    struct buf out;
    size_t untaken; /* heard by the owner and not dealt with */
    bool writing, reading, eof, full, closing, lingers;
    bool deaf; /* the peer: what is written goes nowhere */
};

/* net_tcp.c */
struct net_tcp *net_tcp_new(struct net *n);
int net_tcp_socket(struct net_tcp *c);
void net_tcp_drop_socket(struct net_tcp *c);
void net_tcp_up(struct net_tcp *c); /* connected: reads and writes from now on */
/* Tells the owner; one that has left is freed. */
void net_tcp_broken(struct net_tcp *c, int r, const char *what);
void net_tcp_set_deadline(struct net_tcp *c, nsec_t after);

/* net_dial.c */
void net_dial_cancel(struct net_tcp *c);
