// SPDX-License-Identifier: Apache-2.0
/* Tracks which ports of one node are in use, per host address, for the scheduler. A port used
 * without an address ("" or NULL) is in use on all addresses. Look up an address with
 * host_ports_address(), then pass it to host_ports_change(). Uses are reference-counted, and a
 * struct of zeros is an empty set. Not thread-safe. */
#pragma once
#include "base/hash.h"
#include "sched/place/held.h"

#define PORTS_MAX 65536

struct host_ports {
    struct map by_text;
    struct host_address *last; /* The address of the last lookup, which a range of ports repeats. */
    /* Checking a few addresses one by one is cheaper than maintaining their sum. */
    struct host_address *few[4];
    struct held_set *rest; /* The sum of all other addresses. */
};

void host_ports_clear(struct host_ports *p);
/* Forgets the addresses on which no port is taken. */
void host_ports_prune(struct host_ports *p);
/* Returns the address, which stays valid until it is pruned, or NULL if memory is short. */
struct host_address *host_ports_address(struct host_ports *p, const char *text);
/* Counts the port as taken (1) or as given back (-1). Returns 0, or -ENOMEM, also if `a` is NULL.
 */
int host_ports_change(struct host_ports *p, struct host_address *a, int64_t port, int sign);
/* Returns how often the port is taken on the address, or anywhere if there is no address. */
size_t host_ports_count(const struct host_ports *p, const char *address, int64_t port);
