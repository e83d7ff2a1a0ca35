// SPDX-License-Identifier: Apache-2.0
/* Sends the client's RPC calls to the servers. Create a call with client_call_new(), fill in
 * call->args, and pass it to client_call_send(). The component tracks the calls in flight, so that
 * no callback runs after the client has been freed. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->calls. Returns false if memory is short. */
bool client_calls_new(struct client *c);

/* Creates a call of a method such as "Node.Register", with the node's region and credentials filled
 * in. Returns NULL on failure. Free a call that is never sent with rpc_call_free(). */
struct rpc_call *client_call_new(struct client *c, const char *method);
/* Sends a call and takes ownership of it. `cb` runs on the event loop, never before this returns,
 * and the call is freed after it. Every failure is reported to `cb`. */
void client_call_send(struct client *c, struct rpc_call *call, client_call_cb cb, void *user);
/* Cancels all calls in flight, as client_call_drop() does. */
void client_calls_drop(struct client *c);
/* Cancels a call that has been sent. Its callback does not run, and the call frees itself. */
void client_call_drop(struct rpc_call *call);
