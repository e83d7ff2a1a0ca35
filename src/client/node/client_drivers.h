// SPDX-License-Identifier: Apache-2.0
/* Fingerprints the task drivers to find out which of them work on this node, and publishes the
 * result in c->facts.drivers. The probes run on other threads, and these functions run on the event
 * loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->drivers. Returns false if memory is short. */
bool client_drivers_new(struct client *c);
void client_drivers_free(struct client *c);

/* Fingerprints the drivers now, and from then on every few seconds. */
void client_fingerprint_drivers(struct client *c);
