// SPDX-License-Identifier: Apache-2.0
/* Connects the CSI manager (client/csi/manager.h) to the client's allocations and to its
 * registration. It runs on the event loop. */
#pragma once
#include "client/csi/manager.h"
#include "client/node/client_internal.h"

/* Creates c->env.csi. Returns 0 or a negative errno. */
int client_csi_create(struct client *c, struct err *err);
void client_csi_alloc_changed(struct alloc_runner *ar);
/* Returns whether a stopping allocation has a plugin that its users still need. */
bool client_csi_delays_stop(struct alloc_runner *ar);
void client_csi_handle_call(void *impl, struct rpc_call *call);
