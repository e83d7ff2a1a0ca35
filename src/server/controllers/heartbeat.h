// SPDX-License-Identifier: Apache-2.0
/* Which nodes are alive: the leader gives every node a time to live and declares it down when it
 * has not been heard of for that and the grace. Rebuilt from the state on every leadership.
 *
 * The brake: when a large share of the fleet falls silent within a window, the fault is more likely
 * the network's or ours than theirs, and moving all that work would do more harm than waiting. Such
 * nodes are down, but held: what runs there is not replaced until they return, until so many have
 * returned that the rest counts as ordinary losses, or until somebody drains them. */
#pragma once
#include "server/controllers/env.h"

struct heartbeat;

struct heartbeat_options {
    nsec_t min_ttl, grace;  /* 10 s each */
    nsec_t failover_ttl;    /* 5 min: for all nodes, when a leader begins */
    int64_t max_per_second; /* 50: spreads many nodes out */
    int64_t loss_share;     /* percent; 0: no brake */
    nsec_t loss_window;
};

enum { LOSS_MIN = 3 }; /* nodes: fewer are never too many */

/* What became of a node: LOST when it missed its time; HELD likewise, with too many others;
 * RELEASED: held until now, and lost like any other. Called on the loop.
 * A node is OVERDUE if only the failover time keeps it from being lost. */
enum heartbeat_verdict { NODE_IS_LOST, NODE_IS_HELD, NODE_IS_RELEASED, NODE_IS_OVERDUE };
typedef void (*heartbeat_cb)(void *ctx, const struct uuid *node_id, enum heartbeat_verdict v);

struct heartbeat *heartbeat_new(struct server_env *env, const struct heartbeat_options *o,
                                heartbeat_cb cb, void *ctx);
struct heartbeat *heartbeat_free(struct heartbeat *h);
/* All nodes that are not down get the failover time. */
void heartbeat_start(struct heartbeat *h, const struct snap *snap);
void heartbeat_stop(struct heartbeat *h);
/* Heard of it: the time until when it should call again. */
nsec_t heartbeat_reset(struct heartbeat *h, const struct uuid *node_id);
void heartbeat_forget(struct heartbeat *h, const struct uuid *node_id);
size_t heartbeat_active(const struct heartbeat *h);
