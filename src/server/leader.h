// SPDX-License-Identifier: Apache-2.0
/* Owns the controllers that run only on the leader, such as scheduling, node heartbeats, drains and
 * garbage collection. They are created with the server, and started and stopped on the event loop
 * when leadership changes. */
#pragma once
#include "server/controllers/heartbeat.h"
#include "server/server_internal.h"

/* Creates the controllers, stopped. s->env, s->state and s->o must be set. Returns 0 or -ENOMEM. */
int server_new_controllers(struct server *s);
void server_start_controllers(struct server *s); /* Call this once the whole log is applied. */
void server_stop_controllers(struct server *s);
/* Frees the stopped controllers. Calls `freed_cb` once none of their work is in flight. */
void server_free_controllers(struct server *s, void (*freed_cb)(void *ctx), void *ctx);

/* The callback for missed heartbeats. Writes the node's new status to the Raft log. `ctx` is the
 * server. */
void server_node_expired(void *ctx, const struct uuid *node_id, enum heartbeat_verdict v);

/* Allocates this module's state in `a`. Returns NULL if out of memory. */
struct controllers *controllers_new(struct arena *a);
/* Returns the options of the deployment controller, which the simulations adjust. */
struct deployment_options *server_deployment_options(struct server *s);
