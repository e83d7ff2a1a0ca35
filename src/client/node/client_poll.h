// SPDX-License-Identifier: Apache-2.0
/* Watches the node's list of allocations with a blocking query, fetches those that are new or
 * changed, and passes them to their allocation runners. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->poll. Returns false if memory is short. */
bool client_poll_new(struct client *c);
void client_poll_free(struct client *c);

/* Starts polling, after cancelling any query in flight. Call it after each registration of the
 * node, because the servers may have lost their earlier state. */
void client_restart_poll(struct client *c);
/* The timer callback: sends the next query for the list. `user` is the client. */
void client_on_poll_timer(void *user);
