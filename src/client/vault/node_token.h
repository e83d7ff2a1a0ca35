// SPDX-License-Identifier: Apache-2.0
/* Renews the `vault.token` in the agent's configuration, with which the node creates the tokens of
 * tasks. Vault revokes those when their parent expires. Only the operator can replace it, so its
 * problems go to the agent's log. The client starts one renewer for each Vault cluster, on the
 * event loop. */
#pragma once
#include "client/env/env.h"

struct node_token;
struct vault;

/* Starts renewing. Sets `*ret` to NULL if the cluster's configuration has no token. Returns 0 or
 * -ENOMEM. */
int node_token_start(const struct client_env *env, struct vault *vault, struct node_token **ret);
/* Stops renewing, without revoking the token. Accepts NULL and returns NULL. */
struct node_token *node_token_free(struct node_token *t);
