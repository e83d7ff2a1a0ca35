// SPDX-License-Identifier: Apache-2.0
/* Receives the data of a volume that moves to this node. The servers first have the volume created
 * here, and then request the download from its old node. Everything runs on the event loop. */
#pragma once
#include "client/env/env.h"

struct host_volume;
/* Starts the download that `call` describes in its node_volume_args, and completes the call when
 * the data has arrived. A volume has one transfer at a time. A request that is repeated after a
 * broken connection joins the running transfer. */
void volume_receive(struct client_env *env, const struct host_volume *v, struct rpc_call *call);
/* Returns the directory of the volume's snapshot `name` on this node, or NULL if there is none. */
const char *volume_local_snapshot(const struct client_env *env, struct arena *a,
                                  const struct host_volume *v, const char *name);
/* Returns whether complete data are waiting to replace the volume's. */
bool volume_is_staged(struct client_env *env, struct arena *a, const struct uuid *id);
/* Ends the transfer into a volume and discards its staged data, so that no later move adopts them.
 */
void volume_receive_cancel(struct client_env *env, const struct uuid *id, const char *why);
/* Cancels all transfers when the agent exits. */
void volume_receive_cancel_all(struct client_env *env);
