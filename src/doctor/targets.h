// SPDX-License-Identifier: Apache-2.0
/* Decides which servers `nomad doctor` contacts. All functions are pure. */
#pragma once
#include "agent/config.h"
#include "fingerprint/links.h"

/* Returns the RPC addresses, as "host:port", of the servers that an agent is configured with or
 * remembers. A server remembers gossip addresses, and its own address is left out. */
struct strs doctor_list_servers(struct arena *a, const struct agent_config *c,
                                const struct strs *remembered, const struct links *links);
/* Returns the interface that has the IP address, or NULL. */
const struct link *doctor_find_link(const struct links *links, const char *ip);
/* Returns the host of "host:port", without brackets. */
const char *doctor_host_of(struct arena *a, const char *address);
