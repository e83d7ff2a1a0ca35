// SPDX-License-Identifier: Apache-2.0
/* Makes service names resolvable on this node. It starts nomad-dns (client/dns/manager.h), and
 * routes the service domain to it through systemd-resolved. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->dns. Returns false if memory is short. */
bool client_dns_new(struct client *c);

/* Starts the responder, nomad-dns, if it is installed and enabled, and sets c->responder. */
void client_dns_start(struct client *c);
/* Prepares for the agent's exit. Call it repeatedly while it returns true. The responder normally
 * outlives the agent, and is sent all services first if `has_servers` says that the servers are
 * reachable. A -dev agent stops the responder instead. */
bool client_dns_stop(struct client *c, bool has_servers);
/* Frees c->responder and the timers. A responder that is a systemd service keeps running. */
void client_dns_end(struct client *c);
