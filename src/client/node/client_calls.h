// SPDX-License-Identifier: Apache-2.0
/* Sends the client's RPC calls to the servers, with the node's credentials. It tracks the calls in
 * flight, so that no callback runs after the client has been freed. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->calls. Returns false if memory is short. */
bool client_calls_new(struct client *c);

/* Creates an RPC call to the servers. */
struct rpc_call *client_call_new(struct client *c, const char *method);
/* Sends a call. `cb` runs on the event loop, never before this returns. Returns false if memory is
 * short, in which case `cb` is not called. */
bool client_call_send(struct client *c, struct rpc_call *call, client_call_cb cb, void *user);
void client_calls_drop(struct client *c);
void client_call_drop(struct rpc_call *call); /* Abandons a call that has been sent. */
