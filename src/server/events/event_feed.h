// SPDX-License-Identifier: Apache-2.0
/* The events of the last changes, and who reads them. An event is a reference to an object of the
 * state until somebody wants it; then it is written once for all. Loop only. */
#pragma once
#include "rpc/rpc.h"
#include "server/controllers/env.h"
#include "server/events/event_kinds.h"

enum { EVENTS_BEHIND_MAX = 100000 };  /* a reader that is further behind the buffer is cut off */
enum { EVENT_BYTES_MAX = 128 << 20 }; /* This limits the buffer, and also what waits behind it. */

struct event_feed;

/* What the token allows by now, or NULL. Only asked of readers with rights of their own. */
typedef struct acl *(*event_rights_cb)(void *ctx, const char *token);
/* size: how many changes are kept for who comes later. NULL: memory. */
struct event_feed *event_feed_new(struct server_env *env, struct state *st, size_t size,
                                  event_rights_cb rights, void *ctx);
struct event_feed *event_feed_free(struct event_feed *f); /* ends the streams */

/* From the first change kept that has at least that index; beyond the last, with the next. A line
 * a change, and "{}" first and every ten seconds. Writes nothing before it returns.
 * Takes over `a`, which holds filter and token, and the filter's acl, unless -ENOMEM. */
int event_feed_read(struct event_feed *f, struct arena *a, const struct event_filter *filter,
                    const char *token, uint64_t index, struct rpc_stream *stream);
