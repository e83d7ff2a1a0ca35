// SPDX-License-Identifier: Apache-2.0
/* Where the agent listens and what it tells others about that. */
#pragma once
#include "agent/config.h"

#define SOCKET_SCHEME "unix://"

bool address_is_socket(const char *z); /* "unix:///absolute/path" */
bool address_is_loopback(const char *ip);
bool address_is_wildcard(const char *ip);
/* An IP address or a host's name, with or without a port (IPv6 then in brackets). */
bool address_is_place(const char *z);
/* Addresses of the HTTP API, at least one. -ENOMEM. */
int listen_addresses(struct arena *a, const struct agent_config *c, struct strs *ret);
/* "ip:port" (IPv6 in brackets) that others are told: `advertised` if given, else `bound`, and for a
 * wildcard the machine's own address. NULL: memory. */
const char *listen_advertised(struct arena *a, const char *advertised, const char *bound,
                              int64_t port);
