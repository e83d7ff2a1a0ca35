// SPDX-License-Identifier: Apache-2.0
/* Watches the node's list of allocations with a blocking query, fetches those that are new or
 * changed, and passes them to their allocation runners. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->poll. Returns false if memory is short. */
bool client_poll_new(struct client *c);
void client_poll_free(struct client *c);

/* Restarts the polling for allocations. Call it after each registration, because
 * the servers may have lost their earlier state. */
void client_restart_poll(struct client *c);
void client_on_poll_timer(void *user);
