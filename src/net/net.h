// SPDX-License-Identifier: Apache-2.0
/* What the streams of one loop share: a buffer to read into, a last word before the loop sleeps, so
 * that many small writes leave as one, and a clock tick for time-outs. */
#pragma once
#include <uv.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/list.h"
#include "net/stream.h"

struct net;

/* tick_ms: how exact time-outs are; 0: 1000. NULL: memory. */
struct net *net_new(uv_loop_t *loop, unsigned tick_ms);
/* All its streams, listeners and ticks are closed. Then run the loop until its handles are closed,
 * which sends what was written last. Accepts NULL; returns NULL. */
struct net *net_free(struct net *n);

/* Runs once, before the loop waits for anything. Zeroed at first. */
struct net_soon {
    struct list link;
    void (*run)(struct net_soon *s);
};
void net_soon(struct net *n, struct net_soon *s); /* idempotent */
/* Queues costly work on that many bytes, such as decoding a message. The loop serves other events
 * between the items, and after a long one for as long again. Small items do not wait for all large
 * ones. It is idempotent too. */
void net_later(struct net *n, struct net_soon *s, size_t bytes);
void net_soon_cancel(struct net_soon *s);

struct net_tick {
    struct list link;
    void (*tick)(struct net_tick *t, nsec_t now); /* monotonic */
};
void net_tick_add(struct net *n, struct net_tick *t);
void net_tick_remove(struct net_tick *t); /* idempotent; zeroed is fine */

/* ---- TCP ---- */

/* A connection to "host:port" that may be written to at once; what cannot be reached in ten seconds
 * ends it. NULL: memory. The owner sets user and ctx before it returns to the loop. */
struct net_stream *net_dial(struct net *n, const char *address);

/* "host" or "host:port" as the latter. NULL: memory. */
const char *net_with_port(struct arena *a, const char *address, unsigned port);

/* Every address that "host:port" stands for, in numbers, one call each; then NULL, with 0 or why
 * there is none. The lookup is gone after that. NULL: nonsense, or memory. */
struct net_lookup;
typedef void (*net_found_cb)(void *ctx, const char *address, int r);
struct net_lookup *net_resolve(struct net *n, const char *address, net_found_cb found, void *ctx);
void net_resolve_cancel(struct net_lookup *l); /* nothing is called any more */

/* A connected socket as a stream; its descriptor is closed with it, on failure too. NULL: memory.
 */
struct net_stream *net_adopt(struct net *n, int fd);

struct net_listener;
struct net_listen_options {
    const char *address;      /* numeric IPv4 or IPv6 */
    uint16_t port;            /* 0: any free one */
    unsigned max_per_address; /* connections; 0: no limit */
    bool early;               /* this host may get the address later */
    /* Takes the stream (net_hand_over) or closes it. */
    void (*accepted)(void *ctx, struct net_stream *s);
    void *ctx;
};
int net_listen(struct net *n, const struct net_listen_options *o, struct net_listener **ret,
               struct err *err);
uint16_t net_listener_port(const struct net_listener *l);
/* Connections stay. Accepts NULL; returns NULL. */
struct net_listener *net_listener_free(struct net_listener *l);
