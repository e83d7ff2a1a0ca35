// SPDX-License-Identifier: Apache-2.0
/* Implements disconnect.stop_on_client_after: it stops an allocation when the node has had no
 * contact with the servers for that long. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->silence. Returns false if memory is short. */
bool client_silence_new(struct client *c);

/* Begins to count the time, or continues the count of the previous agent. */
void client_silence_start(struct client *c);
/* Sets the timer for stop_on_client_after. Call it after each contact with the servers, and when an
 * allocation has arrived. Returns the longest time between heartbeats, in milliseconds, that keeps
 * all allocations running, or UINT64_MAX. */
uint64_t client_watch_silence(struct client *c);
