// SPDX-License-Identifier: Apache-2.0
/* Owns the controllers that run only on the leader, such as scheduling, node heartbeats, drains and
 * garbage collection. They are created with the server, and started and stopped on the event loop
 * when leadership changes. */
#pragma once
#include "server/controllers/heartbeat.h"
#include "server/server_internal.h"

/* What only the leader does, for s->env, s->state and s->o-> -ENOMEM. */
int server_new_duties(struct server *s);
void server_start_duties(struct server *s); /* all of the log is applied */
void server_stop_duties(struct server *s);
/* Stopped before. Calls back once nothing of them is in flight. */
void server_free_duties(struct server *s, void (*freed_cb)(void *ctx), void *ctx);

/* heartbeat's callback: says in the log that the node is down. */
void server_node_expired(void *ctx, const struct uuid *node_id, enum heartbeat_verdict v);

/* Allocates the state that the server keeps for this module. Returns NULL without memory. */
struct controllers *controllers_new(struct arena *a);
/* Returns the options of the deployment controller, which the simulations adjust. */
struct deployment_options *server_deployment_options(struct server *s);
