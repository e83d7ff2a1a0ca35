// SPDX-License-Identifier: Apache-2.0
/* Two streams that carry each other's bytes, as fast as the slower one takes them. */
#pragma once
#include "net/net.h"

struct net_bridge;

/* Takes over both; when one ends the other is closed after what it is still owed. NULL: memory, and
 * both are closed. `ended` is the last call. */
struct net_bridge *net_bridge_new(struct net_stream *a, struct net_stream *b,
                                  void (*ended)(struct net_bridge *b, void *ctx), void *ctx);
/* Ends both streams at once, and drops what they are still owed. It calls `ended`. */
void net_bridge_reset(struct net_bridge *b);
