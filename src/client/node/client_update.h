// SPDX-License-Identifier: Apache-2.0
/* Reports the status of allocations to the servers with Node.UpdateAlloc. Changes are batched, and
 * a failed report is retried. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->update. Returns false if memory is short. */
bool client_update_new(struct client *c);

/* Schedules a report of the allocation's changes to the servers. */
void client_update_alloc(struct alloc_runner *ar);
/* The timer callback: sends the next batch, provided that the node is registered and no batch is in
 * flight. `user` is the client. */
void client_on_update_timer(void *user);
/* Reports all allocations again, after the servers have considered this node down. */
void client_update_all(struct client *c);
/* Reports as ended an allocation that no longer exists on this node and is not started again, so
 * that the servers release its volumes and replace it. This report is not retried. */
void client_update_absent(struct client *c, const struct allocation *absent);
