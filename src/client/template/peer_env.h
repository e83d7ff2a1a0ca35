// SPDX-License-Identifier: Apache-2.0
/* Provides the variables that tell a template where Consul and the task's Vault cluster are, such
 * as CONSUL_HTTP_ADDR and VAULT_ADDR. The names are consul-template's. The task itself does not get
 * these variables, and tokens and passwords are left out. */
#pragma once
#include "client/client.h"

/* Appends the variables to `env`, with their values copied to `a`. It is pure, and returns 0 or
 * -ENOMEM. */
int template_peer_env(const struct client_config *cf, const struct task *t, struct arena *a,
                      struct smap *env);
