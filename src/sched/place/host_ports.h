// SPDX-License-Identifier: Apache-2.0
/* Tracks which ports of one node are in use, per host address, for the scheduler. A port used
 * without an address ("" or NULL) is in use on all addresses. Convert an address and a port to a
 * key with host_ports_key(), then pass the key to host_ports_change(). Uses are
 * reference-counted, and a NULL pointer is an empty set. Not thread-safe. */
#pragma once
#include "sched/place/held.h"

#define PORTS_MAX 65536

struct host_ports;

struct host_ports *host_ports_free(struct host_ports *p);
/* Forgets the addresses on which no port is taken. */
void host_ports_prune(struct host_ports *p);
/* Gets the key for a port on an address, which stays valid until the address is pruned. Allocates
 * `*p` if it is NULL. Returns 0 or -ENOMEM. */
int host_ports_key(struct host_ports **p, const char *address, int64_t port, int64_t *ret);
/* Counts the port as taken (1) or as given back (-1). Returns 0 or -ENOMEM. */
int host_ports_change(struct host_ports *p, int64_t key, int sign);
/* Returns how often the port is taken on the address, or anywhere if there is no address. */
size_t host_ports_count(const struct host_ports *p, const char *address, int64_t port);
