// SPDX-License-Identifier: Apache-2.0
/* Implements client.drain_on_shutdown. client_leave() in client/client.h starts the drain, and this
 * component waits until the node is empty or the deadline has passed. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->leave. Returns false if memory is short. */
bool client_leave_new(struct client *c);
