// SPDX-License-Identifier: Apache-2.0
/* Stores the node's ID, secret and signed identity in the state directory, so that a restarted
 * agent is the same node. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Loads or creates the node's ID, secret and credentials. */
int client_load_identity(struct client *c, struct err *err);
/* Atomically replaces the file `path` in `dir`, and syncs it to disk. */
int client_write_text(const char *dir, const char *path, const char *text, struct err *err);
/* Stores c->credentials->identity in the state directory. Call it when the identity has changed. */
void client_save_identity(struct client *c);
