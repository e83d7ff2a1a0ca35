// SPDX-License-Identifier: Apache-2.0
/* UDP sockets that are connected to a name server. Each carries one query at a time, and only a few
 * in all, so that its source port is hard to guess. */
#pragma once
#include "dns/responder.h"

#define DNS_SERVER_SIZE (INET6_ADDRSTRLEN + 16) /* The address may end with "%INTERFACE". */

struct dns_upstream;

/* `datagram.p` is NULL if the server cannot be reached. */
typedef void (*dns_upstream_cb)(void *user, struct str datagram);

/* Sends the query, and calls back for whatever arrives. Returns NULL if it cannot be sent. */
struct dns_upstream *dns_upstream_send(struct dns_responder *d, const char *server,
                                       struct str query, dns_upstream_cb cb, void *user);
/* A socket may serve another query if its own has been answered. Accepts and returns NULL. */
struct dns_upstream *dns_upstream_release(struct dns_upstream *u, bool is_answered);
