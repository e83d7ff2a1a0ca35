// SPDX-License-Identifier: Apache-2.0
/* Which of a node's ports are taken, address by address. Without an address ("" or NULL) a port is
 * taken on all of them. */
#pragma once
#include "sched/held.h"

struct host_ports;

struct host_ports *host_ports_free(struct host_ports *p);
/* Forgets the addresses on which no port is taken. */
void host_ports_prune(struct host_ports *p);
/* A port of an address as one number, which stays the same until the address is pruned. *p is made
 * when it is NULL. -ENOMEM. */
int host_ports_number(struct host_ports **p, const char *address, int64_t port, int64_t *ret);
int host_ports_add(struct host_ports *p, int64_t number); /* -ENOMEM */
void host_ports_drop(struct host_ports *p, int64_t number);
/* Returns how often the port is taken on the address, or anywhere if there is no address. */
size_t host_ports_count(const struct host_ports *p, const char *address, int64_t port);
static inline bool host_ports_has(const struct host_ports *p, const char *address, int64_t port)
{
    return host_ports_count(p, address, port) > 0;
}
