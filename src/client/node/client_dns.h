// SPDX-License-Identifier: Apache-2.0
/* Makes service names resolvable on this node. It starts nomad-dns (client/dns/manager.h), and
 * routes the service domain to it through systemd-resolved. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->dns. Returns false if memory is short. */
bool client_dns_new(struct client *c);

/* Starts serving DNS names for services. */
void client_dns_start(struct client *c);
/* Returns true while the stopping agent has to wait. A development agent stops the responder. */
bool client_dns_stop(struct client *c, bool has_servers);
void client_dns_end(struct client *c);
