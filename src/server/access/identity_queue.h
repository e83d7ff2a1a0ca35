// SPDX-License-Identifier: Apache-2.0
/* Signs node identities on a worker thread, so that thousands of nodes that register at once do not
 * delay heartbeats. Requests that arrive while the worker is busy form its next batch. Call these
 * functions on the event loop. */
#pragma once
#include "server/server_internal.h"

/* Puts a new credential for the node into the call's node_update_reply, and then finishes the
 * call. */
void identity_queue_add(struct server *s, struct rpc_call *call, const struct uuid *node_id);

/* Allocates this module's state in `a`. Returns NULL if out of memory. */
struct identity_queue *identity_queue_new(struct arena *a);
