// SPDX-License-Identifier: Apache-2.0
/* A pool of connected UDP sockets through which nomad-dns forwards queries to upstream name
 * servers. A socket carries one query at a time and is closed after a few, so that its source port
 * is hard to guess. Runs on the event loop. */
#pragma once
#include "dns/responder.h"

#define DNS_SERVER_SIZE (INET6_ADDRSTRLEN + 16) /* The address may end with "%INTERFACE". */

struct dns_upstream;

/* `datagram.p` is NULL if the server cannot be reached. */
typedef void (*dns_upstream_cb)(void *user, struct str datagram);

/* Sends the query and calls `cb` for each datagram that arrives, until dns_upstream_release().
 * Returns NULL if the query cannot be sent. */
struct dns_upstream *dns_upstream_send(struct dns_responder *d, const char *server,
                                       struct str query, dns_upstream_cb cb, void *user);
/* Releases the socket, which is reused only if its query was answered. Accepts NULL and returns
 * NULL. */
struct dns_upstream *dns_upstream_release(struct dns_upstream *u, bool is_answered);
