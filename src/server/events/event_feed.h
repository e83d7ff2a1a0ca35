// SPDX-License-Identifier: Apache-2.0
/* Buffers the events of recent state changes and sends them to the subscribers ("readers") of the
 * event stream. An event only references a stored object until a reader needs it; it is then
 * encoded once for all readers. Everything runs on the event loop. */
#pragma once
#include "rpc/rpc.h"
#include "server/controllers/env.h"
#include "server/events/event_kinds.h"

/* A reader that lags this many events behind the buffer is disconnected. */
enum { EVENTS_BEHIND_MAX = 100000 };
/* Limits the buffer, and separately the backlog of slow readers. */
enum { EVENT_BYTES_MAX = 128 << 20 };

struct event_feed;

/* Returns a reference to the token's current ACL, or NULL. It is called only for readers that have
 * an ACL. */
typedef struct acl *(*event_acl_cb)(void *ctx, const char *token);
/* Creates a feed that buffers the last `size` changes for later readers. Returns NULL if out of
 * memory. */
struct event_feed *event_feed_new(struct server_env *env, struct state *st, size_t size,
                                  event_acl_cb get_acl, void *ctx);
struct event_feed *event_feed_free(struct event_feed *f); /* Also ends all streams. */

/* Subscribes `stream`, starting at the first buffered change with at least `index`, or else at the
 * next change. The stream gets one line per change, and a "{}" heartbeat first and every ten
 * seconds. Nothing is written before this returns. On success the feed owns `a`, which holds the
 * filter and the token, and the filter's ACL. Returns 0 or -ENOMEM. */
int event_feed_subscribe(struct event_feed *f, struct arena *a, const struct event_filter *filter,
                         const char *token, uint64_t index, struct rpc_stream *stream);
