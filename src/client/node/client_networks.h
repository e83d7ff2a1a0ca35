// SPDX-License-Identifier: Apache-2.0
/* Maintains the node's bridge networking through nomad-helper: it probes support, repairs the
 * bridge and its firewall rules, and removes the networks of allocations that no longer exist. It
 * runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->networks. Returns false if memory is short. */
bool client_networks_new(struct client *c);
void client_networks_free(struct client *c);

/* Starts nomad-helper's socket, and probes whether the host supports bridge networks. */
void client_start_helper(struct client *c);
/* Undoes the changes to the host's network when a -dev agent exits. Returns true while that is in
 * progress. */
bool client_end_networks(struct client *c);
/* Starts the periodic repair of bridge networks, which restores what other programs have removed.
 * Call it when an allocation may have got a network. */
void client_maintain_networks(struct client *c);
/* If bridge_network_subnet has changed, keeps the previous subnet while allocations still use it.
 * Call this at startup, before anything reads the setting. It sets c->facts.bridge_was_in_use. */
void client_adopt_subnet(struct client *c);
/* Creates the bridge even without an allocation, and then runs the callback that was set with
 * client_networks_on_bridge(). */
void client_make_bridge(struct client *c);
/* Sets the function that runs when the bridge may be new or changed. */
void client_networks_on_bridge(struct client *c, void (*cb)(struct client *c));
/* Sets the function that runs after an attempt to start nomad-helper's socket. `is_there` says
 * whether the helper is available. */
void client_networks_on_helper(struct client *c, void (*cb)(struct client *c, bool is_there));
