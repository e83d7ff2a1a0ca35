// SPDX-License-Identifier: Apache-2.0
/* The agent's side of the DNS responder, nomad-dns (src/dns). The manager starts and configures the
 * responder, watches the services that the responder is queried for, and sends it their instances.
 * Use it only on the event loop. */
#pragma once
#include "client/watch/watch.h"
#include "dns/control.h"

#define DNS_SOCKET_UNIT "nomad-dns.socket"

struct dns_manager;

struct dns_manager_options {
    struct client_env *env;
    struct watches *watches;
    bool as_child; /* The responder is the agent's child process instead of a systemd service. */
    /* Reports the endpoints (dns_endpoint) with their errors, or NULL if there is no responder. */
    void (*listening)(struct client_env *env, const struct objs *endpoints);
};

/* Creates the manager, which starts the responder. Returns NULL if memory is short. */
struct dns_manager *dns_manager_new(const struct dns_manager_options *o);
/* Frees the manager. A responder that is a systemd service keeps running. Accepts and returns
 * NULL. */
struct dns_manager *dns_manager_free(struct dns_manager *dm);

/* Tells the responder where to listen, now and after each reconnection. */
void dns_manager_configure(struct dns_manager *dm, const struct objs *endpoints);
/* Reports that the servers are reachable, so that the responder drops an earlier agent's data. */
void dns_manager_servers_up(struct dns_manager *dm);
/* Returns whether the responder has accepted this agent. */
bool dns_manager_is_connected(const struct dns_manager *dm);
/* Call this before the agent stops. It sends the responder all remaining services, so that they
 * resolve while the agent is down. Returns true while that is in progress, and calls
 * env->ops->work_done at the end. */
bool dns_manager_hand_over(struct dns_manager *dm);
