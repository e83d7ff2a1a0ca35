// SPDX-License-Identifier: Apache-2.0
#pragma once
#include "client/client.h"

/* Adds the variables that tell a template, but not its task, where Consul and the task's Vault
 * cluster are, such as CONSUL_HTTP_ADDR and VAULT_ADDR. The names are consul-template's. Tokens and
 * passwords are left out. All strings are copied to `a`. Returns 0 or -ENOMEM. */
int template_peer_env(const struct client_config *cf, const struct task *t, struct arena *a,
                      struct smap *env);
