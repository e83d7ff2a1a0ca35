// SPDX-License-Identifier: Apache-2.0
/* Garbage-collects the allocations that have ended on this node. Their directories stay until the
 * disk usage, the inode usage or the number of allocations exceeds its limit (the client.gc_*
 * settings); then the allocation that ended first is removed first. It runs on the event loop. */
#pragma once
#include "client/client.h"

/* The node's current usage, which is compared with the limits. */
struct gc_usage {
    double disk_percent, inode_percent;
    size_t n_allocs;
};

/* Describes the first exceeded limit in `text`, for the log, and returns `text`. Returns NULL if no
 * limit is exceeded. This function is pure. */
const char *gc_reason(const struct gc_limits *l, const struct gc_usage *u, char text[128]);

/* Creates c->gc. Returns false if memory is short. */
bool client_gc_new(struct client *c);

/* Removes ended allocations while a limit is exceeded. Call it whenever an allocation has been
 * added or removed. */
void client_gc(struct client *c);
/* The timer callback: calls client_gc() and restarts the timer. The client calls it once to start
 * the periodic collection. `user` is the client. */
void client_on_gc_timer(void *user);
/* Starts removing the allocations that have ended so far, regardless of the limits. */
void client_gc_all(struct client *c);
/* Starts removing one allocation. Returns -ENOENT if it is unknown, if its end has not been
 * reported to the servers, or if its files are still needed. */
int client_gc_one(struct client *c, const struct uuid *alloc);
