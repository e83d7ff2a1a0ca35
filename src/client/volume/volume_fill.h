// SPDX-License-Identifier: Apache-2.0
/* A volume that was made here gets the data of the same volume on another node. */
#pragma once
#include "client/env/env.h"

struct host_volume;
/* Answers a call with node_volume_args once they are here. One at a time for a volume: who asks
 * again, after a broken connection, hears of the same one. */
void volume_fill(struct client_env *env, const struct host_volume *v, struct rpc_call *call);
/* Where a snapshot of it is, if it is a directory of this node. NULL: it is not there. */
const char *volume_fill_snapshot(const struct client_env *env, struct arena *a,
                                 const struct host_volume *v, const char *name);
/* Ends the transfer into a volume that is being deleted, so that no later move adopts it. */
void volume_fill_cancel(struct client_env *env, const struct uuid *id);
/* The agent ends. */
void volume_fills_drop(struct client_env *env);
