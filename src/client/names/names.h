// SPDX-License-Identifier: Apache-2.0
/* The agent's side of the DNS responder, nomad-dns (src/dns). It starts and configures the
 * responder, and sends it the services that it is queried for. Use it on the loop's thread only. */
#pragma once
#include "client/watch/watch.h"
#include "dns/control.h"

#define NAMES_SOCKET_UNIT "nomad-dns.socket"

struct names;

struct names_options {
    struct client_env *env;
    struct watches *watches;
    bool as_child; /* The responder is the agent's child process instead of a systemd service. */
    /* Reports the endpoints (dns_endpoint) with their errors, or NULL if there is no responder. */
    void (*listening)(struct client_env *env, const struct objs *endpoints);
};

/* Returns NULL if memory is short. */
struct names *names_new(const struct names_options *o);
/* A responder that is a service continues. Accepts and returns NULL. */
struct names *names_free(struct names *n);

/* Tells the responder where to listen, now and after each reconnection. */
void names_configure(struct names *n, const struct objs *endpoints);
/* Tells the responder that the servers answer, so that it drops the data of an earlier agent. */
void names_note_servers(struct names *n);
/* Returns whether the responder has accepted this agent. */
bool names_is_connected(const struct names *n);
/* Sends the responder the services that it has not been queried for, because the agent is about to
 * stop. Returns true while that is under way, and calls env->ops->ended when it is over. */
bool names_hand_over(struct names *n);
