// SPDX-License-Identifier: Apache-2.0
/* When allocations that have ended must make room. gc_reason() is pure. */
#pragma once
#include "client/client.h"

struct gc_usage {
    double disk_percent, inode_percent;
    size_t n_allocs;
};

/* The reason for the log; NULL: all is well. */
const char *gc_reason(const struct gc_limits *l, const struct gc_usage *u, char text[128]);

/* Creates c->gc. Returns false if memory is short. */
bool client_gc_new(struct client *c);

/* Garbage-collects ended allocations if necessary. Call it whenever an allocation has
 * been added or removed. */
void client_gc(struct client *c);
void client_on_gc_timer(void *user);
void client_gc_all(struct client *c);
/* Returns -ENOENT unless the allocation may be collected. */
int client_gc_one(struct client *c, const struct uuid *alloc);
